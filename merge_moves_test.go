package aergo_test

import (
	"testing"

	aergo "github.com/aergo-git/aergo-git"
)

// No comparison of two versions shows that these statements have changed a key. The session that has run them knows it.
func TestAMergeKnowsWhichKeysSQLHasChangedInAPlainDatabase(t *testing.T) {
	const (
		allItems   = "SELECT group_concat(id || name || note, ' ' ORDER BY id) FROM item"
		changesAll = "UPDATE item SET id = 7, name = 'coffee', size = 9 WHERE id = 1"
		swaps      = "BEGIN; UPDATE item SET id = 9 WHERE id = 1; UPDATE item SET id = 1 WHERE id = 2; UPDATE item SET id = 2 WHERE id = 9; COMMIT"
		replaces   = "BEGIN; SAVEPOINT s; " + changesAll + "; ROLLBACK TO s; " +
			"DELETE FROM item WHERE id = 1; INSERT INTO item VALUES (7, 'salt', 5, ''); COMMIT"
		notes = "UPDATE item SET note = '!' WHERE id = 1"
	)
	for name, c := range map[string]struct {
		onMain, onBranch string
		resolve          func(aergo.Conflict) aergo.Choice
		want             string
	}{
		"an edit follows its row":       {changesAll, notes, nil, "2rice 7coffee!"},
		"a row takes an edit along":     {notes, changesAll, nil, "2rice 7coffee!"},
		"a deleted row does not return": {"DELETE FROM item WHERE id = 1", changesAll, aergo.Conflict.TakeOurs, "2rice"},
		"a swap on the source is asked": {notes, swaps, aergo.Conflict.TakeOurs, "1tea! 2rice"},
		"a swap on the target is asked": {swaps, notes, aergo.Conflict.TakeOurs, "1rice 2tea"},
		"a change that is rolled back":  {notes, replaces, aergo.Conflict.TakeTheirs, "2rice 7salt"},
	} {
		t.Run(name, func(t *testing.T) {
			o := newOffice(t)
			must(o.Database("stock").Exec(`CREATE TABLE item (id INTEGER PRIMARY KEY, name, size, note);
				INSERT INTO item VALUES (1, 'tea', 3, ''), (2, 'rice', 4, '')`))
			work := must(o.Branch(ctx, "work"))
			must(o.Database("stock").Exec(c.onMain))
			must(work.Database("stock").Exec(c.onBranch))

			must(o.Merge(ctx, "work", c.resolve))
			wantValue(t, o.Database("stock"), c.want, allItems)
		})
	}
}
