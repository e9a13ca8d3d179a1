DIALECT 2;

CREATE TABLE item (
  sku TEXT PRIMARY KEY,
  price INTEGER NOT NULL,
  cost INTEGER NOT NULL,
  margin INTEGER GENERATED ALWAYS AS (price - cost) VIRTUAL
);
CREATE INDEX item_cost ON item (cost);
CREATE TABLE purchase (id TEXT PRIMARY KEY, buyer TEXT NOT NULL, sku TEXT NOT NULL REFERENCES item (sku), note TEXT NOT NULL);
CREATE INDEX purchase_buyer ON purchase (buyer);
CREATE INDEX purchase_sku ON purchase (sku);
CREATE TABLE memo (id INTEGER GENERATED ALWAYS AS IDENTITY PRIMARY KEY, body TEXT NOT NULL, paper FILE);
CREATE VIEW sold AS SELECT sku, count(*) AS n FROM purchase GROUP BY sku;

ROLE (clerk) MAY WRITE;
READ RULE ON item (price) FOR PUBLIC;
READ RULE ON item FOR ROLE (boss);
READ RULE ON purchase FOR PUBLIC WHERE buyer = @caller;
READ RULE ON purchase FOR ROLE (boss);
READ RULE ON memo FOR ROLE (boss);

CREATE ACTION offer(:sku TEXT, :price INTEGER, :cost INTEGER) PUBLIC AS BEGIN
  INSERT INTO item (sku, price, cost) VALUES (:sku, :price, :cost) ON CONFLICT (sku) DO UPDATE SET price = :price, cost = :cost;
END;

CREATE ACTION set_cost(:sku TEXT, :cost INTEGER) PUBLIC AS BEGIN
  REQUIRE :cost % 3 <> 0 ELSE 'the cost is not accepted';
  UPDATE item SET cost = :cost WHERE sku = :sku;
END;

CREATE ACTION buy(:id TEXT, :sku TEXT, :note TEXT) PUBLIC RETURNS (price INTEGER) AS BEGIN
  INSERT INTO purchase VALUES (:id, @caller, :sku, :note);
  UPDATE item SET cost = cost + 1 WHERE sku = :sku;
  EMIT bought(note => :note);
  SELECT price FROM item WHERE sku = :sku;
END;

CREATE ACTION write_memo(:body TEXT, :paper FILE DEFAULT NULL) PUBLIC AS BEGIN
  INSERT INTO memo (body, paper) VALUES (:body, :paper);
END;

CREATE ACTION mine() PUBLIC READONLY RETURNS (n INTEGER) AS BEGIN
  SELECT count(*) FROM purchase WHERE buyer = @caller;
END;

CREATE ACTION my_notes() PUBLIC READONLY RETURNS (notes TEXT) AS BEGIN
  SELECT max(note) FROM purchase WHERE buyer = @caller;
END;
