DIALECT 2;
CREATE TABLE item (sku TEXT PRIMARY KEY, price DECIMAL(8,2) NOT NULL, stock INTEGER NOT NULL CHECK (stock >= 0));

CREATE ACTION sell(:sku TEXT, :n INTEGER) PUBLIC AS
BEGIN
  REQUIRE :n > 0 ELSE 'sell one or more';
  REQUIRE EXISTS (SELECT 1 FROM item WHERE sku = :sku) ELSE 'there is no item ' || :sku;
  UPDATE item SET stock = stock - :n WHERE sku = :sku;
END;
