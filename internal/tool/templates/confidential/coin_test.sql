TEST 'holders see only their own coins' AS
  GRANT auditor TO joe;
  CALL transfer(@bob, 100);
  CALL transfer(@eve, 7);
  AS bob: CALL approve(@ann, 5);
  AS bob: EXPECT SELECT holder, amount FROM balances = (@bob, 100);
  AS bob: CALL balance(@bob) RETURNS (100);
  AS ann: CALL allowed(@bob, @ann) RETURNS (5);
  AS eve: EXPECT EMPTY SELECT * FROM allowance;
  AS eve: CALL balance(@bob) FAILS 'AG0402';
  AS eve: CALL allowed(@bob, @ann) FAILS 'AG0402';
  AS eve: CALL payer(@bob, 50) FAILS 'AG0402';
  AS joe: CALL balance(@bob) RETURNS (100);
  AS joe: EXPECT SELECT amount FROM balances WHERE holder = @eve = 7;
END;
