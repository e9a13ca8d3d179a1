-- aergo test runs this file: a ledger in memory, a fresh branch for each test.

TEST 'an invoice is overdue until it is paid' AS
  CALL issue('A1', 'Acme', '2026-01-31', 0.30);
  EXPECT SELECT due FROM invoice = '2026-03-02';
  CALL pay('A1', '2026-02-10', 0.10);
  CALL overdue('2026-03-02') RETURNS ();
  CALL overdue('2026-03-05') RETURNS ('A1', 'Acme', 0.20, 3);
  CALL pay('A1', '2026-03-06', 0.20);
  CALL overdue('2026-03-07') RETURNS ();
END;

TEST 'only clerks book, and never more than is open' AS
  AS bob: CALL issue('A1', 'Acme', '2026-01-31', 12.50) FAILS 'AG0402';
  GRANT clerk TO bob;
  AS bob: CALL issue('A1', 'Acme', '2026-01-31', 12.50);
  AS bob: CALL pay('A1', '2026-02-10', 12.51) FAILS 'AG0411';
  AS bob: CALL pay('X1', '2026-02-10', 1) FAILS 'no such invoice: X1';
END;

TEST 'invoices of two branches get different keys' AS
  BRANCH eu;   CALL issue('B1', 'Bolt', '2026-01-31', 99.90);
  SWITCH main; CALL issue('A1', 'Acme', '2026-01-31', 12.50);
  MERGE eu EXPECT INCLUDED 1;
  EXPECT SELECT count(DISTINCT id), sum(amount) FROM invoice = (2, 112.40);
END;
