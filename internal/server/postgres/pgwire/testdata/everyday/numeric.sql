-- Numerics of more than 38 digits
CREATE TABLE budget (id int PRIMARY KEY, amount decimal(65,30) DEFAULT 2500000000.50 CHECK (amount * 2 <> 1), twice numeric(65,30) GENERATED ALWAYS AS (amount * 2) STORED, small numeric(12,2))
CREATE INDEX ON budget (amount)
INSERT INTO budget (id, amount) VALUES (1, 100000000), (2, 12.5), (3, -99999999999.125), (4, NULL), (5, 0.1234567890123456789012345678905) RETURNING *
INSERT INTO budget (id, amount) VALUES (6, $1) RETURNING amount \bind 123456789012345678901234567890.25
INSERT INTO budget (id, small) VALUES (7, 9999999999.99) RETURNING amount, twice
INSERT INTO budget (id, amount) VALUES (8, 1e35)
INSERT INTO budget (id, amount) VALUES (8, $1) \bind 1e35
INSERT INTO budget (id, amount) VALUES (1, 3e9) ON CONFLICT (id) DO UPDATE SET amount = budget.amount + excluded.amount RETURNING amount::text
UPDATE budget SET amount = amount + 1e10 WHERE id = 2 RETURNING amount
UPDATE budget SET amount = 1e9 + floor(random()) WHERE id = 4 RETURNING amount
SELECT id, amount, amount / 7, scale(amount), nullif(amount, 0), coalesce(amount, small), to_json(amount), ARRAY[amount], 'x' || amount FROM budget ORDER BY amount DESC
SELECT sum(amount), avg(amount), min(amount), max(twice) FROM budget
SELECT amount, amount > 5, count(*) FROM budget WHERE amount IN (1e9, 3100000000) OR amount BETWEEN 0 AND 1 GROUP BY amount ORDER BY 1
SELECT DISTINCT amount FROM budget WHERE amount IN (SELECT twice / 2 FROM budget) ORDER BY amount
SELECT 1e20::numeric(65,30), small::numeric(65,30) FROM budget WHERE id = 7
ALTER TABLE budget ADD COLUMN extra numeric(50,40) NOT NULL DEFAULT 1000000000.25, ADD COLUMN whole numeric(78,0) DEFAULT 1e37
ALTER TABLE budget ALTER small TYPE numeric(65,30)
SELECT small, extra, whole FROM budget WHERE id = 7
ALTER TABLE budget ALTER small TYPE numeric(70,35)
ALTER TABLE budget ALTER extra TYPE text
CREATE VIEW doubled AS SELECT id, amount, amount + 1 AS more FROM budget
CREATE TABLE copied AS SELECT id, amount FROM budget
SELECT * FROM doubled JOIN copied USING (id, amount) JOIN budget USING (id)
SELECT column_name, numeric_precision, numeric_scale, generation_expression FROM information_schema.columns WHERE table_name = 'budget'
SELECT column_default FROM information_schema.columns WHERE table_name = 'budget' AND column_name = 'amount'
SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE conname = 'budget_amount_check'
CREATE TABLE price (amount numeric(65,30) PRIMARY KEY CHECK (length(amount::text) > 30))
INSERT INTO price VALUES (1e10), (1)
INSERT INTO price VALUES (10000000000.0)
ALTER TABLE price ALTER amount TYPE numeric(65,32)
SELECT * FROM price WHERE amount = $1 \bind 1e10
