-- Tables for queries
CREATE TYPE state AS ENUM ('new', 'paid', 'closed')
CREATE TABLE customer (id serial PRIMARY KEY, "fullName" varchar(20) NOT NULL, email text UNIQUE, city text, active boolean NOT NULL DEFAULT true, born date, boss int REFERENCES customer, tags text[], extra jsonb)
CREATE TABLE product (sku text PRIMARY KEY, price numeric(8,2) NOT NULL CHECK (price > 0), weight float8, stock smallint NOT NULL DEFAULT 0, unit char(3))
CREATE TABLE orders (id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, customer int NOT NULL REFERENCES customer ON DELETE CASCADE, sku text REFERENCES product, qty int NOT NULL, state state DEFAULT 'new', at timestamptz)
CREATE TABLE visit (page text, ms int)
INSERT INTO customer ("fullName", email, city, active, born, boss, tags, extra) VALUES ('Ann', 'ann@example.org', 'Ulm', true, '1990-05-17', NULL, '{vip,early}', '{"plan": "pro", "seats": 5}'), ('ben', 'BEN@example.org', 'Ulm', 'f', '2001-12-01', 1, '{}', '{"plan": "free"}'), ('Çem', NULL, NULL, DEFAULT, NULL, 2, NULL, NULL), ('Dee', NULL, 'Jena', true, '1985-01-01', 1, '{early}', '{"seats": 12}')
INSERT INTO product VALUES ('tea', 4.5, 0.1, 10, 'kg'), ('jam', 12, 0.2, 0, 'jar'), ('mug', 9.999, 0.3, 3, NULL), ('Tin', 100, NULL, 7, 'pc')
INSERT INTO orders (customer, sku, qty, state, at) VALUES (1, 'tea', 2, 'paid', '2026-01-05 10:00Z'), (1, 'jam', 1, 'closed', '2026-02-01 00:30+02'), (2, 'tea', 5, 'new', '2026-02-10'), (4, 'mug', 2, 'paid', NULL), (1, 'tea', 1, 'new', '2026-03-01')
INSERT INTO visit VALUES ('/', 10), ('/', 10), ('/a', 35), (NULL, NULL)
-- Select lists and names
SELECT * FROM customer
SELECT * FROM product
TABLE visit
SELECT c.*, 1 FROM public.customer c WHERE id = 1
SELECT public.product.sku FROM product
SELECT price * 2, upper(sku), price::int, 'a', NULL, true, (SELECT max(qty) FROM orders), CASE WHEN stock > 0 THEN 1 END, 1::text FROM product
SELECT "fullName", email AS "E-Mail", city Town FROM customer
SELECT fullName FROM customer
SELECT "nothing" FROM customer
SELECT * FROM nothing
SELECT customer.id FROM customer c
SELECT id FROM customer, orders
SELECT 1 FROM customer, customer
SELECT price * 2 AS twice FROM product WHERE twice > 10
SELECT a, b FROM visit v(a, b)
SELECT FROM product
SELEC 1
SELECT ctid FROM visit
-- Filters
SELECT id FROM customer WHERE active
SELECT id FROM customer WHERE active <> 't'
SELECT id FROM customer WHERE active = 1
SELECT id FROM customer WHERE id = '2'
SELECT id FROM customer WHERE city = 5
SELECT id FROM customer WHERE city <> 'Ulm'
SELECT id FROM customer WHERE born BETWEEN '1980-01-01' AND '1999-12-31'
SELECT id FROM customer WHERE email LIKE 'ben%'
SELECT id FROM customer WHERE "fullName" ILIKE 'ç%' OR lower(email) = 'ben@example.org'
SELECT id FROM customer WHERE 'early' = ANY (tags)
SELECT id FROM customer WHERE tags @> '{vip}' OR (extra ->> 'seats')::int > 10
SELECT id FROM customer WHERE extra @> '{"plan": "free"}'
SELECT sku FROM product WHERE price > 9.5 AND price <= 12
SELECT sku FROM product WHERE price IN (4.5, 10) OR weight = 0.2
SELECT sku, unit || '!' FROM product WHERE unit = 'kg' OR unit LIKE 'pc'
SELECT sku FROM product WHERE stock <> 0 AND 10 / stock > 1
SELECT price / stock FROM product
SELECT id FROM orders WHERE at >= '2026-02-01' AND at::date < date '2026-03-01'
SELECT id FROM orders WHERE state > 'new'
SELECT id FROM orders WHERE state = 'lost'
SELECT id FROM orders WHERE (customer, id) > (1, 2)
-- Parameters
SELECT "fullName" FROM customer WHERE id = $1 \bind 2
SELECT id FROM customer WHERE id = $1 \bind two
SELECT id FROM customer WHERE id = ANY ($1) \bind {1,3}
SELECT id FROM customer WHERE city <> ALL ($1) \bind {Ulm}
SELECT id FROM customer WHERE id = ANY ($1) IS NULL \bind NULL
SELECT id FROM customer WHERE active = $1 AND born < $2 \bind t|1989-01-01
SELECT id FROM customer WHERE email LIKE '%' || $1 || '%' \bind nn
SELECT id FROM customer WHERE $1::text IS NULL OR city = $1 \bind NULL
SELECT id FROM customer WHERE $1 IS NULL \bind 1
SELECT sku FROM product WHERE coalesce(stock, 0) < $1 OR price * 2 BETWEEN $2 AND $3 \bind 1|8.5|9
SELECT sku FROM product ORDER BY sku LIMIT $2 OFFSET $1 \bind 1|2
SELECT id FROM orders WHERE state IN ($1, $2) AND at > $3::timestamptz - $4::interval \bind new|paid|2026-03-01|30 days
SELECT $1, $2::float8 / 2, $3::jsonb -> 'a', $4::bytea \bind a|3|{"a":1}|\x00ff
-- Sorting and limits
SELECT city FROM customer ORDER BY city
SELECT city FROM customer ORDER BY city DESC
SELECT born FROM customer ORDER BY 1 NULLS FIRST
SELECT id FROM customer ORDER BY active DESC, born DESC NULLS LAST
SELECT "fullName" FROM customer ORDER BY lower("fullName")
SELECT sku FROM product ORDER BY price
SELECT -price AS price FROM product ORDER BY price
SELECT -price AS price FROM product ORDER BY price + 0
SELECT state FROM orders ORDER BY state DESC
SELECT sku FROM product ORDER BY 2
SELECT sku FROM product ORDER BY sku OFFSET 1
SELECT sku FROM product ORDER BY sku OFFSET 1 ROW FETCH FIRST 2 ROWS ONLY
SELECT sku FROM product LIMIT ALL
SELECT sku FROM product LIMIT -1
SELECT DISTINCT city FROM customer ORDER BY city
SELECT DISTINCT city FROM customer ORDER BY id
SELECT DISTINCT ON (customer) customer, sku FROM orders ORDER BY customer, at DESC
SELECT DISTINCT ON (customer) sku FROM orders ORDER BY at
SELECT qty FROM orders ORDER BY qty FETCH FIRST 1 ROW WITH TIES
-- Aggregates
SELECT sum(n), avg(n), sum(DISTINCT n), sum(n) FILTER (WHERE n < 0), avg(n) FILTER (WHERE n = 0) FROM unnest(ARRAY[9223372036854775807, 9223372036854775807, -1, -4294967297, NULL]) n
SELECT count(*), count(city), count(DISTINCT city) FROM customer
SELECT sum(qty), avg(qty), min(qty), sum(id), max(at) FROM orders
SELECT sum(price), avg(price), max(price), min(sku), max(unit) FROM product
SELECT sum(qty), count(*), array_agg(qty), string_agg(sku, ',') FROM orders WHERE false
SELECT sum(weight ORDER BY weight), round(avg(weight)::numeric, 3) FROM product
SELECT sum(sku) FROM product
SELECT bool_and(active), bool_or(active) FROM customer
SELECT round(stddev(qty), 4), var_pop(qty) FROM orders
SELECT percentile_cont(0.5) WITHIN GROUP (ORDER BY qty), mode() WITHIN GROUP (ORDER BY sku) FROM orders
SELECT string_agg(sku, ', ' ORDER BY id DESC), string_agg(DISTINCT sku, '/'), array_agg(DISTINCT qty) FROM orders
SELECT jsonb_agg(price ORDER BY price), jsonb_object_agg(sku, stock) FROM product
SELECT json_agg(p ORDER BY sku) FROM product p
SELECT row_to_json(c), to_jsonb(c) - 'extra' FROM customer c
SELECT count(*) FILTER (WHERE state = 'paid'), sum(CASE WHEN qty > 1 THEN 1 ELSE 0 END) FROM orders
SELECT sku, sum(qty) AS total FROM orders GROUP BY sku HAVING sum(qty) > 1 ORDER BY total DESC
SELECT date_trunc('month', at) AS month, count(*) FROM orders GROUP BY month ORDER BY 1
SELECT qty % 2, count(*) FROM orders GROUP BY qty % 2
SELECT c."fullName", count(o.id) FROM customer c LEFT JOIN orders o ON o.customer = c.id GROUP BY c.id
SELECT sku, qty FROM orders GROUP BY sku
SELECT sku, max(qty) FROM orders
SELECT sku FROM orders WHERE count(*) > 1
SELECT max(count(*)) FROM orders
SELECT count(*) FROM orders HAVING count(*) > 9
SELECT round(100.0 * count(at) / count(*), 1) FROM orders
SELECT sku, sum(qty) FROM orders GROUP BY ROLLUP (sku)
-- Joins
SELECT "fullName", qty * price FROM customer c JOIN orders o ON o.customer = c.id JOIN product p ON p.sku = o.sku
SELECT * FROM orders JOIN product USING (sku)
SELECT * FROM orders NATURAL RIGHT JOIN product
SELECT sku, id FROM orders FULL JOIN product USING (sku) ORDER BY id, sku
SELECT c.id FROM customer c LEFT JOIN orders o ON o.customer = c.id WHERE o.id IS NULL
SELECT c.id, b."fullName" FROM customer c LEFT JOIN customer b ON b.id = c.boss ORDER BY b.id, c.id
SELECT count(*) FROM customer CROSS JOIN product
SELECT count(*) FROM visit, orders o RIGHT JOIN product p ON p.sku = o.sku
SELECT 1 FROM customer c, product p JOIN orders o ON o.customer = c.id
SELECT c.id, p.price FROM customer c LEFT JOIN (orders o JOIN product p ON p.sku = o.sku AND price > 5) ON o.customer = c.id
SELECT c.id, o.* FROM customer c LEFT JOIN LATERAL (SELECT sku, at FROM orders WHERE customer = c.id ORDER BY id DESC LIMIT 2) o ON true
SELECT id, tag FROM customer, unnest(tags) tag
SELECT id, e.key FROM customer LEFT JOIN jsonb_each(extra) e ON true
SELECT p.sku, v.n FROM product p JOIN (VALUES ('tea', 1), ('jam', 2.5)) v(sku, n) ON v.sku = p.sku
SELECT n, count(id) FROM generate_series(1, 3) n LEFT JOIN orders ON qty = n GROUP BY n ORDER BY n
-- Subqueries, WITH and set operations
SELECT id FROM customer WHERE id IN (SELECT customer FROM orders)
SELECT id FROM customer WHERE id NOT IN (SELECT boss FROM customer)
SELECT id FROM customer c WHERE NOT EXISTS (SELECT FROM orders WHERE customer = c.id)
SELECT sku FROM product WHERE price > (SELECT avg(price) FROM product)
SELECT sku FROM product WHERE price >= ALL (SELECT price FROM product)
SELECT sku FROM product WHERE stock < ANY (SELECT qty FROM orders)
SELECT id, (SELECT price FROM product WHERE sku = o.sku) FROM orders o ORDER BY 2, 1
SELECT (SELECT id FROM orders)
SELECT (SELECT id, qty FROM orders LIMIT 1)
SELECT id FROM orders WHERE (customer, qty) IN (SELECT customer, max(qty) FROM orders GROUP BY 1)
SELECT EXISTS (SELECT 1 FROM visit)
SELECT avg(n) FROM (SELECT count(*) n FROM orders GROUP BY customer) s
SELECT * FROM (SELECT 1)
WITH big AS (SELECT * FROM orders WHERE qty > 1), orders AS (SELECT sku FROM big) SELECT * FROM orders
WITH RECURSIVE chain(id, depth, path) AS (SELECT id, 0, ARRAY[id] FROM customer WHERE boss IS NULL UNION ALL SELECT c.id, depth + 1, path || c.id FROM customer c JOIN chain ON c.boss = chain.id) SELECT * FROM chain ORDER BY path
WITH RECURSIVE n(i) AS (VALUES (1) UNION SELECT i % 5 + 1 FROM n) SELECT sum(i) FROM n
WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 0.5 FROM n WHERE i < 3) SELECT * FROM n
SELECT city FROM customer UNION SELECT sku FROM orders ORDER BY city DESC
SELECT qty FROM orders UNION ALL SELECT price FROM product UNION ALL SELECT NULL ORDER BY 1 LIMIT 7
SELECT 1 UNION SELECT 2 INTERSECT SELECT 2
SELECT sku FROM product EXCEPT SELECT sku FROM orders
SELECT sku FROM orders EXCEPT ALL SELECT sku FROM product
(SELECT sku FROM product ORDER BY price LIMIT 1) UNION ALL (SELECT sku FROM product ORDER BY price DESC LIMIT 1)
SELECT sku FROM orders UNION SELECT qty FROM orders
VALUES (2, 'b'), (1, NULL) ORDER BY 1
-- Window functions
SELECT id, row_number() OVER (PARTITION BY customer ORDER BY at DESC) FROM orders
SELECT id, rank() OVER w, dense_rank() OVER w, percent_rank() OVER w FROM orders WINDOW w AS (ORDER BY qty)
SELECT id, sum(qty) OVER (ORDER BY qty), avg(qty) OVER (ORDER BY id ROWS 1 PRECEDING), count(*) OVER () FROM orders
SELECT sku, lag(price) OVER (ORDER BY price), lead(price, 2, 0) OVER (ORDER BY price), ntile(2) OVER (ORDER BY price) FROM product
SELECT id, first_value(sku) OVER w, last_value(sku) OVER (w ROWS BETWEEN CURRENT ROW AND UNBOUNDED FOLLOWING) FROM orders WINDOW w AS (ORDER BY id)
SELECT sku, sum(qty) / sum(sum(qty)) OVER () FROM orders GROUP BY sku
SELECT id, count(*) OVER (ORDER BY qty RANGE BETWEEN 1 PRECEDING AND 1 FOLLOWING), array_agg(id) OVER (ORDER BY id) FROM orders
SELECT id FROM orders WHERE rank() OVER () = 1
SELECT rank() FROM orders
-- INSERT
INSERT INTO customer ("fullName") VALUES ('Eve') RETURNING *
INSERT INTO customer ("fullName", born, active, tags, extra) VALUES ($1, $2, $3, $4, $5) RETURNING id, born, active, tags, extra \bind Flo|2000-02-29|no|{"a b"}|{"b":1,"a":2}
INSERT INTO visit DEFAULT VALUES
INSERT INTO visit VALUES ('/b')
INSERT INTO visit VALUES (5, 2.5), (true, '7') RETURNING *
INSERT INTO visit SELECT sku, price FROM product ORDER BY price LIMIT 2 RETURNING *
INSERT INTO visit SELECT * FROM unnest($1::text[], $2::int[]) \bind {x,y}|{1,2}
INSERT INTO visit SELECT 'n' || n, n FROM generate_series(1, 50) n
INSERT INTO visit VALUES ('/', 1, 2)
INSERT INTO visit (ms) VALUES ('a'::text)
INSERT INTO visit (ms) VALUES (3000000000)
INSERT INTO visit (nothing) VALUES (1)
INSERT INTO product VALUES ('tea', 1)
INSERT INTO product VALUES ('pot', -1)
INSERT INTO product VALUES ('pot', NULL)
INSERT INTO product VALUES ('pot', 1000000)
INSERT INTO product (sku, price, unit) VALUES ('pot', 1, 'litre')
INSERT INTO customer ("fullName") VALUES ($1) \bind a name that is much too long
INSERT INTO customer (id, "fullName") VALUES (NULL, 'Gus')
INSERT INTO orders (id, customer, qty) VALUES (50, 1, 1)
INSERT INTO orders (id, customer, qty) OVERRIDING SYSTEM VALUE VALUES (50, 99, 1)
INSERT INTO orders (customer, qty, at) VALUES (5, 1, now()) RETURNING id, state, at = now()
INSERT INTO product VALUES ('tea', 1), ('pot', 20) ON CONFLICT DO NOTHING RETURNING sku
INSERT INTO product AS p (sku, price, stock) VALUES ('tea', 5, 2), ('cup', 3, 1) ON CONFLICT (sku) DO UPDATE SET stock = p.stock + excluded.stock WHERE p.price < excluded.price RETURNING *
INSERT INTO product VALUES ('tea', 6) ON CONFLICT ON CONSTRAINT product_pkey DO UPDATE SET price = excluded.price
INSERT INTO product SELECT sku, 7 FROM orders WHERE sku = 'tea' ON CONFLICT (sku) DO UPDATE SET price = 7
INSERT INTO product VALUES ('tea', 6) ON CONFLICT (sku) DO UPDATE SET stock = stock + 1
INSERT INTO product VALUES ('tea', 6) ON CONFLICT (price) DO NOTHING
SELECT * FROM product
-- UPDATE and DELETE
UPDATE product SET price = price * 1.075, stock = stock - 1 WHERE stock > 0 RETURNING *
UPDATE product SET stock = stock
UPDATE product SET stock = stock * 10000
UPDATE product SET stock = 10 / stock
UPDATE product SET stock = DEFAULT, (weight, unit) = (1, 'g') WHERE sku = 'pot' RETURNING *
UPDATE product SET stock = 1, stock = 2
UPDATE product p SET stock = (SELECT sum(stock) FROM product WHERE sku <= p.sku) RETURNING sku, stock
UPDATE product p SET (stock, weight) = (SELECT count(*), avg(qty) FROM orders WHERE sku = p.sku) RETURNING *
UPDATE orders o SET qty = qty + p.stock FROM product p WHERE p.sku = o.sku AND p.price > 10 RETURNING o.id, qty
UPDATE product SET price = v.price FROM (VALUES ('tea', 5.5), ('jam', 6)) v(sku, price) WHERE v.sku = product.sku
UPDATE customer SET active = false FROM orders WHERE orders.customer = customer.id AND orders.qty = 1
UPDATE customer SET born = born + 30, extra = extra - 'plan' || '{"seen": true}', tags = array_append(tags, 'x'), email = lower(email) RETURNING *
UPDATE customer SET email = 'ann@example.org' WHERE id = 2
UPDATE orders SET state = $1 WHERE id = ANY ($2) RETURNING id, state \bind closed|{1,3}
UPDATE orders SET qty = 9 WHERE id = (SELECT id FROM orders WHERE state = 'new' ORDER BY id LIMIT 1 FOR UPDATE) RETURNING id
WITH slow AS (SELECT page FROM visit WHERE ms > 45) UPDATE visit SET ms = 45 WHERE page IN (SELECT page FROM slow)
UPDATE visit SET ms = 1 + floor(random()) WHERE page = '/' RETURNING ms
DELETE FROM visit WHERE page LIKE 'N%'
DELETE FROM visit v USING product p WHERE p.sku = v.page RETURNING v.*
DELETE FROM visit WHERE ms > (SELECT avg(ms) FROM visit)
DELETE FROM product WHERE sku = 'tea'
DELETE FROM customer WHERE id = 4 RETURNING "fullName"
DELETE FROM visit LIMIT 1
WITH gone AS (DELETE FROM visit RETURNING *) SELECT count(*) FROM gone
MERGE INTO product p USING orders o ON o.sku = p.sku WHEN MATCHED THEN DO NOTHING
SELECT id, customer, sku, qty, state FROM orders
SELECT * FROM visit
-- Transactions, cursors and prepared statements
BEGIN ISOLATION LEVEL REPEATABLE READ
SELECT stock FROM product p WHERE sku = 'tea' FOR UPDATE OF p
UPDATE orders SET at = now() WHERE id = 1
SELECT id FROM orders WHERE at = now()
SAVEPOINT one
DELETE FROM orders
SELECT 1 / 0
SELECT 1
ROLLBACK TO SAVEPOINT one
DECLARE held CURSOR WITH HOLD FOR SELECT id FROM orders ORDER BY id
FETCH 2 FROM held
COMMIT
FETCH ALL FROM held
CLOSE held
START TRANSACTION READ ONLY
DELETE FROM visit
COMMIT
PREPARE cheap (numeric) AS SELECT sku FROM product WHERE price < $1
EXECUTE cheap(6)
DEALLOCATE cheap
SELECT id FROM orders ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED
EXPLAIN DELETE FROM visit
DO $$ BEGIN END $$
