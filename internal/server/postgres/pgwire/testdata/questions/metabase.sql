-- Questions with what Metabase's driver for PostgreSQL needs from the catalog to synchronize a database: tables, functions and
-- forms of SQL. They are not its own ones. See grafana.sql for the lines "--$" and "-->".

SHOW timezone;

-- Types with a list of values.
SELECT count(*) FROM pg_enum JOIN pg_type ON pg_type.oid = enumtypid;
--> 0

-- Tables and views, how many rows they may have, and what the user may do with them.
SELECT relname, NULLIF(n_live_tup, 0) AS about FROM pg_stat_user_tables WHERE schemaname = 'shop' ORDER BY 1;
--> item|
--> sale|
WITH rights AS (SELECT tablename AS table, pg_catalog.has_table_privilege(current_user, schemaname || '.' || tablename, 'delete') AS delete FROM pg_tables WHERE schemaname = 'shop') SELECT rights.* FROM rights ORDER BY 1;
--> item|t
--> sale|t
SELECT viewname, pg_catalog.has_any_column_privilege(current_user, '"shop"."cheap"', 'select') AS select FROM pg_views WHERE schemaname = 'shop' AND viewname NOT IN (SELECT matviewname FROM pg_matviews);
--> cheap|t

-- Columns. What is true or false arrives as that: the number 0 is true in Clojure.
--$ 'YES'
SELECT "column_name", FORMAT('%s %I', "udt_name", "table_name") AS "type", "is_nullable" = $1 AS "null?", "column_default" IS NOT NULL AS "preset?", "is_generated" FROM "information_schema"."columns" AS "c" WHERE "c"."table_name" = 'item'
UNION ALL SELECT 'none', NULL, FALSE AS "null?", FALSE AS "preset?", NULL FROM "pg_catalog"."pg_class" WHERE "relkind" = 'm' ORDER BY 1;
--> photo|bytea item|t|f|NEVER
--> price|int8 item|f|f|NEVER
--> sku|text item|f|f|NEVER
--> stock|int8 item|f|t|NEVER
SELECT relname, COL_DESCRIPTION(oid, 1) FROM pg_class WHERE oid = CAST(CAST(FORMAT('%I.%I', 'shop', 'item') AS REGCLASS) AS OID);
--> item|

-- Keys.
SELECT constraint_type, k.table_name, column_name FROM information_schema.table_constraints k JOIN information_schema.key_column_usage USING (constraint_schema, constraint_name) WHERE constraint_schema = 'shop' ORDER BY 1, 2;
--> FOREIGN KEY|sale|sku
--> PRIMARY KEY|item|sku
--> PRIMARY KEY|sale|id
SELECT conname, attname, confrelid::regclass FROM pg_constraint JOIN pg_attribute ON attrelid = conrelid AND attnum = ANY(conkey) WHERE contype = 'f'::char;
--> sale_sku_fkey|sku|shop.item

-- Indexes, with their columns as rows and as a list.
SELECT relname, (INFORMATION_SCHEMA._PG_EXPANDARRAY(indkey))."n" AS "n", TRIM(BOTH '"' FROM PG_CATALOG.PG_GET_INDEXDEF(indexrelid, 1, FALSE)) AS "first" FROM pg_index JOIN pg_class ON oid = indexrelid WHERE indrelid = 'shop.sale'::regclass ORDER BY 1;
--> sale_by_sku|1|sku
--> sale_pkey|1|id
SELECT relname, ARRAY(SELECT attname FROM unnest(indkey[0:indnkeyatts - 1]) WITH ORDINALITY AS u(number, place) JOIN pg_attribute ON attrelid = indrelid AND attnum = number ORDER BY place) AS columns, pg_get_expr(indpred, indrelid) AS part
FROM pg_index JOIN pg_class ON oid = indexrelid WHERE indrelid = 'shop.sale'::regclass ORDER BY 1;
--> sale_by_sku|{sku}|
--> sale_pkey|{id}|
