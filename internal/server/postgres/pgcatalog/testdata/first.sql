DIALECT 1;
CREATE TABLE item (
  sku TEXT PRIMARY KEY CHECK (sku NOT GLOB '*[^a-zA-Z]*' AND sku GLOB '??*'),
  kind TEXT NOT NULL DEFAULT 'Food' CHECK (kind LIKE 'f%' AND instr(kind, ' ') == 0),
  price INTEGER NOT NULL CHECK (price > 0),
  sold INTEGER DEFAULT 0 CHECK (ifnull(sold, 0) IN (0, 1)),
  photo BLOB DEFAULT X'00' CHECK (typeof(photo) <> 'text')
);
CREATE TABLE sale (id INTEGER PRIMARY KEY, sku TEXT NOT NULL REFERENCES item ON DELETE CASCADE, user TEXT, UNIQUE (sku, user));
CREATE INDEX sale_by_sku ON sale (sku DESC) WHERE id > 0;
CREATE VIEW cheap AS SELECT sku, price, CAST(price AS TEXT) AS label FROM item WHERE price < 100;
CREATE VIEW bought (what, times) AS SELECT c.sku, count(*) FROM cheap c JOIN sale USING (sku) GROUP BY c.sku;
CREATE ACTION fill() PUBLIC AS
BEGIN
  INSERT INTO item (sku, price) VALUES ('tea', 9223372036854775807), ('milk', 90);
  INSERT INTO sale (id, sku, user) VALUES (1, 'milk', 'a\b'), (2, 'milk', NULL);
END;
