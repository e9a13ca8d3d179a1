-- Tables of the SQL standard, from those of catalog.sql: https://www.postgresql.org/docs/15/information-schema.html
CREATE TABLE information_schema.table_constraints AS
  SELECT current_database() AS constraint_catalog, nspname AS constraint_schema, conname AS constraint_name, current_database() AS table_catalog, nspname AS table_schema, relname AS table_name,
    CASE contype WHEN 'p' THEN 'PRIMARY KEY' WHEN 'u' THEN 'UNIQUE' WHEN 'f' THEN 'FOREIGN KEY' ELSE 'CHECK' END AS constraint_type, 'NO' AS is_deferrable, 'NO' AS initially_deferred, 'YES' AS enforced
  FROM pg_catalog.pg_constraint k JOIN pg_catalog.pg_class c ON c.oid = conrelid JOIN pg_catalog.pg_namespace n ON n.oid = connamespace;
CREATE TABLE information_schema.key_column_usage AS
  SELECT current_database() AS constraint_catalog, nspname AS constraint_schema, conname AS constraint_name, current_database() AS table_catalog, nspname AS table_schema, relname AS table_name,
    attname AS column_name, CAST(i.key + 1 AS INTEGER) AS ordinal_position, CAST(CASE contype WHEN 'f' THEN i.key + 1 END AS INTEGER) AS position_in_unique_constraint
  FROM pg_catalog.pg_constraint k JOIN pg_catalog.pg_class c ON c.oid = conrelid JOIN pg_catalog.pg_namespace n ON n.oid = connamespace, json_each(json_of(conkey)) i
    JOIN pg_catalog.pg_attribute a ON attrelid = conrelid AND attnum = i.value;
CREATE TABLE information_schema.constraint_column_usage AS
  SELECT current_database() AS table_catalog, nspname AS table_schema, relname AS table_name, attname AS column_name, current_database() AS constraint_catalog, nspname AS constraint_schema, conname AS constraint_name
  FROM pg_catalog.pg_constraint k JOIN pg_catalog.pg_class c ON c.oid = iif(contype = 'f', confrelid, conrelid) JOIN pg_catalog.pg_namespace n ON n.oid = connamespace, json_each(json_of(iif(contype = 'f', confkey, conkey))) i
    JOIN pg_catalog.pg_attribute a ON attrelid = c.oid AND attnum = i.value;
CREATE TABLE information_schema.referential_constraints AS
  SELECT current_database() AS constraint_catalog, nspname AS constraint_schema, k.conname AS constraint_name, current_database() AS unique_constraint_catalog, nspname AS unique_constraint_schema,
    relname AS unique_constraint_name, 'NONE' AS match_option, 'NO ACTION' AS update_rule, 'NO ACTION' AS delete_rule
  FROM pg_catalog.pg_constraint k JOIN pg_catalog.pg_namespace n ON n.oid = connamespace JOIN pg_catalog.pg_class c ON c.oid = conindid WHERE contype = 'f';
CREATE TABLE information_schema.table_privileges AS
  SELECT 'ledger' AS grantor, 'ledger' AS grantee, current_database() AS table_catalog, nspname AS table_schema, relname AS table_name, value AS privilege_type, 'NO' AS is_grantable
  FROM pg_catalog.pg_class c JOIN pg_catalog.pg_namespace n ON n.oid = relnamespace, json_each('["SELECT", "INSERT", "UPDATE", "DELETE"]') WHERE relkind IN ('r', 'v') AND has_table_privilege(c.oid, value);
CREATE TABLE information_schema.routine_privileges AS
  SELECT 'ledger' AS grantor, 'ledger' AS grantee, current_database() AS specific_catalog, nspname AS specific_schema, proname || '_' || p.oid AS specific_name, current_database() AS routine_catalog,
    nspname AS routine_schema, proname AS routine_name, 'EXECUTE' AS privilege_type, 'NO' AS is_grantable
  FROM pg_catalog.pg_proc p JOIN pg_catalog.pg_namespace n ON n.oid = pronamespace;
