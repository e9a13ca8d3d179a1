-- Integers
SELECT 7 / 2, -7 / 2, 7 % 3, -7 % 3
SELECT 1 / 0
SELECT 1 % 0
SELECT 2147483647 + 1
SELECT 2147483647::bigint + 1
SELECT 9223372036854775807 + 1
SELECT 32767::smallint + 1::smallint
SELECT -2147483648, -9223372036854775808, 9223372036854775808
SELECT abs(-5), @ -5, sign(-5), mod(9, 4), div(9, 4), gcd(12, 18)
SELECT 5 & 3, 5 | 3, 5 # 3, ~5, 1 << 4, 256 >> 2
SELECT 2 ^ 3 ^ 2, -2 ^ 2, 2 + 3 * 4
SELECT '5' + 1
SELECT '5' + '1'
SELECT 'five' + 1
SELECT 1 + true
SELECT 0x10
-- Decimals and floats
SELECT 0.1 + 0.2, 0.1::float8 + 0.2
SELECT 1 / 3.0, 10.00 / 4, 1.50 * 2.0
SELECT 1.0 / 0
SELECT 1::float8 / 0
SELECT round(2.5), round(-2.5), round(2.5::float8), round(1234.567, 2), round(1234.567, -2)
SELECT round(2.55::float8, 1)
SELECT trunc(2.99), ceil(-1.5), floor(-1.5), ceiling(3), trunc(1.289, 2)
SELECT (1999 * 1.19)::bigint, 2.5::int, 2.5::float8::int
SELECT 3324000.0, 3324000::float8, 1e15::float8, 1e-5::float8, 1e3
SELECT 0.1::real, 0.1::real::float8, 1::real / 3, 0.1::real = 0.1
SELECT sqrt(16), power(2, 10), exp(0), ln(1), log(100), pi()
SELECT sqrt(2.0), power(1.05, 10)
SELECT sqrt(-1)
SELECT 123.456::numeric(5,2), 1::numeric(5,2)
SELECT 1234.5::numeric(5,2)
SELECT 1e308::float8 * 10
SELECT 7.5 % 2, 1.0 = 1.00, 10.0 > 9.5
SELECT width_bucket(5.35, 0, 10, 5)
SELECT random() < 1
SELECT 'NaN'::float8
-- Casts
SELECT (n + 0.5)::text, to_jsonb(n)::varchar < '5', (n * interval '1 day')::text < '5 days' FROM (VALUES (9), (10)) t(n) ORDER BY 1
SELECT '42'::int, ' 42 '::int, 42::text, CAST('1.50' AS numeric), int4('7')
SELECT '4.2'::int
SELECT ''::int
SELECT '99999999999'::int
SELECT 'yes'::boolean, 'off'::bool, 1::boolean, true::int, true::text
SELECT 'maybe'::boolean
SELECT 'abcdef'::varchar(3), 'ab'::char(4), 'abc'::char, length('ab'::char(4))
SELECT date '2026-01-31'::int
SELECT 'A0EEBC99-9C0B-4EF8-BB6D-6BB9BD380A11'::uuid
SELECT 'no'::uuid
SELECT length(gen_random_uuid()::text)
SELECT '\xdeadbeef'::bytea, 'abc'::bytea, length('\x00ff'::bytea), '\x01'::bytea || '\x02'
SELECT pg_typeof(1), pg_typeof(1.0), pg_typeof('a' || 'b'), pg_typeof(now())
SELECT 1::nothing
SELECT '10.0.0.1'::inet
-- Conditions and NULL
SELECT 1 = 1, 1 <> 1, NULL = NULL, NULL IS NULL, true AND NULL, false AND NULL, true OR NULL
SELECT NOT 1 = 2, 1 < 2 IS TRUE, NULL::bool IS UNKNOWN
SELECT 1 WHERE 1
SELECT 1 = 'a'::text
SELECT 1 < 2 < 3
SELECT 1 IN (2, NULL), 1 NOT IN (2, NULL), 1 IN (1.0, 2), 'a' IN ('a', 'b')
SELECT 5 BETWEEN 1 AND 10, 5 NOT BETWEEN 10 AND 1, 5 BETWEEN SYMMETRIC 10 AND 1
SELECT NULL IS DISTINCT FROM 1, NULL::int IS NOT DISTINCT FROM NULL
SELECT coalesce(NULL, 1, 2.5), nullif(1, 1), nullif('a', 'b'), coalesce(1, 1 / 0)
SELECT coalesce(1, 'none')
SELECT coalesce(1, 'a'::text)
SELECT greatest(1, NULL, 3), least('b', 'a'), greatest(1, 2.50)
SELECT CASE WHEN 1 > 2 THEN 'a' END, CASE 2 WHEN 1 THEN 1 WHEN 2 THEN 2.0 END, CASE WHEN false THEN 1 / 0 ELSE 1 END
SELECT (1, 2) < (1, 3), (1, NULL) = (2, 1), (1, 2) IN ((1, 2), (3, 4)), (NULL, NULL) IS NULL
SELECT num_nulls(1, NULL), num_nonnulls(1, NULL)
SELECT true > false, 't' AND 'f'
SELECT ROW(1, 'a')
-- Text
SELECT 'total: ' || 5 + 1, 'a' || NULL, 1.50 || 'x', 'is ' || true
SELECT 1 || 2
SELECT upper('straße é'), lower('ÉCOLE'), initcap('hello wORLD-wide')
SELECT length('héllo'), octet_length('héllo'), char_length(''), bit_length('a')
SELECT length(5)
SELECT substring('hello' FROM 2 FOR 3), substr('hello', 0, 3), substr('hello', -1), substring('hello', 4)
SELECT substr('hello', 2, -1)
SELECT left('hello', 2), right('hello', 2), left('hello', -2), right('hello', -2)
SELECT position('l' IN 'hello'), strpos('hello', 'z'), starts_with('hello', 'he')
SELECT trim('  a '), trim(BOTH 'x' FROM 'xaxx'), ltrim('007', '0'), rtrim('a  '), btrim('xyax', 'xy')
SELECT lpad('7', 3, '0'), rpad('ab', 5, 'xy'), lpad('hello', 2)
SELECT replace('a-b-c', '-', ''), translate('hello', 'el', 'i'), reverse('héllo'), repeat('ab', 3)
SELECT overlay('hello' PLACING 'XY' FROM 2 FOR 3)
SELECT split_part('a,b,c', ',', 2), split_part('a,b,c', ',', -1), split_part('a', ',', 5)
SELECT concat('a', NULL, 1, true), concat_ws('-', 'a', NULL, 'b')
SELECT format('%s has %L in %I', 'Ann', 'it''s', 'My Table'), format('%2$s %1$5s%%', 'a', 'b')
SELECT quote_ident('User'), quote_literal('it''s'), quote_nullable(NULL)
SELECT ascii('é'), chr(233), to_hex(255)
SELECT md5('tea'), encode(sha256('tea'), 'hex'), encode('tea', 'base64'), decode('746561', 'hex')
SELECT convert_from('\x746561', 'UTF8')
SELECT E'a\tb\\', $$it's$$, U&'\00e9', 'back\slash'
SELECT 'a' < 'B', 'é' > 'z', 'a' = 'a ', 'a'::char(3) = 'a ', 'a' < 'b' COLLATE "C"
SELECT to_char(1234.5, 'FM9,999.00'), to_char(7, '000'), to_char(-0.5, '990.99')
SELECT nothing('a')
SELECT to_tsvector('green tea')
-- Patterns
SELECT 'TMP-1' LIKE 'tmp-%', 'TMP-1' ILIKE 'tmp-%', 'É' ILIKE 'é', 'é' LIKE '_'
SELECT '50%' LIKE '50\%', 'a_b' LIKE 'a!_b' ESCAPE '!', 'a\b' LIKE 'a\b' ESCAPE '', NULL LIKE 'a'
SELECT 12 LIKE '1%'
SELECT 'abc' SIMILAR TO '(a|b)%', 'abc' NOT SIMILAR TO 'a'
SELECT 'Tea' ~ '^t', 'Tea' ~* '^t', 'tea42' !~ '\d+$'
SELECT 'a' ~ '('
SELECT regexp_replace('a1b22', '[0-9]+', '#'), regexp_replace('a1b22', '\d', '', 'g'), regexp_replace('Ann Lee', '(\w+) (\w+)', '\2 \1')
SELECT substring('order 42' FROM '[0-9]+'), regexp_match('k=v', '(.)=(.)')
SELECT regexp_split_to_array('a  b c', '\s+')
SELECT regexp_matches('a1b2', '[a-z]', 'g')
SELECT 'tea' LIKE ANY (ARRAY['c%', 't%']), 'tea' NOT LIKE ALL ('{c%,x%}')
-- Dates and times
SELECT date '2026-01-31' + 30, date '2026-03-01' - date '2026-01-31', date '2026-01-31' + interval '1 month'
SELECT '2026-02-30'::date
SELECT 'soon'::date
SELECT timestamptz '2026-03-01 10:00+09', timestamp '2026-03-01T10:00:00.120Z', time '14:30'
SELECT timestamp '2026-03-02 12:00' - timestamp '2026-03-01', age(date '2026-03-01', date '1990-05-17')
SELECT extract(year FROM date '2026-03-01'), extract(dow FROM date '2026-03-01'), extract(epoch FROM timestamptz '2026-03-01'), date_part('hour', time '14:30')
SELECT date_trunc('month', timestamp '2026-03-17 10:00'), date_trunc('week', date '2026-03-01')
SELECT date_bin('15 minutes', timestamp '2026-03-01 10:44', '2026-01-01')
SELECT to_char(timestamp '2026-03-01 14:05', 'Dy, DD Mon YYYY HH12:MI AM'), to_char(date '2026-03-01', 'FMMonth IYYY-IW')
SELECT to_date('01/03/2026', 'DD/MM/YYYY'), to_timestamp('2026-03-01 14:05', 'YYYY-MM-DD HH24:MI'), to_timestamp(86400)
SELECT make_date(2026, 3, 1), make_timestamp(2026, 3, 1, 1, 2, 3.5), make_interval(days => 3, mins => 5)
SELECT interval '90 minutes', interval '1 day' * 1.5, interval '3' DAY, 3 * interval '1 week', (2 || ' days')::interval
SELECT interval '1 day' = interval '24 hours', justify_hours('50 hours')
SELECT timestamptz '2026-07-01 12:00Z' AT TIME ZONE 'Europe/Berlin', timestamp '2026-01-01 12:00' AT TIME ZONE 'Asia/Seoul'
SELECT now() = current_timestamp, current_date = now()::date, now() - interval '1 day' < localtimestamp
SELECT date '2026-03-01' = timestamp '2026-03-01', date '2026-03-01' < '2026-10-01', date(timestamp '2026-03-01 23:00')
SELECT (date '2026-01-01', date '2026-02-01') OVERLAPS (date '2026-01-15', date '2026-03-01')
SELECT '2026-03-01 10:00:00.678'::timestamp(0), time '23:00' + interval '2 hours', date '2026-03-01' + time '10:00'
SELECT date '2026-03-01' + '1'
SELECT now() - 1
SELECT 'infinity'::date
SELECT daterange('2026-01-01', '2026-02-01')
-- Time zones and settings
SET TIME ZONE 'America/New_York'
SHOW timezone
SELECT timestamptz '2026-07-01 02:00Z', timestamptz '2026-01-01 02:00', timestamptz '2026-07-01 02:00Z'::date, date '2026-07-01'::timestamptz::text
SELECT date_trunc('day', timestamptz '2026-07-01 02:00Z'), extract(hour FROM timestamptz '2026-07-01 02:00Z'), to_char(timestamptz '2026-07-01 02:00Z', 'DD HH24')
SELECT timestamptz '2026-03-07 12:00' + interval '1 day', timestamptz '2026-03-07 12:00' + interval '24 hours'
RESET timezone
SELECT set_config('app.tenant', '7', false), current_setting('app.none', true)
SELECT current_setting('app.tenant')::int, current_user, current_schema
SET nothing = 1
SET datestyle = 'German'
RESET ALL
SELECT pg_try_advisory_lock(1), pg_advisory_unlock(1), pg_advisory_xact_lock(1, 2)
LISTEN news
-- JSON
SELECT '{"b":1, "a":2, "a":3}'::jsonb, '{"b":1, "a":2}'::json
SELECT '{broken'::jsonb
SELECT '{"a": {"b": [10, 20]}}'::jsonb -> 'a' -> 'b' -> -1, '{"a": {"b": [10, 20]}}'::jsonb #>> '{a,b,0}'
SELECT '{"n": 42}'::jsonb ->> 'n' = '42', '{"t": true}'::json ->> 't', '{"z": null}'::jsonb ->> 'z', '{"z": null}'::jsonb -> 'z'
SELECT '{"n": 42}'::jsonb ->> 'n' = 42
SELECT ('{"n": 4.50}'::jsonb ->> 'n')::numeric * 2, ('{"n": 4}'::jsonb -> 'n')::int, ('{"a": [5]}'::jsonb)['a'][0]
SELECT '{"a": 1, "b": [1, 2]}'::jsonb @> '{"b": [2]}', '[1]'::jsonb <@ '[1, 2]'
SELECT '{"a": 1}'::jsonb ? 'a', '{"a": 1}'::jsonb ?| ARRAY['a', 'b'], '{"a": 1}'::jsonb ?& '{a,b}'
SELECT '{"a": 1}'::jsonb || '{"b": 2}', '{"a": 1, "b": 2}'::jsonb - 'a', '[1, 2]'::jsonb - 0, '{"a": {"b": 1}}'::jsonb #- '{a,b}'
SELECT jsonb_set('{"a": 1}', '{b}', '"x"'), jsonb_insert('[1, 3]', '{1}', '2'), jsonb_strip_nulls('{"a": null}')
SELECT jsonb_build_object('n', 1.50, 'on', date '2026-03-01', 'ok', true), json_build_object('a', 1, 'b', NULL), json_build_array(1, 'a')
SELECT to_jsonb('a'::text), to_json(ARRAY[1, 2]), to_jsonb(timestamptz '2026-03-01 10:00Z')
SELECT jsonb_typeof('1'), jsonb_array_length('[1, 2]'), jsonb_extract_path_text('{"a": {"b": 1}}', 'a', 'b')
SELECT jsonb_array_length('{}')
SELECT jsonb_pretty('{"a": [1]}')
SELECT * FROM jsonb_each('{"a": 1, "b": "x"}')
SELECT key, value FROM json_each_text('{"a": 1, "b": "x"}')
SELECT e ->> 'n' FROM jsonb_array_elements('[{"n": 1}, {"n": 2}]') e
SELECT jsonb_object_keys('{"a": 1, "b": 2}')
SELECT '1'::json = '1'::json
SELECT jsonb_path_query('[1]', '$[*]')
-- Arrays and series
SELECT ARRAY[1, 2.5], ARRAY['a b', NULL, ''], '{1, 2}'::int[], ARRAY[]::text[], ARRAY['2026-03-01']::date[]
SELECT ARRAY[]
SELECT (ARRAY[5, 6, 7])[2], (ARRAY[5, 6, 7])[9], (ARRAY[5, 6, 7])[2:]
SELECT 1 = ANY ('{1,2}'), 3 = ANY ('{1,NULL}'), 3 <> ALL ('{1,2}'), 1 = ANY ('{}'), 1 = ANY (NULL::int[]), 3 > ALL (ARRAY[1, 2])
SELECT ARRAY[1, 2] || 3, ARRAY[1] || ARRAY[2], ARRAY[1, 2] @> ARRAY[2], ARRAY[1] && '{2}', ARRAY[2] < ARRAY[10]
SELECT array_length(ARRAY[1, 2], 1), cardinality('{}'::int[]), array_position(ARRAY['a', 'b'], 'b'), array_remove(ARRAY[1, 2], 1)
SELECT array_to_string(ARRAY[1, NULL, 3], ','), string_to_array('a,b', ',')
SELECT * FROM unnest(ARRAY['a', 'b']) WITH ORDINALITY AS u(x, n)
SELECT * FROM unnest(ARRAY[1, 2], ARRAY['a']) AS u(n, x)
SELECT unnest(ARRAY[1.5, 2]), generate_series(1, 3)
SELECT sum(n) FROM generate_series(1, 100, 3) n
SELECT d::date FROM generate_series(date '2026-01-30', '2026-02-02', interval '1 day') d ORDER BY 1
SELECT ARRAY(SELECT n FROM generate_series(1, 3) n ORDER BY n DESC), ARRAY(SELECT 1 WHERE false)
SELECT ARRAY[[1, 2], [3, 4]]

-- Network addresses and extensions
CREATE EXTENSION IF NOT EXISTS "uuid-ossp"
CREATE TABLE login (id uuid PRIMARY KEY DEFAULT uuid_generate_v4(), ip inet UNIQUE)
INSERT INTO login (ip) VALUES ('10.0.0.1'), ('9.0.0.0/8'), ('2001:DB8::0:1'), (NULL)
INSERT INTO login (ip) VALUES ('10.0.0.1/32')
SELECT ip, ip::text, host(ip), ip << '10.0.0.0/8', ip > '9.9.9.9' FROM login ORDER BY ip
SELECT '10.0.0.0/8'::cidr
CREATE EXTENSION citext

-- Errors in constants
SELECT CASE WHEN ip = '::1' THEN 1 / 0 END FROM login
SELECT CASE WHEN 1 = 0 THEN 1 / 0 END, coalesce(1, 1 / 0), EXISTS (SELECT 1 / 0)

-- Other objects
CREATE FUNCTION one() RETURNS int LANGUAGE sql AS 'SELECT 1'
CREATE TRIGGER t BEFORE UPDATE ON login FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger()
CREATE TEMP TABLE scratch (a int)
CREATE TABLE parted (a int) PARTITION BY RANGE (a)
CREATE TABLE child () INHERITS (login)
CREATE TABLE late (a int UNIQUE DEFERRABLE)
CREATE TABLE sorted (a text COLLATE "en_US")
CREATE MATERIALIZED VIEW kept AS SELECT 1
CREATE DOMAIN positive AS int
CREATE DATABASE other
DROP SCHEMA public CASCADE
GRANT SELECT ON login TO PUBLIC
ALTER TABLE login ENABLE ROW LEVEL SECURITY
PREPARE TRANSACTION 'a'
SELECT relname FROM pg_class, login
