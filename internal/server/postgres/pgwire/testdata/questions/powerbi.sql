-- Questions with what Power BI and its driver Npgsql need from the catalog to connect and to show tables: tables, functions and forms of
-- SQL. They are not their own ones. See grafana.sql for the lines "--$" and "-->".

-- Arrays are the types that array_recv reads.
SELECT list.typname, element.typname AS of FROM pg_type AS list JOIN pg_proc ON pg_proc.oid = list.typreceive JOIN pg_type AS element ON element.oid = list.typelem WHERE proname = 'array_recv' AND list.typname IN ('_bool', '_text') ORDER BY 1;
--> _bool|bool
--> _text|text
SELECT rngsubtype FROM pg_range WHERE rngmultitypid = 0;

-- Two tables have the column by which the answer is sorted.
SELECT pg_class.relname, pg_namespace.oid > 0 AS known, pg_class.oid FROM pg_class JOIN pg_namespace ON pg_namespace.oid = relnamespace WHERE nspname = 'unheard' ORDER BY oid, relname;

-- Tables, and what refers to them.
SELECT character_set_name FROM information_schema.character_sets;
--> UTF8
SELECT there.table_name, there.column_name FROM (SELECT DISTINCT constraint_schema, constraint_name, unique_constraint_name FROM information_schema.referential_constraints) AS k
JOIN information_schema.key_column_usage AS there ON there.constraint_schema = k.constraint_schema AND there.constraint_name = k.constraint_name
JOIN information_schema.key_column_usage AS here ON here.constraint_schema = k.constraint_schema AND here.constraint_name = k.unique_constraint_name WHERE here.table_name = 'item' AND here.ordinal_position = there.ordinal_position;
--> sale|sku
