package repo_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/ledger/history"
	"github.com/aergo-git/aergo-git/repo"
)

// TestBisectAgreesWithEachBlock compares what Bisect finds with the answers at each block.
func TestBisectAgreesWithEachBlock(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	s := begin(t, fixed(77))
	s.deploy("", "shop", shop)
	rng := rand.New(rand.NewPCG(7, 7))
	for i := range 4 {
		s.call("", "shop", "add_item", args{"sku": fmt.Sprint("s", i), "price": int64(i + 1), "stock": int64(100)})
	}
	for round := range 12 {
		on := "main"
		if round%3 == 1 {
			on = fmt.Sprint("eu", round)
			s.branch(on)
		}
		w, err := s.NewWriter(s.key, on, 1+rng.IntN(5), func(_ int, _ repo.Result, err error) {
			if err != nil {
				t.Error(err)
			}
		})
		if err != nil {
			t.Fatal(err)
		}
		for i := range 9 {
			if err := w.Add(ctx, i, repo.Call{Contract: "shop", Action: "sell", Args: args{"sku": fmt.Sprint("s", rng.IntN(4)), "n": int64(1)}}); err != nil {
				t.Fatal(err)
			}
		}
		if err := w.Close(ctx); err != nil {
			t.Fatal(err)
		}
		if on != "main" {
			if _, err := s.Merge(ctx, s.key, on, repo.MergeOptions{Consistent: round%2 == 0}); err != nil {
				t.Fatal(err)
			}
		}
	}
	head, err := s.Ledger().Branch("main")
	if err != nil {
		t.Fatal(err)
	}
	text := func(a history.Answer) string {
		var b strings.Builder
		for _, row := range a.Rows {
			fmt.Fprintln(&b, strings.ReplaceAll(strings.Trim(fmt.Sprint(row), "[]"), " ", "|"))
		}
		return b.String()
	}
	for range 60 {
		sql := []string{"SELECT sum(stock) / 7 FROM shop.item", "SELECT stock FROM item WHERE sku = 's1'", "SELECT count(*) FROM item WHERE stock < 90"}[rng.IntN(3)]
		ends := []int{5 + rng.IntN(int(head.Number)-5), 5 + rng.IntN(int(head.Number)-5)}
		slices.Sort(ends)
		if ends[0] == ends[1] {
			continue
		}
		good, bad := fmt.Sprintf("#%d", ends[0]), fmt.Sprintf("#%d", ends[1])
		first := s.query(good, sql)
		got, err := history.Bisect(ctx, s.Ledger(), good, bad, sql)
		if err != nil {
			t.Fatalf("%s from %s to %s: %v", sql, good, bad, err)
		}
		if got.Same {
			if first != s.query(bad, sql) {
				t.Errorf("%s from %s to %s: the answers are not the same", sql, good, bad)
			}
			continue
		}
		before, after := s.query(got.Block.ID.String()+"~1", sql), s.query(got.Block.ID.String(), sql)
		if before != first || after == first || text(got.Before) != first || text(got.After) == first || got.Call.Text == "" {
			t.Errorf("%s from %s to %s: %+v\nthe block changes %q to %q", sql, good, bad, got, before, after)
		}
	}
}

// impatient is a context that ends when it was asked some times.
type impatient struct {
	context.Context
	left atomic.Int32
}

func (c *impatient) Err() error {
	if c.left.Add(-1) < 0 {
		return context.Canceled
	}
	return nil
}

// TestQuestionsEndWithAnInterrupt interrupts questions about the past early and late, and closes the ledger at once.
func TestQuestionsEndWithAnInterrupt(t *testing.T) {
	tier.Slow(t)
	s := begin(t, fixed(78))
	s.deploy("", "shop", shop)
	s.call("", "shop", "add_item", args{"sku": "tea", "price": int64(1), "stock": int64(100)})
	for range 50 {
		s.call("", "shop", "sell", args{"sku": "tea", "n": int64(1)})
	}
	questions := map[string]func(context.Context, *ledger.Ledger) error{
		"whatif": func(ctx context.Context, l *ledger.Ledger) error {
			_, err := audit.WhatIf(ctx, l, "#2", "", audit.If{})
			return err
		},
		"bisect": func(ctx context.Context, l *ledger.Ledger) error {
			_, err := history.Bisect(ctx, l, "#3", "", "SELECT stock < 70 FROM shop.item")
			return err
		},
	}
	for name, ask := range questions {
		for left := int32(0); left < 40; left = left*2 + 1 {
			ctx := &impatient{Context: t.Context()}
			ctx.left.Store(left)
			if err := ask(ctx, s.Ledger()); !errors.Is(err, context.Canceled) {
				t.Errorf("%s, interrupted after %d steps: %v", name, left, err)
			}
			s.reopen(func(string) {})
		}
	}
}
