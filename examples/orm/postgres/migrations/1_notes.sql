-- +goose Up
CREATE TYPE mood AS ENUM ('sad', 'glad');
CREATE TABLE note (id bigserial PRIMARY KEY, body text NOT NULL, mood mood NOT NULL DEFAULT 'glad', created timestamptz NOT NULL DEFAULT now());
INSERT INTO note (body) VALUES ('green tea');

-- +goose Down
DROP TABLE note;
DROP TYPE mood;
