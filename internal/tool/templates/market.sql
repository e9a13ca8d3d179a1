-- A market for licences and other things. The buyer's coins are held until he accepts
-- what came, or stays silent for some days. If nothing comes, he takes them back.
DIALECT 2;
USE coin AS coin;
OWNER MAY NOT (WRITE);

-- An offer never changes, so a buyer pays the price that he has read.
CREATE TABLE offer (
  id      TEXT PRIMARY KEY,
  seller  TEXT NOT NULL,
  what    TEXT NOT NULL,                                     -- a description for buyers
  price   INTEGER NOT NULL CHECK (price > 0),                -- billionths of a coin, or cents by invoice
  invoice INTEGER NOT NULL CHECK (invoice IN (0, 1)),        -- 1: paid outside the ledger
  seats   INTEGER NOT NULL CHECK (seats > 0),
  days    INTEGER NOT NULL CHECK (days BETWEEN 1 AND 36500), -- for which the licence holds
  wait    INTEGER NOT NULL CHECK (wait BETWEEN 1 AND 90)     -- days to deliver, and then days to complain
) APPEND ONLY;
CREATE TABLE closed (
  offer TEXT PRIMARY KEY REFERENCES offer
);
CREATE TABLE sale (
  id    TEXT PRIMARY KEY,
  offer TEXT NOT NULL REFERENCES offer,
  buyer TEXT NOT NULL,
  state TEXT NOT NULL CHECK (state IN ('ordered', 'delivered', 'disputed', 'paid', 'refunded')),
  due   INTEGER NOT NULL -- ms since 1970: until then to deliver, or to complain
);
-- The proof of such a row is a licence file: aergo licence check.
CREATE TABLE licence (
  id     TEXT PRIMARY KEY REFERENCES sale,
  offer  TEXT NOT NULL REFERENCES offer,
  holder TEXT NOT NULL,
  seats  INTEGER NOT NULL,
  until  INTEGER NOT NULL
);
CREATE VIEW deal AS
  SELECT sale.id, offer, buyer, state, due, seller, price, invoice, seats, days, wait
  FROM sale JOIN offer ON offer.id = sale.offer;

CREATE ACTION offer(:id TEXT, :what TEXT, :price INTEGER, :invoice INTEGER DEFAULT 0, :seats INTEGER DEFAULT 1, :days INTEGER DEFAULT 365, :wait INTEGER DEFAULT 14) PUBLIC AS
BEGIN
  INSERT INTO offer VALUES (:id, @caller, :what, :price, :invoice, :seats, :days, :wait);
END;

CREATE ACTION close(:offer TEXT) PUBLIC AS
BEGIN
  REQUIRE EXISTS (SELECT 1 FROM offer WHERE id = :offer AND seller = @caller) ELSE 'this is not your offer';
  INSERT INTO closed VALUES (:offer);
END;

-- The buyer names the seller, since anybody can make an offer under a free id. To pay
-- by coin, he first lets this contract spend the price: coin.approve.
CREATE ACTION buy(:id TEXT, :offer TEXT, :seller TEXT) PUBLIC AS
BEGIN
  REQUIRE EXISTS (SELECT 1 FROM offer WHERE id = :offer AND seller = :seller) AND NOT EXISTS (SELECT 1 FROM closed WHERE offer = :offer) ELSE 'this seller has no such offer';
  REQUIRE NOT EXISTS (SELECT 1 FROM software WHERE offer = :offer) OR EXISTS (SELECT 1 FROM recipient WHERE sale = :id) ELSE 'this offer is software: aergo market buy';
  INSERT INTO sale SELECT :id, id, @caller, 'ordered', @time + wait * 86400000 FROM offer WHERE id = :offer;
  CALL pay(:id, @caller, @contract || '/' || :id);
  EMIT ordered(id => :id, offer => :offer, buyer => @caller);
END;

-- By invoice, the seller delivers when the money has come.
CREATE ACTION deliver(:id TEXT) PUBLIC AS
BEGIN
  REQUIRE EXISTS (SELECT 1 FROM deal WHERE id = :id AND seller = @caller AND state = 'ordered') ELSE 'you have no such order to deliver';
  REQUIRE NOT EXISTS (SELECT 1 FROM recipient WHERE sale = :id) OR EXISTS (SELECT 1 FROM parcel WHERE sale = :id) ELSE 'this order is for software: aergo market deliver';
  UPDATE sale SET state = 'delivered', due = @time + (SELECT wait FROM deal WHERE id = :id) * 86400000 WHERE id = :id;
  INSERT INTO licence SELECT id, offer, buyer, seats, @time + days * 86400000 FROM deal WHERE id = :id;
  EMIT delivered(id => :id);
END;

-- The buyer accepts at any time. After the days to complain, anybody may.
CREATE ACTION accept(:id TEXT) PUBLIC AS
BEGIN
  REQUIRE EXISTS (SELECT 1 FROM sale WHERE id = :id AND (state IN ('delivered', 'disputed') AND buyer = @caller OR state = 'delivered' AND @time >= due)) ELSE 'you cannot accept this sale now';
  CALL finish(:id, 'paid');
END;

CREATE ACTION complain(:id TEXT, :why TEXT) PUBLIC AS
BEGIN
  REQUIRE EXISTS (SELECT 1 FROM sale WHERE id = :id AND buyer = @caller AND state = 'delivered' AND @time < due) ELSE 'you cannot complain of this sale now';
  UPDATE sale SET state = 'disputed' WHERE id = :id;
  EMIT disputed(id => :id, why => :why);
END;

-- The buyer may ask if nothing came in time, the seller at any time. A seller who has
-- been paid lets this contract spend the price first. An invoice is paid back outside.
CREATE ACTION refund(:id TEXT) PUBLIC AS
BEGIN
  REQUIRE EXISTS (SELECT 1 FROM deal WHERE id = :id AND (seller = @caller AND state <> 'refunded' OR buyer = @caller AND state = 'ordered' AND @time >= due)) ELSE 'you cannot have this sale refunded now';
  IF (SELECT state FROM sale WHERE id = :id) = 'paid' THEN
    CALL pay(:id, @caller, @contract || '/' || :id);
  END IF;
  CALL finish(:id, 'refunded');
END;

CREATE ACTION decide(:id TEXT, :refund INTEGER) ROLE (arbiter) AS
BEGIN
  REQUIRE EXISTS (SELECT 1 FROM sale WHERE id = :id AND state = 'disputed') ELSE 'nobody complains of this sale';
  CALL finish(:id, iif(:refund, 'refunded', 'paid'));
END;

CREATE ACTION finish(:id TEXT, :state TEXT) PRIVATE AS
BEGIN
  UPDATE sale SET state = :state WHERE id = :id;
  DELETE FROM licence WHERE id = :id AND :state = 'refunded';
  CALL pay(:id, @contract || '/' || :id, (SELECT iif(:state = 'paid', seller, buyer) FROM deal WHERE id = :id));
  EMIT finished(id => :id, state => :state);
END;

CREATE ACTION pay(:id TEXT, :from TEXT, :to TEXT) PRIVATE AS
BEGIN
  FOR d IN (SELECT price FROM deal WHERE id = :id AND NOT invoice) DO
    CALL coin.transfer_from(:from, :to, :d.price);
  END FOR;
END;

-- Software. These actions add the source of a contract to an offer, a sale and a
-- delivery. The commands of aergo market call them.

CREATE TABLE software (
  offer TEXT PRIMARY KEY REFERENCES offer,
  code  TEXT NOT NULL CHECK (length(code) = 64) -- the hash of the source, in hexadecimal
) APPEND ONLY;
-- This row is written just before its sale.
CREATE TABLE recipient (
  sale       TEXT PRIMARY KEY CHECK (length(sale) BETWEEN 1 AND 64 AND sale NOT GLOB '*[^A-Za-z0-9-]*'),
  offer      TEXT NOT NULL REFERENCES software,
  buyer      TEXT NOT NULL,
  public_key TEXT NOT NULL CHECK (octet_length(public_key) <= 200)
) APPEND ONLY;
CREATE INDEX recipient_buyer ON recipient(buyer, offer);
CREATE INDEX recipient_offer ON recipient(offer);
-- The source, encrypted for the recipient's key in the age format.
CREATE TABLE parcel (
  sale TEXT PRIMARY KEY REFERENCES recipient,
  data BLOB NOT NULL CHECK (length(data) <= 1100000)
) APPEND ONLY;

CREATE ACTION offer_software(:id TEXT, :what TEXT, :price INTEGER, :code TEXT) PUBLIC AS
BEGIN
  CALL offer(:id, :what, :price);
  INSERT INTO software VALUES (:id, :code);
END;

-- The call names the terms that the buyer has seen. Nobody pays twice for one offer.
CREATE ACTION buy_software(:id TEXT, :offer TEXT, :seller TEXT, :price INTEGER, :code TEXT, :public_key TEXT) PUBLIC AS
BEGIN
  REQUIRE EXISTS (SELECT 1 FROM software JOIN offer ON offer.id = software.offer WHERE offer.id = :offer AND price = :price AND code = :code) ELSE 'no software is offered on these terms';
  REQUIRE NOT EXISTS (SELECT 1 FROM recipient r JOIN sale ON sale.id = r.sale WHERE r.buyer = @caller AND r.offer = :offer AND state <> 'refunded') ELSE 'you have bought this software already';
  INSERT INTO recipient VALUES (:id, :offer, @caller, :public_key);
  CALL buy(:id, :offer, :seller);
END;

CREATE ACTION deliver_software(:id TEXT, :data BLOB) PUBLIC AS
BEGIN
  REQUIRE EXISTS (SELECT 1 FROM recipient r JOIN deal ON deal.id = r.sale WHERE r.sale = :id AND seller = @caller AND state = 'ordered') ELSE 'you have no such order to deliver';
  INSERT INTO parcel VALUES (:id, :data);
  CALL deliver(:id);
END;
