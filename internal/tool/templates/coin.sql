-- A coin with a fixed supply. Amounts are billionths: 1 coin is 1000000000.
-- A holder is an account, a contract, or a pocket. The pocket market/7 belongs to
-- the contract market, and pockets that begin with / belong to this contract.
DIALECT 2;

-- Only the actions below write rows. The owner can still deploy another version,
-- so let an account of several keys own the coin, or add DEPLOY to this list.
OWNER MAY NOT (WRITE);

CREATE TABLE holding (
  holder TEXT PRIMARY KEY,
  amount INTEGER NOT NULL -- received less given; the balance also counts the fees
);
CREATE TABLE allowance (
  owner   TEXT NOT NULL,
  spender TEXT NOT NULL,
  amount  INTEGER NOT NULL CHECK (amount >= 0),
  PRIMARY KEY (owner, spender)
);
CREATE TABLE resting (
  holder TEXT NOT NULL,
  until  INTEGER NOT NULL, -- ms since 1970
  amount INTEGER NOT NULL CHECK (amount > 0),
  PRIMARY KEY (holder, until)
);
-- The engine writes this table, on a branch with a price: see charge below.
CREATE TABLE aergo_fee (
  holder TEXT PRIMARY KEY,
  amount INTEGER NOT NULL -- fees earned less fees paid
);
CREATE VIEW balances AS
  SELECT holder, sum(amount) AS amount
  FROM (SELECT holder, amount FROM holding UNION ALL SELECT holder, amount FROM aergo_fee)
  GROUP BY holder;

MERGE RULE ON holding (amount) BY DELTA FROM 0;
MERGE RULE ON aergo_fee (amount) BY DELTA FROM 0;
INVARIANT supply ON holding TOTAL sum(amount) CHECK (total = 1000000000000000);
INVARIANT fees_move ON aergo_fee TOTAL sum(amount) CHECK (total = 0);
INVARIANT no_debt FOR EACH holding CHECK (amount + ifnull((SELECT f.amount FROM aergo_fee f WHERE f.holder = holding.holder), 0) >= 0);
INVARIANT fees_covered FOR EACH aergo_fee CHECK (amount + ifnull((SELECT h.amount FROM holding h WHERE h.holder = aergo_fee.holder), 0) >= 0);

CREATE ACTION start() CONSTRUCTOR AS
BEGIN
  INSERT INTO holding VALUES (@caller, 1000000000000000);
END;

CREATE ACTION supply() PUBLIC READONLY RETURNS (amount INTEGER) AS
BEGIN
  RETURN 1000000000000000;
END;

CREATE ACTION balance(:holder TEXT) PUBLIC READONLY RETURNS (amount INTEGER) AS
BEGIN
  RETURN ifnull((SELECT amount FROM holding WHERE holder = :holder), 0) + ifnull((SELECT amount FROM aergo_fee WHERE holder = :holder), 0);
END;

CREATE ACTION transfer(:to TEXT, :amount INTEGER) PUBLIC AS
BEGIN
  CALL can_hold(:to);
  CALL move(@caller, :to, :amount);
END;

-- The amount replaces the one before. The largest INTEGER means no limit.
CREATE ACTION approve(:spender TEXT, :amount INTEGER) PUBLIC AS
BEGIN
  REQUIRE :spender <> '' ELSE 'name a spender';
  INSERT INTO allowance VALUES (@caller, :spender, :amount) ON CONFLICT DO UPDATE SET amount = :amount;
  EMIT approved(owner => @caller, spender => :spender, amount => :amount);
END;

CREATE ACTION allowed(:owner TEXT, :spender TEXT) PUBLIC READONLY RETURNS (amount INTEGER) AS
BEGIN
  RETURN ifnull((SELECT amount FROM allowance WHERE owner = :owner AND spender = :spender), 0);
END;

-- The caller spends from an allowance, or from a pocket of its own.
CREATE ACTION transfer_from(:from TEXT, :to TEXT, :amount INTEGER) PUBLIC AS
BEGIN
  IF substr(:from, 1, length(@caller) + 1) <> @caller || '/' THEN
    LET :may = (SELECT amount FROM allowance WHERE owner = :from AND spender = @caller);
    REQUIRE :amount <= :may ELSE :from || ' allows ' || @caller || ' to spend ' || ifnull(:may, 0);
    UPDATE allowance SET amount = amount - max(:amount, 0) WHERE owner = :from AND spender = @caller AND amount < 9223372036854775807;
  END IF;
  CALL can_hold(:to);
  CALL move(:from, :to, :amount);
END;

-- The coins rest until a time. Then anybody may release them to their holder.
CREATE ACTION transfer_later(:to TEXT, :amount INTEGER, :until INTEGER) PUBLIC AS
BEGIN
  CALL can_hold(:to);
  CALL move(@caller, '/resting/' || :to, :amount);
  INSERT INTO resting VALUES (:to, :until, :amount) ON CONFLICT DO UPDATE SET amount = amount + :amount;
END;

CREATE ACTION release(:holder TEXT, :until INTEGER) PUBLIC AS
BEGIN
  LET :amount = (SELECT amount FROM resting WHERE holder = :holder AND until = :until);
  REQUIRE :amount > 0 ELSE 'no coins of this holder rest until this time';
  REQUIRE :until <= @time ELSE 'the coins rest for ' || ((:until - @time - 1) / 86400000 + 1) || ' more days';
  DELETE FROM resting WHERE holder = :holder AND until = :until;
  CALL move('/resting/' || :holder, :holder, :amount);
END;

-- A mistyped name would lose the coins. So a contract takes its first coins itself,
-- by transfer_from, or transfers 0 to itself.
CREATE ACTION can_hold(:to TEXT) PRIVATE READONLY AS
BEGIN
  REQUIRE substr(:to, 1, 3) = 'ag1' AND length(:to) = length(@signer)
    OR substr(:to || '/', 1, length(@caller) + 1) = @caller || '/'
    OR substr(:to, 1, 1) <> '/' AND EXISTS (SELECT 1 FROM holding WHERE holder = :to) ELSE 'no account, and no contract that holds coins: ' || :to;
END;

CREATE ACTION move(:from TEXT, :to TEXT, :amount INTEGER) PRIVATE AS
BEGIN
  REQUIRE :amount >= 0 ELSE 'an amount is not below 0';
  LET :has = CALL balance(:from);
  REQUIRE :amount <= :has ELSE :from || ' holds ' || :has;
  INSERT INTO holding VALUES (:from, -:amount), (:to, :amount) ON CONFLICT DO UPDATE SET amount = amount + excluded.amount;
  EMIT transferred(from => :from, to => :to, amount => :amount);
END;

-- Other ledgers. Coins that are sent there rest in the pocket /ledger/ID, so no ledger can
-- send back more than it got. They arrive before their deadline, or come back after it.
-- A coin that never leaves needs no link, and does not need this part.

CREATE TABLE home (
  ledger TEXT PRIMARY KEY -- whose coin this is; no row: this ledger's own
);
CREATE TABLE sent (
  id       TEXT PRIMARY KEY CHECK (octet_length(id) <= 200),
  home     TEXT NOT NULL,
  ledger   TEXT NOT NULL,
  sender   TEXT NOT NULL,
  receiver TEXT NOT NULL,
  amount   INTEGER NOT NULL,
  deadline INTEGER NOT NULL -- ms since 1970, by the blocks of the other ledger
) APPEND ONLY;
CREATE TABLE received (
  ledger TEXT NOT NULL,
  id     TEXT NOT NULL,
  PRIMARY KEY (ledger, id)
) APPEND ONLY;
CREATE TABLE settled (
  id    TEXT PRIMARY KEY,
  state TEXT NOT NULL -- 'arrived' or 'came back'
) APPEND ONLY;
CREATE VIEW transfers AS
  SELECT id, ledger, sender, receiver, amount, deadline, ifnull(state, 'sent') AS state
  FROM sent LEFT JOIN settled USING (id);

-- Makes this contract hold the coin of another ledger. All its coins are there at first.
CREATE ACTION guest_of(:home TEXT) OWNER AS
BEGIN
  REQUIRE length(:home) = 64 AND :home <> @ledger ELSE 'name another ledger by its id';
  REQUIRE NOT EXISTS (SELECT 1 FROM sent) AND NOT EXISTS (SELECT 1 FROM home) ELSE 'this coin is in use already';
  LET :all = CALL supply();
  CALL move(@caller, '/ledger/' || :home, :all);
  INSERT INTO home VALUES (:home);
END;

-- A reference counts once for each caller, so a repeated call sends nothing.
CREATE ACTION send(:ledger TEXT, :to TEXT, :amount INTEGER, :seconds INTEGER DEFAULT 3600, :reference TEXT DEFAULT NULL) PUBLIC RETURNS (id TEXT) AS
BEGIN
  REQUIRE length(:ledger) = 64 AND :ledger <> @ledger ELSE 'name another ledger by its id';
  REQUIRE :amount > 0 ELSE 'send more than 0';
  REQUIRE substr(:to, 1, 3) = 'ag1' AND length(:to) = length(@signer) ELSE 'name the receiver by an account';
  REQUIRE :seconds BETWEEN 1 AND 90 * 86400 ELSE 'the deadline is between 1 second and 90 days away';
  LET :id = ifnull(@caller || ':' || :reference, @txid);
  CALL move(@caller, '/ledger/' || :ledger, :amount);
  INSERT INTO sent VALUES (:id, ifnull((SELECT ledger FROM home), @ledger), :ledger, @caller, :to, :amount, @time + :seconds * 1000);
  EMIT sent(id => :id, ledger => :ledger);
  RETURN :id;
END;

-- Anybody may call the next three actions, because their arguments are proven.
CREATE ACTION receive(:sent ROW OF *.@contract.sent) PUBLIC AS
BEGIN
  REQUIRE :sent.ledger = @ledger ELSE 'sent to another ledger';
  REQUIRE :sent.home = ifnull((SELECT ledger FROM home), @ledger) ELSE 'this is the coin of another ledger';
  REQUIRE @time <= :sent.deadline ELSE 'too late: the sender can take it back';
  INSERT INTO received VALUES (:sent.@ledger, :sent.id); -- the key lets it in once
  CALL can_hold(:sent.receiver);
  CALL move('/ledger/' || :sent.@ledger, :sent.receiver, :sent.amount);
END;

CREATE ACTION confirm(:received ROW OF *.@contract.received) PUBLIC AS
BEGIN
  CALL settle(:received.ledger, :received.id, :received.@ledger, 'arrived');
END;

CREATE ACTION refund(:absent NO ROW OF *.@contract.received) PUBLIC AS
BEGIN
  CALL settle(:absent.ledger, :absent.id, :absent.@ledger, 'came back');
  FOR s IN (SELECT ledger, sender, amount, deadline FROM sent WHERE id = :absent.id) DO
    REQUIRE :absent.@time > :s.deadline ELSE 'too early: it can still arrive';
    CALL move('/ledger/' || :s.ledger, :s.sender, :s.amount);
  END FOR;
END;

CREATE ACTION settle(:from TEXT, :id TEXT, :to TEXT, :state TEXT) PRIVATE AS
BEGIN
  REQUIRE :from = @ledger AND EXISTS (SELECT 1 FROM sent WHERE id = :id AND ledger = :to) ELSE 'this ledger has sent no such coins there';
  INSERT INTO settled VALUES (:id, :state); -- the key settles it once
  EMIT settled(id => :id, state => :state);
END;

-- Fees. On a branch with a price the engine calls payer before each transaction, and
-- charge after it. A coin that pays no fees does not need the rest of this file.

CREATE TABLE sponsor (
  account TEXT NOT NULL,
  payer   TEXT NOT NULL,
  given   INTEGER NOT NULL,
  PRIMARY KEY (account, payer)
);
CREATE INDEX sponsor_given ON sponsor(account, given);

-- The caller sets an amount aside for the fees of an account, and gets back what was
-- left of the amount before. 0 ends it. The account 'anybody' is the budget that all
-- callers without a role share.
CREATE ACTION sponsor(:account TEXT, :amount INTEGER) PUBLIC AS
BEGIN
  REQUIRE :account = 'anybody' OR :account <> @caller AND substr(:account, 1, 3) = 'ag1' AND length(:account) = length(@signer) ELSE 'name the account of somebody else';
  LET :pocket = '/calls/' || :account || '/' || @caller;
  LET :left = CALL balance(:pocket);
  CALL move(:pocket, @caller, :left);
  CALL move(@caller, :pocket, :amount);
  DELETE FROM sponsor WHERE account = :account AND payer = @caller;
  INSERT INTO sponsor SELECT :account, @caller, :amount WHERE :amount > 0;
END;

-- Who can pay a fee for an account: one of its four largest sponsors, or the account
-- itself. NULL: nobody.
CREATE ACTION payer(:account TEXT, :fee INTEGER) PUBLIC READONLY RETURNS (payer TEXT) AS
BEGIN
  FOR s IN (SELECT payer FROM sponsor WHERE account = :account ORDER BY given DESC, payer DESC LIMIT 4) DO
    LET :has = CALL balance('/calls/' || :account || '/' || :s.payer);
    IF :has >= :fee THEN
      RETURN :s.payer;
    END IF;
  END FOR;
  LET :has = CALL balance(:account);
  RETURN iif(:has >= :fee, :account, NULL);
END;

-- The INVARIANT fees_covered fails a call that has spent the coins for its own fee.
CREATE ACTION charge(:account TEXT, :payer TEXT, :to TEXT, :fee INTEGER) PRIVATE AS
BEGIN
  INSERT INTO aergo_fee VALUES (iif(:payer = :account, :account, '/calls/' || :account || '/' || :payer), -:fee), (:to, :fee)
    ON CONFLICT DO UPDATE SET amount = amount + excluded.amount;
END;

-- Stake, in whole coins. The producers with the most stake get the seats. The fees of
-- a producer's blocks go to the pocket /fees/PRODUCER, which its backers share.

CREATE TABLE producer (
  account  TEXT PRIMARY KEY,
  coins    INTEGER NOT NULL CHECK (coins >= 0),
  shared   INTEGER NOT NULL, -- fees that per_coin has counted
  per_coin INTEGER NOT NULL  -- what a coin has earned that was staked from the start
);
CREATE INDEX producer_coins ON producer (coins);
CREATE TABLE candidate (
  account    TEXT PRIMARY KEY,
  public_key TEXT NOT NULL CHECK (length(public_key) <= 320),
  address    TEXT NOT NULL CHECK (length(address) <= 320)
);
CREATE TABLE stake (
  holder   TEXT NOT NULL,
  producer TEXT NOT NULL,
  coins    INTEGER NOT NULL CHECK (coins >= 0),
  per_coin INTEGER NOT NULL, -- that of the producer when the holder was last paid
  leaving  INTEGER NOT NULL, -- unstaked coins
  until    INTEGER NOT NULL, -- when they are free
  PRIMARY KEY (holder, producer)
);
-- The engine writes this table, by punish, when a block has proven a lie.
CREATE TABLE aergo_lie (
  producer TEXT PRIMARY KEY,
  at       INTEGER NOT NULL
);
MERGE RULE ON aergo_lie (at) BY MIN;
INVARIANT backed ON stake TOTAL sum(coins) BY producer CHECK (total = producer.coins);

CREATE ACTION stake(:producer TEXT, :coins INTEGER) PUBLIC AS
BEGIN
  REQUIRE substr(:producer, 1, 3) = 'ag1' AND length(:producer) = length(@signer) ELSE 'no account: ' || :producer;
  REQUIRE NOT EXISTS (SELECT 1 FROM aergo_lie WHERE producer = :producer) ELSE 'this producer has lied';
  INSERT INTO producer VALUES (:producer, 0, 0, 0) ON CONFLICT DO NOTHING;
  INSERT INTO stake VALUES (@caller, :producer, 0, 0, 0, 0) ON CONFLICT DO NOTHING;
  CALL collect(:producer);
  CALL move(@caller, '/stake/' || @caller, :coins * 1000000000);
  UPDATE stake SET coins = coins + :coins WHERE holder = @caller AND producer = :producer;
  UPDATE producer SET coins = coins + :coins WHERE account = :producer;
END;

-- The coins stop counting at once. They are free 21 days after the last unstake.
CREATE ACTION unstake(:producer TEXT, :coins INTEGER) PUBLIC AS
BEGIN
  LET :has = ifnull((SELECT coins FROM stake WHERE holder = @caller AND producer = :producer), 0);
  REQUIRE :coins BETWEEN 1 AND :has ELSE 'you have staked ' || :has;
  CALL collect(:producer);
  UPDATE stake SET coins = coins - :coins, leaving = leaving + :coins, until = @time + 21 * 86400000 WHERE holder = @caller AND producer = :producer;
  UPDATE producer SET coins = coins - :coins WHERE account = :producer;
END;

-- A lie that was proven before the coins were free costs 5 % of them.
CREATE ACTION withdraw(:producer TEXT) PUBLIC RETURNS (amount INTEGER) AS
BEGIN
  LET :amount = (SELECT leaving * 1000000000 FROM stake WHERE holder = @caller AND producer = :producer);
  LET :until = (SELECT until FROM stake WHERE holder = @caller AND producer = :producer);
  REQUIRE :amount > 0 ELSE 'unstake first';
  REQUIRE :until <= @time ELSE 'the coins rest for ' || ((:until - @time - 1) / 86400000 + 1) || ' more days';
  UPDATE stake SET leaving = 0 WHERE holder = @caller AND producer = :producer;
  IF EXISTS (SELECT 1 FROM aergo_lie WHERE producer = :producer AND at < :until) THEN
    CALL move('/stake/' || @caller, '/lost', :amount / 20);
    LET :amount = :amount - :amount / 20;
  END IF;
  CALL move('/stake/' || @caller, @caller, :amount);
  RETURN :amount;
END;

-- Pays the caller's share of the fees that a producer has earned. What it has earned
-- while nobody backed it goes to the producer itself.
CREATE ACTION collect(:producer TEXT) PUBLIC RETURNS (amount INTEGER) AS
BEGIN
  LET :earned = ifnull((SELECT amount FROM aergo_fee WHERE holder = '/fees/' || :producer), 0);
  LET :unbacked = ifnull((SELECT iif(coins = 0, :earned - shared, 0) FROM producer WHERE account = :producer), :earned);
  IF :unbacked > 0 THEN
    INSERT INTO producer VALUES (:producer, 0, :earned, 0) ON CONFLICT DO UPDATE SET shared = :earned;
    CALL move('/fees/' || :producer, :producer, :unbacked);
  END IF;
  UPDATE producer SET per_coin = per_coin + (:earned - shared) / coins, shared = :earned - (:earned - shared) % coins WHERE account = :producer AND coins > 0;
  LET :now = (SELECT per_coin FROM producer WHERE account = :producer);
  LET :amount = ifnull((SELECT coins * (:now - per_coin) FROM stake WHERE holder = @caller AND producer = :producer), 0);
  UPDATE stake SET per_coin = :now WHERE holder = @caller AND producer = :producer;
  IF :amount > 0 THEN
    CALL move('/fees/' || :producer, @caller, :amount);
  END IF;
  RETURN :amount;
END;

CREATE ACTION staked(:producer TEXT) PUBLIC READONLY RETURNS (coins INTEGER) AS
BEGIN
  RETURN ifnull((SELECT coins FROM producer WHERE account = :producer AND NOT EXISTS (SELECT 1 FROM aergo_lie WHERE producer = :producer)), 0);
END;

-- A server stands for election with its own key, if the ledger has open elections.
CREATE ACTION stand(:public_key TEXT, :address TEXT) PUBLIC AS
BEGIN
  REQUIRE substr(:public_key, 1, 12) = 'ssh-ed25519 ' ELSE 'give the line of: aergo key show KEY --public';
  REQUIRE substr(:address, 1, 8) = 'https://' ELSE 'give an address like https://HOST:PORT/PATH';
  INSERT INTO candidate VALUES (@caller, :public_key, :address)
    ON CONFLICT DO UPDATE SET public_key = :public_key, address = :address;
END;

CREATE ACTION candidates(:least INTEGER) PUBLIC READONLY RETURNS (account TEXT, public_key TEXT, address TEXT, coins INTEGER) AS
BEGIN
  SELECT p.account, c.public_key, c.address, p.coins FROM producer p JOIN candidate c ON c.account = p.account
    WHERE p.coins >= :least AND p.account NOT IN (SELECT producer FROM aergo_lie)
    ORDER BY p.coins DESC, p.account DESC LIMIT 64;
END;

CREATE ACTION punish(:producer TEXT) PRIVATE AS
BEGIN
  INSERT INTO aergo_lie VALUES (:producer, @time) ON CONFLICT DO NOTHING;
END;
