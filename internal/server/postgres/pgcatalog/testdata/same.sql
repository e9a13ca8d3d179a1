-- psql prints the same for each line on a ledger and on PostgreSQL, after application.sql.
\d
\dt
\di
\ds
\dv
\dm
\dE
\dn+
\dT+
\df
\da
\do
\dd
\dD
\dp
\ddp
\dP
\dX
\dy
\des
\deu
\dew
\det
\dc
\dO
\dl
\drds
\dRp
\dRs
\d+ author
\d+ post
\d+ "Order"
\d+ keyless
\d glad
\d ticket
\d *_seq
\d author_by_name
\d+ post_by_price
\d missing
SELECT * FROM pg_tables WHERE schemaname = 'public' ORDER BY 2;
SELECT * FROM pg_sequences WHERE schemaname = 'public' ORDER BY 2;
SELECT * FROM pg_indexes WHERE schemaname = 'public' ORDER BY 3;
SELECT * FROM information_schema.tables WHERE table_schema = 'public' ORDER BY 3;
SELECT * FROM information_schema.columns WHERE table_schema = 'public' ORDER BY 3, 5;
SELECT * FROM information_schema.element_types WHERE object_schema = 'public' ORDER BY 3, 5;
SELECT * FROM information_schema.sequences ORDER BY 3;
SELECT * FROM information_schema.schemata WHERE schema_name = 'public';
SELECT * FROM information_schema.table_privileges WHERE table_name = 'post' ORDER BY 6;
SELECT * FROM information_schema.view_table_usage WHERE view_schema = 'public' ORDER BY 3, 6;
SELECT * FROM information_schema.table_constraints WHERE constraint_schema = 'public' AND constraint_name !~ 'not_null' ORDER BY constraint_name, 4;
SELECT * FROM information_schema.check_constraints WHERE constraint_schema = 'public' AND constraint_name !~ 'not_null' ORDER BY constraint_name, 4;
SELECT * FROM information_schema.key_column_usage WHERE constraint_schema = 'public' AND constraint_name !~ 'not_null' ORDER BY constraint_name, 4, 8;
SELECT * FROM information_schema.constraint_column_usage WHERE constraint_schema = 'public' AND constraint_name !~ 'not_null' ORDER BY constraint_name, 4;
SELECT * FROM information_schema.constraint_table_usage WHERE constraint_schema = 'public' AND constraint_name !~ 'not_null' ORDER BY constraint_name, 4;
SELECT * FROM information_schema.referential_constraints WHERE constraint_schema = 'public' AND constraint_name !~ 'not_null' ORDER BY constraint_name, 4;
SELECT check_clause FROM information_schema.check_constraints WHERE constraint_schema = 'public' ORDER BY 1;
SELECT relname, relkind, relam, relnatts, relchecks, relhasindex, relhasrules, relhastriggers, reltype::regtype, tableoid FROM pg_class WHERE relnamespace = 2200 ORDER BY 1;
SELECT attname, atttypid::regtype, atttypmod, attlen, attndims, attbyval, attalign, attcollation FROM pg_attribute WHERE attrelid = 'keyless'::regclass AND attnum > 0 ORDER BY attnum;
SELECT conname, conkey, confkey, conindid::regclass, confupdtype, confdeltype, pg_get_constraintdef(oid), pg_get_expr(conbin, conrelid) FROM pg_constraint WHERE connamespace = 2200 ORDER BY 1;
SELECT indexrelid::regclass::text, indkey, indoption, (SELECT opcname FROM pg_opclass WHERE oid = indclass[0]), pg_get_expr(indexprs, indrelid) FROM pg_index WHERE indrelid::regclass::text !~ '^pg_' ORDER BY 1;
SELECT typname, typtype, typcategory, typlen, typinput, typelem::regtype, typarray::regtype FROM pg_type WHERE typname ~ 'mood' ORDER BY 1;
SELECT (k).n, (x.k).x FROM (SELECT information_schema._pg_expandarray(indkey) AS k FROM pg_index WHERE indrelid = '"Order"'::regclass) x ORDER BY 1;
SELECT format_type(t, m) FROM unnest('{1042,1043,1015,1700}'::oid[]) t, unnest('{NULL,-1,655366}'::int[]) m ORDER BY t, m;
SELECT format_type(0, 0), format_type(99999, NULL), format_type(NULL, 1), format_type(1184, 3), 'int[]'::regtype, 'varchar(3)'::regtype, 'post'::regtype, 'array_in'::regproc::oid;
SELECT to_regclass('PUBLIC . Post'), to_regclass('"Order"'), to_regclass('order'), to_regclass('no.post'), to_regtype('mood[]'), to_regtype('no'), to_regnamespace('no'), 0::regclass, 7::regclass;
SELECT 'no'::regclass;
SELECT 'no.post'::regclass;
SELECT '"post'::regclass;
SELECT 'no'::regtype;
SELECT 'int + 1'::regtype;
SELECT * FROM pg_no;
SELECT 'site.public.post'::regclass, 6171::regrole, 'Ledger'::regrole, to_regrole('no'), '{int, mood,NULL}'::regtype[], '{int8}'::regtype[]::text, pg_sequence_last_value('ticket');
SELECT 'other.public.post'::regclass;
SELECT pg_sequence_last_value('post');
SELECT pg_sequence_last_value('ticket'), pg_size_pretty(sum(id)) FROM post;
SELECT t.relname, indexrelname FROM pg_statio_all_tables t JOIN pg_stat_user_indexes USING (relid) ORDER BY 2;
SELECT * FROM information_schema.column_privileges WHERE table_name = 'post' ORDER BY 6, 7;
SELECT parse_ident(' A."B.""c" . ä$1'), parse_ident('f(x)', false);
SELECT parse_ident('a.');
SELECT parse_ident('a b');
SELECT pg_get_serial_sequence('author', 'id'), pg_get_serial_sequence('post', 'id'), pg_get_serial_sequence('post', 'ticket'), last_value, is_called FROM ticket;
SELECT pg_get_serial_sequence('author', 'no');
SELECT pg_get_indexdef(1), pg_get_viewdef(1), pg_get_constraintdef(1), pg_table_is_visible(1), col_description('author'::regclass, 99), pg_get_userbyid(1), has_table_privilege(1, 'select') OR true;
SELECT has_table_privilege('post', 'insert, DELETE'), has_column_privilege('post', 'id', 'update'), has_schema_privilege('public', 'create'), has_database_privilege('site', 'connect');
SELECT has_table_privilege('post', 'fly');
SELECT has_table_privilege('nobody', 'post', 'select');
SELECT privilege_type, grantee::int FROM pg_namespace, aclexplode(nspacl) WHERE nspname = 'public' ORDER BY 1, 2;
SELECT pg_size_pretty(n) FROM unnest('{0,10239,10240,-10752,10485247,10485248,9223372036854775807}'::int8[]) n;
SELECT * FROM pg_get_keywords();
SELECT name, obj_description('author'::regclass), current_database(), current_schema, current_schemas(true) FROM author ORDER BY 1;
BEGIN; ALTER TABLE post ADD late int DEFAULT 1 + 2 * 3; \d post
ROLLBACK; SET search_path = ''; \d public.post
SELECT 'public.mood[]'::regtype, current_schema, current_schemas(false), to_regclass('post');
