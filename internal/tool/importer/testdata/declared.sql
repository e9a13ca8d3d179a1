-- A schema for PostgreSQL whose rows say less about their types than its declarations do.
CREATE DOMAIN amount AS numeric(12,2) NOT NULL;
CREATE DOMAIN debt AS amount CHECK (VALUE IS NOT NULL AND VALUE >= 0);
CREATE DOMAIN year AS integer;
CREATE TYPE state AS ENUM ('open', 'it''s paid');
CREATE TABLE customer (
  id integer GENERATED ALWAYS AS IDENTITY PRIMARY KEY, cash money, owed debt, since year, state state, seen timestamptz(3), never numeric(8,4), tags state[]
);
CREATE TABLE sale (id serial, customer integer REFERENCES customer, at timestamp, net numeric, PRIMARY KEY (id, at)) PARTITION BY RANGE (at);
CREATE INDEX ON sale (customer);
CREATE TABLE early (net numeric, at timestamp NOT NULL, customer integer, id integer NOT NULL);
ALTER TABLE sale ATTACH PARTITION early FOR VALUES FROM (MINVALUE) TO ('2026-01-01');
CREATE TABLE late PARTITION OF sale DEFAULT PARTITION BY LIST (id);
CREATE TABLE late_rest PARTITION OF late DEFAULT;
INSERT INTO customer (cash, owed, since, state, seen, tags) VALUES
  (1234567.8, 100, 999, 'open', '2026-01-02 10:00:00.125+02', '{open}'), (-0.05, 9, 2026, 'it''s paid', NULL, NULL);
INSERT INTO sale (customer, at, net) VALUES (1, '2025-12-31 23:59:59.999999', 100.00), (1, '2026-01-01', 19.5), (2, '2027-01-01', 1.200);
