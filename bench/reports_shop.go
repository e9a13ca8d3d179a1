package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strings"
	"time"
)

const shopTables = `
CREATE TABLE customer (id integer PRIMARY KEY, name text NOT NULL, email text NOT NULL, country text NOT NULL, joined date NOT NULL);
CREATE TABLE product (id integer PRIMARY KEY, name text NOT NULL, category text NOT NULL, price numeric(10,2) NOT NULL);
CREATE TABLE orders (id integer PRIMARY KEY, customer_id integer NOT NULL REFERENCES customer (id), product_id integer NOT NULL REFERENCES product (id),
  placed date NOT NULL, updated timestamp NOT NULL, status text NOT NULL, quantity integer NOT NULL, total numeric(12,2) NOT NULL, email text NOT NULL, note text);
CREATE TABLE refund (id integer PRIMARY KEY, order_id integer NOT NULL REFERENCES orders (id), day date NOT NULL, amount numeric(12,2) NOT NULL)`

const (
	shopProducts = 500
	shopDays     = 3 * 365 // the last one is today
)

// loadShop gives both servers the same rows and indexes, and prints what that costs.
func loadShop(ours, theirs reportServer, orders int) {
	onBoth := func(work func(reportServer)) (our, their time.Duration) {
		return ours.cost(func() { work(ours) }), theirs.cost(func() { work(theirs) })
	}
	sql := func(text string) (our, their time.Duration) { return onBoth(func(s reportServer) { s.run(text) }) }
	copyInto := func(table, rows string) (our, their time.Duration) {
		return onBoth(func(s reportServer) {
			must(s.conn.PgConn().CopyFrom(context.Background(), strings.NewReader(rows), "COPY "+table+" FROM STDIN (FORMAT csv)"))
		})
	}

	shop := shopRows{random: rand.New(rand.NewPCG(1, 2)), today: time.Now().UTC().Truncate(24 * time.Hour), orderCount: orders}
	sql(shopTables)
	sql("CREATE INDEX ON orders (customer_id); CREATE INDEX ON orders (placed)")
	copyInto("customer", shop.customers())
	copyInto("product", shop.products())

	our, their := copyInto("orders", shop.orders())
	printCosts("COPY of the orders", our, their)
	our, their = sql("CREATE INDEX ON orders (updated)")
	printCosts("CREATE INDEX", our, their)

	copyInto("refund", shop.refunds())
	sql("VACUUM ANALYZE")
}

// shopRows writes the tables as CSV. There are ten orders for each customer, and a refund for every fiftieth order.
type shopRows struct {
	random     *rand.Rand
	today      time.Time
	orderCount int
}

func (s shopRows) customerCount() int { return max(s.orderCount/10, 1) }

func (s shopRows) pick(values ...string) string { return values[s.random.IntN(len(values))] }

// dayOf returns the day of an order. Orders come in the order of their ids.
func (s shopRows) dayOf(order int) time.Time {
	return s.today.AddDate(0, 0, -(s.orderCount-order)*shopDays/s.orderCount)
}

func shopPrice(product int) (cents int) { return 199 + product*7919%20_000 }

func amountText(cents int) string { return fmt.Sprintf("%d.%02d", cents/100, cents%100) }

func csvLines(count int, line func(id int) string) string {
	var text strings.Builder
	for id := 1; id <= count; id++ {
		text.WriteString(line(id) + "\n")
	}
	return text.String()
}

func (s shopRows) customers() string {
	return csvLines(s.customerCount(), func(id int) string {
		name := s.pick("Ada", "Ben", "Chloe", "Dev", "Eva", "Femi", "Gus", "Hana") + " " + s.pick("Kim", "Lopez", "Meyer", "Novak", "Okafor", "Patel", "Smith")
		country := s.pick("US", "US", "US", "DE", "DE", "KR", "FR", "GB", "BR", "JP", "IN", "NG")
		joined := s.today.AddDate(0, 0, -s.random.IntN(2*shopDays))
		return fmt.Sprintf("%d,%s,User%d@example.com,%s,%s", id, name, id, country, joined.Format(time.DateOnly))
	})
}

func (s shopRows) products() string {
	return csvLines(shopProducts, func(id int) string {
		return fmt.Sprintf("%d,Product %d,%s,%s", id, id, s.pick("books", "garden", "kitchen", "music", "office", "sports", "tools", "toys"), amountText(shopPrice(id)))
	})
}

func (s shopRows) orders() string {
	return csvLines(s.orderCount, func(id int) string {
		customer := 1 + s.random.IntN(max(s.customerCount()*9/10, 1)) // some never order
		product, quantity := 1+s.random.IntN(shopProducts), 1+s.random.IntN(5)
		placed := s.dayOf(id)
		updated := placed.Add(time.Duration(s.random.IntN(48*3600)) * time.Second)
		status := s.pick("paid", "paid", "paid", "paid", "paid", "paid", "shipped", "shipped", "pending", "cancelled")
		note := s.pick("", "", "", "", "gift wrap", "leave at the door", "call before delivery")
		return fmt.Sprintf("%d,%d,%d,%s,%s,%s,%d,%s,user%d@example.com,%s", id, customer, product, placed.Format(time.DateOnly), updated.Format(time.DateTime),
			status, quantity, amountText(quantity*shopPrice(product)), customer, note)
	})
}

func (s shopRows) refunds() string {
	return csvLines(s.orderCount/50, func(id int) string {
		order := id*50 - s.random.IntN(50)
		return fmt.Sprintf("%d,%d,%s,%s", id, order, s.dayOf(order).AddDate(0, 0, s.random.IntN(14)).Format(time.DateOnly), amountText(100+s.random.IntN(5000)))
	})
}
