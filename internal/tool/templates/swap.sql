-- Coins against something else, without anybody in between. Ann makes up a secret and
-- locks coins for Bob under its hash. Bob locks his side, here or on another ledger,
-- under the same hash and with a deadline well before hers. To take it, Ann must show
-- the secret, and with the secret Bob takes her coins. Otherwise both get theirs back.
DIALECT 2;
USE coin AS coin;
OWNER MAY NOT (WRITE);

CREATE TABLE swap (
  id     TEXT PRIMARY KEY,
  giver  TEXT NOT NULL,
  taker  TEXT NOT NULL,
  amount INTEGER NOT NULL CHECK (amount > 0), -- billionths of a coin
  hash   TEXT NOT NULL,                       -- of the secret, as sha256sum prints it
  until  INTEGER NOT NULL,                    -- ms since 1970
  state  TEXT NOT NULL CHECK (state IN ('locked', 'taken', 'returned')),
  secret TEXT
);

-- The giver first lets this contract spend the amount: coin.approve.
CREATE ACTION lock(:id TEXT, :taker TEXT, :amount INTEGER, :hash TEXT, :until INTEGER) PUBLIC AS
BEGIN
  REQUIRE length(unhex(:hash)) = 32 ELSE 'a hash has 64 hex digits';
  REQUIRE :until > @time ELSE 'the deadline has passed';
  INSERT INTO swap VALUES (:id, @caller, :taker, :amount, lower(:hash), :until, 'locked', NULL);
  CALL coin.transfer_from(@caller, @contract || '/' || :id, :amount);
  EMIT locked(id => :id, taker => :taker, amount => :amount, hash => lower(:hash), until => :until);
END;

-- Anybody may bring the secret; the coins go to the taker. A call that comes too late
-- shows the secret all the same. The secret has a fixed limit, so that it fits both sides.
CREATE ACTION take(:id TEXT, :secret TEXT) PUBLIC AS
BEGIN
  REQUIRE EXISTS (SELECT 1 FROM swap WHERE id = :id AND state = 'locked' AND @time < until) ELSE 'no coins are locked under this id any more';
  REQUIRE octet_length(:secret) <= 64 AND lower(hex(sha256(:secret))) = (SELECT hash FROM swap WHERE id = :id) ELSE 'this is not the secret';
  UPDATE swap SET state = 'taken', secret = :secret WHERE id = :id;
  CALL coin.transfer_from(@contract || '/' || :id, (SELECT taker FROM swap WHERE id = :id), (SELECT amount FROM swap WHERE id = :id));
  EMIT taken(id => :id, secret => :secret);
END;

CREATE ACTION take_back(:id TEXT) PUBLIC AS
BEGIN
  REQUIRE EXISTS (SELECT 1 FROM swap WHERE id = :id AND state = 'locked' AND @time >= until) ELSE 'no coins are locked past their deadline under this id';
  UPDATE swap SET state = 'returned' WHERE id = :id;
  CALL coin.transfer_from(@contract || '/' || :id, (SELECT giver FROM swap WHERE id = :id), (SELECT amount FROM swap WHERE id = :id));
  EMIT returned(id => :id);
END;
