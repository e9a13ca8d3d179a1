package aergo_test

import (
	"strings"
	"testing"

	aergo "github.com/aergo-git/aergo-git"
)

const clubSource = `DIALECT 2;
CREATE TABLE team (id INTEGER PRIMARY KEY);
CREATE TABLE member (id INTEGER PRIMARY KEY, name TEXT UNIQUE, team INTEGER REFERENCES team, visits INTEGER);
`

func TestAValueThatItsAuthorHasCorrectedBlocksNoRow(t *testing.T) {
	const takeName = "INSERT INTO club.member VALUES (9, 'kim', 2, 0)"
	for name, c := range map[string]struct{ target, corrections, want string }{
		"renamed twice": {
			takeName,
			"UPDATE club.member SET name = 'kim2' WHERE name = 'kim'; UPDATE club.member SET name = 'kim3' WHERE id = 1",
			"[1 kim3 1 0] [9 kim 2 0]",
		},
		"counted meanwhile": {
			takeName,
			"UPDATE club.member SET visits = visits + 1 WHERE id = 1; UPDATE club.member SET name = 'kim2' WHERE id = 1",
			"[1 kim2 1 1] [9 kim 2 0]",
		},
		"deleted": {takeName, "DELETE FROM club.member WHERE name = 'kim'", "[9 kim 2 0]"},
		"moved":   {"DELETE FROM club.team WHERE id = 1", "UPDATE club.member SET team = 2 WHERE id = 1", "[1 kim 2 0]"},
	} {
		t.Run(name, func(t *testing.T) {
			db := open(t, "", aergo.Options{})
			check(db.Migrate(ctx, files("club.sql", clubSource)))
			exec(db, "INSERT INTO club.team VALUES (1), (2)")
			trial := must(db.Branch(ctx, "trial"))
			exec(trial, "INSERT INTO club.member VALUES (1, 'kim', 1, 0)")
			exec(db, c.target)
			wantError(t, errorOf(db.Merge(ctx, "trial", nil)), aergo.ErrConflict)

			for statement := range strings.SplitSeq(c.corrections, ";") {
				exec(trial, statement)
			}
			must(db.Merge(ctx, "trial", nil))
			must(trial.Merge(ctx, "main", nil))
			for _, side := range []*aergo.DB{db, trial} {
				if got := tableOf(side, "club.member"); got != c.want {
					t.Errorf("%s has %s, want %s", side.BranchName(), got, c.want)
				}
			}
		})
	}
}

func TestAWaitingRowIsNotBlockedByAValueThatItNoLongerHas(t *testing.T) {
	o := newOffice(t)
	exec(o.DB, "CREATE UNIQUE INDEX shop.one_price ON item (price)")
	van := o.van(nil)
	exec(van, "INSERT INTO shop.item VALUES ('salt', 1, 1, NULL)")
	exec(van, "UPDATE shop.item SET price = 1.50 WHERE sku = 'salt'")
	exec(o.DB, "UPDATE shop.item SET price = 1 WHERE sku = 'tea'")

	must(van.Sync(ctx))
	wantValue(t, o.SQL(), "1.50", "SELECT price FROM shop.item WHERE sku = 'salt'")
	o.wantSame(van)
}
