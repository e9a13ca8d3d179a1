package repo_test

import (
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/ledger/proof"
	"github.com/aergo-git/aergo-git/repo"
)

// TestALinkTakesWhatSeveralProducersHaveSigned lets a row count in another ledger by the certificate of a real council.
func TestALinkTakesWhatSeveralProducersHaveSigned(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	virtually(t, linksToCouncil)
}

func linksToCouncil(t *testing.T) {
	var alone proof.Parts
	_, _, machines := gatherLate(t, repo.Options{}, func(s *story) {
		alone = sure(proof.Split(sure(s.ProveRow(ctx, s.key, "", "shop", "item", []any{"tea"})), nil))
	}, "acme", "bolt", "cargo", "dock")
	acme, key := machines["acme"], keyOf("acme")
	sure(acme.Deploy(ctx, key, "", "notes", `DIALECT 1;
		CREATE TABLE delivery (id TEXT PRIMARY KEY, boxes INTEGER NOT NULL DEFAULT 12) APPEND ONLY;
		CREATE ACTION deliver(:id TEXT) PUBLIC AS BEGIN INSERT INTO delivery (id) VALUES (:id); END;`))
	sure(acme.Call(ctx, key, repo.Call{Contract: "notes", Action: "deliver", Args: args{"id": "d1"}}))
	p := sure(proof.Split(sure(acme.ProveRow(ctx, nil, "", "notes", "delivery", []any{"d1"})), nil))
	if p.Needed != 3 || len(p.Signers) != 4 {
		t.Fatalf("%d of %v", p.Needed, p.Signers)
	}

	buyer := begin(t, repo.Options{})
	head := func(p proof.Parts) error {
		_, err := buyer.Call(ctx, buyer.key, repo.Call{Contract: "aergo_link", Action: "head", Args: p.Head})
		return err
	}
	buyer.deploy("", "stock", `DIALECT 1; USE LEDGER supplier;
		CREATE ACTION accept(:d ROW OF supplier.notes.delivery) PUBLIC RETURNS (boxes INTEGER) AS BEGIN RETURN :d.boxes; END;`)
	pins := sure(p.InForce.Pins(p.Version))
	buyer.call("", "aergo_link", "add", sure(alone.Link("supplier", 1, pins)))
	buyer.wants("AG0472", head(p)) // the owner has not agreed to these producers yet
	terms := sure(p.Link("supplier", 2, pins))
	terms["since"] = 0
	buyer.call("", "aergo_link", "add", terms)
	buyer.wants("AG0472", head(alone))
	if err := head(p); err != nil {
		t.Fatal(err)
	}
	if got := buyer.call("", "stock", "accept", args{"d": p.Argument}).Receipt.Rows; got[0][0] != int64(12) {
		t.Errorf("accepted %v", got)
	}
}
