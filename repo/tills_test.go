package repo_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/testing/seed"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
	"github.com/aergo-git/aergo-git/sync"
)

// TestTills has ten tills that sell from one stock. Each is alone for up to a day, sells what it believes to be there,
// and then meets the others for a moment. Nothing is sold twice. Each sale gets one answer, at its till. The
// answers are those of a single till that sold everything in the order of the blocks. AERGO_SOAK=1 plays ten longer histories.
func TestTills(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	seed := seed.New(t)
	if os.Getenv("AERGO_SOAK") == "" {
		tillsSell(t, seed, 150)
		return
	}
	for i := range uint64(10) {
		t.Run(fmt.Sprint("seed ", seed+i), func(t *testing.T) { t.Parallel(); tillsSell(t, seed+i, 1000) })
	}
}

func tillsSell(t *testing.T, seed uint64, partitions int) {
	t.Logf("AERGO_SEED=%d", seed)
	random := rand.New(rand.NewPCG(seed, 0))
	now := time.Date(2026, 3, 1, 8, 0, 0, 0, time.UTC)
	o := fixed(seed)
	o.Now = func() time.Time { return now }
	s := begin(t, o)
	s.deploy("", "shop", shop+"\nCREATE ACTION restock(:n INTEGER) OWNER AS BEGIN UPDATE item SET stock = stock + :n; END;")
	s.call("", "shop", "add_item", args{"sku": "tea", "price": int64(400), "stock": int64(0)})
	key := keyOf("bob")
	s.grant(dd.Writer, "main", "bob")
	at := s.serve()

	type till struct {
		*story
		to    *sync.Client
		asked map[objectstore.Hash]bool // what waits for an answer
	}
	answers, amounts := map[objectstore.Hash]repo.Answer{}, map[objectstore.Hash]int64{}
	tills := make([]*till, 10)
	for i := range tills {
		c, _ := s.clone(key, s.asks(at, key), repo.FetchOptions{})
		tills[i] = &till{story: c, to: s.asks(at, key), asked: map[objectstore.Hash]bool{}}
	}
	meets := func(c *till) {
		did, err := c.Meet(ctx, key, c.to)
		if err != nil {
			t.Fatal(err)
		}
		for _, a := range did {
			id := a.Summary.Transaction
			if !c.asked[id] {
				t.Fatalf("a till hears of a sale that it did not make, or hears it twice: %+v", a)
			}
			delete(c.asked, id)
			answers[id] = a
		}
	}
	sold := 0
	for range partitions {
		now = now.Add(time.Duration(random.Int64N(int64(3 * time.Hour))))
		if random.IntN(4) == 0 {
			n := 1 + random.Int64N(40)
			res, err := s.Call(ctx, s.key, repo.Call{Contract: "shop", Action: "restock", Args: args{"n": n}})
			if err != nil {
				t.Fatal(err)
			}
			amounts[res.Transaction] = -n
		}
		c := tills[random.IntN(len(tills))]
		for range random.IntN(5) {
			n := 1 + random.Int64N(9)
			st, _, err := c.CallAhead(ctx, key, sells(n))
			if err != nil {
				if code(err) != "AG0411" {
					t.Fatal(err)
				}
				continue // nothing is left at this till
			}
			c.asked[st.ID], amounts[st.ID] = true, n
			sold++
		}
		if random.IntN(3) > 0 {
			meets(c)
		}
	}
	for _, c := range tills {
		if meets(c); len(c.asked) > 0 || c.waiting() > 0 {
			t.Errorf("%d sales got no answer, %d wait", len(c.asked), c.waiting())
		}
	}

	// One till, in the order of the blocks.
	var order []ledger.CallSummary
	if err := s.Ledger().Log(ctx, "main", true, 0, func(e ledger.Entry) error {
		b, err := s.Ledger().Block(e.ID.String())
		slices.Reverse(b.Calls)
		order = append(order, b.Calls...)
		return err
	}); err != nil {
		t.Fatal(err)
	}
	stock, refused := int64(0), 0
	for _, c := range slices.Backward(order) {
		n, ours := amounts[c.Transaction]
		if !ours {
			continue
		}
		fits := stock-n >= 0
		if a, sale := answers[c.Transaction]; sale && (a.Err != nil || (a.Receipt.Status == sqlcontract.StatusOK) != fits || !fits && a.Receipt.Code != "AG0411") {
			t.Fatalf("%d of %d sold: %v %s %v", n, stock, a.Receipt.Status, a.Receipt.Code, a.Err)
		}
		if fits {
			stock -= n
		} else {
			refused++
		}
		delete(amounts, c.Transaction)
	}
	if got := s.query("", "SELECT stock FROM shop.item"); got != fmt.Sprintln(stock) || len(amounts) > 0 {
		t.Errorf("%s are left, and %d after one till; %d sales are in no block", got, stock, len(amounts))
	}
	t.Logf("%d sales in %d partitions, %d refused", sold, partitions, refused)
	if refused == 0 {
		t.Error("no sale was refused: the stock was too large for this test")
	}
}
