DIALECT 1;
CREATE TABLE item (sku TEXT PRIMARY KEY, cents INTEGER NOT NULL CHECK (cents > 0), stock INTEGER NOT NULL CHECK (stock >= 0));
CREATE INDEX by_cents ON item (cents);
CREATE ACTION add_item(:sku TEXT, :cents INTEGER, :stock INTEGER) OWNER AS BEGIN INSERT INTO item VALUES (:sku, :cents, :stock); END;
CREATE ACTION sell(:sku TEXT, :n INTEGER) PUBLIC RETURNS (cents INTEGER) AS BEGIN
  REQUIRE :n > 0 ELSE 'sell one or more';
  UPDATE item SET stock = stock - :n WHERE sku = :sku;
  RETURN (SELECT cents * :n FROM item WHERE sku = :sku);
END;
