DIALECT 1;

-- The files of a ledger that have a path. Their bytes lie beside it, under their hash.
-- This is a contract like others: its owner may deploy a version with stricter rules.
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
CREATE ACTION put(:path TEXT, :version FILE, :was FILE DEFAULT NULL) PUBLIC AS
BEGIN
  LET :now = (SELECT version FROM file WHERE path = :path);
  REQUIRE :now IS :was OR :now = :version ELSE 'there is another version of ' || :path;
  INSERT INTO file (path, version) VALUES (:path, :version) ON CONFLICT DO UPDATE SET version = excluded.version;
END;

CREATE ACTION remove(:path TEXT, :was FILE) PUBLIC AS
BEGIN
  REQUIRE (SELECT version FROM file WHERE path = :path) IS :was ELSE 'there is another version of ' || :path;
  DELETE FROM file WHERE path = :path;
END;
