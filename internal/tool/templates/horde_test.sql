-- aergo test runs this file: a ledger in memory, a fresh branch for each test.

TEST 'only admitted machines join, and a job belongs to its client' AS
  AS ann: CALL enter('https://ann', '', 1000) FAILS 'this node is not admitted, or was put out';
  CALL admit('ann', @ann, 'acme');
  AS ann: CALL report('[]') FAILS 'only a node that has joined can report';
  AS ann: CALL enter('https://ann', '', 1000);
  AS ann: CALL leave();
  EXPECT SELECT state FROM node = 'left';
  CALL expel('ann');
  EXPECT EMPTY SELECT * FROM node;
  GRANT client TO bob; GRANT client TO eve;
  AS bob: CALL offer('0000000000000000000000000000000000000000000000000000000000000000', 'https://bob/shop', 100);
  AS eve: CALL offer('0000000000000000000000000000000000000000000000000000000000000000', 'https://eve/shop', 100) FAILS 'another client has offered this ledger';
  AS eve: CALL withdraw('0000000000000000000000000000000000000000000000000000000000000000') FAILS 'you have not offered this ledger';
  AS bob: CALL withdraw('0000000000000000000000000000000000000000000000000000000000000000');
  AS eve: CALL offer('0000000000000000000000000000000000000000000000000000000000000000', 'https://eve/shop', 100);
  CALL dismiss('0000000000000000000000000000000000000000000000000000000000000000');
  EXPECT EMPTY SELECT * FROM job;
END;

TEST 'three owners put a node out, and three nodes of two owners do not' AS
  CALL admit('liar', @liar, 'x'); AS liar: CALL enter('https://liar', '', 1000);
  CALL admit('ann', @ann, 'a'); AS ann: CALL enter('https://ann', '', 1000);
  CALL admit('amy', @amy, 'a'); AS amy: CALL enter('https://amy', '', 1000);
  CALL admit('bob', @bob, 'b'); AS bob: CALL enter('https://bob', '', 1000);
  CALL admit('cat', @cat, 'c'); AS cat: CALL enter('https://cat', '', 1000);
  AT '2026-01-02T00:00';
  AS ann: CALL report('[{"node": "' || @liar || '", "asked": 1, "missed": 1, "lag": 0, "why": "gone"}]');
  AS amy: CALL report('[{"node": "' || @liar || '", "asked": 1, "missed": 1, "lag": 0, "why": "gone"}]');
  AS bob: CALL report('[{"node": "' || @liar || '", "asked": 1, "missed": 1, "lag": 0, "why": "gone"}]');
  AS cat: CALL report('[{"node": "' || @liar || '", "asked": 1, "missed": 0, "lag": 0, "why": ""}]');
  AT '2026-01-02T02:00';
  AS ann: CALL report('[{"node": "' || @liar || '", "asked": 1, "missed": 1, "lag": 0, "why": "gone"}]');
  AS amy: CALL report('[{"node": "' || @liar || '", "asked": 1, "missed": 1, "lag": 0, "why": "gone"}]');
  AS bob: CALL report('[{"node": "' || @liar || '", "asked": 1, "missed": 1, "lag": 0, "why": "gone"}]');
  AS cat: CALL report('[{"node": "' || @liar || '", "asked": 1, "missed": 1, "lag": 0, "why": "gone"}]');
  EXPECT SELECT state FROM node WHERE name = 'liar' = 'in';
  AT '2026-01-02T04:00';
  AS cat: CALL report('[{"node": "' || @liar || '", "asked": 1, "missed": 1, "lag": 0, "why": "gone"}]');
  EXPECT EVENT out(node => 'liar', why => 'gone');
  AS liar: CALL leave();
  AS liar: CALL enter('https://liar', '', 1000) FAILS 'this node is not admitted, or was put out';
  AT '2026-01-03T04:00';
  AS liar: CALL enter('https://liar', '', 1000);
END;

TEST 'a new node has time to fill its disk, and one owner alone puts nobody out' AS
  CALL set_round(60);
  CALL admit('liar', @liar, 'x'); AS liar: CALL enter('https://liar', '', 1000);
  CALL admit('ann', @ann, 'a'); AS ann: CALL enter('https://ann', '', 1000);
  CALL admit('bob', @bob, 'b'); AS bob: CALL enter('https://bob', '', 1000);
  AS ann: CALL report('[{"node": "' || @liar || '", "asked": 1, "missed": 1, "lag": 0, "why": "gone"}]');
  AS bob: CALL report('[{"node": "' || @liar || '", "asked": 1, "missed": 1, "lag": 0, "why": "gone"}]');
  AT '2026-01-01T00:11';
  AS ann: CALL report('[{"node": "' || @liar || '", "asked": 1, "missed": 1, "lag": 0, "why": "gone"}]');
  AS bob: CALL report('[{"node": "' || @liar || '", "asked": 1, "missed": 1, "lag": 0, "why": "gone"}]');
  EXPECT SELECT state FROM node WHERE name = 'liar' = 'in';
  AS bob: CALL leave();
  AT '2026-01-01T00:12';
  AS ann: CALL report('[{"node": "' || @liar || '", "asked": 1, "missed": 1, "lag": 0, "why": "gone"}]');
  EXPECT SELECT state FROM node WHERE name = 'liar' = 'in';
  AS bob: CALL enter('https://bob', '', 1000);
  AS bob: CALL report('[{"node": "' || @liar || '", "asked": 1, "missed": 1, "lag": 0, "why": "gone"}]');
  EXPECT SELECT state FROM node WHERE name = 'liar' = 'out';
END;
