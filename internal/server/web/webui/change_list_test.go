package webui

import (
	"html"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/engine/importactions"
	"github.com/aergo-git/aergo-git/internal/server/host/mergerequest"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/change"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

var (
	logItem    = regexp.MustCompile(`(?s)<li><div class="grow"><a class="what".*?</div>`)
	timeOrTag  = regexp.MustCompile(`<time.*?</time>|<[^>]*>|\n`)
	olderLink  = regexp.MustCompile(`href="([^"]*)">Older changes`)
	firstLines = []string{"owner created the tables item, sale", "owner created the ledger"}
)

// historyAt returns the lines of a page without their times, and the address of the next page.
func (s *shop) historyAt(path string) (lines []string, older string) {
	s.Helper()
	_, text := s.get("alice", path)
	for _, item := range logItem.FindAllString(text, -1) {
		lines = append(lines, html.UnescapeString(timeOrTag.ReplaceAllString(item, "")))
	}
	if link := olderLink.FindStringSubmatch(text); link != nil {
		older = html.UnescapeString(link[1])
	}
	return lines, older
}

// historyBegins checks the newest lines of a page.
func (s *shop) historyBegins(path string, want ...string) {
	s.Helper()
	got, _ := s.historyAt(path)
	if len(got) < len(want) || !slices.Equal(got[:len(want)], want) {
		s.Errorf("%s has\n%s\nwant\n%s", path, strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

func (s *shop) exec(branch, sql string) repo.Result {
	return sure(s.Exec(s.Context(), keyOf("alice"), branch, sql))
}

// imports signs the calls of an import, each in a block of its own. A text with brackets has rows, and another one is a key to remove.
func (s *shop) imports(view *repo.Repository, calls ...string) {
	s.Helper()
	for _, text := range calls {
		call := repo.Call{Contract: "firms", Action: "remove_firms", Args: map[string]any{"symbol": text}, GasLimit: sqlcontract.MaxGas}
		if strings.HasPrefix(text, "[") {
			call.Action, call.Args = "load_firms", map[string]any{"rows": text, "update": 1}
		}
		w := sure(view.NewWriter(keyOf("alice"), "", 1, func(_ int, _ repo.Result, err error) { s.noError(err) }))
		s.noError(w.Add(s.Context(), 0, call))
		s.noError(w.Close(s.Context()))
	}
}

func (s *shop) noError(err error) {
	s.Helper()
	if err != nil {
		s.Error(err)
	}
}

func openWithImport(t *testing.T) *shop {
	s := open(t)
	table := importactions.Table{Name: "firms", Columns: []importactions.Column{{Name: "symbol", Type: "TEXT", InKey: true}, {Name: "city", Type: "TEXT"}}}
	source := "DIALECT 2;\nCREATE TABLE firms (symbol TEXT PRIMARY KEY, city TEXT);\n" + table.Actions(true)
	importing := sure(s.WithMessage("Import april.csv").AsOneChange(t.Context()))
	sure(importing.Deploy(t.Context(), keyOf("alice"), "", "firms", source))
	s.imports(importing, `[["A","Oslo"],["B","Rome"]]`, `[["C","Bern"]]`)
	return s
}

func TestAnImportIsOneLine(t *testing.T) {
	s := openWithImport(t)
	s.imports(sure(s.AsOneChange(t.Context())), `[["A","Riga"],["D","Linz"]]`, "B")
	s.imports(sure(s.AsOneChange(t.Context())), `[["E","Kiel"]]`)

	s.historyBegins("/shop/history",
		"owner imported a file into firms: 1 new",
		"owner imported a file into firms: 1 new, 1 changed, 1 removed",
		"owner imported april.csv into firms: 3 new · created the table firms · gave firms to the team",
		"owner created the tables item, sale",
		"owner created the ledger")
	s.historyBegins("/shop/", "owner imported a file into firms: 1 new")
	if every, _ := s.historyAt("/shop/history?blocks=all"); len(every) != 8 {
		t.Errorf("8 blocks have the lines %q", every)
	}
	s.expect("/shop/rows/firms/firms?key=C", "owner imported april.csv, ", "!load_firms")
	s.expect("/shop/history.json", "firms.load_firms(")
}

func TestEditsAndSchemaChangesInWords(t *testing.T) {
	tier.Slow(t)
	s := openWithImport(t)
	for _, step := range [][2]string{
		{"UPDATE firms.firms SET city = 'Pisa' WHERE symbol = 'A'", "changed 1 row of firms"},
		{"INSERT INTO firms.firms VALUES ('X', 'Graz'), ('Y', 'Gent')", "added 2 rows to firms"},
		{"DELETE FROM firms.firms WHERE symbol = 'Y'", "removed 1 row from firms"},
		{"ALTER TABLE firms.firms ADD COLUMN note TEXT", "added the column note to firms"},
		{"ALTER TABLE firms.firms RENAME COLUMN note TO remark", "renamed the column note of firms to remark"},
		{"ALTER TABLE firms.firms DROP COLUMN remark", "dropped the column remark of firms"},
		{"ALTER TABLE firms.firms DROP PRIMARY KEY, ADD PRIMARY KEY (city)", "changed the key of firms"},
		{"DROP TABLE firms.firms", "dropped the table firms · firms: 4 removed"},
	} {
		s.exec("", step[0])
		s.historyBegins("/shop/history", "owner "+step[1])
	}

	role := map[string]any{"contract": "shop", "role": "clerk", "account": string(keys.Account(keyOf("alice")))}
	sure(s.Call(t.Context(), keyOf("alice"), repo.Call{Contract: ledger.RoleContract, Action: "grant", Args: role}))
	s.historyBegins("/shop/history", "owner gave owner the role clerk in shop")
	s.put("main", "/a.txt", "<b>")
	s.historyBegins("/shop/history", "owner saved the file /a.txt", "owner set up the files · gave aergofs to the team")
}

func TestAMergeIsOneLine(t *testing.T) {
	tier.Slow(t)
	for _, isProtected := range []bool{false, true} {
		s, alice := openWithImport(t), keyOf("alice")
		sure(s.CreateBranch("work", "main", alice, false))
		load := map[string]any{"rows": `[["A","Oslo"],["B","Pisa"]]`, "update": 1}
		sure(s.Call(t.Context(), alice, repo.Call{Branch: "work", Contract: "firms", Action: "load_firms", Args: load, GasLimit: sqlcontract.MaxGas}))
		s.exec("", "UPDATE firms.firms SET city = 'Riga' WHERE symbol = 'A'") // so the merge cannot replay the import
		s.call("work", "add_item", map[string]any{"sku": "tea", "stock": 1})
		s.call("", "add_item", map[string]any{"sku": "tea", "stock": 2}) // and cannot compare cells, so it restates
		if isProtected {
			s.change(sure(change.Protection(s.Ledger(), "main", ledger.Protection{})))
		}
		s.openRequest()
		sure(s.Merge(t.Context(), alice, "work", repo.MergeOptions{}))

		got, _ := s.historyAt("/shop/history")
		if len(got) != 8 || !strings.HasPrefix(got[0], "owner merged request 1, ") || !strings.HasSuffix(got[0], " · firms: 1 changed · 1 call left out") {
			t.Errorf("protected: %v\n%s", isProtected, strings.Join(got, "\n"))
		}
		s.expect("/shop/history?blocks=all", "merge_request.open(")
		if every, _ := s.historyAt("/shop/history?blocks=all"); len(every) < 14 {
			t.Errorf("the merge has only one block: %q", every)
		}
	}
}

func TestDataBesideTheRequestsIsNotHidden(t *testing.T) {
	s, alice := open(t), keyOf("alice")
	s.noError(mergerequest.Enable(t.Context(), s.Repository, alice))
	s.historyBegins("/shop/history", firstLines...)

	sure(s.Deploy(t.Context(), alice, mergerequest.Branch, "notes", "DIALECT 1; CREATE TABLE note (id INTEGER PRIMARY KEY);"))
	s.expect("/shop/history", "created the table notes.note")
}

func TestOlderChangesFollow(t *testing.T) {
	tier.Slow(t)
	s := open(t)
	s.call("", "add_item", map[string]any{"sku": "tea", "stock": 1000})
	sure(s.CreateBranch("eu", "main", keyOf("alice"), false))
	for day := range logLines + 10 {
		s.call([]string{"main", "eu"}[day%2], "sell", map[string]any{"sku": "tea", "day": day, "n": 1})
	}

	first, older := s.historyAt("/shop/history")
	second, end := s.historyAt(older)
	all := slices.Compact(slices.Sorted(slices.Values(slices.Concat(first, second))))
	if len(first) != logLines || len(second) != 13 || len(all) != logLines+13 || end != "" {
		t.Errorf("%d and %d lines, of which %d differ; then %q", len(first), len(second), len(all), end)
	}
}
