-- Invoices with exact amounts, dates and generated keys. It needs a ledger of engine 2.
DIALECT 2;

-- Each branch and each clone draws keys of its own, and a key never changes in a merge.
CREATE TABLE invoice (
  id       INTEGER GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
  ref      VARCHAR(40) NOT NULL UNIQUE, -- what the customer writes on a payment
  customer VARCHAR(100) NOT NULL,
  issued   DATE NOT NULL,
  due      DATE NOT NULL,
  amount   DECIMAL(18, 2) NOT NULL CHECK (amount > 0),
  paid     DECIMAL(18, 2) NOT NULL DEFAULT 0,
  CHECK (due >= issued),
  CHECK (paid <= amount)
);
CREATE TABLE payment (
  id      UUID PRIMARY KEY DEFAULT gen_random_uuid(),
  invoice INTEGER NOT NULL REFERENCES invoice(id),
  day     DATE NOT NULL,
  amount  DECIMAL(18, 2) NOT NULL CHECK (amount > 0)
);
CREATE INDEX payment_invoice ON payment(invoice);

INVARIANT settled ON payment TOTAL sum(amount) BY invoice CHECK (total = invoice.paid);
MERGE RULE ON invoice (paid) BY DELTA;

CREATE ACTION issue(:ref TEXT, :customer TEXT, :day DATE, :amount DECIMAL(18, 2), :days INTEGER DEFAULT 30)
  ROLE (clerk) RETURNS (id INTEGER) AS
BEGIN
  INSERT INTO invoice(ref, customer, issued, due, amount) VALUES (:ref, :customer, :day, :day + :days, :amount) RETURNING id;
END;

CREATE ACTION pay(:ref TEXT, :day DATE, :amount DECIMAL(18, 2)) ROLE (clerk) AS
BEGIN
  LET :invoice = (SELECT id FROM invoice WHERE ref = :ref);
  REQUIRE :invoice IS NOT NULL ELSE 'no such invoice: ' || :ref;
  INSERT INTO payment(invoice, day, amount) VALUES (:invoice, :day, :amount);
  UPDATE invoice SET paid = paid + :amount WHERE id = :invoice;
END;

CREATE ACTION overdue(:day DATE) PUBLIC READONLY RETURNS (ref TEXT, customer TEXT, open DECIMAL(18, 2), days INTEGER) AS
BEGIN
  SELECT ref, customer, amount - paid, :day - due FROM invoice WHERE due < :day AND paid < amount ORDER BY due, ref;
END;
