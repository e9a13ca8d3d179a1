-- aergo test runs this file: a ledger in memory, a fresh branch for each test.
-- Every test begins on 2026-01-01, which is 1767225600000; AT moves its clock.

TEST 'the median counts, so a source that is wrong changes nothing' AS
  GRANT source TO bank; GRANT source TO paper; GRANT source TO liar;
  CALL set_pair('EURUSD');
  AS bank: CALL report('EURUSD', 1083400, 1767225600000);
  AS paper: CALL report('EURUSD', 1083500, 1767225600000);
  AS joe: CALL rate('EURUSD') FAILS 'EURUSD has too few fresh reports: 2 of 3';
  AS liar: CALL report('EURUSD', 999000000, 1767225600000);
  AS joe: CALL rate('EURUSD') RETURNS (1083500);
  AS joe: CALL report('EURUSD', 1, 1767225600000) FAILS 'AG0402';
  AS joe: CALL rate('EURXXX') FAILS 'no such pair: EURXXX';
END;

TEST 'nobody gets an old rate' AS
  GRANT source TO bank; GRANT source TO paper;
  CALL set_pair('EURUSD', 1, 90);
  AS bank: CALL report('EURUSD', 1083400, 1798761600000);    -- its clock is a year ahead, and helps nothing
  AT '2026-01-01T01:29'; CALL rate('EURUSD') RETURNS (1083400);
  AT '2026-01-01T01:30'; CALL rate('EURUSD') FAILS 'EURUSD has too few fresh reports: 0 of 1';
  AS paper: CALL report('EURUSD', 1090000, 1767231000000);
  CALL rate('EURUSD') RETURNS (1090000);                     -- that of the bank is not in the median
END;

TEST 'a report that a merge brings late does not replace a newer one' AS
  GRANT source TO bank;
  CALL set_pair('EURUSD', 1, 90);
  BRANCH eu;   AS bank: CALL report('EURUSD', 1000000, 1767225600000);
  SWITCH main; AT '2026-01-01T01:00';
  AS bank: CALL report('EURUSD', 1083400, 1767229200000);
  MERGE eu EXPECT INCLUDED 1;
  CALL rate('EURUSD') RETURNS (1083400);
END;
