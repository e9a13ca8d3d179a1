package webui

import (
	"context"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/host/mergerequest"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

func sure[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// openForReview returns a shop of dialect 2 with one item.
func openForReview(t *testing.T) *shop {
	s := open(t)
	sure(s.Deploy(context.Background(), keyOf("alice"), "", "shop", strings.Replace(source, "DIALECT 1", "DIALECT 2", 1)))
	s.call("", "add_item", map[string]any{"sku": "tea", "name": "Tea", "stock": 10})
	return s
}

// expect checks that a page has some texts, and lacks those that begin with !.
func (s *shop) expect(path string, texts ...string) {
	s.Helper()
	status, page := s.get("alice", path)
	for _, text := range texts {
		text, unwanted := strings.CutPrefix(text, "!")
		if status != 200 || strings.Contains(page, text) == unwanted {
			s.Errorf("%s: status %d, want %q to be missing: %v\n%s", path, status, text, unwanted, page)
		}
	}
}

// openRequest opens a merge request for the branch work.
func (s *shop) openRequest() {
	ctx := context.Background()
	if err := mergerequest.Enable(ctx, s.Repository, keyOf("alice")); err != nil {
		s.Fatal(err)
	}
	call, _, err := sure(mergerequest.Open(s.Repository)).Ask(ctx, keys.Account(keyOf("alice")), "work", "main", "Work", "")
	if err != nil {
		s.Fatal(err)
	}
	sure(s.Call(ctx, keyOf("alice"), call))
}

func TestPagesShowSchemaChanges(t *testing.T) {
	s, ctx, alice := openForReview(t), context.Background(), keyOf("alice")
	sure(s.Alter(ctx, alice, "", "CREATE TABLE shop.price (sku TEXT PRIMARY KEY, net DECIMAL(9,2), tax INTEGER, note TEXT)"))
	sure(s.Exec(ctx, alice, "", "INSERT INTO shop.price VALUES ('tea', 7.25, 7, NULL), ('cup', 4.50, 7, NULL)"))
	sure(s.CreateBranch("work", "main", alice, false))
	sure(s.Alter(ctx, alice, "work", "ALTER TABLE shop.price DROP COLUMN note"))
	sure(s.Alter(ctx, alice, "work", "ALTER TABLE shop.price ALTER COLUMN net TYPE DECIMAL(10,3)"))
	sure(s.Exec(ctx, alice, "work", "UPDATE shop.price SET tax = 8 WHERE sku = 'cup'"))
	s.call("", "add_item", map[string]any{"sku": "jug", "stock": 1})
	s.openRequest()

	texts := []string{
		`<td class="no">removed</td><td>column price.note <small>shop</small></td>`,
		"column price.net, DECIMAL(9,2) becomes DECIMAL(10,3)",
		"<del>7</del> → <ins>8</ins>", "!<del>4.50</del>", "!7.250",
	}
	s.expect("/shop/compare/main...work", texts...)
	s.expect("/shop/merge-requests/1", texts...)
	s.expect("/shop/compare/main...work.json", `"what": "column price.note"`)
	merged := sure(s.Merge(ctx, alice, "work", repo.MergeOptions{}))
	s.expect("/shop/blocks/"+merged.Block.String(), texts...)
	s.expect("/shop/merge-requests/1", append(texts, "All its changes arrived")...)
	s.expect("/shop/rows/shop/price?key=tea", "!<del>7.25</del>")
}

func TestRowPageNamesTheAuthor(t *testing.T) {
	s, ctx, bob := openForReview(t), context.Background(), keyOf("bob")
	descriptor, _, err := keys.Descriptor(keys.PublicLine(bob, ""))
	if err != nil {
		t.Fatal(err)
	}
	s.change(dd.AddIdentity{Name: "bob", Descriptor: descriptor})
	s.change(dd.Grant{Role: dd.Writer, Pattern: "*", Account: keys.Account(bob)})
	sure(s.CreateBranch("work", "main", bob, false))
	sure(s.WithMessage("For the fair").Call(ctx, bob, repo.Call{Branch: "work", Contract: "shop", Action: "sell", Args: map[string]any{"sku": "tea", "day": 1, "n": 2}}))
	s.call("", "add_item", map[string]any{"sku": "jug", "stock": 1})
	merged := sure(s.Merge(ctx, keyOf("alice"), "work", repo.MergeOptions{Consistent: true, Disclose: true}))

	s.expect("/shop/rows/shop/item?key=tea", "bob ran shop.sell(sku=tea, day=1, n=2), ", ": For the fair (merged by owner)", "<b>bob</b>", "Merged by owner", "!patch of")
	s.expect("/shop/rows/shop/item.json?key=tea", `"authors"`, "patch of a consistent merge")
	s.expect("/shop/rows/shop/item.csv?key=tea", "block,number,time,call,row")
	s.expect("/shop/blocks/"+merged.Block.String(), "<b>bob</b> ran shop.sell", "For the fair", "<del>10</del> → <ins>8</ins>", "!0 calls fit")
}

func TestMergedRequestShowsWhatDidNotArrive(t *testing.T) {
	s, ctx, alice := openForReview(t), context.Background(), keyOf("alice")
	sure(s.CreateBranch("work", "main", alice, false))
	s.call("work", "sell", map[string]any{"sku": "tea", "day": 1, "n": 8})
	sure(s.Exec(ctx, alice, "work", "UPDATE shop.item SET name = 'Green'"))
	s.call("", "sell", map[string]any{"sku": "tea", "day": 2, "n": 8})
	sure(s.Exec(ctx, alice, "", "UPDATE shop.item SET name = 'Black'"))
	s.openRequest()
	if _, err := s.Merge(ctx, alice, "work", repo.MergeOptions{}); !fault.Is(err, fault.ReplayDiffers) {
		t.Fatalf("the two names are no conflict: %v", err)
	}
	sure(s.Settle(ctx, alice, "main", sure(request.ParseChoice(s.Ledger(), "main", "shop.item[tea].name", "theirs", nil))))

	s.expect("/shop/merge-requests/1", "✗ 1 change did not arrive", "shop.sell(sku=tea, day=1, n=8)", "AG0411", "<del>Black</del> → <ins>Green</ins>", "!All its changes")
	s.expect("/shop/merge-requests/1.json", `"outcome"`, `"code": "AG0411"`)
}
