-- aergo test runs this file: a ledger in memory, a fresh branch for each test.
-- @bob as a value is the account of bob. The owner begins with coins.
-- The first tests have the cases that OpenZeppelin tries on its ERC-20 token.

TEST 'supply and balance' AS
  CALL supply() RETURNS (1000000000000000);
  CALL balance(@bob) RETURNS (0);
  CALL transfer(@bob, 100);
  CALL balance(@bob) RETURNS (100);
  EXPECT SELECT sum(amount) FROM balances = 1000000000000000;
END;

TEST 'transfer: too much, to nobody, nothing, to oneself, all' AS
  CALL transfer(@bob, 100);
  AS bob: CALL transfer(@eve, 101) FAILS @bob || ' holds 100';
  AS eve: CALL transfer(@bob, 1) FAILS @eve || ' holds 0';
  AS bob: CALL transfer('', 100) FAILS 'no account, and no contract that holds coins: ';
  AS bob: CALL transfer('eve', 100) FAILS 'no account, and no contract that holds coins: eve';
  AS bob: CALL transfer(@owner, -1) FAILS 'an amount is not below 0';
  AS bob: CALL transfer(@eve, 0);
  EXPECT EVENT transferred(from => @bob, to => @eve, amount => 0);
  CALL balance(@eve) RETURNS (0);
  AS bob: CALL transfer(@bob, 101) FAILS @bob || ' holds 100';
  AS bob: CALL transfer(@bob, 100);
  EXPECT EVENT transferred(from => @bob, to => @bob, amount => 100);
  CALL balance(@bob) RETURNS (100);
  AS bob: CALL transfer(@eve, 100);
  EXPECT EVENT transferred(from => @bob, to => @eve, amount => 100);
  CALL balance(@bob) RETURNS (0);
  CALL balance(@eve) RETURNS (100);
END;

TEST 'approve: the first time, again, more than the balance, nobody' AS
  CALL transfer(@bob, 100);
  CALL allowed(@bob, @eve) RETURNS (0);
  AS bob: CALL approve(@eve, 1);
  EXPECT EVENT approved(owner => @bob, spender => @eve, amount => 1);
  CALL allowed(@bob, @eve) RETURNS (1);
  AS bob: CALL approve(@eve, 100);
  CALL allowed(@bob, @eve) RETURNS (100);
  AS bob: CALL approve(@eve, 101);
  EXPECT EVENT approved(owner => @bob, spender => @eve, amount => 101);
  CALL allowed(@bob, @eve) RETURNS (101);
  AS bob: CALL approve(@joe, 101);
  CALL allowed(@bob, @joe) RETURNS (101);
  AS bob: CALL approve('', 100) FAILS 'name a spender';
  AS bob: CALL approve(@eve, -1) FAILS 'AG0411';
END;

TEST 'transfer_from: allowance and balance must both be enough' AS
  CALL transfer(@bob, 100);
  AS eve: CALL transfer_from('', @joe, 0) FAILS ' allows ' || @eve || ' to spend 0';
  AS bob: CALL approve(@eve, 99);
  AS eve: CALL transfer_from(@bob, @joe, 100) FAILS @bob || ' allows ' || @eve || ' to spend 99';
  AS eve: CALL transfer_from(@bob, @joe, 101) FAILS @bob || ' allows ' || @eve || ' to spend 99';
  AS joe: CALL transfer_from(@bob, @joe, 1) FAILS @bob || ' allows ' || @joe || ' to spend 0';
  AS eve: CALL transfer_from(@bob, @joe, -1) FAILS 'an amount is not below 0';
  AS bob: CALL approve(@eve, 101);
  AS eve: CALL transfer_from(@bob, @joe, 101) FAILS @bob || ' holds 100';
  AS eve: CALL transfer_from(@bob, '', 100) FAILS 'no account, and no contract that holds coins: ';
  AS eve: CALL transfer_from(@bob, @joe, 100);
  EXPECT EVENT transferred(from => @bob, to => @joe, amount => 100);
  CALL balance(@bob) RETURNS (0);
  CALL balance(@joe) RETURNS (100);
  CALL allowed(@bob, @eve) RETURNS (1);
END;

TEST 'transfer_from: an allowance without a limit stays' AS
  CALL approve(@eve, 9223372036854775807);
  AS eve: CALL transfer_from(@owner, @joe, 1);
  CALL allowed(@owner, @eve) RETURNS (9223372036854775807);
END;

TEST 'a pocket belongs to the holder whose name it begins with' AS
  CALL transfer(@bob, 100);
  AS bob: CALL transfer(@bob || '/rent', 60);
  AS eve: CALL transfer_from(@bob || '/rent', @eve, 1) FAILS 'AG0410';
  AS bob: CALL transfer_from(@bob || '/rent', @eve, 60);
  CALL balance(@eve) RETURNS (60);
END;

TEST 'a coin is not spent on two branches' AS
  CALL transfer(@bob, 100);
  BRANCH eu;   AS bob: CALL transfer(@eve, 60);
  SWITCH main; AS bob: CALL transfer(@joe, 60);
  MERGE eu EXPECT INCLUDED 0 EXCLUDED 1;
  CALL balance(@eve) RETURNS (0);
END;

TEST 'coins rest until their date' AS
  CALL transfer_later(@bob, 100, 1769904000000); -- 2026-02-01
  AS bob: CALL transfer(@eve, 1) FAILS @bob || ' holds 0';
  AS bob: CALL release(@bob, 1769904000000) FAILS 'the coins rest for 31 more days';
  AT '2026-02-01';
  AS eve: CALL release(@bob, 1769904000000);
  CALL balance(@bob) RETURNS (100);
  AS bob: CALL release(@bob, 1769904000000) FAILS 'no coins of this holder rest until this time';
END;

TEST 'a sponsor pays first, and gets back what is left' AS
  CALL transfer(@bob, 100);
  CALL transfer(@eve, 80);
  AS bob: CALL sponsor(@eve, 50);
  CALL payer(@eve, 50) RETURNS (@bob);
  CALL payer(@eve, 51) RETURNS (@eve);
  CALL payer(@eve, 81) RETURNS (NULL);
  AS bob: CALL sponsor(@eve, 0);
  CALL payer(@eve, 50) RETURNS (@eve);
  CALL balance(@bob) RETURNS (100);
  AS bob: CALL sponsor(@bob, 1) FAILS 'name the account of somebody else';
  CALL charge(@bob, @bob, @owner, 1) FAILS 'AG0402';
END;

TEST 'stake is free 21 days after it was taken back' AS
  CALL transfer(@bob, 5000000000);
  AS bob: CALL stake('joe', 3) FAILS 'no account: joe';
  AS bob: CALL stake(@joe, -1) FAILS 'an amount is not below 0';
  AS bob: CALL stake(@joe, 3);
  CALL staked(@joe) RETURNS (3);
  AS bob: CALL collect(@joe) RETURNS (0);
  AS bob: CALL withdraw(@joe) FAILS 'unstake first';
  AS bob: CALL unstake(@joe, 4) FAILS 'you have staked 3';
  AS bob: CALL unstake(@joe, 2);
  CALL staked(@joe) RETURNS (1);
  AT '2026-01-21T23:59';
  AS bob: CALL withdraw(@joe) FAILS 'the coins rest for 1 more days';
  AT '2026-01-22';
  AS bob: CALL withdraw(@joe) RETURNS (2000000000);
  CALL balance(@bob) RETURNS (4000000000);
END;

TEST 'a server that stands is a candidate when it has enough stake' AS
  AS joe: CALL stand('joe', 'https://joe.example:7070') FAILS 'give the line of: aergo key show KEY --public';
  AS joe: CALL stand('ssh-ed25519 KEY', 'joe.example') FAILS 'give an address like https://HOST:PORT/PATH';
  AS joe: CALL stand('ssh-ed25519 KEY', 'https://joe.example:7070');
  AS eve: CALL stand('ssh-ed25519 KEY', 'https://eve.example:7070');
  CALL stake(@joe, 3);
  CALL stake(@eve, 2);
  CALL stake(@bob, 4);
  CALL candidates(3) RETURNS (@joe, 'ssh-ed25519 KEY', 'https://joe.example:7070', 3);
END;

-- ROW OF shop (…) stands for a proven row of a linked ledger, and LEDGER shop for its id.
-- Every test begins at 1767225600000.

TEST 'sent coins come back only if they are absent there after the deadline' AS
  CALL transfer(@bob, 100);
  AS bob: CALL send('shop', @eve, 60) FAILS 'name another ledger by its id';
  AS bob: CALL send(LEDGER shop, @eve, 0) FAILS 'send more than 0';
  AS bob: CALL send(LEDGER shop, 'eve', 60) FAILS 'name the receiver by an account';
  AS bob: CALL send(LEDGER shop, @eve, 60, 0) FAILS 'the deadline is between 1 second and 90 days away';
  AS bob: CALL send(LEDGER shop, @eve, 60, 1, 'a') RETURNS (@bob || ':a');
  AS bob: CALL send(LEDGER shop, @eve, 40, 1, 'a') FAILS 'AG0412';
  AS bob: CALL send(LEDGER shop, @eve, 40, 1, 'b');
  CALL refund(NO ROW OF shop (ledger => @ledger, id => @bob || ':a', @time => 1767225601000)) FAILS 'too early: it can still arrive';
  CALL refund(NO ROW OF mall (ledger => @ledger, id => @bob || ':a', @time => 1767225601001)) FAILS 'this ledger has sent no such coins there';
  CALL refund(NO ROW OF shop (ledger => LEDGER mall, id => @bob || ':a', @time => 1767225601001)) FAILS 'this ledger has sent no such coins there';
  CALL refund(NO ROW OF shop (ledger => @ledger, id => @bob || ':a', @time => 1767225601001));
  CALL refund(NO ROW OF shop (ledger => @ledger, id => @bob || ':a', @time => 1767225601001)) FAILS 'AG0412';
  CALL confirm(ROW OF shop (ledger => @ledger, id => @bob || ':b'));
  CALL balance(@bob) RETURNS (60);
  EXPECT SELECT amount, state FROM transfers ORDER BY amount = (40, 'arrived'), (60, 'came back');
  CALL guest_of(LEDGER shop) FAILS 'this coin is in use already';
END;

TEST 'a guest receives once and in time, and only the coin of its home' AS
  CALL guest_of('bank') FAILS 'name another ledger by its id';
  CALL guest_of(LEDGER bank);
  CALL balance(@owner) RETURNS (0);
  CALL receive(ROW OF bank (id => 'a', home => LEDGER bank, ledger => LEDGER mall, receiver => @bob, amount => 5, deadline => 1767225600000)) FAILS 'sent to another ledger';
  CALL receive(ROW OF bank (id => 'a', home => LEDGER mall, ledger => @ledger, receiver => @bob, amount => 5, deadline => 1767225600000)) FAILS 'this is the coin of another ledger';
  CALL receive(ROW OF bank (id => 'a', home => LEDGER bank, ledger => @ledger, receiver => @bob, amount => 5, deadline => 1767225599999)) FAILS 'too late: the sender can take it back';
  CALL receive(ROW OF mall (id => 'a', home => LEDGER bank, ledger => @ledger, receiver => @bob, amount => 5, deadline => 1767225600000)) FAILS '/ledger/' || LEDGER mall || ' holds 0';
  CALL receive(ROW OF bank (id => 'a', home => LEDGER bank, ledger => @ledger, receiver => @bob, amount => 5, deadline => 1767225600000));
  CALL receive(ROW OF bank (id => 'a', home => LEDGER bank, ledger => @ledger, receiver => @bob, amount => 5, deadline => 1767225600000)) FAILS 'AG0412';
  CALL balance(@bob) RETURNS (5);
END;
