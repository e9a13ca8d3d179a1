-- The lines of signatures.txt. See parseOverload for their form.
WITH base AS (
	SELECT * FROM pg_type WHERE typname = ANY (string_to_array(
		'bool bytea char name int8 int2 int4 text oid json float4 float8 bpchar varchar date time timestamp timestamptz interval numeric uuid jsonb inet '
		'regproc regclass regtype regnamespace regrole int2vector oidvector void record any anyelement anynonarray anyarray '
		'anycompatible anycompatiblenonarray anycompatiblearray', ' '))
), ours AS (
	SELECT oid, replace(regexp_replace(typname, 'compatible$', 'element'), 'compatible', '') AS name FROM base
	UNION ALL
	SELECT typarray, '_' || typname FROM base WHERE typtype = 'b' AND typcategory <> 'A'
), routines AS (
	SELECT proname AS name, provariadic AS repeated, p.* FROM pg_proc p WHERE pronamespace = 11
	UNION ALL
	SELECT oprname, 0, p.* FROM pg_operator JOIN pg_proc p ON p.oid = oprcode
), overloads AS (
	SELECT r.name, rtrim(concat_ws(';',
		(SELECT coalesce(string_agg(o.name, ',' ORDER BY n), '') FROM unnest(proargtypes) WITH ORDINALITY a(t, n)
			JOIN ours o ON o.oid = CASE WHEN repeated <> 0 AND n = pronargs THEN repeated ELSE t END),
		coalesce((SELECT name FROM ours WHERE oid = prorettype), 'record'),
		concat(CASE WHEN aggkind <> 'n' THEN 'o' WHEN proretset THEN 's' ELSE nullif(prokind, 'f') END,
			CASE WHEN repeated <> 0 THEN 'v' END, CASE WHEN NOT proisstrict THEN 'l' END),
		coalesce(array_to_string(proargnames[:pronargs], ','), ''),
		coalesce(regexp_replace(pg_get_expr(proargdefaults, 0), '::[^,]*|['' ]', '', 'g'), ''),
		(SELECT string_agg(a.name || ':' || coalesce(o.name, 'record'), ',' ORDER BY n)
			FROM unnest(proargnames, proallargtypes, proargmodes) WITH ORDINALITY a(name, t, mode, n) LEFT JOIN ours o ON o.oid = t
			WHERE mode = 'o' AND r.name !~ '^pg_(stat|ls|control)')), ';') AS overload
	FROM routines r LEFT JOIN pg_aggregate ON aggfnoid = r.oid
	WHERE proargtypes::oid[] <@ ARRAY(SELECT oid FROM ours)
)
SELECT line FROM (
	SELECT concat_ws(' ', name, string_agg(overload, ' ' ORDER BY overload COLLATE "C"))
	FROM (SELECT DISTINCT name FROM routines) names LEFT JOIN overloads USING (name) GROUP BY name
	UNION ALL
	SELECT 'TYPES ' || string_agg(typname, ' ' ORDER BY typname) FROM pg_type WHERE typnamespace = 11
	UNION ALL
	SELECT 'CASTS ' || string_agg(concat_ws(';', s.name, t.name, castcontext), ' ' ORDER BY s.name, t.name)
	FROM pg_cast JOIN ours s ON s.oid = castsource JOIN ours t ON t.oid = casttarget
	UNION ALL
	SELECT 'KEYWORDS ' || string_agg(word, ' ' ORDER BY word COLLATE "C") FROM pg_get_keywords() WHERE catcode <> 'U'
) lines(line) ORDER BY line COLLATE "C"
