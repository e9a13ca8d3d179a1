-- What this ledger believes of other ledgers. The owner of the ledger decides whom to trust.
-- Anybody may bring a block that those signers have published.
DIALECT 1;
CREATE TABLE link (
  ledger  TEXT NOT NULL PRIMARY KEY,            -- its id; with one link for a ledger, only one of its branches counts
  name    TEXT NOT NULL UNIQUE,
  branch  TEXT NOT NULL,                        -- its id
  term    INTEGER NOT NULL,                     -- from 1; each add and each freeze ends a term
  signers TEXT NOT NULL,                        -- accounts, separated by commas
  quorum  INTEGER NOT NULL CHECK (quorum >= 0), -- 0: one producer
  epoch   INTEGER NOT NULL CHECK (epoch >= 0),  -- of the producer; of several: the directory block that appointed them
  since   INTEGER NOT NULL,                     -- blocks with a lower number do not count
  began   TEXT NOT NULL,                        -- the block at which the branch began, in head statements; '': they name none
  frozen  TEXT                                  -- why nothing counts any more
);
-- The APPEND ONLY tables whose rows count, as one version of their contract lays them out.
CREATE TABLE pin (
  ledger     TEXT NOT NULL,
  contract   TEXT NOT NULL,
  table_name TEXT NOT NULL,
  version    INTEGER NOT NULL,
  code       TEXT NOT NULL,              -- hash of the source of that version
  columns    TEXT NOT NULL,              -- 'id TEXT,amount INTEGER': the key first
  keys       INTEGER NOT NULL CHECK (keys > 0),
  defaults   BLOB NOT NULL,              -- a row with the defaults of the other columns
  counts     TEXT NOT NULL,              -- the column that a_day sums up; '': it counts rows
  a_day      INTEGER CHECK (a_day >= 0), -- NULL: no limit
  PRIMARY KEY (ledger, contract, table_name)
);
CREATE TABLE head (
  ledger TEXT NOT NULL,
  term   INTEGER NOT NULL,
  number INTEGER NOT NULL,
  block  BLOB NOT NULL,
  state  BLOB NOT NULL,
  time   INTEGER NOT NULL,
  PRIMARY KEY (ledger, term, number)
);

-- Makes a link, or begins its next term. The call names the term, so that a merge
-- cannot bring back terms that the owner has replaced or frozen since.
CREATE ACTION "add"(:name TEXT, :ledger TEXT, :branch TEXT, :term INTEGER, :signers TEXT, :quorum INTEGER, :epoch INTEGER, :since INTEGER, :pins TEXT, :began TEXT DEFAULT '') OWNER AS
BEGIN
  REQUIRE :ledger <> @ledger ELSE 'a ledger needs no link to itself';
  REQUIRE NOT EXISTS (SELECT 1 FROM link WHERE name = :name AND ledger <> :ledger) ELSE 'the link ' || :name || ' leads to another ledger, for ever';
  FOR old IN (SELECT name, branch FROM link WHERE ledger = :ledger) DO
    REQUIRE :old.name = :name ELSE 'this ledger has the link ' || :old.name || ' already';
    REQUIRE :old.branch = :branch ELSE 'the link ' || :name || ' leads to another branch, for ever';
  END FOR;
  REQUIRE :term = 1 + ifnull((SELECT term FROM link WHERE ledger = :ledger), 0) ELSE 'the link has changed since this call was signed';
  REPLACE INTO link VALUES (:ledger, :name, :branch, :term, :signers, :quorum, :epoch, :since, :began, NULL);
  DELETE FROM pin WHERE ledger = :ledger;
  INSERT INTO pin
    SELECT :ledger, value ->> 'contract', value ->> 'table', value ->> 'version', value ->> 'code', value ->> 'columns',
      value ->> 'keys', unhex(value ->> 'defaults'), value ->> 'counts', value ->> 'a_day'
    FROM json_each(:pins);
  EMIT linked(name => :name, ledger => :ledger, signers => :signers);
END;

CREATE ACTION freeze(:name TEXT) OWNER AS
BEGIN
  REQUIRE EXISTS (SELECT 1 FROM link WHERE name = :name) ELSE 'there is no link ' || :name;
  CALL stop((SELECT ledger FROM link WHERE name = :name), 'the owner has frozen it');
END;

-- Before the body runs, the engine checks that :proof proves the other arguments.
-- A second block with one number does not fail the call, because the link must stay frozen.
CREATE ACTION head(:ledger TEXT, :number INTEGER, :block BLOB, :state BLOB, :time INTEGER, :proof BLOB) PUBLIC AS
BEGIN
  LET :term = (SELECT term FROM link WHERE ledger = :ledger);
  INSERT INTO head VALUES (:ledger, :term, :number, :block, :state, :time) ON CONFLICT DO NOTHING;
  IF :block <> (SELECT block FROM head WHERE ledger = :ledger AND term = :term AND number = :number) THEN
    CALL stop(:ledger, 'its signers have published two blocks with the number ' || :number);
  END IF;
END;

CREATE ACTION stop(:ledger TEXT, :why TEXT) PRIVATE AS
BEGIN
  UPDATE link SET frozen = :why, term = term + 1 WHERE ledger = :ledger;
  EMIT frozen(name => (SELECT name FROM link WHERE ledger = :ledger), why => :why);
END;

-- Does nothing, in a new block. That block proves to other ledgers what is absent now.
CREATE ACTION wake() PUBLIC AS
BEGIN
  RETURN;
END;
