CREATE TYPE mood AS ENUM ('sad', 'it''s ok', 'glad');
CREATE SEQUENCE ticket START 100 INCREMENT 5;
CREATE TABLE author (
  id serial PRIMARY KEY,
  name varchar(40) NOT NULL UNIQUE,
  "Mail" text DEFAULT 'none' CHECK ("Mail" <> '' AND length("Mail") < 80),
  mood mood NOT NULL DEFAULT 'glad',
  age smallint DEFAULT -1 CONSTRAINT plausible CHECK (age BETWEEN -1 AND 150),
  state varchar(8) DEFAULT 'new' CHECK (state IN ('new', 'old')),
  joined timestamptz DEFAULT now(),
  boss int REFERENCES author ON DELETE SET NULL
);
CREATE TABLE post (
  id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
  author_id int NOT NULL,
  ticket bigint DEFAULT nextval('ticket'),
  title text,
  price numeric(8, 2) DEFAULT 0.50 CHECK (price >= 0),
  twice numeric(9, 2) GENERATED ALWAYS AS (price * 2) STORED,
  draft boolean NOT NULL DEFAULT false,
  CONSTRAINT wide CHECK (author_id::bigint * author_id IS DISTINCT FROM 0),
  UNIQUE (author_id, title)
);
ALTER TABLE post ADD CONSTRAINT written_by FOREIGN KEY (author_id) REFERENCES author (id) ON UPDATE CASCADE DEFERRABLE INITIALLY DEFERRED;
CREATE INDEX post_by_price ON post (price DESC, id) WHERE NOT draft;
CREATE UNIQUE INDEX author_by_name ON author (lower(name));
CREATE TABLE "Order" ("user" int, line int, made timestamp(3) DEFAULT CURRENT_TIMESTAMP, token uuid DEFAULT gen_random_uuid(), PRIMARY KEY (line, "user"));
CREATE TABLE keyless (
  a bool, b bytea, c smallint, d int, e bigint, f real, g float8, h numeric, i char(3), j varchar, k text, l date, m time, n timestamp, o timestamptz,
  p interval DEFAULT '1 day', q uuid, r json, s jsonb DEFAULT '{}', t int[], u text[] DEFAULT '{}', v mood[]
);
CREATE INDEX by_pattern ON keyless (j varchar_pattern_ops);
CREATE INDEX by_member ON keyless USING gin (s);
COMMENT ON INDEX by_pattern IS 'for LIKE';
COMMENT ON CONSTRAINT plausible ON author IS 'so far';
CREATE VIEW glad AS SELECT a.name, count(p.id) AS posts FROM author a LEFT JOIN post p ON p.author_id = a.id WHERE a.mood > 'sad'::mood GROUP BY a.name;
CREATE VIEW busy AS WITH post AS (SELECT * FROM glad) SELECT name FROM post WHERE posts > 0;
COMMENT ON TABLE author IS 'who writes';
COMMENT ON COLUMN author.name IS 'it''s in full';

INSERT INTO author (name, joined) VALUES ('alice', '2024-02-29 12:00+02');
INSERT INTO author (name, mood, joined, boss) VALUES ('bob', 'it''s ok', NULL, 1);
INSERT INTO post (author_id, title) VALUES (1, 'Tea'), (1, NULL);
INSERT INTO "Order" VALUES (1, 2, '2020-01-01 10:00:00.1234', NULL);
INSERT INTO keyless (a) VALUES (NULL), (NULL);
INSERT INTO keyless VALUES (true, '\x00ff5c', -32768, 2147483647, -9223372036854775808, 0.1, 1e-300, 12.340, 'a', 'größer', E'tab\t line\n \\N ''', '2024-02-29',
  '23:59:59.5', '1999-12-31 23:59:59.999999', '2024-06-01 00:00-07', '1 year -2 days 03:00', 'a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11', '{"b": 1,  "a": "\n"}',
  '{"b": 1.0, "a": [null]}', '{1,NULL}', '{"a b","\"",""}', '{sad,glad}');
