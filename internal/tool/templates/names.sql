-- Names that are rented by the year. A name is sealed first and opened later, so that
-- nobody who sees the call, not even the producer, can take the name first.
DIALECT 2;
USE coin AS coin;
OWNER MAY NOT (WRITE);

CREATE TABLE name (
  name   TEXT PRIMARY KEY CHECK (length(name) BETWEEN 3 AND 63 AND name NOT GLOB '*[^a-z0-9-]*'),
  holder TEXT NOT NULL,
  target TEXT NOT NULL,   -- what the name stands for: an account, the address of a ledger
  until  INTEGER NOT NULL -- ms since 1970
);
CREATE TABLE seal (
  hash TEXT PRIMARY KEY,
  at   INTEGER NOT NULL
);

-- The hash is that of 'NAME ACCOUNT SECRET', as sha256sum prints it.
CREATE ACTION seal(:hash TEXT) PUBLIC AS
BEGIN
  INSERT INTO seal VALUES (lower(:hash), @time) ON CONFLICT DO UPDATE SET at = @time WHERE at < @time - 86400000;
END;

-- The caller first lets this contract spend the rent: coin.approve. A name whose rent
-- has ended stays reserved for 30 days.
CREATE ACTION open(:name TEXT, :secret TEXT, :target TEXT, :years INTEGER DEFAULT 1) PUBLIC AS
BEGIN
  LET :hash = lower(hex(sha256(:name || ' ' || @caller || ' ' || :secret)));
  REQUIRE @time - (SELECT at FROM seal WHERE hash = :hash) BETWEEN 60000 AND 86400000 ELSE 'seal the name between a minute and a day before';
  REQUIRE NOT EXISTS (SELECT 1 FROM name WHERE name = :name AND @time < until + 30 * 86400000) ELSE 'the name is taken';
  DELETE FROM seal WHERE hash = :hash;
  REPLACE INTO name VALUES (:name, @caller, :target, @time);
  CALL renew(:name, :years);
END;

-- Anybody may pay the rent: 1 coin a year.
CREATE ACTION renew(:name TEXT, :years INTEGER DEFAULT 1) PUBLIC AS
BEGIN
  REQUIRE :years BETWEEN 1 AND 10 ELSE 'rent a name for 1 to 10 years';
  REQUIRE EXISTS (SELECT 1 FROM name WHERE name = :name AND @time < until + 30 * 86400000) ELSE 'nobody holds this name';
  UPDATE name SET until = until + :years * 365 * 86400000 WHERE name = :name;
  CALL coin.transfer_from(@caller, @contract, :years * 1000000000);
  EMIT rented(name => :name, until => (SELECT until FROM name WHERE name = :name));
END;

-- Changes the target, the holder, or both.
CREATE ACTION change(:name TEXT, :target TEXT DEFAULT NULL, :holder TEXT DEFAULT NULL) PUBLIC AS
BEGIN
  REQUIRE EXISTS (SELECT 1 FROM name WHERE name = :name AND holder = @caller AND @time < until) ELSE 'you do not hold this name';
  UPDATE name SET target = ifnull(:target, target), holder = ifnull(:holder, holder) WHERE name = :name;
END;

-- A READONLY action sees the time of the last block, so compare until with your clock.
CREATE ACTION resolve(:name TEXT) PUBLIC READONLY RETURNS (target TEXT, until INTEGER) AS
BEGIN
  SELECT target, until FROM name WHERE name = :name AND @time < until;
END;

CREATE ACTION take_rent(:amount INTEGER) OWNER AS
BEGIN
  CALL coin.transfer(@caller, :amount);
END;
