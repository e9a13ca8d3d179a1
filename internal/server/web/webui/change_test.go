package webui

import (
	"crypto"
	"fmt"
	"html"
	"regexp"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/change"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/tables"
)

// onBranch lets alice import on a branch.
type onBranch struct {
	shop   *shop
	branch string
}

func (b onBranch) Repository() *repo.Repository { return b.shop.Repository }
func (b onBranch) Key() crypto.Signer           { return keyOf("alice") }
func (b onBranch) BranchName() string           { return b.branch }

func (s *shop) replacesList(branch, csv string) {
	s.Helper()
	options := tables.ImportOptions{Database: "list", Mode: tables.Replace, InParts: true, Message: "On " + branch}
	sure(tables.ImportFrom(s.Context(), onBranch{s, branch}, "list.csv", strings.NewReader(csv), options))
}

var revertLink = regexp.MustCompile(`id="revert"[^>]* href="([^"]*)"`)

// revertOf returns the address to which the button Revert of a page leads.
func (s *shop) revertOf(path string) string {
	s.Helper()
	_, page := s.get("alice", path)
	found := revertLink.FindStringSubmatch(page)
	if found == nil {
		s.Fatalf("%s has no button Revert:\n%s", path, page)
	}
	return html.UnescapeString(found[1])
}

func TestAnImportIsOneChange(t *testing.T) {
	tier.Slow(t)
	s := openForReview(t)
	s.replacesList("main", "id,Town Name\n1,Lyon\n2,Graz\n")
	before := sure(s.Ledger().Branch("main")).Number
	s.replacesList("main", "id,Town Name,Zip Code\n1,Nantes,44000\n3,Oslo,150\n")
	blocks := int(sure(s.Ledger().Branch("main")).Number - before)
	if blocks < 3 {
		t.Fatalf("the import has only %d blocks", blocks)
	}
	s.call("", "add_item", map[string]any{"sku": "jug", "stock": 1})

	for back := 1; back <= blocks; back++ {
		page := s.pageOfBlock(back)
		s.expect(page, "column list.zip_code", ">Zip Code<", "<del>Lyon</del> → <ins>Nantes</ins>", `<tr class="removed">`, `<tr class="new">`, "!jug")
		s.expect(s.revertOf(page), "<del>Nantes</del> → <ins>Lyon</ins>", "Graz", "Oslo", `data-change="revert"`)
	}
	_, page := s.get("alice", "/shop/blocks/main~1")
	if shown, _, _ := strings.Cut(page, `<details class="card technical">`); strings.Contains(shown, "load_list") {
		t.Errorf("a generated action is not folded away:\n%s", shown)
	}

	removal := sure(s.Ledger().Block("main~1")).Calls[0].Transaction
	s.expect("/shop/transactions/"+removal.String(), "a larger change")
	s.expect(s.revertOf("/shop/transactions/"+removal.String()), "<del>Nantes</del> → <ins>Lyon</ins>")
}

// pageOfBlock returns the path of the block that is some blocks before the head of main.
func (s *shop) pageOfBlock(back int) string {
	number := int(sure(s.Ledger().Branch("main")).Number) - back
	return "/shop/blocks/" + sure(s.Ledger().Resolve(fmt.Sprint("main#", number))).String()
}

// openWithRename returns a shop whose branch work has edited a column that main has renamed, so that a merge must restate the edit.
func openWithRename(t *testing.T) *shop {
	tier.Slow(t)
	s, ctx, alice := openForReview(t), t.Context(), keyOf("alice")
	s.replacesList("main", "id,town,n\n1,Lyon,1\n2,Graz,2\n")
	sure(s.CreateBranch("work", "main", alice, false))
	sure(s.Exec(ctx, alice, "work", "UPDATE list.list SET n = n + 40 WHERE id = 2"))
	sure(s.Alter(ctx, alice, "", "ALTER TABLE list.list RENAME n TO m"))
	return s
}

func TestRestatedMergeIsOneChange(t *testing.T) {
	for _, isProtected := range []bool{false, true} {
		s := openWithRename(t)
		if isProtected { // it takes the edit from a side branch
			s.change(sure(change.Protection(s.Ledger(), "main", ledger.Protection{})))
		}
		merged := sure(s.Merge(t.Context(), keyOf("alice"), "work", repo.MergeOptions{}))
		if !isProtected && merged.Blocks < 2 {
			t.Fatalf("the merge has only %d blocks", merged.Blocks)
		}

		for back := range merged.Blocks {
			page := s.pageOfBlock(back)
			s.expect(page, "merged the branch work", "<del>2</del> → <ins>42</ins>", "!did not arrive")
			s.expect(s.revertOf(page), "<del>42</del> → <ins>2</ins>")
		}
	}
}

func TestOpenConflictsHideNoLoss(t *testing.T) {
	s, ctx, alice := openWithRename(t), t.Context(), keyOf("alice")
	sure(s.Exec(ctx, alice, "work", "UPDATE list.list SET town = 'Linz' WHERE id = 1"))
	sure(s.Exec(ctx, alice, "", "UPDATE list.list SET town = 'Nice' WHERE id = 1"))
	s.call("work", "sell", map[string]any{"sku": "tea", "day": 1, "n": 8})
	s.call("", "sell", map[string]any{"sku": "tea", "day": 2, "n": 8})

	s.expect("/shop/compare/main...work", ">1 conflict<", "<b>Nice</b>", "✗ 1 change would be left out", "<del>2</del> → <ins>42</ins>")
}

func TestAConflictOffersToFollowAChangedKey(t *testing.T) {
	tier.Slow(t)
	s, ctx, alice := openForReview(t), t.Context(), keyOf("alice")
	s.replacesList("main", "id,town,n\n1,Lyon,1\n")
	sure(s.CreateBranch("work", "main", alice, false))
	sure(s.Exec(ctx, alice, "work", "UPDATE list.list SET n = n + 1 WHERE id = 1 AND town = 'Lyon'"))
	sure(s.Exec(ctx, alice, "", "UPDATE list.list SET id = 7, town = 'Graz' WHERE id = 1"))

	s.expect("/shop/compare/main...work", "Leave this change out", "Merge it and change its rows under their new keys")
}

func TestAMergeWithANewColumnIsShownAndRevertedAsAWhole(t *testing.T) {
	tier.Slow(t)
	s, alice := openForReview(t), keyOf("alice")
	s.replacesList("main", "id,town\n1,Lyon\n2,Graz\n")
	sure(s.CreateBranch("work", "main", alice, false))
	s.replacesList("work", "id,town,zip\n1,Nantes,44000\n")
	sure(s.Merge(t.Context(), alice, "work", repo.MergeOptions{NoFF: true}))

	imported := "/shop/blocks/" + sure(s.Ledger().Resolve("work")).String()
	s.expect("/shop/blocks/main", `<li><a href="`+imported, `1 changed</span> <span class="no">1 removed`)
	s.expect(s.revertOf("/shop/blocks/main"), "<del>Nantes</del> → <ins>Lyon</ins>", "Graz", `data-change="revert"`)
	s.expect(s.revertOf(imported), `on <span class="ref">main`, "<del>Nantes</del> → <ins>Lyon</ins>")
}

func TestAChangeOfTheKeyIsNoLossOfRows(t *testing.T) {
	tier.Slow(t)
	s := openForReview(t)
	s.replacesList("main", "id,town\n1,Lyon\n")
	sure(s.Alter(t.Context(), keyOf("alice"), "", "ALTER TABLE list.list DROP PRIMARY KEY, ADD PRIMARY KEY (town)"))
	s.expect("/shop/blocks/main", "The key has changed.")
}

func TestARowThatAMergeRestoresIsOneLoss(t *testing.T) {
	tier.Slow(t)
	s, ctx, alice := openForReview(t), t.Context(), keyOf("alice")
	s.replacesList("main", "id,town,n\n1,Lyon,1\n2,Graz,2\n")
	sure(s.CreateBranch("work", "main", alice, false))
	s.replacesList("work", "id,town,n\n1,Nantes,1\n2,Graz,2\n")
	sure(s.Exec(ctx, alice, "", "DELETE FROM list.list WHERE id = 1"))

	restore := sure(request.ParseChoice(s.Ledger(), "main", "list.list[1]", "theirs", nil))
	sure(s.Merge(ctx, alice, "work", repo.MergeOptions{Consistent: true}))
	sure(s.Settle(ctx, alice, "main", restore))
	s.expect("/shop/blocks/main", "1 value of main", "the removed row comes back")
}

func TestAConflictNamesTheAuthorOfItsCell(t *testing.T) {
	tier.Slow(t)
	s, ctx, alice := openForReview(t), t.Context(), keyOf("alice")
	s.replacesList("main", "id,Town Name,n\n1,Lyon,1\n2,Graz,2\n")
	sure(s.CreateBranch("work", "main", alice, false))
	s.replacesList("work", "id,Town Name,n\n1,Nantes,1\n2,Linz,2\n")
	sure(s.WithMessage("Moved").Exec(ctx, alice, "", "UPDATE list.list SET town_name = 'Nice' WHERE id = 1"))
	sure(s.WithMessage("Counted").Exec(ctx, alice, "", "UPDATE list.list SET n = 7 WHERE id = 1"))
	s.expect("/shop/merge-requests", "Nothing waits")
	s.expect("/shop/compare/main...work", "Ask for this merge", "!Open a merge request", `data-path="list.list[1].town_name"`)

	s.openRequest()
	s.expect("/shop/compare/main...work", "Go to request 1", "!Ask for this merge", "!data-path")
	s.expect("/shop/merge-requests/1", "list › <b>1</b> › Town Name", "<q>Moved</q>", "<q>On work</q>", "!Counted", "<del>Graz</del> → <ins>Linz</ins>")
	s.expect("/shop/requests", `href="/shop/merge-requests/1"`)
}
