package webui

import (
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/change"
)

func TestSettingsOfferWhatTheVisitorMayDo(t *testing.T) {
	s := openWithImport(t)
	s.exec("", "DELETE FROM firms.firms WHERE symbol = 'C'")
	s.change(dd.Grant{Role: dd.Writer, Pattern: "*", Account: keys.Account(keyOf("bob"))})
	const table = "/shop/tables/firms/firms/settings"

	s.pageHas("alice", "/shop/settings", "Require review")
	s.pageHas("bob", "/shop/settings", "An admin can change this", "!require-review")
	s.pageHas("alice", table, "drop-table", "!create-branch")
	s.pageHas("alice", table+"?at=main~1", "city", "!drop-table", "!create-branch")
	s.pageHas("bob", table, "only an admin can change", "create-branch", "!drop-table")

	s.change(dd.ReviewGrant("main"))
	s.change(sure(change.Protection(s.Ledger(), "main", ledger.Protection{})))
	s.pageHas("alice", "/shop/settings", "Stop requiring review")
	s.pageHas("alice", table, "main requires review", "create-branch", "!drop-table")
}

func TestSQLPagePointsToTheTable(t *testing.T) {
	s := openWithImport(t)
	for _, write := range []string{"DELETE+FROM+firms.firms", "ALTER+TABLE+firms+DROP+COLUMN+city", "DROP+TABLE+firms.firms"} {
		_, text := s.get("alice", "/shop/sql?q="+write)
		for _, want := range []string{"This page only reads", `href="/shop/tables/firms/firms?edit=rows"`, `href="/shop/tables/firms/firms/settings"`} {
			if !strings.Contains(text, want) {
				t.Errorf("%s: no %s in\n%s", write, want, text)
			}
		}
	}
}
