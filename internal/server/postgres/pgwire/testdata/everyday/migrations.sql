-- Several actions in one ALTER TABLE
CREATE TABLE badge (slug text PRIMARY KEY, about text)
ALTER TABLE badge DROP CONSTRAINT badge_pkey, DROP about, DROP slug, ADD story text, ADD id int NOT NULL, ADD PRIMARY KEY (id)
INSERT INTO badge VALUES ('a', 7), ('b', 8)
ALTER TABLE badge DROP CONSTRAINT badge_pkey, DROP story, DROP id, ADD n serial PRIMARY KEY
ALTER TABLE badge ADD since text CHECK (since < until), ADD until text, ADD next int REFERENCES badge (code), ADD code int UNIQUE
ALTER TABLE badge ALTER since TYPE date USING since::date, ALTER until TYPE date USING until::date
INSERT INTO badge (since, until) VALUES ('2026-01-01', '2026-01-02')
UPDATE badge SET until = since
SELECT * FROM badge

-- Statements of dumps and migrations
CREATE EXTENSION IF NOT EXISTS plpgsql WITH SCHEMA pg_catalog
CREATE EXTENSION plpgsql
COMMENT ON EXTENSION plpgsql IS 'PL/pgSQL procedural language'
SELECT extname, installed_version FROM pg_extension JOIN pg_available_extensions ON name = extname
DROP EXTENSION IF EXISTS citext
DROP TRIGGER IF EXISTS touch ON badge
DROP FUNCTION IF EXISTS touch()
DROP MATERIALIZED VIEW IF EXISTS totals
DROP MATERIALIZED VIEW IF EXISTS badge
ALTER TABLE badge REPLICA IDENTITY FULL, CLUSTER ON badge_pkey, SET TABLESPACE pg_default
CREATE UNIQUE INDEX by_day ON badge (since)
ALTER TABLE badge ADD CONSTRAINT one_a_day UNIQUE USING INDEX by_day
SELECT indexname FROM pg_indexes WHERE tablename = 'badge'
INSERT INTO badge (since) VALUES ('2026-01-01')
