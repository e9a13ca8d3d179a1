-- Writes inside WITH
CREATE TABLE tag (id serial PRIMARY KEY, name text NOT NULL UNIQUE, uses int NOT NULL DEFAULT 0)
CREATE TABLE post (id int PRIMARY KEY, title text)
CREATE TABLE post_tag (post int REFERENCES post, tag int REFERENCES tag ON DELETE CASCADE ON UPDATE CASCADE, weight int DEFAULT 1, PRIMARY KEY (post, tag))
CREATE TABLE log (what text, n bigint)
WITH ins AS (INSERT INTO tag (name) VALUES ($1) ON CONFLICT DO NOTHING RETURNING id) SELECT id FROM ins UNION ALL SELECT id FROM tag WHERE name = $1 \bind tea
WITH ins AS (INSERT INTO tag (name) VALUES ($1) ON CONFLICT DO NOTHING RETURNING id) SELECT id FROM ins UNION ALL SELECT id FROM tag WHERE name = $1 \bind tea
WITH a AS (INSERT INTO log VALUES ('a', 1)), b AS (INSERT INTO log VALUES ('b', 2) RETURNING n) SELECT count(*) FROM log
WITH a AS (INSERT INTO tag (id, name) VALUES (10, 'jam'), (11, 'oil') RETURNING id, name) SELECT x.name, y.name FROM a x, a y LIMIT 0
WITH p AS (INSERT INTO post VALUES ($1, $2) RETURNING id), links (post) AS (INSERT INTO post_tag SELECT p.id, tag.id FROM p, tag RETURNING post) SELECT post, count(*) FROM links GROUP BY post \bind 1|first
WITH p AS (INSERT INTO post VALUES (2, 'second')) INSERT INTO post_tag VALUES (2, 10), (2, 11)
WITH links AS (INSERT INTO post_tag VALUES (3, 10)) INSERT INTO post VALUES (3, 'third') RETURNING *
WITH u AS (UPDATE tag SET uses = uses + 1 RETURNING *) SELECT u.name, u.uses, tag.uses FROM u JOIN tag USING (id)
WITH u AS (UPDATE tag SET uses = uses + 1 WHERE name = $1 RETURNING id) INSERT INTO tag (id, name) SELECT 20, $1 WHERE NOT EXISTS (SELECT FROM u) \bind rum
WITH u AS (UPDATE tag SET uses = uses + 1 WHERE name = $1 RETURNING id) INSERT INTO tag (id, name) SELECT 20, $1 WHERE NOT EXISTS (SELECT FROM u) \bind rum
WITH wanted AS (SELECT id FROM tag WHERE id = ANY ($1::int[])), d AS (DELETE FROM post_tag WHERE post = 1 AND tag <> ALL (SELECT id FROM wanted)) INSERT INTO post_tag SELECT 1, id, 5 FROM wanted ON CONFLICT (post, tag) DO UPDATE SET weight = excluded.weight \bind {10,20}
SELECT * FROM post_tag
WITH u AS (UPDATE tag SET uses = 50 WHERE id = 10 RETURNING uses) UPDATE tag t SET uses = (SELECT sum(uses) FROM tag) + u.uses, name = upper(name) FROM u WHERE t.id > 10 RETURNING t.*
WITH u AS (UPDATE tag SET uses = DEFAULT WHERE id = 11) UPDATE tag SET uses = 7 FROM post WHERE tag.id = 20
WITH u AS (UPDATE tag SET uses = uses * 2 RETURNING uses) INSERT INTO log SELECT name, uses FROM tag WHERE uses < (SELECT max(uses) FROM u) RETURNING *
WITH u AS (UPDATE tag SET uses = 0 RETURNING uses) INSERT INTO log VALUES (DEFAULT, (SELECT sum(uses) FROM tag) + (SELECT count(*) FROM u)), ('x', 1) RETURNING *
WITH d AS (DELETE FROM log WHERE n < 5 RETURNING *) INSERT INTO log SELECT what || '!', n + 1 FROM d
WITH d AS (DELETE FROM log WHERE n < 5) INSERT INTO log VALUES ('new', 0)
WITH d AS (DELETE FROM post_tag WHERE post = 3) DELETE FROM post WHERE id = 3
WITH d AS (DELETE FROM post WHERE id = 2 RETURNING id, title) DELETE FROM post_tag WHERE post IN (SELECT id FROM d) RETURNING tag
WITH d AS (DELETE FROM tag WHERE id = 20 RETURNING id) DELETE FROM post_tag USING d WHERE tag = d.id
WITH d AS (DELETE FROM tag WHERE id = 10 RETURNING id) SELECT post FROM post_tag JOIN d ON tag = d.id
WITH fresh AS (SELECT nextval('tag_id_seq') + 100 AS id), p AS (INSERT INTO post SELECT id, 'drawn' FROM fresh) SELECT id FROM fresh
WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 3), p AS (WITH base AS (SELECT $1::int AS id) INSERT INTO post SELECT id + i, 'many' FROM n, base RETURNING id) SELECT sum(id) FROM p, n \bind 30
WITH next AS (SELECT id FROM post WHERE title = 'many' ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED) UPDATE post SET title = 'taken' FROM next WHERE post.id = next.id RETURNING post.*
WITH next AS (SELECT id FROM post WHERE title = 'many' ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED), u AS (UPDATE post SET title = 'taken' WHERE id IN (SELECT id FROM next)) INSERT INTO log SELECT 'took', id FROM next RETURNING n
WITH a AS (INSERT INTO log VALUES ('lost', 1) RETURNING n) INSERT INTO post SELECT n, 'again' FROM a
WITH a AS (INSERT INTO log VALUES ('lost', 0) RETURNING n) SELECT 1 / n FROM a
WITH a AS (INSERT INTO log VALUES ('lost', 0)) INSERT INTO post_tag VALUES (99, 99)
WITH d AS (DELETE FROM post WHERE id = 1) INSERT INTO post VALUES (1, 'again')
WITH a AS (INSERT INTO log VALUES ('lost', 0)) INSERT INTO post VALUES (1, 'a'), (1, 'b') ON CONFLICT (id) DO UPDATE SET title = excluded.title
WITH u AS (UPDATE post SET title = 'a') UPDATE post SET title = 'b'
BEGIN
INSERT INTO log VALUES ('before', 1)
SAVEPOINT s
WITH d AS (DELETE FROM log RETURNING *) SELECT (SELECT count(*) FROM d), count(*), max(what) FROM log
SELECT count(*) FROM log
ROLLBACK TO s
WITH u AS (UPDATE log SET n = -n RETURNING n) SELECT (SELECT sum(n) FROM u), sum(n) FROM log
COMMIT
BEGIN READ ONLY
WITH d AS (DELETE FROM log RETURNING *) SELECT count(*) FROM d
ROLLBACK
SELECT * FROM log
SELECT * FROM post
SELECT * FROM tag
CREATE TYPE mood AS ENUM ('sad', 'glad')
CREATE TABLE every (id uuid PRIMARY KEY, b bool, f float8, r real, n numeric, w numeric(65,30), t text, c char(3), y bytea, d date, ts timestamptz, i interval, j json, jb jsonb, a text[], m mood, big bigint)
CREATE TABLE archive (LIKE every)
INSERT INTO every VALUES ('a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11', true, 0.1, 0.1, 1.50, 1e20, E'"\\é\n', 'a', '\x00ff', '2026-01-31', '2026-01-31 10:00+01', '1 day', '"x"', '{"a": [1]}', '{a,NULL}', 'glad', 9223372036854775807)
INSERT INTO every (id, b, f, t, y, j) VALUES ('b0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11', false, 1e300, '12', '', 'null')
WITH moved AS (DELETE FROM every RETURNING *), kept AS (INSERT INTO archive SELECT * FROM moved RETURNING *) SELECT * FROM kept WHERE b OR n IS NULL ORDER BY m
SELECT * FROM archive
