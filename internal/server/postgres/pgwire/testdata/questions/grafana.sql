-- Questions with what Grafana's data source for PostgreSQL needs from the catalog: tables, functions and forms of SQL. They are
-- not its own ones. A line "--$" gives a parameter of the question below it, "-->" a row of the answer above it.

-- The version, and extensions.
SELECT current_setting('server_version_num')::int BETWEEN 150000 AND 159999 AS fifteen;
--> t
SELECT extversion FROM pg_extension WHERE extname = 'postgis';

-- Schemas, tables and columns, with their names as a statement needs them.
SELECT schema_name FROM information_schema.schemata WHERE schema_name !~ '^(pg_|information_schema|public)' ORDER BY schema_name;
--> db
--> shop
SELECT quote_ident(table_schema) || '.' || quote_ident(table_name) FROM information_schema.tables WHERE table_schema IN ('db', 'shop') ORDER BY 1;
--> db.note
--> shop.cheap
--> shop.item
--> shop.sale
SELECT column_name, data_type FROM information_schema.columns WHERE (parse_ident('shop.item'))[2] = table_name ORDER BY ordinal_position;
--> sku|text
--> price|bigint
--> stock|bigint
--> photo|bytea

-- Lists: the parts of a text, one by one, as somebody reads the search path.
SELECT n, trim(part[n]) FROM generate_series(array_lower(string_to_array('a, b', ','), 1), array_length(parse_ident('shop.item'), 1)) AS n, string_to_array('a, b', ',') part, pg_catalog.pg_namespace WHERE nspname = 'shop' ORDER BY n;
--> 1|a
--> 2|b
SELECT user = current_user AS me, array_upper(string_to_array('', ','), 1) AS none FROM pg_namespace WHERE nspname = 'shop';
--> t|
