package mergeoracle

import (
	"slices"
	"testing"

	"github.com/aergo-git/aergo-git/internal/engine/plainrules"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/internal/tool/mergerules"
)

func TestRulesOfFilesLoseNoWork(t *testing.T) {
	tier.Needs(t, "sqlite3")
	judgeAll(t, newFileStoryWithRules, historyCount(t, 6, 1))
}

func TestRareHistoriesWithRules(t *testing.T) {
	tier.Needs(t, "sqlite3")
	playAll(t, newFileStoryWithRules, map[string]uint64{
		"a crosswise merge of a row that one side has renumbered":          267234804045371,
		"a chosen deletion, and then an edit that comes with a new column": 37187680894514,
		"a kept row whose deleted parent only a rule names":                8530920422435,
		"such a row in one history":                                        189122415283097,
		"such a row in another history":                                    59269856354006,
	})
}

func newFileStoryWithRules(seed uint64) story {
	s := newFileStory(seed)
	s.hasRules = true
	return s
}

// storeRules gives the file of main the rules that take the place of its foreign key, and that renumber new rows.
func (h *fileHistory) storeRules() error {
	var rules plainrules.Rules
	for _, table := range h.app.tables {
		if slices.Contains([]string{customerTable, billTable, placeTable}, table) {
			rules = append(rules, plainrules.Rule{Column: plainrules.Column{Table: table, Name: "id"}, Kind: plainrules.Renumber})
		}
	}
	if slices.Contains(h.app.tables, billTable) {
		child, parent := plainrules.Column{Table: billTable, Name: parentName}, plainrules.Column{Table: customerTable, Name: "id"}
		rules = append(rules, plainrules.Rule{Column: child, Kind: plainrules.References, Parent: parent})
	}
	for _, rule := range rules {
		h.note("aergo rules %s --set '%s=%s'", databaseName, rule.Column, rule.Text())
	}

	database, err := mergerules.Read(h.ctx, h.repo, "main", databaseName)
	if err != nil {
		return err
	}
	call, some, err := database.CallToStore(h.key, rules)
	if err != nil || !some {
		return err
	}
	if _, err := h.repo.Call(h.ctx, h.key, call); err != nil {
		return err
	}

	main := h.state["main"]
	main.head, err = h.head("main")
	h.state["main"] = main
	return err
}
