package aergo_test

import (
	"testing"

	aergo "github.com/aergo-git/aergo-git"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/repo"
)

func wantOtherBranch(t *testing.T, err error) {
	t.Helper()
	if !fault.Is(err, fault.NotForThisBranch) {
		t.Errorf("work for another branch gives the error %v", err)
	}
}

func TestWriteNamesOtherBranch(t *testing.T) {
	o := newOffice(t)
	for _, db := range []*aergo.DB{o.DB, o.van(nil)} {
		trial := must(db.Branch(ctx, "trial"))
		sell := func(r *repo.Repository, writerOn, callOn string) error {
			w, err := r.NewWriter(db.Key(), writerOn, 0, nil)
			if err != nil {
				return err
			}
			defer w.Close(ctx)
			call := repo.Call{Branch: callOn, Contract: "shop", Action: "sell", Args: map[string]any{"sku": "tea", "n": 1}}
			if err := w.Add(ctx, 1, call); err != nil {
				return err
			}
			return w.Close(ctx)
		}
		inUnit := func(on string, fn func(*repo.Repository) error) error {
			return errorOf(db.Repository().AsUnit(ctx, db.Key(), repo.UnitOptions{Branch: on}, fn))
		}

		wantOtherBranch(t, sell(db.Repository(), "", "trial"))
		wantOtherBranch(t, inUnit("main", func(r *repo.Repository) error { return sell(r, "main", "trial") }))
		wantOtherBranch(t, inUnit("main", func(r *repo.Repository) error { return sell(r, "trial", "") }))
		wantOtherBranch(t, inUnit("main", func(r *repo.Repository) error {
			return errorOf(r.Deploy(ctx, db.Key(), "trial", "depot", shopSource))
		}))

		check(sell(db.Repository(), "trial", "trial"))
		check(inUnit("trial", func(r *repo.Repository) error { return sell(r, "", "") }))
		wantTea(t, db, "stock", "10")
		wantTea(t, trial, "stock", "8")
		check(db.DeleteBranch(ctx, "trial", true))
	}
}

func TestReadNamesOtherBranch(t *testing.T) {
	db := newShop(t)
	trial := must(db.Branch(ctx, "trial"))
	check(trial.Migrate(ctx, files("shop.sql", shopSource+"CREATE ACTION ping() PUBLIC READONLY AS BEGIN REQUIRE 1 = 1 ELSE 'no'; END;")))
	r, call := db.Repository(), repo.Call{Branch: "trial", Contract: "shop", Action: "ping"}

	must(r.CallReadOnly(ctx, "", "", call))
	must(r.CallReadOnly(ctx, headOf(trial), "", call))
	wantOtherBranch(t, errorOf(r.CallReadOnly(ctx, "main", "", call)))
	tx := must(r.Begin("main", ""))
	defer tx.Rollback()
	wantOtherBranch(t, errorOf(tx.CallReadOnly(ctx, r, call)))
}
