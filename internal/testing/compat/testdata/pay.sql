DIALECT 2;
CREATE TABLE salary (id INTEGER PRIMARY KEY, account TEXT, amount INTEGER, note TEXT);
READ RULE ON salary (amount) FOR PUBLIC WHERE account = @caller;
