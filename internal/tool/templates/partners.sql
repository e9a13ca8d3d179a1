-- Books that two companies keep together: one delivers, the other accepts and pays.
-- Their owner is an account of two keys that sign together, so neither company
-- changes the rules or the roles alone: aergo identity add partners KEY KEY --threshold 2
DIALECT 2;

CREATE TABLE delivery (
  id    TEXT PRIMARY KEY,
  goods TEXT NOT NULL,
  price INTEGER NOT NULL CHECK (price > 0) -- cents
) APPEND ONLY;
CREATE TABLE acceptance (
  id TEXT PRIMARY KEY REFERENCES delivery
) APPEND ONLY;
CREATE TABLE payment (
  id     TEXT PRIMARY KEY,
  amount INTEGER NOT NULL CHECK (amount > 0)
) APPEND ONLY;

-- No row is written but by the actions below, not even with both signatures.
OWNER MAY NOT (WRITE);

INVARIANT paid ON payment TOTAL sum(amount);

CREATE ACTION deliver(:id TEXT, :goods TEXT, :price INTEGER) ROLE (seller) AS
BEGIN
  INSERT INTO delivery VALUES (:id, :goods, :price);
  EMIT delivered(id => :id);
END;

CREATE ACTION accept(:id TEXT) ROLE (buyer) AS
BEGIN
  REQUIRE EXISTS (SELECT 1 FROM delivery WHERE id = :id) ELSE 'no such delivery: ' || :id;
  INSERT INTO acceptance VALUES (:id);
END;

-- The seller confirms what was paid: he would lose by a false receipt.
CREATE ACTION receive(:id TEXT, :amount INTEGER) ROLE (seller) AS
BEGIN
  INSERT INTO payment VALUES (:id, :amount);
END;

CREATE ACTION debt() PUBLIC READONLY RETURNS (cents INTEGER) AS
BEGIN
  RETURN (SELECT coalesce(sum(price), 0) FROM delivery JOIN acceptance USING (id)) - (SELECT coalesce(sum(amount), 0) FROM payment);
END;
