package main

// reportQueries are written as dashboards and applications write them. Each has a total order, so that the results can be compared.
var reportQueries = []struct{ name, sql string }{
	// The tiles of a dashboard
	{"number of orders", `SELECT count(*) FROM orders`},
	{"revenue and average order", `SELECT sum(total), round(avg(total), 2), min(total), max(total) FROM orders WHERE status <> 'cancelled'`},
	{"orders of the last week", `SELECT count(*), sum(total) FROM orders WHERE placed >= now() - interval '7 days'`},
	{"orders changed since yesterday", `SELECT count(*) FROM orders WHERE updated >= date_trunc('day', now()) - interval '1 day'`},
	{"active customers of 30 days", `SELECT count(DISTINCT customer_id) FROM orders WHERE placed > current_date - 30`},
	{"share of cancelled orders", `SELECT count(*) FILTER (WHERE status = 'cancelled'), round(100.0 * sum(CASE WHEN status = 'cancelled' THEN 1 ELSE 0 END) / count(*), 1) FROM orders`},
	{"large orders", `SELECT count(*) FROM orders WHERE total > 500`},

	// Charts
	{"orders by status", `SELECT status, count(*), sum(total) FROM orders GROUP BY status ORDER BY status`},
	{"revenue by day, 90 days", `SELECT placed, sum(total) FROM orders WHERE placed >= current_date - 90 AND status = 'paid' GROUP BY placed ORDER BY placed`},
	{"revenue by month", `SELECT date_trunc('month', placed) AS month, count(*), sum(total) FROM orders GROUP BY 1 ORDER BY 1`},
	{"revenue by month as text, one year", `SELECT to_char(placed, 'YYYY-MM') AS month, sum(total) FROM orders WHERE placed >= current_date - interval '1 year' GROUP BY 1 ORDER BY 1`},
	{"orders by hour of the day", `SELECT extract(hour FROM updated) AS hour, count(*) FROM orders GROUP BY 1 ORDER BY 1`},
	{"days without gaps", `SELECT d::date, count(o.id) FROM generate_series(current_date - 29, current_date, interval '1 day') d LEFT JOIN orders o ON o.placed = d GROUP BY 1 ORDER BY 1`},
	{"histogram of order values", `SELECT floor(total / 100) * 100 AS bucket, count(*) FROM orders GROUP BY 1 ORDER BY 1`},
	{"running total by day", `SELECT placed, sum(sum(total)) OVER (ORDER BY placed) FROM orders WHERE placed >= current_date - 365 GROUP BY placed ORDER BY placed`},
	{"growth from month to month", `WITH m AS (SELECT date_trunc('month', updated) AS month, sum(total) AS revenue FROM orders GROUP BY 1)
		SELECT month, revenue - lag(revenue) OVER (ORDER BY month) FROM m ORDER BY month`},
	{"median order of 90 days", `SELECT percentile_disc(0.5) WITHIN GROUP (ORDER BY total) FROM orders WHERE placed >= current_date - 90`},

	// Joins
	{"revenue by country", `SELECT c.country, count(*), sum(o.total) FROM orders o JOIN customer c ON c.id = o.customer_id GROUP BY c.country ORDER BY 3 DESC, 1`},
	{"revenue by category, 90 days", `SELECT p.category, sum(o.quantity * p.price) FROM orders o JOIN product p ON p.id = o.product_id
		WHERE o.placed >= current_date - 90 GROUP BY p.category ORDER BY 1`},
	{"best customers", `SELECT c.id, c.name, sum(o.total) AS spent FROM customer c JOIN orders o ON o.customer_id = c.id GROUP BY c.id, c.name ORDER BY spent DESC, c.id LIMIT 10`},
	{"best products", `SELECT p.name, sum(o.quantity) AS sold FROM orders o JOIN product p ON p.id = o.product_id WHERE o.status = 'paid' GROUP BY p.name ORDER BY sold DESC, p.name LIMIT 10`},
	{"country and category, one month", `SELECT c.country, p.category, count(*) FROM orders o JOIN customer c ON c.id = o.customer_id JOIN product p ON p.id = o.product_id
		WHERE o.placed BETWEEN current_date - 60 AND current_date - 30 GROUP BY 1, 2 ORDER BY 1, 2`},
	{"refunds by category", `SELECT p.category, count(*), sum(r.amount) FROM refund r JOIN orders o ON o.id = r.order_id JOIN product p ON p.id = o.product_id GROUP BY 1 ORDER BY 1`},
	{"sales beside refunds, FULL JOIN", `SELECT coalesce(s.day, r.day), s.amount, r.amount FROM (SELECT placed AS day, sum(total) AS amount FROM orders GROUP BY 1) s
		FULL JOIN (SELECT day, sum(amount) AS amount FROM refund GROUP BY 1) r ON r.day = s.day ORDER BY 1`},
	{"join by address in lower case", `SELECT count(*) FROM orders o JOIN customer c ON lower(c.email) = lower(o.email) WHERE o.placed >= current_date - 90`},
	{"cohorts by year of joining", `SELECT extract(year FROM c.joined) AS cohort, count(DISTINCT c.id), count(o.id) FROM customer c
		LEFT JOIN orders o ON o.customer_id = c.id GROUP BY 1 ORDER BY 1`},

	// Subqueries
	{"customers without an order", `SELECT count(*) FROM customer c WHERE NOT EXISTS (SELECT 1 FROM orders o WHERE o.customer_id = c.id)`},
	{"products not sold for a week", `SELECT count(*) FROM product WHERE id NOT IN (SELECT product_id FROM orders WHERE placed >= current_date - 7)`},
	{"recent orders with a refund", `SELECT count(*) FROM orders o WHERE placed >= current_date - 180 AND EXISTS (SELECT 1 FROM refund r WHERE r.order_id = o.id)`},
	{"orders of one country, IN", `SELECT count(*), sum(total) FROM orders WHERE customer_id IN (SELECT id FROM customer WHERE country = 'KR')`},
	{"orders above the customer's average", `SELECT count(*) FROM orders o WHERE placed >= current_date - 30 AND total > (SELECT avg(total) FROM orders x WHERE x.customer_id = o.customer_id)`},
	{"customers who came back", `SELECT count(*) FROM (SELECT customer_id FROM orders GROUP BY customer_id HAVING count(*) > 10) AS regulars`},
	{"last order of each customer", `SELECT status, count(*) FROM (SELECT DISTINCT ON (customer_id) status FROM orders ORDER BY customer_id, id DESC) AS last GROUP BY 1 ORDER BY 1`},
	{"three best products of each category", `SELECT * FROM (SELECT p.category, p.id, rank() OVER (PARTITION BY p.category ORDER BY sum(o.total) DESC) AS place
		FROM orders o JOIN product p ON p.id = o.product_id WHERE o.placed >= current_date - 365 GROUP BY p.category, p.id) AS ranked WHERE place <= 3 ORDER BY 1, 3, 2`},

	// The lists of an application
	{"newest paid orders with their customers", `SELECT o.id, o.placed, o.total, c.name FROM orders o JOIN customer c ON c.id = o.customer_id
		WHERE o.status = 'paid' ORDER BY o.updated DESC, o.id DESC LIMIT 20`},
	{"orders of one customer", `SELECT * FROM orders WHERE customer_id = 42 ORDER BY placed DESC, id DESC`},
	{"page 200 of the orders", `SELECT id, placed, status, total FROM orders ORDER BY id LIMIT 50 OFFSET 10000`},
	{"page of customers with their last order", `SELECT c.id, c.name, (SELECT max(placed) FROM orders o WHERE o.customer_id = c.id) FROM customer c ORDER BY c.id LIMIT 50`},
	{"largest orders", `SELECT id, total FROM orders ORDER BY total DESC, id LIMIT 20`},
	{"search for a customer", `SELECT id, name FROM customer WHERE name ILIKE '%novak%' AND email LIKE '%77%' ORDER BY id LIMIT 20`},
	{"search in the notes", `SELECT count(*) FROM orders WHERE note ILIKE '%gift%'`},
	{"export of 30 days", `SELECT * FROM orders WHERE placed > current_date - 30 ORDER BY id`},
}
