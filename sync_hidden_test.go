package aergo_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	aergo "github.com/aergo-git/aergo-git"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sync"
)

// An undecided conflict hides a commit that has counted a visit. The next commit counts from the old value, so the two collide.
// One Sync delivers the first commit, and the next one has a conflict for the second.
func TestAWriteThatCollidesWithAHiddenOneIsAConflict(t *testing.T) {
	const count = "UPDATE total SET n = n + 1"
	const visit = "INSERT INTO visit (note) VALUES ('van')"
	for name, c := range map[string]struct {
		before, after []string
		want          string
	}{
		"alone":               {[]string{visit, count}, []string{count}, "2"},
		"after a visible one": {[]string{count, visit, count}, []string{count}, "3"},
		"by another amount":   {[]string{count, visit, count}, []string{"UPDATE total SET n = n + 10"}, "12"},
		"twice":               {[]string{count, visit, count}, []string{count, count}, "4"},
		"after another write": {[]string{visit, count}, []string{"INSERT INTO visit (note) VALUES ('later')", count}, "2"},
	} {
		t.Run(name, func(t *testing.T) {
			o, resolve := newOffice(t), decideNothing
			must(o.Database("crm").Exec(`CREATE TABLE visit (id INTEGER PRIMARY KEY, note);
				CREATE TABLE total (id INTEGER PRIMARY KEY, n INTEGER); INSERT INTO total VALUES (1, 0)`))
			van := o.editor(func(c aergo.Conflict) aergo.Choice { return resolve(c) })
			must(o.Database("crm").Exec("INSERT INTO visit (note) VALUES ('office')"))
			for _, statement := range c.before {
				must(van.Database("crm").Exec(statement))
			}
			wantError(t, errorOf(van.Sync(ctx)), aergo.ErrConflict)
			for _, statement := range c.after {
				must(van.Database("crm").Exec(statement))
			}

			resolve = func(c aergo.Conflict) aergo.Choice {
				if c.CanKeepBoth {
					return c.KeepBoth()
				}
				return c.Set(c.Theirs["n"].(int64) + c.Ours["n"].(int64) - c.Base["n"].(int64))
			}
			if synced, err := van.Sync(ctx); err == nil || synced.Waiting == 0 {
				t.Fatalf("the colliding write does not stay: %+v, %v", synced, err)
			}
			if _, err := van.Sync(ctx); err != nil {
				t.Fatal(err)
			}
			wantValue(t, o.Database("crm"), c.want, "SELECT n FROM total")
			o.wantSame(van)
		})
	}
}

// An undecided conflict about its number hides a to-do, so the deletion of its visit does not cascade.
func TestADeletionDoesNotLeaveAHiddenChildBehind(t *testing.T) {
	for name, c := range map[string]struct{ before, meanwhile string }{
		"of a delivered parent": {"SELECT 1", "SELECT 1"},
		"of a waiting parent":   {"DELETE FROM visit WHERE id = 'b'; INSERT INTO visit VALUES ('b', 'again')", "SELECT 1"},
		"with a newer conflict": {"SELECT 1", "INSERT INTO todo (visit) VALUES ('a')"},
	} {
		t.Run(name, func(t *testing.T) {
			o, resolve := newOffice(t), decideNothing
			office := o.Database("crm", "foreign_keys = ON")
			must(office.Exec(`CREATE TABLE visit (id TEXT PRIMARY KEY, note); INSERT INTO visit VALUES ('a', ''), ('b', '');
				CREATE TABLE todo (id INTEGER PRIMARY KEY, visit REFERENCES visit (id) ON DELETE CASCADE)`))
			van := o.editor(func(c aergo.Conflict) aergo.Choice { return resolve(c) })
			crm := van.Database("crm", "foreign_keys = ON")
			must(office.Exec("INSERT INTO todo (visit) VALUES ('a')"))
			must(crm.Exec(c.before))
			must(crm.Exec("INSERT INTO todo (visit) VALUES ('b')"))
			wantError(t, errorOf(van.Sync(ctx)), aergo.ErrConflict)
			must(crm.Exec("DELETE FROM visit WHERE id = 'b'"))
			must(crm.Exec("UPDATE visit SET note = 'later' WHERE id = 'a'"))
			must(office.Exec(c.meanwhile))

			resolve = aergo.Conflict.KeepBoth
			synced, err := van.Sync(ctx)
			wantError(t, err, aergo.ErrConflict)
			if got := fmt.Sprint(synced.Conflicts); !strings.Contains(got, "a row of todo breaks its foreign key") {
				t.Fatalf("the conflicts are %s", got)
			}

			resolve = keepBothOr(aergo.Conflict.TakeTheirs)
			if leftOut := must(van.Sync(ctx)).LeftOut; len(leftOut) != 1 || !strings.Contains(leftOut[0], "deleted (id='b'") {
				t.Errorf("left out: %q", leftOut)
			}
			wantValue(t, office, "1", "SELECT count(*) FROM todo JOIN visit ON visit.id = visit WHERE visit = 'b'")
			wantValue(t, office, "later", "SELECT note FROM visit WHERE id = 'a'")
			o.wantSame(van)
		})
	}
}

func keepBothOr(other func(aergo.Conflict) aergo.Choice) func(aergo.Conflict) aergo.Choice {
	return func(c aergo.Conflict) aergo.Choice {
		if c.CanKeepBoth {
			return c.KeepBoth()
		}
		return other(c)
	}
}

// A conflict hides the van's status. Its next write changes the status of the office and a waiting visit, and no block has both.
func TestAWriteOnAVersionThatNoBlockHasIsAConflict(t *testing.T) {
	for want, side := range map[string]func(aergo.Conflict) aergo.Choice{
		"later,done,Ulm": aergo.Conflict.TakeOurs,
		"van,new,Ulm":    aergo.Conflict.TakeTheirs,
	} {
		t.Run(want, func(t *testing.T) {
			o, resolve := newOffice(t), decideNothing
			must(o.Database("crm").Exec(`CREATE TABLE visit (id INTEGER PRIMARY KEY, note, place);
				CREATE TABLE tour (id INTEGER PRIMARY KEY, status); INSERT INTO tour VALUES (1, 'old')`))
			van := o.editor(func(c aergo.Conflict) aergo.Choice { return resolve(c) })
			crm := van.Database("crm")
			must(o.Database("crm").Exec("UPDATE tour SET status = 'office'"))
			must(crm.Exec("UPDATE tour SET status = 'van'"))
			must(crm.Exec("INSERT INTO visit (note) VALUES ('new')"))
			wantError(t, errorOf(van.Sync(ctx)), aergo.ErrConflict)
			must(crm.Exec("BEGIN; UPDATE tour SET status = 'later'; UPDATE visit SET note = 'done'; COMMIT"))
			must(crm.Exec("UPDATE visit SET place = 'Ulm'"))

			resolve = func(c aergo.Conflict) aergo.Choice {
				if len(c.Writes) == 1 && strings.Contains(c.Writes[0], "later") {
					return side(c)
				}
				return c.TakeOurs()
			}
			if synced, err := van.Sync(ctx); err == nil || synced.Waiting == 0 {
				t.Fatalf("the colliding write does not stay: %+v, %v", synced, err)
			}
			must(van.Sync(ctx))
			wantValue(t, o.Database("crm"), want, "SELECT status || ',' || note || ',' || place FROM tour, visit")
			o.wantSame(van)
		})
	}
}

// The second visit is counted while a conflict hides the first count, and the third one after the choice. The next conflict joins all
// commits but the second one, which must not overtake them.
func TestAWriteThatMissedAHiddenOneStaysBehindJoinedCommits(t *testing.T) {
	const count = "UPDATE total SET n = n + 1"
	o, resolve := newOffice(t), decideNothing
	office := o.Database("crm")
	must(office.Exec(`CREATE TABLE visit (id INTEGER PRIMARY KEY, note); CREATE TABLE log (line TEXT PRIMARY KEY);
		CREATE TABLE total (id INTEGER PRIMARY KEY, n INTEGER); INSERT INTO total VALUES (1, 0)`))
	van := o.editor(func(c aergo.Conflict) aergo.Choice { return resolve(c) })
	crm := van.Database("crm")
	must(office.Exec("INSERT INTO visit (note) VALUES ('office')"))
	for _, statement := range []string{"INSERT INTO log VALUES ('start')", "INSERT INTO visit (note) VALUES ('van')", count} {
		must(crm.Exec(statement))
	}
	wantError(t, errorOf(van.Sync(ctx)), aergo.ErrConflict)
	must(crm.Exec(count))

	resolve = func(c aergo.Conflict) aergo.Choice {
		o.isDown.Store(true)
		return c.KeepBoth()
	}
	wantError(t, errorOf(van.Sync(ctx)), aergo.ErrNetwork)
	must(crm.Exec(count))
	must(office.Exec("INSERT INTO visit (note) VALUES ('office')"))

	resolve = func(c aergo.Conflict) aergo.Choice {
		if c.CanKeepBoth {
			return c.KeepBoth()
		}
		return c.Set(c.Theirs["n"].(int64) + c.Ours["n"].(int64) - c.Base["n"].(int64))
	}
	o.isDown.Store(false)
	if synced, err := van.Sync(ctx); err == nil || synced.Waiting != 1 {
		t.Fatalf("only the colliding write should stay: %+v, %v", synced, err)
	}
	must(van.Sync(ctx))
	wantValue(t, office, "3", "SELECT n FROM total")
}

// A fetch alone leaves the clone as a crash in the middle of a Sync does.
func TestAnOfflineSyncMergesWritesThatAnEarlierFetchHasHidden(t *testing.T) {
	o := newOffice(t)
	must(o.Database("crm").Exec("CREATE TABLE visit (id INTEGER PRIMARY KEY, note)"))
	van := o.editor(aergo.Conflict.KeepBoth)
	must(o.Database("crm").Exec("INSERT INTO visit (note) VALUES ('office')"))
	must(van.Database("crm").Exec("INSERT INTO visit (note) VALUES ('van')"))
	remote := &sync.Client{Address: must(sync.ParseAddress(o.address)), Key: van.Key(), HTTP: &http.Client{Transport: o}}
	must(van.Repository().Fetch(ctx, remote, repo.FetchOptions{}))
	wantValue(t, van.Database("crm"), "office", "SELECT group_concat(note) FROM visit")

	o.isDown.Store(true)
	wantError(t, errorOf(van.Sync(ctx)), aergo.ErrNetwork)
	wantValue(t, van.Database("crm"), "office,van", "SELECT group_concat(note) FROM visit")
}
