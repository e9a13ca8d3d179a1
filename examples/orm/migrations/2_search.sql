-- +goose Up
ALTER TABLE note ADD COLUMN stars REAL;
CREATE VIRTUAL TABLE search USING fts5(body, content = note, content_rowid = id);
INSERT INTO search (search) VALUES ('rebuild');
-- +goose StatementBegin
CREATE TRIGGER note_added AFTER INSERT ON note BEGIN
  INSERT INTO search (rowid, body) VALUES (new.id, new.body);
END;
-- +goose StatementEnd

-- +goose Down
DROP TRIGGER note_added;
DROP TABLE search;
ALTER TABLE note DROP COLUMN stars;
