-- What the contracts of this ledger have taken from other ledgers, by parameters ROW OF
-- and NO ROW OF. Rows are written by the engine.
DIALECT 1;
CREATE TABLE taken (
  ledger     TEXT NOT NULL,
  contract   TEXT NOT NULL,
  table_name TEXT NOT NULL,
  taker      TEXT NOT NULL,          -- a contract of this ledger
  day        INTEGER NOT NULL,       -- of the last call, days since 1970 UTC
  used       INTEGER NOT NULL,       -- of the limit on that day
  trail      BLOB NOT NULL,          -- a hash of all transactions so far; a merge by cell compares it
  PRIMARY KEY (ledger, contract, table_name, taker)
);
