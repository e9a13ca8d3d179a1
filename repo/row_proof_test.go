package repo_test

import (
	"fmt"
	"reflect"
	"slices"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/definitions"
	"github.com/aergo-git/aergo-git/internal/engine/rowproof"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/ledger/proof"
	"github.com/aergo-git/aergo-git/ledger/proof/short"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// provesRow reads a row from a short proof without SQLite, and from a full one with the compiled source.
func (s *story) provesRow(want, rev, contract, table string, key ...any) {
	s.Helper()
	row := sure(short.Verify(sure(s.ProveRow(ctx, s.key, rev, contract, table, key)), short.Options{})).Row
	full := sure(proof.Verify(sure(s.FullProofs().ProveRow(ctx, s.key, rev, contract, table, key)), nil))
	if got := fmt.Sprint(row.Table, row.Columns, row.Cells); got != want || got != fmt.Sprint(full.Table, full.Columns, full.Row) {
		s.Errorf("got %s, want %s; the full proof has %v %v", got, want, full.Columns, full.Row)
	}
}

func TestShortProofsFollowATablesDefinition(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	s := begin(t, fixed(5))
	s.deploy("", "shop", shop)
	s.call("", "shop", "add_item", args{"sku": "tea", "price": 4})
	s.provesRow("item[sku price stock] [tea 4 0]", "", "shop", "item", "tea")
	s.provesRow("current[name version owner] [shop 1 "+holder("alice")+"]", "", "aergo_contract", "current", "shop")

	alter := func(branch, sql string) { sure(s.Alter(ctx, s.key, branch, sql)) }
	alter("", "CREATE TABLE crm.customer (fax TEXT, id DECIMAL(6,2) PRIMARY KEY, name TEXT, visits INTEGER DEFAULT 1)")
	sure(s.Exec(ctx, s.key, "", "INSERT INTO crm.customer VALUES ('555', 1.5, 'Ann', 1)"))
	first := s.head("main").Head.String()
	const original, altered = "customer[id fax name visits] [1.50 555 Ann 1]", "client[id who visits] [1.50 Ann 1]"
	s.branch("tidy")
	alter("tidy", "ALTER TABLE crm.customer DROP COLUMN fax")
	alter("tidy", "ALTER TABLE crm.customer RENAME COLUMN name TO who")
	alter("tidy", "ALTER TABLE crm.customer ALTER COLUMN visits SET DEFAULT 7")
	alter("tidy", "ALTER TABLE crm.customer RENAME TO client")
	s.call("", "shop", "add_item", args{"sku": "rye", "price": 2})
	s.provesRow(original, "", "crm", "customer", "1.5")
	s.merge("tidy", "main", repo.MergeOptions{})
	s.provesRow(altered, "", "crm", "client", "1.5")
	s.provesRow("client[id who visits] []", "", "crm", "client", "2")
	s.provesRow(original, first, "crm", "customer", "1.5")

	alter("", "ALTER TABLE crm.client ADD COLUMN vip BOOLEAN DEFAULT true")
	sure(s.Exec(ctx, s.key, "", "DELETE FROM crm.client"))
	sure(s.Revert(ctx, s.key, "main", repo.RevertOptions{}))
	s.provesRow("client[id who visits vip] [1.50 Ann 1 true]", "", "crm", "client", "1.5")
	s.verify()
}

func TestTheLightVerifierKnowsTheSystemTables(t *testing.T) {
	var compiled []rowproof.Table
	for _, name := range sqlcontract.SystemContracts() {
		compiled = append(compiled, sure(definitions.Of(sure(sqlcontract.NewEngine(nil).ContractIn(nil, name))))...)
	}
	known := rowproof.SystemTables()
	for _, table := range compiled {
		if len(known) != len(compiled) || !slices.ContainsFunc(known, func(k rowproof.Table) bool { return reflect.DeepEqual(k, table) }) {
			t.Errorf("it knows %d of %d tables, and needs %+v", len(known), len(compiled), table)
		}
	}
}

// TestQRCodesStaySmall adds the largest signed head of 70 blocks to the longest of some paths among a million rows.
func TestQRCodesStaySmall(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	s := begin(t, fixed(6))
	s.deploy("", "shop", shop)
	head := 0
	for i := range 70 {
		s.call("", "shop", "add_item", args{"sku": fmt.Sprint(i), "price": 4})
		paper := sure(proof.Paper(sure(s.ProveRow(ctx, s.key, "", "shop", "item", []any{"0"}))))
		var parts []wire.Raw
		sure(0, wire.Unmarshal(paper, &parts))
		head = max(head, len(paper)-len(parts[5]))
	}
	head += 4 * 3 // at a million, the sequence, number, generation and count of ancestors each have 3 more bytes
	rows, value := make([]prolly.Edit, 1_000_000), sure(wire.AppendRow(nil, []any{int64(400), int64(10)}))
	for i := range rows {
		rows[i] = prolly.Edit{Key: sure(wire.AppendKey(nil, "shop", "item", int64(i))), Value: value}
	}
	state, path := sure(prolly.Load(nil, prolly.Format2.EmptyRoot()).Apply(rows)), 0
	for i := 0; i < len(rows); i += 997 {
		path = max(path, len(sure(sure(state.Prove(rows[i].Key)).Encode())))
	}
	if t.Log(head, "+", path, "bytes"); head+path >= 1500 {
		t.Error("the code is too large")
	}
}
