-- Questions with what pgAdmin needs from the catalog to connect and to show its tree: tables, functions and forms of SQL. They are not its
-- own ones. See grafana.sql for the lines "--$" and "-->".

SELECT set_config('bytea_output', 'hex', false) FROM pg_settings WHERE name = 'bytea_output';
--> hex
SELECT encrypted FROM pg_stat_gssapi WHERE pid = 0;

-- What the user may do: the roles that he has, and those that these have.
SELECT 'unheard' = ANY(ARRAY(WITH RECURSIVE has AS (SELECT oid, rolname FROM pg_roles WHERE rolname = 'ledger' UNION ALL SELECT pg_roles.oid, pg_roles.rolname FROM has JOIN pg_auth_members ON member = has.oid JOIN pg_roles ON pg_roles.oid = roleid) SELECT rolname FROM has)) AS may,
  CASE WHEN 1 > 2 THEN TRUE ELSE FALSE END AS super;
--> f|f
