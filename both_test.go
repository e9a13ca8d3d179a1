package aergo_test

import (
	"database/sql"
	"fmt"
	"testing"

	aergo "github.com/aergo-git/aergo-git"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// tagKeys has the ways in which applications declare the key of a tag, each with the SQL for a new key.
var tagKeys = map[string][2]string{
	"ranges":  {"INTEGER PRIMARY KEY AUTOINCREMENT", "NULL"},
	"numbers": {"INTEGER PRIMARY KEY", "NULL"},
	"random":  {"TEXT PRIMARY KEY", "hex(randomblob(8))"},
}

const notesByTag = "SELECT group_concat(body || ':' || name || ':' || made, ' ' ORDER BY body) FROM note JOIN tag ON tag.id = note.tag"

func createTags(db *sql.DB, key string) {
	must(db.Exec(fmt.Sprintf("CREATE TABLE tag (id %s, name TEXT UNIQUE, made TEXT); CREATE TABLE note (body TEXT PRIMARY KEY, tag REFERENCES tag)", key)))
}

func addTag(db *sql.DB, newKey, name, made string) {
	must(db.Exec("INSERT INTO tag VALUES ("+newKey+", ?, ?)", name, made))
}

func tagNote(db *sql.DB, body, tag string) {
	must(db.Exec("INSERT INTO note SELECT ?, id FROM tag WHERE name = ?", body, tag))
}

// keepBothOrTheirs gives up all of its own side that KeepBoth does not save.
func keepBothOrTheirs(c aergo.Conflict) aergo.Choice {
	if c.CanKeepBoth {
		return c.KeepBoth()
	}
	return c.TakeTheirs()
}

func TestTwoDevicesCreateOneTag(t *testing.T) {
	tier.Slow(t)
	for name, key := range tagKeys {
		t.Run(name, func(t *testing.T) {
			o := newOffice(t)
			office := o.Database("app", "foreign_keys = ON")
			createTags(office, key[0])
			resolve := keepBothOrTheirs
			van := o.editor(func(c aergo.Conflict) aergo.Choice { return resolve(c) })
			device := van.Database("app", "foreign_keys = ON")

			addTag(office, key[1], "home", "May")
			tagNote(office, "milk", "home")
			addTag(device, key[1], "work", "June")
			addTag(device, key[1], "home", "June")
			tagNote(device, "paint", "home")
			tagNote(device, "mail", "work")
			must(van.Sync(ctx))
			wantValue(t, office, "mail:work:June milk:home:May paint:home:May", notesByTag)

			resolve = expectNoConflict(t)
			tagNote(office, "eggs", "home")
			tagNote(device, "nails", "home")
			must(device.Exec("UPDATE tag SET name = 'house' WHERE name = 'home'"))
			must(van.Sync(ctx))
			for _, db := range []*sql.DB{office, device} {
				wantValue(t, db, "eggs:house:May mail:work:June milk:house:May nails:house:May paint:house:May", notesByTag)
			}
		})
	}
}

func TestABranchGoesOnAfterItsTagWasJoined(t *testing.T) {
	tier.Slow(t)
	for name, key := range tagKeys {
		for _, first := range []string{"into main", "back"} {
			t.Run(name+", "+first, func(t *testing.T) {
				db := newShop(t)
				main := db.Database("app", "foreign_keys = ON")
				createTags(main, key[0])
				trial := must(db.Branch(ctx, "trial"))
				branch := trial.Database("app", "foreign_keys = ON")

				addTag(main, key[1], "home", "May")
				tagNote(main, "milk", "home")
				addTag(branch, key[1], "home", "June")
				tagNote(branch, "paint", "home")
				must(db.Merge(ctx, "trial", keepBothOrTheirs))
				wantValue(t, main, "milk:home:June paint:home:June", notesByTag)

				must(main.Exec("UPDATE tag SET name = 'house'"))
				tagNote(branch, "nails", "home")
				must(branch.Exec("UPDATE tag SET made = 'July'"))
				if first == "back" {
					must(trial.Merge(ctx, "main", expectNoConflict(t)))
				}
				must(db.Merge(ctx, "trial", expectNoConflict(t)))
				must(trial.Merge(ctx, "main", expectNoConflict(t)))
				for _, side := range []*sql.DB{main, branch} {
					wantValue(t, side, "milk:house:July nails:house:July paint:house:July", notesByTag)
				}
			})
		}
	}
}
