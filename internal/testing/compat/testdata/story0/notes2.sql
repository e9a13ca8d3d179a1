DIALECT 1;
USE bank AS b;
CREATE TABLE note (id INTEGER PRIMARY KEY, cents INTEGER NOT NULL);

MIGRATION FROM 1 AS
BEGIN
  INSERT INTO note SELECT id, CAST(replace(price, '.', '') AS INTEGER) FROM old.note;
END;

CREATE ACTION put(:id INTEGER, :cents INTEGER) PUBLIC AS
BEGIN
  INSERT INTO note(id, cents) VALUES (:id, :cents);
  CALL b.pay(1);
END;
