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

const musicSource = `DIALECT 2;
CREATE TABLE artist (id INTEGER PRIMARY KEY, name TEXT, born INTEGER);
CREATE UNIQUE INDEX artist_name ON artist (name);
CREATE TABLE album (title TEXT PRIMARY KEY, artist INTEGER REFERENCES artist (id));
MERGE RULE ON artist (born) BY MAX;
ROLE (clerk) MAY WRITE;`

const albumsByArtist = "SELECT group_concat(title || ':' || id || ':' || name || ':' || born, ' ' ORDER BY title) FROM music.album JOIN music.artist ON id = artist"

func TestASyncKeepsBothRowsOfAContract(t *testing.T) {
	tier.Slow(t)
	for name, c := range map[string]struct{ artist, want string }{
		"one number":       {"276, 'Bach', 1685", "Arrival:276:Abba:1972 Fugues:277:Bach:1685"},
		"one name":         {"300, 'Abba', 1973", "Arrival:276:Abba:1973 Fugues:276:Abba:1973"},
		"both of them too": {"276, 'Abba', 1971", "Arrival:276:Abba:1972 Fugues:276:Abba:1972"},
	} {
		t.Run(name, func(t *testing.T) {
			o := newOffice(t)
			check(o.Migrate(ctx, files("music.sql", musicSource)))
			options := o.options(o.hire(aergo.Writer, "music.clerk"))
			options.Resolve = aergo.Conflict.KeepBoth
			van := open(t, "", options)

			exec(o.DB, "INSERT INTO music.artist VALUES (276, 'Abba', 1972)")
			exec(o.DB, "INSERT INTO music.album VALUES ('Arrival', 276)")
			exec(van, "INSERT INTO music.artist VALUES ("+c.artist+")")
			exec(van, "INSERT INTO music.album SELECT 'Fugues', id FROM music.artist")
			must(van.Sync(ctx))
			wantValue(t, o.SQL(), c.want, albumsByArtist)

			must(van.Sync(ctx))
			wantValue(t, van.SQL(), c.want, albumsByArtist)
		})
	}
}

// Both tables count in the range of the branch, so sqlite_sequence remembers for the deleted note the number that the joined tag loses.
func TestTheCounterOfSQLiteIsNoReferenceToAJoinedRow(t *testing.T) {
	db := newShop(t)
	app := db.Database("app", "foreign_keys = ON")
	must(app.Exec(`CREATE TABLE tag (id INTEGER PRIMARY KEY AUTOINCREMENT, name TEXT UNIQUE);
		CREATE TABLE note (id INTEGER PRIMARY KEY AUTOINCREMENT, tag INTEGER REFERENCES tag)`))
	draft := must(db.Branch(ctx, "draft")).Database("app", "foreign_keys = ON")
	for _, side := range []*sql.DB{app, draft} {
		must(side.Exec("INSERT INTO tag (name) VALUES ('home'); INSERT INTO note (tag) SELECT id FROM tag"))
	}
	must(draft.Exec("DELETE FROM note"))

	must(db.Merge(ctx, "draft", aergo.Conflict.KeepBoth))
	wantValue(t, app, "home", "SELECT group_concat(name) FROM tag JOIN note ON note.tag = tag.id")
}
