-- Writes system.txt. A line that begins with a tab is a row of the relation above it.
CREATE TEMP VIEW types AS
WITH ours AS (
  SELECT oid, typarray FROM pg_type WHERE typname = ANY ('{bool,bytea,char,name,int8,int2,int4,text,oid,json,float4,float8,bpchar,varchar,date,time,timestamp,
    timestamptz,interval,numeric,uuid,jsonb,inet,regproc,regclass,regtype,regnamespace,regrole,int2vector,oidvector,unknown,void,record,any,anyelement,anynonarray,anyarray,
    anyenum,cstring,internal,trigger}')
) SELECT * FROM pg_type WHERE oid IN (SELECT oid FROM ours UNION SELECT typarray FROM ours);

CREATE TEMP VIEW methods AS SELECT * FROM pg_am WHERE amname IN ('heap', 'btree', 'hash', 'gin', 'brin');
CREATE TEMP VIEW classes AS SELECT * FROM pg_opclass WHERE opcmethod IN (SELECT oid FROM methods) AND opcname !~ 'bloom|multi' AND opcintype IN (SELECT oid FROM types);

CREATE TEMP TABLE kept (relation regclass, condition text);
INSERT INTO kept VALUES
  ('pg_am', 'oid IN (SELECT oid FROM methods)'),
  ('pg_cast', $$casttarget = 'text'::regtype AND castsource IN (SELECT oid FROM types)$$),
  ('pg_collation', 'oid < 1000'),
  ('pg_conversion', $$conname = 'iso_8859_1_to_utf8'$$),
  ('pg_extension', 'true'),
  ('pg_language', 'true'),
  ('pg_opclass', 'oid IN (SELECT oid FROM classes)'),
  ('pg_opfamily', 'oid IN (SELECT opcfamily FROM classes)'),
  ('pg_proc', $$proname ~ '^enum_(in|out|recv|send)$' OR oid IN (SELECT amhandler FROM methods)
    OR oid = 'lower(text)'::regprocedure -- with it and pg_cast, Rails finds out which columns it can compare without case
    OR oid IN (SELECT unnest(ARRAY[typinput, typoutput, typreceive, typsend, typmodin, typmodout, typanalyze, typsubscript]) FROM types)$$),
  ('pg_tablespace', 'true'),
  ('pg_type', 'oid IN (SELECT oid FROM types)');

CREATE FUNCTION pg_temp.rows_of(relation regclass, condition text, OUT lines text) STRICT LANGUAGE plpgsql AS $$
BEGIN
  EXECUTE format('SELECT string_agg(concat(chr(10), %s), %L ORDER BY oid) FROM %s WHERE %s', (
    SELECT string_agg('chr(9), ' || attname || CASE WHEN atttypid IN ('regproc'::regtype, 'bool'::regtype) THEN '::int' ELSE '' END, ', ' ORDER BY attnum)
    FROM pg_attribute WHERE attrelid = relation AND attnum > 0
  ), '', relation, condition) INTO lines;
END $$;

SELECT concat_ws(' ', relnamespace::regnamespace, relname, c.oid, relkind, (
  SELECT string_agg(attname || ':' || CASE
    WHEN t.oid IN (SELECT oid FROM types) AND typname <> 'anyarray' THEN typname
    WHEN typbasetype <> 0 THEN (SELECT typname FROM pg_type WHERE oid = t.typbasetype)
    WHEN typname = 'xid' THEN 'oid'
    WHEN typelem <> 0 OR typname = 'anyarray' THEN '_text'
    ELSE 'text'
  END || CASE WHEN attnotnull THEN '!' ELSE '' END, ' ' ORDER BY attnum)
  FROM pg_attribute JOIN pg_type t ON t.oid = atttypid WHERE attrelid = c.oid AND attnum > 0
)) || coalesce(pg_temp.rows_of(relation, condition), '')
FROM pg_class c LEFT JOIN kept ON relation = c.oid WHERE c.oid < 16384 AND relkind IN ('r', 'v') ORDER BY relnamespace, relname;
