-- aergo test runs this file. It needs coin.sql in the same folder: aergo contract new coin
-- The hash is that of 'open sesame', and the deadline is 2026-02-01.
DEPLOY coin;

TEST 'the secret takes the coins, once' AS
  CALL coin.approve('swap', 100);
  CALL lock('s1', @bob, 100, '41ef4bb0b23661e66301aac36066912dac037827b4ae63a7b1165a5aa93ed4eb', 1769904000000);
  AS bob: CALL take('s1', 'open barley') FAILS 'this is not the secret';
  CALL take_back('s1') FAILS 'no coins are locked past their deadline under this id';
  AS eve: CALL take('s1', 'open sesame');
  EXPECT EVENT taken(secret => 'open sesame');
  CALL coin.balance(@bob) RETURNS (100);
  AS bob: CALL take('s1', 'open sesame') FAILS 'no coins are locked under this id any more';
  AT '2026-02-01';
  CALL take_back('s1') FAILS 'no coins are locked past their deadline under this id';
END;

TEST 'after the deadline the coins go back' AS
  CALL coin.transfer(@ann, 100);
  AS ann: CALL coin.approve('swap', 100);
  AS ann: CALL lock('s1', @bob, 100, 'abc', 1769904000000) FAILS 'a hash has 64 hex digits';
  AS ann: CALL lock('s1', @bob, 100, '41ef4bb0b23661e66301aac36066912dac037827b4ae63a7b1165a5aa93ed4eb', 0) FAILS 'the deadline has passed';
  AS ann: CALL lock('s1', @bob, 100, '41ef4bb0b23661e66301aac36066912dac037827b4ae63a7b1165a5aa93ed4eb', 1769904000000);
  AT '2026-02-01';
  AS bob: CALL take('s1', 'open sesame') FAILS 'no coins are locked under this id any more';
  AS bob: CALL take_back('s1');
  CALL coin.balance(@ann) RETURNS (100);
END;

TEST 'taken on one branch and taken back on another is paid once' AS
  CALL coin.approve('swap', 100);
  CALL lock('s1', @bob, 100, '41ef4bb0b23661e66301aac36066912dac037827b4ae63a7b1165a5aa93ed4eb', 1769904000000);
  BRANCH eu;   AS bob: CALL take('s1', 'open sesame');
  SWITCH main; AT '2026-02-01'; CALL take_back('s1');
  MERGE eu EXPECT INCLUDED 0 EXCLUDED 1;
  CALL coin.balance(@bob) RETURNS (0);
END;
