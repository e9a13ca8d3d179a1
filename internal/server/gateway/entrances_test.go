package gateway_test

import (
	"context"
	"crypto"
	"encoding/json"
	"errors"
	"log/slog"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	embedded "github.com/aergo-git/aergo-git/server"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// program has the ledger of a world open, and also serves it. The owner's key makes the blocks.
type program struct {
	*server
	r     *repo.Repository
	owner crypto.Signer
}

func (w *world) embed() *program {
	public, err := filepath.Glob(w.path("keys/*.pub"))
	w.check(err)
	owner, err := keys.Load(strings.TrimSuffix(public[0], ".pub"), nil)
	w.check(err)
	r, err := repo.Open(w.path("shop"), repo.Options{Sealer: owner})
	w.check(err)

	ready, ended := make(chan embedded.Addresses), make(chan error, 1)
	go func() {
		ended <- embedded.Serve(w.Context(), r, embedded.Options{
			Key: owner, Listen: "127.0.0.1:0", SQL: "127.0.0.1:0", Log: slog.New(slog.NewTextHandler(w.Output(), nil)),
			Ready: func(a embedded.Addresses) { ready <- a },
		})
	}()
	select {
	case err := <-ended:
		w.Fatalf("the server has ended: %v", err)
		return nil
	case a := <-ready:
		w.Cleanup(func() {
			w.check(<-ended)
			w.check(r.Close())
		})
		return &program{&server{world: w, folder: "shop", url: strings.TrimSuffix(a.Pages, "/shop/"), sql: a.SQL}, r, owner}
	}
}

// stock returns the number of all items on main.
func (p *program) stock() (n int) {
	rows, err := p.r.Query(p.Context(), "main", "SELECT sum(stock) FROM shop.item")
	p.check(err)
	defer rows.Close()
	rows.Next()
	p.check(rows.Scan(&n))
	return n
}

// reply is what an entrance tells its client. It is empty after a success.
type reply struct{ code, advice string }

func (p *program) replyOf(err error) reply {
	if why := fault.Of(err); why != nil {
		return reply{why.ID, why.Next}
	}
	p.check(err)
	return reply{}
}

func (p *program) replyOfAnswer(a repo.Answer) reply {
	if a.Err != nil {
		return p.replyOf(a.Err)
	}
	return p.replyOf(a.ReceiptError())
}

func (p *program) byCall(ctx context.Context, c repo.Call) reply {
	_, err := p.r.Call(ctx, p.till.Key, c)
	return p.replyOf(err)
}

func (p *program) byWriter(ctx context.Context, c repo.Call) reply {
	w, err := p.r.NewWriter(p.till.Key, "main", 0, nil)
	p.check(err)
	p.check(w.Add(ctx, 1, c))
	return p.replyOf(w.Close(ctx))
}

func (p *program) byRun(ctx context.Context, c repo.Call) reply {
	st, err := p.r.Ask(ctx, p.till.Key, c, "")
	p.check(err)
	answers, err := p.r.Run(ctx, p.owner, st.Request)
	p.check(err)
	return p.replyOfAnswer(answers[0])
}

// byRetry hands the same signed call over twice, as a host does that has lost its lease.
func (p *program) byRetry(ctx context.Context, c repo.Call) reply {
	node := p.r.Node(p.owner)
	signed, err := node.SignFor(ctx, p.till.Key, c)
	p.check(err)
	var a repo.Answer
	for range 2 {
		a, err = node.CallFor(ctx, keys.Account(p.till.Key), signed, repo.CallOptions{})
		p.check(err)
	}
	return p.replyOfAnswer(a)
}

func (p *program) byHTTP(ctx context.Context, c repo.Call) reply {
	body, err := json.Marshal(map[string]any{"contract": c.Contract, "action": c.Action, "args": c.Args, "idempotency_key": c.IdempotencyKey})
	p.check(err)
	text, err := p.ask(ctx, p.till, "POST", "/api/v1/LEDGER/calls", string(body), "")
	if err != nil && !strings.HasPrefix(err.Error(), "422") { // a refusal has its receipt too
		p.check(err)
	}
	var receipt struct{ Code, Next string }
	p.check(json.Unmarshal([]byte(text), &receipt))
	return reply{receipt.Code, receipt.Next}
}

func (p *program) bySQL(ctx context.Context, c repo.Call) reply {
	conn, err := p.connect(ctx, p.till, "main")
	p.check(err)
	_, err = conn.Exec(ctx, "CALL shop.sell($1)", c.Args["sku"])
	if e, ok := errors.AsType[*pgconn.PgError](err); ok {
		return reply{regexp.MustCompile(`AG\d{4}`).FindString(e.Message + e.Detail + e.Hint), e.Hint}
	}
	p.check(err)
	return reply{}
}

func keyedSale(sku, key string) repo.Call {
	c := sale(sku)
	c.IdempotencyKey = key
	return c
}

// excludeSale uses an idempotency key for a sale of the last jam, which a merge then excludes.
func (p *program) excludeSale(key string) {
	ctx, c := p.Context(), keyedSale("jam", key)
	c.Branch = "side"
	_, err := p.r.Call(ctx, p.till.Key, c)
	p.check(err)
	_, err = p.r.Call(ctx, p.owner, sale("jam"))
	p.check(err)
	_, err = p.r.Merge(ctx, p.owner, "side", repo.MergeOptions{Automatic: true})
	p.check(err)
}

// TestEntrancesAgree sends the same calls through each way to write, and compares the replies and the effects.
func TestEntrancesAgree(t *testing.T) {
	tier.Slow(t)
	w := newWorld(t)
	w.ok("shop", "call", "shop.add", "sku=jam", "n=1")
	w.ok("shop", "branch", "side")
	w.ok("shop", "branch", "--register", "side")
	w.ok("shop", "grant", "writer", "--to", "till", "--branch", "side")
	p := w.embed()
	p.excludeSale("lost")
	_, err := p.r.Call(t.Context(), p.till.Key, keyedSale("tea", "used"))
	p.check(err)
	missingFile := sqlcontract.File{Size: 3, Name: objectstore.Hash{1}}.String()

	entrances := []struct {
		name string
		send func(context.Context, repo.Call) reply
	}{
		{"Call", p.byCall}, {"Writer", p.byWriter}, {"CallFor", p.byRetry}, {"HTTP", p.byHTTP}, {"SQL", p.bySQL},
		{"Run", p.byRun}, // it comes last, because its block makes the missing file known
	}
	for _, c := range []struct {
		name    string
		call    repo.Call
		sold    int
		want    reply  // its advice is a part of the whole
		fromRun string // Run neither looks for an earlier call nor checks files, so it has codes of its own
	}{
		{name: "success", call: sale("tea"), sold: 1},
		{name: "refusal", call: sale("jam"), want: reply{code: fault.CheckViolation}, fromRun: fault.CheckViolation},
		{name: "a repeated key", call: keyedSale("tea", "used"), fromRun: fault.IdempotencyKeyReused},
		{name: "a key of another call", call: keyedSale("jam", "used"), want: reply{code: fault.IdempotencyKeyReused}, fromRun: fault.IdempotencyKeyReused},
		{name: "an excluded key", call: keyedSale("jam", "lost"), want: reply{fault.CheckViolation, "aergo cherry-pick --tx"}, fromRun: fault.IdempotencyKeyReused},
		{name: "a missing file", call: sale(missingFile), want: reply{code: fault.FileIncomplete}},
	} {
		for _, e := range entrances {
			if e.name == "SQL" && c.call.IdempotencyKey != "" { // a statement has no place for one
				continue
			}
			want := c.want
			if e.name == "Run" {
				want = reply{code: c.fromRun}
			}

			before := p.stock()
			got := e.send(t.Context(), c.call)
			if got.code != want.code || !strings.Contains(got.advice, want.advice) {
				t.Errorf("%s by %s: got %+v, want %+v", c.name, e.name, got, want)
			}
			if sold := before - p.stock(); sold != c.sold {
				t.Errorf("%s by %s: %d items were sold, want %d", c.name, e.name, sold, c.sold)
			}
		}
	}
}
