DIALECT 2;
OWNER MAY NOT (DEPLOY, WRITE);

-- A ledger that lacks a recorded block fails verification. So only its own reporters may record its heads.
CREATE TABLE head_reporter (
  ledger  TEXT NOT NULL,
  account TEXT NOT NULL,
  PRIMARY KEY (ledger, account)
);

-- recorded and height are the time and the number of the witness's own block.
CREATE TABLE witnessed_head (
  ledger   TEXT NOT NULL,
  branch   TEXT NOT NULL CHECK (length(branch) = 64 AND trim(branch, '0123456789abcdef') = ''),
  number   INTEGER NOT NULL,
  block    TEXT NOT NULL CHECK (length(block) = 64 AND trim(block, '0123456789abcdef') = ''),
  recorded INTEGER NOT NULL,
  height   INTEGER NOT NULL,
  PRIMARY KEY (ledger, branch, number, block)
);

INVARIANT numbered FOR EACH witnessed_head CHECK (number >= 0);

CREATE ACTION admit(:ledger TEXT, :account TEXT) OWNER AS
BEGIN
  INSERT INTO head_reporter VALUES (:ledger, :account) ON CONFLICT DO NOTHING;
END;

CREATE ACTION record(:ledger TEXT, :branch TEXT, :number INTEGER, :block TEXT) PUBLIC AS
BEGIN
  REQUIRE EXISTS (SELECT 1 FROM head_reporter WHERE ledger = :ledger AND account = @caller) ELSE 'this account may not record the heads of that ledger';
  INSERT INTO witnessed_head VALUES (:ledger, :branch, :number, :block, @time, @height) ON CONFLICT DO NOTHING;
END;
