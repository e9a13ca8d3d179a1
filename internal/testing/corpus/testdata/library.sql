DIALECT 2;
CREATE FUNCTION check_digit(:isbn TEXT) RETURNS INTEGER LANGUAGE SCRIPT AS $$
def check_digit(isbn):
    total = 0
    for c in isbn.elem_ords():
        total = (total * 31 + c) % 97
    return total
$$;
CREATE TABLE book (
  isbn   VARCHAR(13) PRIMARY KEY,
  shelf  TEXT NOT NULL,
  copies INTEGER NOT NULL CHECK (copies >= 0),
  price  DECIMAL(8,2) NOT NULL,
  bought DATE NOT NULL,
  rare   BOOLEAN NOT NULL DEFAULT false,
  weight REAL,
  tags   JSONB
);
CREATE INDEX by_shelf ON book (shelf);
CREATE INDEX by_price ON book (price DESC);
CREATE TABLE loan (id INTEGER PRIMARY KEY, isbn VARCHAR(13) NOT NULL REFERENCES book (isbn) ON DELETE CASCADE, reader INTEGER NOT NULL, due TIMESTAMPTZ NOT NULL);
CREATE INDEX by_reader ON loan (reader, due);
CREATE TABLE card (id UUID PRIMARY KEY DEFAULT gen_random_uuid(), name TEXT NOT NULL UNIQUE, grace INTERVAL, since TIMESTAMPTZ NOT NULL DEFAULT now());
CREATE TABLE figure (name TEXT PRIMARY KEY, n INTEGER);
CREATE TABLE entry (tx INTEGER NOT NULL, line INTEGER NOT NULL, amount DECIMAL(38,2) NOT NULL, PRIMARY KEY (tx, line));
CREATE TABLE note (id INTEGER PRIMARY KEY, body TEXT NOT NULL);
CREATE VIEW lent AS SELECT b.isbn, b.shelf, l.reader FROM book b JOIN loan l ON l.isbn = b.isbn;
CREATE TRIGGER lending AFTER INSERT ON loan BEGIN UPDATE book SET copies = copies - 1 WHERE isbn = new.isbn; END;
INVARIANT balanced ON entry TOTAL sum(amount) BY tx CHECK (total = 0);
MERGE RULE ON book (copies) BY DELTA;

CREATE ACTION buy() PUBLIC AS BEGIN
  INSERT INTO book (isbn, shelf, copies, price, bought, rare)
  WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 24)
  SELECT 'b' || i, 's' || (i % 5), 3 + i % 3, CAST(i % 9 AS DECIMAL) * 2.25 + 4, DATE '2026-01-01' + i * 7 % 40, i % 4 = 0 FROM n;
END;
CREATE ACTION lend(:id INTEGER, :isbn TEXT, :reader INTEGER) PUBLIC RETURNS (due TIMESTAMPTZ, digit INTEGER) AS BEGIN
  INSERT INTO loan VALUES (:id, :isbn, :reader, now() + INTERVAL '1 month');
  EMIT lent(isbn => :isbn, worth => (SELECT price FROM book WHERE isbn = :isbn));
  RETURN now() + INTERVAL '1 month', check_digit(:isbn);
END;
CREATE ACTION reprice(:shelf TEXT, :factor DECIMAL(4,3)) PUBLIC RETURNS (isbn TEXT, price DECIMAL(8,2)) AS BEGIN
  UPDATE book SET price = price * :factor WHERE shelf = :shelf RETURNING isbn, price;
END;
CREATE ACTION survey() PUBLIC RETURNS (name TEXT, n INTEGER) AS BEGIN
  DELETE FROM figure;
  INSERT INTO figure SELECT 'lent', count(*) FROM book b WHERE EXISTS (SELECT 1 FROM loan l WHERE l.isbn = b.isbn);
  INSERT INTO figure SELECT 'never lent', count(*) FROM book b LEFT JOIN loan l ON l.isbn = b.isbn WHERE l.id IS NULL;
  INSERT INTO figure SELECT 'digits', sum(check_digit(isbn)) FROM book WHERE shelf IN ('s1', 's2');
  SELECT name, n FROM figure;
END;
CREATE ACTION spend(:budget DECIMAL(8,2)) PUBLIC RETURNS (bought TEXT, rest DECIMAL(8,2)) AS BEGIN
  LET :bought = '';
  LET :rest = :budget;
  FOR b IN (SELECT isbn, price FROM book WHERE price > 10 OR shelf = 's2') DO
    IF :b.price <= :rest THEN
      LET :rest = :rest - :b.price;
      LET :bought = :bought || :b.isbn || ' ';
      UPDATE book SET copies = copies + 1 WHERE isbn = :b.isbn;
    END IF;
  END FOR;
  REQUIRE :bought <> '' ELSE 'nothing for ' || :budget;
  RETURN :bought, :rest;
END;
CREATE ACTION write(:id INTEGER, :n INTEGER) PUBLIC AS BEGIN INSERT INTO note VALUES (:id, hex(zeroblob(:n))); END;
CREATE ACTION spin() PUBLIC RETURNS (n INTEGER) AS BEGIN
  WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n) SELECT count(*) FROM n;
END;
