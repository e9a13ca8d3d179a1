-- Questions with what DBeaver needs from the catalog to connect and to show its tree: tables, functions and forms of SQL. They
-- are not its own ones. See grafana.sql for the lines "--$" and "-->".

-- The server and the session.
SELECT version(), current_schema(), session_user;
SELECT current_database();
--> market
SHOW search_path;
SELECT oid, * FROM pg_database WHERE datallowconn AND NOT datistemplate;
SELECT datname, pg_database_size(oid) FROM pg_database;
--$ 'server_version_num'
SELECT name FROM pg_settings WHERE name = $1;
--> server_version_num
SELECT oid, * FROM pg_roles;
SELECT * FROM pg_auth_members;
SELECT oid, * FROM pg_am;
SELECT oid, * FROM pg_collation;
SELECT oid, * FROM pg_language;
SELECT oid, pg_tablespace_location(oid), * FROM pg_tablespace;
SELECT DISTINCT pg_encoding_to_char(contoencoding) FROM pg_conversion WHERE contoencoding = 6;
--> UTF8
SELECT name, default_version, installed_version, comment FROM pg_available_extensions;
SELECT array_agg(x.extension) AS list FROM (SELECT unnest(extconfig) AS relation, oid AS extension FROM pg_extension) x GROUP BY x.relation;
SELECT fdwname, proname FROM pg_foreign_data_wrapper LEFT JOIN pg_proc ON pg_proc.oid = fdwhandler;
SELECT * FROM pg_foreign_server;
SELECT * FROM pg_event_trigger;
SELECT description FROM pg_shdescription WHERE objoid = 0;

-- Rights.
--$ 'ledger'
SELECT table_name FROM information_schema.table_privileges WHERE grantee = $1 AND table_schema = 'shop' AND privilege_type = 'DELETE' ORDER BY 1;
--> cheap
--> item
--> sale
SELECT routine_name FROM information_schema.routine_privileges WHERE specific_catalog = current_database() AND routine_name = 'sell' AND grantee = 'ledger';
--> sell
SELECT (aclexplode(relacl)).grantee AS who, cast(relkind AS "char") AS kind FROM pg_class WHERE relacl IS NOT NULL AND relname = 'item';
SELECT * FROM pg_default_acl;

-- Types.
--$ 20::int8
SELECT typname, typtype, typcategory, format_type(nullif(typbasetype, 0), typtypmod) AS base, format_type(oid, NULL) AS name FROM pg_type WHERE oid = $1;
--> int8|b|N||bigint
SELECT typname, typelem FROM pg_type WHERE typname IN ('int2vector', '_int2', '_text') ORDER BY typname DESC;
--> int2vector|21
--> _text|25
--> _int2|21

-- The tables of a schema, and a search for them.
--$ (SELECT oid::int8 FROM pg_namespace WHERE nspname = 'shop')
SELECT relname, relkind, pg_get_partkeydef(oid) AS parts FROM pg_class WHERE relnamespace = $1 AND relkind IN ('r', 'v') ORDER BY 1;
--> cheap|v|
--> item|r|
--> sale|r|
--$ 'IT%'
SELECT relname, pg_relation_size(oid) + pg_total_relation_size(oid) < 0 AS small FROM pg_class WHERE relname ILIKE $1 AND relkind = 'r' AND obj_description(oid, 'pg_class') IS NULL LIMIT 1;

-- The columns of a table, with their defaults.
--$ (SELECT oid::int8 FROM pg_class WHERE relname = 'item')
SELECT attname, atttypid, attnotnull, pg_get_expr(adbin, adrelid, true) AS preset FROM pg_attribute LEFT JOIN pg_attrdef ON adrelid = attrelid AND adnum = attnum WHERE attrelid = $1 AND attnum > 0 ORDER BY attnum;
--> sku|25|t|
--> price|20|t|
--> stock|20|t|0
--> photo|17|f|

-- Keys, checks and indexes.
SELECT conrelid::regclass, contype, conkey, confrelid::regclass::text = 'shop.item' AS "of item", confkey FROM pg_constraint WHERE connamespace = 'shop'::regnamespace AND contype <> 'c' ORDER BY conname;
--> shop.item|p|{1}|f|
--> shop.sale|p|{1}|f|
--> shop.sale|f|{2}|t|{1}
SELECT "substring"(pg_get_constraintdef(oid, true), 7), substring('CHECK' from 2 for 3) FROM pg_constraint WHERE contype = 'c' AND conrelid = 'shop.item'::regclass;
--> (price > 0)|HEC
SELECT relname, indkey, indoption, indisunique, pg_get_indexdef(indexrelid, 1, true) AS first, pg_stat_get_numscans(indexrelid) > 0 AS used FROM pg_index JOIN pg_class ON oid = indexrelid WHERE relname = 'sale_by_sku' AND indexprs IS NULL;

-- What a table of a ledger does not have.
SELECT inhparent, inhseqno FROM pg_inherits WHERE inhrelid = 'shop.item'::regclass;
SELECT tgname, tgfoid FROM pg_trigger WHERE tgrelid = 'shop.item'::regclass AND NOT tgisinternal;
SELECT pg_get_ruledef(oid) FROM pg_rewrite WHERE ev_class = 'shop.item'::regclass AND rulename <> '_RETURN'::name;
SELECT * FROM pg_policies WHERE schemaname = 'shop';
SELECT aggfnoid FROM pg_aggregate JOIN pg_proc ON oid = aggfnoid WHERE pronamespace = 'shop'::regnamespace;

-- The actions of a contract.
SELECT proname, prokind, pg_get_expr(proargdefaults, 0) AS presets FROM pg_proc WHERE proname = 'sell';
--> sell|p|
