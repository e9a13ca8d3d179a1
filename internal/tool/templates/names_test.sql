-- aergo test runs this file. It needs coin.sql in the same folder: aergo contract new coin
-- The hashes are those of 'tea ACCOUNT pepper', with the accounts of the owner and of bob.
DEPLOY coin;

TEST 'who sees a name being opened cannot take it' AS
  CALL coin.approve('names', 5000000000);
  CALL seal('89bf8e62ad28cb4548f06485542f93a43ee6795e7aaf5a9ed7b7ddbc00b719ef');
  CALL open('tea', 'pepper', 'here') FAILS 'seal the name between a minute and a day before';
  AT '2026-01-01T00:01';
  AS bob: CALL open('tea', 'pepper', 'there') FAILS 'seal the name between a minute and a day before';
  CALL open('tea', 'pepper', 'here', 0) FAILS 'rent a name for 1 to 10 years';
  CALL open('tea', 'pepper', 'here', 2);
  CALL resolve('tea') RETURNS ('here', 1830297660000);
  CALL coin.balance('names') RETURNS (2000000000);
  AS bob: CALL take_rent(1) FAILS 'AG0402';
  CALL take_rent(2000000000);
  CALL coin.balance('names') RETURNS (0);
END;

TEST 'only the holder changes a name' AS
  CALL coin.approve('names', 1000000000);
  CALL seal('89bf8e62ad28cb4548f06485542f93a43ee6795e7aaf5a9ed7b7ddbc00b719ef');
  AT '2026-01-01T00:01';
  CALL open('tea', 'pepper', 'here');
  AS bob: CALL change('tea', 'there') FAILS 'you do not hold this name';
  CALL change('tea', holder => @bob);
  AS bob: CALL change('tea', 'there');
  EXPECT SELECT holder, target FROM name = (@bob, 'there');
END;

TEST 'a name is free 30 days after its rent has ended' AS
  CALL coin.approve('names', 5000000000);
  CALL coin.transfer(@bob, 1000000000);
  AS bob: CALL coin.approve('names', 1000000000);
  CALL seal('89bf8e62ad28cb4548f06485542f93a43ee6795e7aaf5a9ed7b7ddbc00b719ef');
  AT '2026-01-02';
  CALL open('tea', 'pepper', 'here');
  AT '2027-01-31';
  AS bob: CALL seal('3813f6fd14193c4129ec608539d35dd47f8c208a825e60026f86bfdd3f18a94f');
  CALL resolve('tea') RETURNS ();
  AT '2027-01-31T23:59';
  AS bob: CALL open('tea', 'pepper', 'there') FAILS 'the name is taken';
  AT '2027-02-01';
  CALL renew('tea') FAILS 'nobody holds this name';
  AS bob: CALL open('tea', 'pepper', 'there');
  EXPECT SELECT holder FROM name = @bob;
  AS bob: CALL coin.approve('names', 1000000000);
  CALL coin.transfer(@bob, 1000000000);
  AS bob: CALL renew('tea');
END;
