-- Questions with what SQLAlchemy 2 needs from the catalog to reflect tables: tables, functions and forms of SQL. They are not its own
-- ones. See grafana.sql for the lines "--$" and "-->".

-- Columns, with a collation that would be a JSON object.
SELECT relname, array_agg(attname ORDER BY attnum DESC) AS columns FROM pg_class JOIN pg_attribute ON attrelid = pg_class.oid WHERE relname IN ('item', 'sale') AND relkind = 'r' AND attnum > 0 GROUP BY relname ORDER BY relname;
--> item|{photo,stock,price,sku}
--> sale|{sku,id}
SELECT CASE WHEN pg_collation_is_visible(oid) THEN NULL ELSE json_build_object('name', collname) END AS other FROM pg_collation WHERE collname = 'C';
--> 
SELECT current_setting('default_table_access_method') AS access;
--> heap

-- The parts of an index: two arrays side by side, gathered again in their order.
SELECT array_agg(part.number = 0 ORDER BY part.place) AS computed, array_agg(part.number ORDER BY part.place), bool_and(part.number > 0) AS plain, min(part.many) AS many
FROM (SELECT unnest(indkey) AS number, unnest(indoption) AS option, generate_subscripts(indkey, 1) AS place, indnkeyatts AS many FROM pg_index WHERE indexrelid = 'shop.sale_by_sku'::regclass) AS part;
--> {f}|{2}|t|1
SELECT count(*) AS special FROM pg_opclass WHERE NOT opcdefault AND opcname = 'int8_ops';
--> 0
