DIALECT 2;

-- The files of a ledger that have a path. Their bytes lie beside it, under their hash.
-- This is a contract like others: an admin may deploy a version with stricter rules.
CREATE TABLE file (
  path    TEXT PRIMARY KEY CHECK (
    octet_length(path) <= 900 AND path GLOB '/?*' AND path || '/' NOT GLOB '*//*'
    AND path || '/' NOT GLOB '*/./*' AND path || '/' NOT GLOB '*/../*'
  ),
  version FILE NOT NULL,
  size    INTEGER AS (CAST(substr(version, 1, instr(version, '-') - 1) AS INTEGER))
);

-- was is the version that the path had before, or NULL if the path is new. So nobody replaces a version that he has not seen,
-- and a merge does not either.
CREATE ACTION put(:path TEXT, :version FILE, :was FILE DEFAULT NULL) ROLE (editor) AS
BEGIN
  LET :now = (SELECT version FROM file WHERE path = :path);
  REQUIRE :now IS :was OR :now = :version ELSE 'there is another version of ' || :path;
  -- A file system cannot show a file and a folder with one name. The character 0 comes after /.
  IF :now IS NULL THEN
    REQUIRE NOT EXISTS (SELECT 1 FROM file WHERE path > :path || '/' AND path < :path || '0') ELSE :path || ' is a folder';
    LET :above = (
      WITH RECURSIVE up (path) AS (
        SELECT :path UNION ALL SELECT rtrim(rtrim(path, replace(path, '/', '')), '/') FROM up WHERE path GLOB '/*/*'
      )
      SELECT path FROM file WHERE path IN up
    );
    REQUIRE :above IS NULL ELSE :above || ' is a file, not a folder';
  END IF;
  INSERT INTO file (path, version) VALUES (:path, :version) ON CONFLICT DO UPDATE SET version = excluded.version;
END;

CREATE ACTION remove(:path TEXT, :was FILE) ROLE (editor) AS
BEGIN
  REQUIRE (SELECT version FROM file WHERE path = :path) IS :was ELSE 'there is another version of ' || :path;
  DELETE FROM file WHERE path = :path;
END;
