-- Machines that keep other people's ledgers. Every node reads the tables node and job,
-- computes the same placement, and does its part. Deploy it under the name horde.
DIALECT 2;

CREATE TABLE node (
  account TEXT PRIMARY KEY,                    -- the key of the machine
  name    TEXT NOT NULL UNIQUE,
  owner   TEXT NOT NULL,                       -- nodes that fail or lie together have the same owner
  state   TEXT NOT NULL DEFAULT 'admitted' CHECK (state IN ('admitted', 'in', 'left', 'out')),
  address TEXT NOT NULL DEFAULT '' CHECK (length(address) <= 300),
  -- the key for which clients encrypt hooks, and the bytes that the node offers
  lockbox TEXT NOT NULL DEFAULT '' CHECK (length(lockbox) <= 64),
  store   INTEGER NOT NULL DEFAULT 0 CHECK (store >= 0),
  joined  INTEGER NOT NULL DEFAULT 0,          -- all times are ms since 1970
  until   INTEGER NOT NULL DEFAULT 0,          -- it may not join before this time
  strikes INTEGER NOT NULL DEFAULT 0,          -- how often it was put out
  blocks  INTEGER NOT NULL DEFAULT 0,          -- what it holds, by its own word
  used    INTEGER NOT NULL DEFAULT 0           -- bytes, by its own word
);
CREATE TABLE job (
  ledger  TEXT PRIMARY KEY CHECK (length(ledger) = 64),
  client  TEXT NOT NULL,
  since   INTEGER NOT NULL,                    -- block number: older jobs are placed first
  address TEXT NOT NULL CHECK (length(address) <= 400),
  bytes   INTEGER NOT NULL CHECK (bytes > 0),  -- reserved on each node
  copies  INTEGER NOT NULL CHECK (copies BETWEEN 1 AND 8),
  nodes   TEXT NOT NULL,                       -- JSON list of the accounts that may have it; []: all
  standby INTEGER NOT NULL,
  hooks   TEXT NOT NULL                        -- encrypted for these nodes
);
-- The last round in which a witness has asked a node for its ledgers.
CREATE TABLE report (
  node    TEXT NOT NULL REFERENCES node(account),
  witness TEXT NOT NULL REFERENCES node(account),
  at      INTEGER NOT NULL,
  asked   INTEGER NOT NULL CHECK (asked BETWEEN 1 AND 1000),
  missed  INTEGER NOT NULL CHECK (missed BETWEEN 0 AND asked),
  lag     INTEGER NOT NULL,                    -- most blocks that it was behind the witness
  why     TEXT NOT NULL CHECK (length(why) <= 200),
  since   INTEGER NOT NULL,                    -- it has missed in every round since then
  PRIMARY KEY (node, witness)
);
CREATE TABLE pace (id INTEGER PRIMARY KEY, round INTEGER NOT NULL CHECK (round >= 1000));  -- ms
INVARIANT few_nodes ON node TOTAL count(*) CHECK (total <= 250);
INVARIANT few_jobs ON job TOTAL count(*) CHECK (total <= 10000);

CREATE ACTION setup() CONSTRUCTOR AS
BEGIN
  INSERT INTO pace VALUES (1, 3600000);
END;

CREATE ACTION set_round(:seconds INTEGER) OWNER AS
BEGIN
  UPDATE pace SET round = :seconds * 1000;
END;

-- It also pardons a node that was put out.
CREATE ACTION admit(:name TEXT, :account TEXT, :owner TEXT) OWNER AS
BEGIN
  INSERT INTO node (account, name, owner) VALUES (:account, :name, :owner)
    ON CONFLICT (account) DO UPDATE SET name = :name, owner = :owner, until = 0, strikes = 0;
END;

CREATE ACTION expel(:name TEXT) OWNER AS
BEGIN
  LET :account = (SELECT account FROM node WHERE name = :name);
  DELETE FROM report WHERE node = :account OR witness = :account;
  DELETE FROM node WHERE account = :account;
END;

CREATE ACTION enter(:address TEXT, :lockbox TEXT, :store INTEGER) PUBLIC AS
BEGIN
  REQUIRE EXISTS (SELECT 1 FROM node WHERE account = @caller AND until <= @time) ELSE 'this node is not admitted, or was put out';
  UPDATE node SET joined = iif(state IN ('admitted', 'out'), @time, joined), state = 'in', address = :address, lockbox = :lockbox, store = :store
    WHERE account = @caller;
END;

CREATE ACTION leave() PUBLIC AS
BEGIN
  UPDATE node SET state = 'left' WHERE account = @caller;
END;

CREATE ACTION offer(:ledger TEXT, :address TEXT, :bytes INTEGER, :copies INTEGER DEFAULT 3, :nodes TEXT DEFAULT '[]', :standby INTEGER DEFAULT 0, :hooks TEXT DEFAULT '') ROLE (client) AS
BEGIN
  REQUIRE NOT EXISTS (SELECT 1 FROM job WHERE ledger = :ledger AND client <> @caller) ELSE 'another client has offered this ledger';
  INSERT INTO job VALUES (:ledger, @caller, @height, :address, :bytes, :copies, :nodes, :standby, :hooks)
    ON CONFLICT DO UPDATE SET address = :address, bytes = :bytes, copies = :copies, nodes = :nodes, standby = :standby, hooks = :hooks;
END;

CREATE ACTION withdraw(:ledger TEXT) PUBLIC AS
BEGIN
  REQUIRE EXISTS (SELECT 1 FROM job WHERE ledger = :ledger AND client = @caller) ELSE 'you have not offered this ledger';
  DELETE FROM job WHERE ledger = :ledger;
END;

-- Nodes do a job only if its client is an admin of the ledger. This frees an id that somebody else has taken.
CREATE ACTION dismiss(:ledger TEXT) OWNER AS
BEGIN
  DELETE FROM job WHERE ledger = :ledger;
END;

-- :seen is a JSON list of {node, asked, missed, lag, why}. A node is put out when three
-- other owners have each seen it miss for two rounds; two are enough if no third has asked it.
-- A new node has 12 rounds to fill its disk. The pause is 24 rounds, and doubles each time.
CREATE ACTION report(:seen TEXT, :blocks INTEGER DEFAULT 0, :used INTEGER DEFAULT 0) PUBLIC AS
BEGIN
  REQUIRE EXISTS (SELECT 1 FROM node WHERE account = @caller AND state = 'in') ELSE 'only a node that has joined can report';
  UPDATE node SET blocks = :blocks, used = :used WHERE account = @caller;
  LET :round = (SELECT round FROM pace);
  FOR s IN (SELECT account, name, owner, joined, value ->> 'asked' AS asked, value ->> 'missed' AS missed, value ->> 'lag' AS lag, value ->> 'why' AS why
            FROM json_each(:seen) CROSS JOIN node ON account = value ->> 'node' WHERE state = 'in' AND account <> @caller ORDER BY account) DO
    INSERT INTO report VALUES (:s.account, @caller, @time, :s.asked, :s.missed, :s.lag, :s.why, @time)
      ON CONFLICT DO UPDATE SET since = iif(missed > 0 AND :s.missed > 0 AND at > @time - 24 * :round, since, @time),
        at = @time, asked = :s.asked, missed = :s.missed, lag = :s.lag, why = :s.why;
    IF :s.missed > 0 AND @time - :s.joined >= 12 * :round THEN
      FOR o IN (SELECT count(DISTINCT owner) AS asked, count(DISTINCT iif(at - since >= 2 * :round, owner, NULL)) AS accuse
                FROM report JOIN node ON account = witness
                WHERE report.node = :s.account AND state = 'in' AND owner <> :s.owner AND at > @time - 24 * :round) DO
        IF :o.accuse >= max(2, min(3, :o.asked)) THEN
          UPDATE node SET state = 'out', until = @time + ((24 * :round) << min(strikes, 6)), strikes = strikes + 1 WHERE account = :s.account;
          EMIT out(node => :s.name, why => :s.why);
        END IF;
      END FOR;
    END IF;
  END FOR;
END;
