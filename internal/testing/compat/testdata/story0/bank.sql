DIALECT 1;
CREATE TABLE account (id TEXT PRIMARY KEY, balance INTEGER NOT NULL CHECK (balance >= 0));
CREATE TABLE entry (id TEXT PRIMARY KEY, who TEXT NOT NULL, at INTEGER NOT NULL, memo BLOB);
CREATE TABLE peak (id TEXT PRIMARY KEY REFERENCES account(id), most INTEGER NOT NULL);
CREATE TRIGGER track AFTER UPDATE ON account BEGIN
  INSERT INTO peak VALUES (new.id, new.balance) ON CONFLICT (id) DO UPDATE SET most = max(most, new.balance);
END;
INVARIANT money ON account TOTAL sum(balance) CHECK (total <= 1000);

CREATE ACTION setup(:cash INTEGER DEFAULT 10) CONSTRUCTOR AS
BEGIN
  INSERT INTO account VALUES ('till', :cash);
END;

CREATE ACTION pay(:n INTEGER, :memo TEXT DEFAULT NULL) ROLE (teller) AS
BEGIN
  UPDATE account SET balance = balance + :n WHERE id = 'till';
  INSERT INTO entry VALUES (@txid, @caller, @time, CAST(:memo AS BLOB));
  EMIT paid(n => :n);
END;
