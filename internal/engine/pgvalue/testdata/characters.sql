-- The lines of characters.txt: pairs of code points, which are a character and its other case, or the ends of a range.
WITH characters AS MATERIALIZED (
	SELECT n, chr(n) COLLATE "C.utf8" AS c FROM generate_series(1, 205743) n WHERE n NOT BETWEEN 55296 AND 57343
), members AS (
	SELECT class, n, n - row_number() OVER (PARTITION BY class ORDER BY n) AS run
	FROM characters, unnest('{alpha,lower,upper,space}'::text[]) class WHERE c ~ ('[[:' || class || ':]]')
), pairs(name, a, b) AS (
	SELECT class, min(n), max(n) FROM members GROUP BY class, run
	UNION ALL SELECT 'toupper', n, ascii(upper(c)) FROM characters WHERE upper(c) <> c
	UNION ALL SELECT 'tolower', n, ascii(lower(c)) FROM characters WHERE lower(c) <> c
)
SELECT name || ' ' || string_agg(to_hex(a) || ' ' || to_hex(b), ' ' ORDER BY a) FROM pairs GROUP BY name ORDER BY name
