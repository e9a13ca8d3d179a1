-- aergo test runs this file: a ledger in memory, a fresh branch for each test.

TEST 'the buyer owes what he accepted and has not paid' AS
  GRANT seller TO acme;
  GRANT buyer TO bolt;
  AS acme: CALL deliver('D1', '40 crates of tea', 120000);
  CALL debt() RETURNS (0);
  AS bolt: CALL accept('D1');
  CALL debt() RETURNS (120000);
  AS acme: CALL receive('P1', 50000);
  CALL debt() RETURNS (70000);
END;

TEST 'each company does its own part' AS
  GRANT seller TO acme;
  GRANT buyer TO bolt;
  AS bolt: CALL deliver('D1', '40 crates of tea', 120000) FAILS 'AG0402';
  AS acme: CALL deliver('D1', '40 crates of tea', 120000);
  AS acme: CALL accept('D1') FAILS 'AG0402';
  AS bolt: CALL receive('P1', 120000) FAILS 'AG0402';
  AS bolt: CALL accept('D2') FAILS 'no such delivery: D2';
  AS acme: CALL deliver('D1', '41 crates of tea', 120000) FAILS 'AG0412';
END;

TEST 'what both do at the same time comes together' AS
  GRANT seller TO acme;
  GRANT buyer TO bolt;
  AS acme: CALL deliver('D1', '40 crates of tea', 120000);
  BRANCH eu;   AS acme: CALL deliver('D2', '10 crates of tea', 30000);
  SWITCH main; AS bolt: CALL accept('D1');
  MERGE eu EXPECT INCLUDED 1;
  EXPECT SELECT count(*) FROM delivery = 2;
END;
