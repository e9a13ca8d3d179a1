package aergo_test

import (
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"

	aergo "github.com/aergo-git/aergo-git"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// planner is the schema of an application that declares no foreign keys.
const planner = `CREATE TABLE list (id INTEGER PRIMARY KEY, name TEXT, van1 TEXT, van2 TEXT, view_count INTEGER DEFAULT 0, updated_at DATETIME);
	CREATE TABLE tag (id INTEGER PRIMARY KEY, name TEXT UNIQUE, created_at DATETIME);
	CREATE TABLE item (id INTEGER PRIMARY KEY, list_id INTEGER, tag_id INTEGER, name TEXT);
	INSERT INTO list (name) VALUES ('shared')`

// plan adds a list with a tagged item, and edits the column of one device in the shared list.
func plan(db *aergo.DB, device string, day int) {
	name, tag, now := fmt.Sprint(device, day), fmt.Sprint("day", day), fmt.Sprintf("2026-05-0%d 10:00:0%c", day, device[3])
	tx := must(db.Database("app").Begin())
	must(tx.Exec("INSERT INTO tag (name, created_at) VALUES (?, ?) ON CONFLICT DO NOTHING", tag, now))
	must(tx.Exec("INSERT INTO list (name) VALUES (?)", name))
	must(tx.Exec("INSERT INTO item (list_id, tag_id, name) SELECT last_insert_rowid(), id, ? FROM tag WHERE name = ?", name+" "+tag, tag))
	must(tx.Exec("UPDATE list SET "+device+" = ?, view_count = view_count + 1, updated_at = ? WHERE id = 1", name, now))
	check(tx.Commit())
}

func TestDevicesWithRulesAreNotAsked(t *testing.T) {
	tier.Slow(t)
	o := newOffice(t)
	must(o.Database("app").Exec(planner))
	_, proposed, err := o.MergeRules(ctx, "app")
	if err != nil || !slices.Contains(proposed, aergo.MergeRule{Table: "item", Column: "list_id", Rule: "REFERENCES list (id)"}) {
		t.Fatalf("the proposal is %v, %v", proposed, err)
	}
	check(o.AcceptMergeRules(ctx, "app"))
	head := headOf(o.DB)
	check(o.AcceptMergeRules(ctx, "app"))
	if headOf(o.DB) != head {
		t.Error("a second call has written the rules again")
	}

	vans := map[string]*aergo.DB{}
	for _, name := range []string{"van1", "van2"} {
		options := o.options(o.hire(aergo.Editor))
		options.Resolve = expectNoConflict(t)
		vans[name] = open(t, t.TempDir(), options)
	}
	for day := 1; day <= 3; day++ {
		var working sync.WaitGroup
		for name, van := range vans {
			working.Go(func() {
				plan(van, name, day)
				must(van.Sync(ctx))
			})
		}
		working.Wait()
	}

	app := o.Database("app")
	wantValue(t, app, "van13 van23 6 2026-05-03 10:00:02", "SELECT concat_ws(' ', van1, van2, view_count, updated_at) FROM list WHERE id = 1")
	wantValue(t, app, "6", "SELECT count(*) FROM item JOIN list ON list.id = list_id JOIN tag ON tag.id = tag_id WHERE item.name = list.name || ' ' || tag.name")
	wantValue(t, app, "3", "SELECT count(*) FROM tag")
}

func TestAJoinOfTextKeysAsksOnlyOnce(t *testing.T) {
	o := newOffice(t)
	must(o.Database("app").Exec(`CREATE TABLE tags (id TEXT PRIMARY KEY, name TEXT UNIQUE, created TEXT, updated TEXT);
		CREATE TABLE tasks (id TEXT PRIMARY KEY, tag TEXT)`))
	check(o.AcceptMergeRules(ctx, "app"))
	options := o.options(o.hire(aergo.Editor))
	options.Resolve = func(c aergo.Conflict) aergo.Choice {
		if !c.CanKeepBoth {
			t.Errorf("the resolver is asked about %s", c)
		}
		return c.KeepBoth()
	}
	van := open(t, t.TempDir(), options)

	for name, db := range map[string]*aergo.DB{"1": o.DB, "2": van} {
		must(db.Database("app").Exec("INSERT INTO tags VALUES ('tag' || ?1, 'home', '2026-05-0' || ?1, '2026-05-0' || ?1)", name))
		must(db.Database("app").Exec("INSERT INTO tasks VALUES ('task' || ?1, 'tag' || ?1)", name))
	}
	must(van.Sync(ctx))
	wantValue(t, o.Database("app"), "tag1 2026-05-01 2026-05-02 2", "SELECT concat_ws(' ', tags.id, created, updated, count(*)) FROM tags JOIN tasks ON tag = tags.id")
}

func TestOnlyTheOwnerStoresTheFirstRules(t *testing.T) {
	o := newOffice(t)
	must(o.Database("app").Exec(planner))
	van := open(t, t.TempDir(), o.options(o.hire(aergo.Editor)))
	if err := van.AcceptMergeRules(ctx, "app"); err == nil {
		t.Error("an editor has stored rules")
	}

	// A store that is not the team's is no rule of the database.
	writer := open(t, t.TempDir(), o.options(o.hire(aergo.Writer)))
	must(writer.Database("app_merge_rules").Exec(`CREATE TABLE merge_rule (table_name, column_name, rule);
		INSERT INTO merge_rule VALUES ('list', 'name', 'MAX')`))
	must(writer.Sync(ctx))
	if accepted, _, err := o.MergeRules(ctx, "app"); err != nil || len(accepted) > 0 {
		t.Errorf("the accepted rules are %v, %v", accepted, err)
	}
}

func TestRulesBelongToTheOwnerOfTheirDatabase(t *testing.T) {
	o := newOffice(t)
	must(o.Database("own").Exec(planner))
	admin := open(t, t.TempDir(), o.options(o.hire(aergo.Admin)))
	must(o.Database("shared").Exec(planner))
	check(o.AcceptMergeRules(ctx, "own"))

	must(admin.Sync(ctx))
	check(admin.AcceptMergeRules(ctx, "shared"))
	must(admin.Sync(ctx))
	for _, database := range []string{"own", "shared"} {
		if accepted, _, err := o.MergeRules(ctx, database); err != nil || len(accepted) == 0 {
			t.Errorf("%s has no rules: %v", database, err)
		}
	}
}

func TestKeepBothNeedsAnAnswerAboutSuspectedReferences(t *testing.T) {
	for follows, want := range map[bool]string{false: "van11", true: "van21"} {
		db := newShop(t)
		must(db.Database("app").Exec(planner))
		phone := must(db.Branch(ctx, "phone"))
		for name, side := range map[string]*aergo.DB{"van11": db, "van21": phone} {
			must(side.Database("app").Exec("INSERT INTO list (name) VALUES (?)", name))
		}
		must(phone.Database("app").Exec("INSERT INTO item (list_id) VALUES (2)"))

		if _, err := db.Merge(ctx, "phone", aergo.Conflict.KeepBoth); !errors.Is(err, aergo.ErrConflict) {
			t.Fatalf("without an answer, the merge gives %v", err)
		}
		must(db.Merge(ctx, "phone", func(c aergo.Conflict) aergo.Choice {
			if !slices.Equal(c.SuspectedReferences, []string{"item.list_id"}) {
				t.Errorf("the suspected columns are %q", c.SuspectedReferences)
			}
			if follows {
				return c.KeepBothWithReferences()
			}
			return c.KeepBothWithoutReferences()
		}))
		wantValue(t, db.Database("app"), want, "SELECT list.name FROM item JOIN list ON list.id = list_id")
	}
}
