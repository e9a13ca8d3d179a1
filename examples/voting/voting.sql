-- An anonymous vote with the blind signatures of RFC 9474. The contract's owner is the registrar.
DIALECT 2;
OWNER MAY NOT (DEPLOY, WRITE);

CREATE FUNCTION is_signed(:modulus BLOB, :prefix BLOB, :message TEXT, :signature BLOB) RETURNS INTEGER LANGUAGE WASM AS 'verify.wasm';

-- The registrar's RSA key has this modulus and the exponent 65537. A key serves one poll, because
-- the registrar cannot see for which poll it signs.
CREATE TABLE poll (
  id       TEXT PRIMARY KEY,
  question TEXT NOT NULL,
  modulus  BLOB NOT NULL UNIQUE CHECK (length(modulus) = 256)
) APPEND ONLY;

CREATE TABLE choice (poll TEXT REFERENCES poll(id), name TEXT, PRIMARY KEY (poll, name)) APPEND ONLY;
CREATE TABLE member (poll TEXT REFERENCES poll(id), account TEXT, PRIMARY KEY (poll, account)) APPEND ONLY;
CREATE TABLE request (poll TEXT, member TEXT, blinded BLOB NOT NULL UNIQUE, PRIMARY KEY (poll, member)) APPEND ONLY;
CREATE TABLE response (poll TEXT, member TEXT, signature BLOB NOT NULL, PRIMARY KEY (poll, member)) APPEND ONLY;

-- A row in started ends the registration. A row in closed proves that a clone has all ballots.
CREATE TABLE started (poll TEXT PRIMARY KEY REFERENCES poll(id), deadline INTEGER NOT NULL) APPEND ONLY;
CREATE TABLE closed (poll TEXT PRIMARY KEY) APPEND ONLY;

CREATE TABLE ballot (
  poll      TEXT,
  voter     TEXT,
  choice    TEXT NOT NULL,
  prefix    BLOB NOT NULL,
  signature BLOB NOT NULL,
  PRIMARY KEY (poll, voter)
) APPEND ONLY;

-- :choices is a JSON array of names.
CREATE ACTION create_poll(:poll TEXT, :question TEXT, :choices TEXT, :modulus BLOB) OWNER AS
BEGIN
  REQUIRE NOT EXISTS (SELECT 1 FROM poll WHERE id = :poll) ELSE 'this poll exists already';
  INSERT INTO poll VALUES (:poll, :question, :modulus);
  INSERT INTO choice SELECT :poll, value FROM json_each(:choices);
END;

CREATE ACTION require_registration(:poll TEXT) PRIVATE READONLY AS
BEGIN
  REQUIRE NOT EXISTS (SELECT 1 FROM started WHERE poll = :poll) ELSE 'registration has closed';
END;

CREATE ACTION enrol(:poll TEXT, :account TEXT) OWNER AS
BEGIN
  CALL require_registration(:poll);
  INSERT INTO member VALUES (:poll, :account) ON CONFLICT DO NOTHING;
END;

CREATE ACTION register(:poll TEXT, :blinded BLOB) PUBLIC AS
BEGIN
  CALL require_registration(:poll);
  REQUIRE EXISTS (SELECT 1 FROM member WHERE poll = :poll AND account = @caller) ELSE 'you are not a member';
  REQUIRE NOT EXISTS (SELECT 1 FROM request WHERE poll = :poll AND member = @caller) ELSE 'you have registered already';
  REQUIRE NOT EXISTS (SELECT 1 FROM request WHERE blinded = :blinded) ELSE 'another member has used this secret';
  -- A value that cannot be signed would keep the vote from starting.
  REQUIRE length(:blinded) = 256 AND :blinded < (SELECT modulus FROM poll WHERE id = :poll) ELSE 'the blinded message does not fit the key';
  INSERT INTO request VALUES (:poll, @caller, :blinded);
END;

CREATE ACTION respond(:poll TEXT, :member TEXT, :signature BLOB) OWNER AS
BEGIN
  REQUIRE EXISTS (SELECT 1 FROM request WHERE poll = :poll AND member = :member) ELSE 'this member has not registered';
  INSERT INTO response VALUES (:poll, :member, :signature);
END;

CREATE ACTION start(:poll TEXT, :milliseconds INTEGER) OWNER AS
BEGIN
  CALL require_registration(:poll);
  REQUIRE :milliseconds > 0 ELSE 'the vote must last at least a millisecond';
  LET :requests = (SELECT count(*) FROM request WHERE poll = :poll);
  REQUIRE :requests = (SELECT count(*) FROM response WHERE poll = :poll) ELSE 'a request has no response yet';
  INSERT INTO started VALUES (:poll, @time + :milliseconds);
END;

-- The number of ballots has no limit here. With one, a registrar could use up the places of honest
-- voters with forged ballots, and leave no excess for the recount to find.
CREATE ACTION vote(:poll TEXT, :choice TEXT, :prefix BLOB, :signature BLOB) PUBLIC AS
BEGIN
  LET :deadline = (SELECT deadline FROM started WHERE poll = :poll);
  REQUIRE :deadline IS NOT NULL ELSE 'voting has not started';
  REQUIRE @time < :deadline ELSE 'voting has ended';
  REQUIRE EXISTS (SELECT 1 FROM choice WHERE poll = :poll AND name = :choice) ELSE 'there is no such choice';
  REQUIRE NOT EXISTS (SELECT 1 FROM ballot WHERE poll = :poll AND voter = @caller) ELSE 'this credential has voted already';
  LET :modulus = (SELECT modulus FROM poll WHERE id = :poll);
  LET :message = 'ballot ' || @ledger || ' ' || @caller || ' ' || :poll;
  REQUIRE length(:prefix) = 32 AND is_signed(:modulus, :prefix, :message, :signature) ELSE 'the registrar has not signed this account';
  INSERT INTO ballot VALUES (:poll, @caller, :choice, :prefix, :signature);
END;

CREATE ACTION close(:poll TEXT) PUBLIC AS
BEGIN
  REQUIRE @time >= (SELECT deadline FROM started WHERE poll = :poll) ELSE 'voting has not ended';
  INSERT INTO closed VALUES (:poll) ON CONFLICT DO NOTHING;
END;
