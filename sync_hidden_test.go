package aergo_test

import (
	"net/http"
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
