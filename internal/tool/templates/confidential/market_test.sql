TEST 'no buyer sees the purchases of another' AS
  GRANT arbiter TO joe;
  AS ann: CALL offer('pro', 'Tea Pro', 4900, invoice => TRUE);
  AS eve: CALL offer('lite', 'Tea Lite', 900, invoice => TRUE);
  AS bob: CALL buy('s1', 'pro', @ann);
  AS eve: CALL buy('s2', 'pro', @ann);
  AS ann: CALL deliver('s1');
  AS bob: EXPECT SELECT id FROM deal = 's1';
  AS bob: EXPECT SELECT id FROM licence = 's1';
  AS eve: EXPECT SELECT id FROM sale = 's2';
  AS eve: EXPECT EMPTY SELECT * FROM licence;
  AS ann: EXPECT SELECT count(*) FROM sale = 2;
  AS joe: EXPECT EMPTY SELECT * FROM sale;
  AS bob: CALL complain('s1', 'it does not start');
  AS joe: EXPECT SELECT id FROM sale = 's1';
END;
