DIALECT 1;
-- SQLite 3.53 and 3.54 plan these statements differently, so they cost other gas.
CREATE TABLE book (isbn TEXT PRIMARY KEY, shelf TEXT NOT NULL, copies INTEGER NOT NULL CHECK (copies >= 0));
CREATE INDEX by_shelf ON book (shelf);
CREATE TABLE loan (id INTEGER PRIMARY KEY, isbn TEXT NOT NULL REFERENCES book (isbn));
CREATE TABLE figure (name TEXT PRIMARY KEY, n INTEGER);
CREATE ACTION buy() PUBLIC AS BEGIN
  INSERT INTO book SELECT 'b' || value, 's' || (value % 5), 3 FROM json_each('[1,2,3,4,5,6,7,8,9,10,11,12,13,14,15,16,17,18,19,20,21,22,23,24]');
END;
CREATE ACTION lend(:id INTEGER, :isbn TEXT) PUBLIC AS BEGIN
  UPDATE book SET copies = copies - 1 WHERE isbn = :isbn;
  INSERT INTO loan VALUES (:id, :isbn);
END;
CREATE ACTION restock() PUBLIC AS BEGIN UPDATE book SET copies = copies + 1 WHERE shelf IN ('s1', 's2'); END;
CREATE ACTION survey() PUBLIC AS BEGIN
  DELETE FROM figure;
  INSERT INTO figure SELECT 'lent', count(*) FROM book b WHERE EXISTS (SELECT 1 FROM loan l WHERE l.isbn = b.isbn);
  INSERT INTO figure SELECT 'never lent', count(*) FROM book b LEFT JOIN loan l ON l.isbn = b.isbn WHERE l.id IS NULL;
  INSERT INTO figure SELECT 'not lent', count(*) FROM book WHERE isbn NOT IN (SELECT isbn FROM loan);
END;
