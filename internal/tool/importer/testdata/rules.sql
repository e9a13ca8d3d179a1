CREATE TYPE mood AS ENUM ('sad', 'ok', 'glad');
CREATE DOMAIN percent AS integer DEFAULT 50 CHECK (VALUE BETWEEN 0 AND 100);
CREATE TABLE t (
  id serial PRIMARY KEY, "First Name" text DEFAULT 'it''s' CHECK ("First Name" <> ''), email varchar(40), n integer DEFAULT 1 CHECK (n >= 0),
  mood mood NOT NULL DEFAULT 'ok' CHECK (mood > 'sad'), tags text[] DEFAULT '{}' CHECK (cardinality(tags) < 3), share percent,
  price numeric(8,2) DEFAULT 0.5, twice numeric(9,2) GENERATED ALWAYS AS (price * 2) STORED, made timestamptz DEFAULT now(),
  state varchar(5) DEFAULT 'new' CHECK (state IN ('new', 'old')), country char(2) CHECK (country ~ '^[A-Z]+$'), system_user text DEFAULT NULL
);
CREATE UNIQUE INDEX t_email ON t (lower(email));
CREATE INDEX t_dear ON t (price DESC) WHERE n > 0;
CREATE SCHEMA audit;
CREATE TABLE audit.t (what text CHECK (length(what) < 9), who integer REFERENCES public.t);
CREATE INDEX by_name ON t ("First Name");
CREATE INDEX by_who ON audit.t (who);
CREATE VIEW "Z Busy" AS SELECT t.id, t."First Name", t.mood, t.twice, count(a.what) AS "Count" FROM t LEFT JOIN audit.t a ON a.who = t.id GROUP BY t.id;
CREATE VIEW audit.a AS SELECT "First Name", "Count", twice FROM "Z Busy" WHERE mood < 'glad';
CREATE VIEW tagged AS SELECT id, tags || 'new'::text AS tags FROM t WHERE id < 3;

-- The import cannot translate these.
CREATE FUNCTION odd(integer) RETURNS boolean IMMUTABLE LANGUAGE sql AS 'SELECT $1 % 2 = 1';
CREATE TABLE rest (
  id integer PRIMARY KEY CHECK (odd(id)), n integer CHECK (n < 100), code char(4) CHECK (length(code) = 2), who text DEFAULT current_user, spot point
);
CREATE INDEX rest_spot ON rest USING gist (spot);
CREATE VIEW odds AS SELECT id FROM rest WHERE odd(n);
CREATE VIEW more_odds AS SELECT * FROM odds;
CREATE MATERIALIZED VIEW frozen AS SELECT id FROM rest;

INSERT INTO t ("First Name", email, mood, tags, country) VALUES ('Ann', 'Ann@x', 'ok', '{a,b}', 'DE'), ('Bob', NULL, 'glad', NULL, NULL);
INSERT INTO audit.t VALUES ('login', 1), ('logout', 1);
INSERT INTO rest (id, n, code) VALUES (1, -5, 'ab');
ALTER TABLE rest ADD CONSTRAINT broken CHECK (n > 0) NOT VALID;
