-- aergo test runs this file. It needs coin.sql in the same folder: aergo contract new coin
-- Ann sells. The owner, who has coins, buys.
DEPLOY coin;

TEST 'the seller is paid when the buyer accepts, or stays silent' AS
  AS ann: CALL offer('pro', 'Tea Pro', 100, seats => 5);
  CALL buy('s1', 'pro', @ann) FAILS 'AG0410';
  CALL coin.approve('market', 200);
  CALL buy('s1', 'pro', @eve) FAILS 'this seller has no such offer';
  CALL buy('s1', 'pro', @ann);
  CALL buy('s2', 'pro', @ann);
  CALL accept('s1') FAILS 'you cannot accept this sale now';
  CALL deliver('s1') FAILS 'you have no such order to deliver';
  AS ann: CALL deliver('s1');
  AS ann: CALL deliver('s2');
  EXPECT SELECT holder, seats, until FROM licence WHERE id = 's1' = (@owner, 5, 1798761600000);
  AS ann: CALL accept('s1') FAILS 'you cannot accept this sale now';
  CALL accept('s1');
  CALL accept('s1') FAILS 'you cannot accept this sale now';
  CALL coin.balance(@ann) RETURNS (100);
  AT '2026-01-15';
  CALL complain('s2', 'too late') FAILS 'you cannot complain of this sale now';
  CALL refund('s2') FAILS 'you cannot have this sale refunded now';
  AS ann: CALL accept('s2');
  CALL coin.balance(@ann) RETURNS (200);
  AS ann: CALL coin.approve('market', 200);
  AS ann: CALL refund('s2');
  AS ann: CALL refund('s2') FAILS 'you cannot have this sale refunded now';
  CALL coin.balance(@ann) RETURNS (100);
  EXPECT SELECT id FROM licence = 's1';
END;

TEST 'the money comes back when nothing came' AS
  CALL coin.transfer(@bob, 100);
  AS ann: CALL offer('pro', 'Tea Pro', 100);
  AS bob: CALL coin.approve('market', 100);
  AS bob: CALL buy('s1', 'pro', @ann);
  CALL coin.balance(@bob) RETURNS (0);
  AS bob: CALL refund('s1') FAILS 'you cannot have this sale refunded now';
  AT '2026-01-15';
  AS bob: CALL refund('s1');
  CALL coin.balance(@bob) RETURNS (100);
  AS ann: CALL deliver('s1') FAILS 'you have no such order to deliver';
END;

TEST 'an arbiter decides a complaint' AS
  GRANT arbiter TO joe;
  AS ann: CALL offer('pro', 'Tea Pro', 100);
  CALL coin.approve('market', 100);
  CALL buy('s1', 'pro', @ann);
  AS ann: CALL deliver('s1');
  AS joe: CALL decide('s1', TRUE) FAILS 'nobody complains of this sale';
  CALL complain('s1', 'it does not start');
  AT '2026-03-01';
  AS ann: CALL accept('s1') FAILS 'you cannot accept this sale now';
  AS ann: CALL decide('s1', FALSE) FAILS 'AG0402';
  AS joe: CALL decide('s1', TRUE);
  CALL coin.balance('market/s1') RETURNS (0);
  CALL coin.balance(@ann) RETURNS (0);
  EXPECT EMPTY SELECT * FROM licence;
END;

TEST 'by invoice no coin moves, and a closed offer sells no more' AS
  AS ann: CALL offer('pro', 'Tea Pro', 4900, invoice => TRUE);
  AS bob: CALL buy('s1', 'pro', @ann);
  AS ann: CALL deliver('s1');
  AS bob: CALL accept('s1');
  EXPECT SELECT holder FROM licence = @bob;
  CALL coin.balance(@ann) RETURNS (0);
  AS bob: CALL close('pro') FAILS 'this is not your offer';
  AS ann: CALL close('pro');
  AS bob: CALL buy('s2', 'pro', @ann) FAILS 'this seller has no such offer';
END;

TEST 'software is paid for once, on the terms of its offer, and comes with a parcel' AS
  AS ann: CALL offer_software('till', 'A till', 100, 'abababababababababababababababababababababababababababababababab');
  CALL coin.approve('market', 1000);
  CALL buy('s1', 'till', @ann) FAILS 'this offer is software: aergo market buy';
  CALL buy_software('s1', 'till', @ann, 99, 'abababababababababababababababababababababababababababababababab', 'key') FAILS 'no software is offered on these terms';
  CALL buy_software('s1', 'till', @ann, 100, 'other', 'key') FAILS 'no software is offered on these terms';
  CALL buy_software('s1', 'till', @ann, 100, 'abababababababababababababababababababababababababababababababab', 'key');
  CALL buy('s1', 'till', @ann) FAILS 'AG0412';
  CALL buy_software('s2', 'till', @ann, 100, 'abababababababababababababababababababababababababababababababab', 'key') FAILS 'you have bought this software already';
  AS ann: CALL deliver('s1') FAILS 'this order is for software: aergo market deliver';
  AS eve: CALL deliver_software('s1', x'01') FAILS 'you have no such order to deliver';
  AS ann: CALL deliver_software('s1', x'01');
  AS ann: CALL deliver_software('s1', x'02') FAILS 'you have no such order to deliver';
  EXPECT SELECT holder FROM licence = @owner;
  AS ann: CALL refund('s1');
  CALL buy_software('s2', 'till', @ann, 100, 'abababababababababababababababababababababababababababababababab', 'key');
END;
