-- PostgreSQL's own tables, as far as tools ask for them: https://www.postgresql.org/docs/15/catalogs.html
-- Columns that are alike for all rows here have their value as DEFAULT.
CREATE TABLE pg_catalog.pg_namespace (oid OID, nspname NAME, nspowner OID DEFAULT 10, nspacl TEXT);
CREATE TABLE pg_catalog.pg_class (oid OID, relname NAME, relnamespace OID, relkind CHAR, relam OID DEFAULT 2, relnatts SMALLINT DEFAULT 0, relchecks SMALLINT DEFAULT 0,
  relhasindex BOOL DEFAULT 0, relhastriggers BOOL DEFAULT 0, reltype OID DEFAULT 0, reloftype OID DEFAULT 0, relowner OID DEFAULT 10, relfilenode OID DEFAULT 0, reltablespace OID DEFAULT 0,
  relpages INTEGER DEFAULT 0, reltuples REAL DEFAULT -1, relallvisible INTEGER DEFAULT 0, reltoastrelid OID DEFAULT 0, relisshared BOOL DEFAULT 0, relpersistence CHAR DEFAULT 'p', relhasrules BOOL DEFAULT 0,
  relhassubclass BOOL DEFAULT 0, relrowsecurity BOOL DEFAULT 0, relforcerowsecurity BOOL DEFAULT 0, relispopulated BOOL DEFAULT 1, relreplident CHAR DEFAULT 'd', relispartition BOOL DEFAULT 0,
  relacl TEXT, reloptions TEXT, relpartbound TEXT);
CREATE TABLE pg_catalog.pg_attribute (attrelid OID, attname NAME, atttypid OID, attlen SMALLINT, attnum SMALLINT, attnotnull BOOL DEFAULT 0, atthasdef BOOL DEFAULT 0, attgenerated CHAR DEFAULT '',
  atttypmod INT4 DEFAULT -1, attndims INT4 DEFAULT 0, attidentity CHAR DEFAULT '', attisdropped BOOL DEFAULT 0, attislocal BOOL DEFAULT 1, attcollation OID DEFAULT 0, attstorage CHAR DEFAULT 'p',
  attcompression CHAR DEFAULT '', attstattarget INT4 DEFAULT -1, attacl TEXT, attoptions TEXT, attfdwoptions TEXT, atthasmissing BOOL DEFAULT 0);
CREATE TABLE pg_catalog.pg_attrdef (oid OID, adrelid OID, adnum SMALLINT, adbin TEXT);
CREATE TABLE pg_catalog.pg_type (oid OID, typname NAME, typlen SMALLINT, typcategory CHAR, typnamespace OID DEFAULT 11, typtype CHAR DEFAULT 'b', typbasetype OID DEFAULT 0, typtypmod INT4 DEFAULT -1, typndims INT4 DEFAULT 0,
  typnotnull BOOL DEFAULT 0, typrelid OID DEFAULT 0, typelem OID DEFAULT 0, typarray OID DEFAULT 0, typinput TEXT DEFAULT '', typreceive OID DEFAULT 0, typoutput TEXT DEFAULT '', typcollation OID DEFAULT 0, typdefault TEXT, typdelim CHAR DEFAULT ',',
  typowner OID DEFAULT 10, typisdefined BOOL DEFAULT 1);
CREATE TABLE pg_catalog.pg_index (indexrelid OID, indrelid OID, indkey INT2VECTOR, indnkeyatts SMALLINT, indnatts SMALLINT, indisprimary BOOL DEFAULT 0, indisunique BOOL DEFAULT 0, indisclustered BOOL DEFAULT 0, indisvalid BOOL DEFAULT 1,
  indisready BOOL DEFAULT 1, indislive BOOL DEFAULT 1, indisreplident BOOL DEFAULT 0, indisexclusion BOOL DEFAULT 0, indimmediate BOOL DEFAULT 1, indpred TEXT, indexprs TEXT, indoption INT2VECTOR DEFAULT '0', indclass TEXT DEFAULT '', indcollation TEXT DEFAULT '', indnullsnotdistinct BOOL DEFAULT 0);
CREATE TABLE pg_catalog.pg_constraint (oid OID, conname NAME, connamespace OID, contype CHAR, conrelid OID, confrelid OID DEFAULT 0, conindid OID DEFAULT 0, conkey INT2ARRAY, confkey INT2ARRAY, conparentid OID DEFAULT 0,
  condeferrable BOOL DEFAULT 0, condeferred BOOL DEFAULT 0, convalidated BOOL DEFAULT 1, contypid OID DEFAULT 0, confupdtype CHAR DEFAULT 'a', confdeltype CHAR DEFAULT 'a', confmatchtype CHAR DEFAULT 's', conislocal BOOL DEFAULT 1, connoinherit BOOL DEFAULT 0);
CREATE TABLE pg_catalog.pg_proc (oid OID, proname NAME, pronamespace OID, prokind CHAR DEFAULT 'p', prorettype OID DEFAULT 2278, proowner OID DEFAULT 10, proargtypes TEXT DEFAULT '', pronargs SMALLINT DEFAULT 0, proretset BOOL DEFAULT 0,
  prolang OID DEFAULT 14, provolatile CHAR DEFAULT 'v', proparallel CHAR DEFAULT 'u', prosecdef BOOL DEFAULT 0, proacl TEXT, prosrc TEXT DEFAULT '', proargnames TEXT, proargmodes TEXT, proallargtypes TEXT, proargdefaults TEXT);
CREATE TABLE pg_catalog.pg_database (oid OID, datname NAME, datdba OID DEFAULT 10, encoding INT4 DEFAULT 6, datcollate TEXT DEFAULT 'C', datctype TEXT DEFAULT 'C', daticulocale TEXT, datlocprovider CHAR DEFAULT 'c',
  datacl TEXT, datallowconn BOOL DEFAULT 1, datistemplate BOOL DEFAULT 0, dattablespace OID DEFAULT 1663, datconnlimit INT4 DEFAULT -1);
CREATE TABLE pg_catalog.pg_am (oid OID, amname NAME, amtype CHAR DEFAULT 't');
CREATE TABLE pg_catalog.pg_roles (oid OID, rolname NAME, rolsuper BOOL DEFAULT 0, rolinherit BOOL DEFAULT 1, rolcreaterole BOOL DEFAULT 0, rolcreatedb BOOL DEFAULT 0, rolcanlogin BOOL DEFAULT 1, rolconnlimit INT4 DEFAULT -1,
  rolvaliduntil TEXT, rolreplication BOOL DEFAULT 0, rolbypassrls BOOL DEFAULT 0);
CREATE TABLE pg_catalog.pg_user (usename NAME, usesysid OID);
CREATE TABLE pg_catalog.pg_settings (name TEXT, setting TEXT);
CREATE TABLE pg_catalog.pg_get_keywords (word TEXT);
CREATE TABLE pg_catalog.pg_language (oid OID, lanname NAME);
CREATE TABLE pg_catalog.pg_collation (oid OID, collname NAME, collnamespace OID DEFAULT 11);
CREATE TABLE pg_catalog.pg_conversion (oid OID, conname NAME, contoencoding INT4);
CREATE VIEW pg_catalog.pg_tables AS SELECT nspname AS schemaname, relname AS tablename, 'ledger' AS tableowner, relhasindex AS hasindexes FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace WHERE relkind = 'r';
CREATE VIEW pg_catalog.pg_views AS SELECT nspname AS schemaname, relname AS viewname, 'ledger' AS viewowner, pg_get_viewdef(c.oid) AS definition FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace WHERE relkind = 'v';
CREATE VIEW pg_catalog.pg_stat_user_tables AS SELECT c.oid AS relid, nspname AS schemaname, relname, CAST(NULL AS INTEGER) AS n_live_tup FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace WHERE relkind = 'r';
-- Nothing is in these, because a ledger has no such things.
CREATE TABLE pg_catalog.pg_aggregate (aggfnoid OID, aggkind CHAR);
CREATE TABLE pg_catalog.pg_auth_members (member OID, roleid OID, admin_option BOOL);
CREATE TABLE pg_catalog.pg_available_extensions (name NAME, default_version TEXT, installed_version TEXT, comment TEXT);
CREATE TABLE pg_catalog.pg_default_acl (oid OID, defaclrole OID, defaclnamespace OID, defaclobjtype CHAR, defaclacl TEXT);
CREATE TABLE pg_catalog.pg_depend (classid OID, objid OID, objsubid INT4, refclassid OID, refobjid OID, refobjsubid INT4, deptype CHAR);
CREATE TABLE pg_catalog.pg_description (objoid OID, classoid OID, objsubid INT4, description TEXT);
CREATE TABLE pg_catalog.pg_enum (oid OID, enumtypid OID, enumlabel TEXT, enumsortorder REAL);
CREATE TABLE pg_catalog.pg_event_trigger (oid OID, evtname NAME);
CREATE TABLE pg_catalog.pg_extension (oid OID, extname NAME, extversion TEXT, extnamespace OID, extconfig TEXT);
CREATE TABLE pg_catalog.pg_foreign_data_wrapper (oid OID, fdwname NAME, fdwhandler OID);
CREATE TABLE pg_catalog.pg_foreign_server (oid OID, srvname NAME, srvoptions TEXT);
CREATE TABLE pg_catalog.pg_foreign_table (ftrelid OID, ftserver OID, ftoptions TEXT);
CREATE TABLE pg_catalog.pg_inherits (inhrelid OID, inhparent OID, inhseqno INT4, inhdetachpending BOOL);
CREATE TABLE pg_catalog.pg_matviews (schemaname NAME, matviewname NAME);
CREATE TABLE pg_catalog.pg_opclass (oid OID, opcname NAME, opcnamespace OID, opcmethod OID, opcintype OID, opcdefault BOOL);
CREATE TABLE pg_catalog.pg_policy (oid OID, polname NAME, polrelid OID, polcmd CHAR, polpermissive BOOL, polroles TEXT, polqual TEXT, polwithcheck TEXT);
CREATE TABLE pg_catalog.pg_policies (schemaname NAME, tablename NAME, policyname NAME, permissive TEXT, roles TEXT, cmd TEXT, qual TEXT, with_check TEXT);
CREATE TABLE pg_catalog.pg_publication (oid OID, pubname NAME, puballtables BOOL);
CREATE TABLE pg_catalog.pg_publication_rel (oid OID, prpubid OID, prrelid OID, prqual TEXT, prattrs TEXT);
CREATE TABLE pg_catalog.pg_publication_namespace (oid OID, pnpubid OID, pnnspid OID);
CREATE TABLE pg_catalog.pg_range (rngtypid OID, rngsubtype OID, rngmultitypid OID);
CREATE TABLE pg_catalog.pg_rewrite (oid OID, rulename NAME, ev_class OID, ev_enabled CHAR, ev_type CHAR);
CREATE TABLE pg_catalog.pg_sequence (seqrelid OID, seqtypid OID, seqstart INTEGER, seqincrement INTEGER, seqmin INTEGER, seqmax INTEGER, seqcache INTEGER, seqcycle BOOL);
CREATE TABLE pg_catalog.pg_shdescription (objoid OID, classoid OID, description TEXT);
CREATE TABLE pg_catalog.pg_stat_gssapi (pid INT4, gss_authenticated BOOL, principal TEXT, encrypted BOOL);
CREATE TABLE pg_catalog.pg_statistic_ext (oid OID, stxrelid OID, stxname NAME, stxnamespace OID, stxkind TEXT, stxkeys TEXT, stxstattarget INT4);
CREATE TABLE pg_catalog.pg_tablespace (oid OID, spcname NAME, spcowner OID DEFAULT 10, spcacl TEXT, spcoptions TEXT);
CREATE TABLE pg_catalog.pg_trigger (oid OID, tgname NAME, tgrelid OID, tgenabled CHAR, tgisinternal BOOL, tgconstraint OID, tgdeferrable BOOL, tginitdeferred BOOL, tgparentid OID, tgtype SMALLINT, tgfoid OID);
CREATE TABLE information_schema.schemata (catalog_name TEXT, schema_name TEXT, schema_owner TEXT DEFAULT 'ledger');
CREATE TABLE information_schema.tables (table_catalog TEXT, table_schema TEXT, table_name TEXT, table_type TEXT, is_insertable_into TEXT DEFAULT 'YES');
CREATE TABLE information_schema.character_sets (character_set_catalog TEXT, character_set_schema TEXT, character_set_name TEXT, character_repertoire TEXT, form_of_use TEXT);
CREATE TABLE information_schema.columns (table_catalog TEXT, table_schema TEXT, table_name TEXT, column_name TEXT, ordinal_position INT4, column_default TEXT, is_nullable TEXT, data_type TEXT, udt_name TEXT,
  character_maximum_length INT4, numeric_precision INT4, numeric_scale INT4, datetime_precision INT4, is_identity TEXT DEFAULT 'NO', is_generated TEXT DEFAULT 'NEVER', udt_schema TEXT DEFAULT 'pg_catalog');
INSERT INTO pg_catalog.pg_namespace (oid, nspname) VALUES (11, 'pg_catalog'), (12, 'information_schema');
INSERT INTO pg_catalog.pg_am VALUES (2, 'heap', 't'), (403, 'btree', 'i');
INSERT INTO pg_catalog.pg_get_keywords VALUES ('glob'), ('ilike'), ('limit'), ('offset'), ('returning'), ('select');
INSERT INTO pg_catalog.pg_language VALUES (14, 'sql');
INSERT INTO pg_catalog.pg_collation (oid, collname) VALUES (950, 'C');
INSERT INTO pg_catalog.pg_conversion VALUES (4396, 'utf8', 6);
INSERT INTO information_schema.character_sets (character_set_name, character_repertoire, form_of_use) VALUES ('UTF8', 'UCS', 'UTF8');
INSERT INTO pg_catalog.pg_proc (oid, proname, pronamespace, prokind) VALUES (2400, 'array_recv', 11, 'f');
INSERT INTO pg_catalog.pg_roles (oid, rolname) VALUES (10, 'ledger');
INSERT INTO pg_catalog.pg_tablespace (oid, spcname) VALUES (1663, 'pg_default');
