-- +goose Up
ALTER TABLE note ADD COLUMN stars numeric(2, 1);
UPDATE note SET stars = 4.5;
ALTER TABLE note ALTER COLUMN stars SET NOT NULL;
CREATE INDEX note_by_body ON note (lower(body));

-- +goose Down
DROP INDEX note_by_body;
ALTER TABLE note DROP COLUMN stars;
