package aergo_test

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	aergo "github.com/aergo-git/aergo-git"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/keys"
)

// A backedUpOffice is an office in a folder. It keeps its address when it starts again from a backup.
type backedUpOffice struct {
	*office
	dir, backup string
	handler     atomic.Value
}

func newBackedUpOffice(t *testing.T) *backedUpOffice {
	o := &backedUpOffice{office: &office{t: t}, dir: t.TempDir()}
	o.serve(aergo.Options{Key: must(keys.New(nil))})
	check(o.Migrate(ctx, files("shop.sql", shopSource)))
	exec(o.DB, "INSERT INTO shop.item VALUES ('tea', 4.00, 10, NULL)")

	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { o.handler.Load().(http.Handler).ServeHTTP(w, r) }))
	t.Cleanup(server.Close)
	o.address = server.URL + "/ledger"
	return o
}

func (o *backedUpOffice) serve(options aergo.Options) {
	o.DB = open(o.t, o.dir, options)
	o.handler.Store(o.Handler())
}

func (o *backedUpOffice) backUp() {
	check(o.Close())
	o.backup = filepath.Join(o.t.TempDir(), "backup")
	check(os.CopyFS(o.backup, os.DirFS(o.dir)))
	o.serve(aergo.Options{Key: o.Key()})
}

func (o *backedUpOffice) restore() {
	check(o.Close())
	o.dir = o.backup
	o.serve(aergo.Options{Key: o.Key()})
}

func wantHint(t *testing.T, err error, want string) {
	t.Helper()
	if hint := aergo.Hint(err); !strings.Contains(hint, want) {
		t.Errorf("the error %q has the hint %q, want one with %q", err, hint, want)
	}
}

func TestAVanGivesARestoredOfficeItsBlocksBack(t *testing.T) {
	o := newBackedUpOffice(t)
	van := o.van(nil)
	o.backUp()
	exec(van, "CALL shop.sell('tea', 1)")
	must(van.Sync(ctx))

	o.restore()
	wantCounts(t, must(van.Sync(ctx)), "0 delivered, 0 refused, 0 waiting, 0 conflicts")
	wantTea(t, o.DB, "stock", "9")
	wantHint(t, errorOf(o.SQL().Exec("CALL shop.sell('tea', 1)")), "DB.Resume")

	exec(van, "CALL shop.sell('tea', 2)")
	synced, err := van.Sync(ctx)
	wantHint(t, err, "The remote was restored")
	wantCounts(t, synced, "0 delivered, 0 refused, 1 waiting, 0 conflicts")

	check(o.Resume(ctx))
	must(van.Sync(ctx))
	wantTea(t, o.DB, "stock", "7")
	o.wantSame(van)
}

// The backup has heads that nobody has fetched, so the restored office publishes them under numbers that it has used already.
func TestLostBlocksGoBackBeforeNewWrites(t *testing.T) {
	o := newBackedUpOffice(t)
	sell := func() {
		exec(o.DB, "CALL shop.sell('tea', 1)")
		exec(must(o.Branch(ctx, "season")), "CALL shop.sell('tea', 2)")
	}
	van := o.van(nil)
	sell()
	o.backUp()
	sell()
	must(van.Sync(ctx))

	o.restore()
	check(o.Resume(ctx))
	exec(van, "CALL shop.sell('tea', 3)")
	wantCounts(t, must(van.Sync(ctx)), "1 delivered, 0 refused, 0 waiting, 0 conflicts")
	sell()
	must(van.Sync(ctx))
	wantTea(t, van, "stock", "4")
	wantTea(t, must(van.Branch(ctx, "season")), "stock", "3")
	o.wantSame(van)
}

func TestNothingIsDeliveredToAnotherHistory(t *testing.T) {
	o := newBackedUpOffice(t)
	van := o.van(nil)
	o.backUp()
	exec(van, "CALL shop.sell('tea', 1)")
	must(van.Sync(ctx))

	o.restore()
	check(o.Resume(ctx))
	exec(o.DB, "CALL shop.sell('tea', 2)")
	exec(van, "CALL shop.sell('tea', 4)")
	synced, err := van.Sync(ctx)
	if !errors.Is(err, aergo.ErrConflict) || errors.Is(err, aergo.ErrNetwork) {
		t.Errorf("got the error %v", err)
	}
	wantCounts(t, synced, "0 delivered, 0 refused, 1 waiting, 0 conflicts")
	if fmt.Sprint(synced.Unsent) != "[main]" {
		t.Errorf("unsent: %q", synced.Unsent)
	}
	wantTea(t, o.DB, "stock", "8")
}

// The office's record of rights is longer than the one that it has lost, so the van drops the lost block and sends its sale again.
func TestAVanFollowsAnOfficeThatHasGrantedTheRoleAgain(t *testing.T) {
	o := newBackedUpOffice(t)
	o.backUp()
	van := o.van(nil)
	exec(van, "CALL shop.sell('tea', 1)")
	must(van.Sync(ctx))
	exec(van, "CALL shop.sell('tea', 2)")

	o.restore()
	check(o.Resume(ctx))
	o.hire(aergo.Reader)
	check(o.Grant(ctx, keys.PublicLine(van.Key(), ""), aergo.Writer))
	exec(o.DB, "CALL shop.sell('tea', 4)")
	wantError(t, errorOf(van.Sync(ctx)), aergo.ErrConflict)
	o.keepOwnRights()
	must(van.Sync(ctx))
	wantTea(t, o.DB, "stock", "3")
	o.wantSame(van)
}

// keepOwnRights chooses the office's history of the directory.
func (o *backedUpOffice) keepOwnRights() {
	state := must(o.Repository().Ledger().DD().Head())
	check(o.Repository().Change(ctx, o.Key(), dd.SetProducer{Account: state.Producer(), After: state.Block().ID}))
}

func TestALostHistoryUndoesNeitherARevocationNorANewerValue(t *testing.T) {
	o := newBackedUpOffice(t)
	van, leaver := o.van(nil), o.van(nil)
	o.backUp()
	for range 5 { // the lost history is the longer one
		o.hire(aergo.Reader)
	}
	exec(van, "UPDATE shop.item SET stock = 1")
	exec(van, "UPDATE shop.item SET price = 5.00")
	must(van.Sync(ctx))

	o.restore()
	check(o.Resume(ctx))
	check(o.Revoke(ctx, keys.PublicLine(leaver.Key(), ""), aergo.Reader))
	exec(o.DB, "UPDATE shop.item SET stock = 2")
	for range 2 {
		wantError(t, errorOf(van.Sync(ctx)), aergo.ErrConflict)
	}

	o.keepOwnRights()
	synced, err := van.Sync(ctx)
	if len(synced.Refused) != 1 {
		t.Fatalf("the result is %+v, and the error %v; want one refusal", synced, err)
	}
	check(van.Discard(ctx, synced.Refused[0].ID))
	must(van.Sync(ctx))
	wantTea(t, o.DB, "stock", "2")
	wantTea(t, o.DB, "price", "5.00")
	wantError(t, errorOf(leaver.Sync(ctx)), aergo.ErrDenied)
}

func TestAVanGivesBranchesBackThatNobodyHadFetchedAtTheBackup(t *testing.T) {
	o := newBackedUpOffice(t)
	van := o.van(nil)
	older := must(o.Branch(ctx, "older"))
	exec(older, "CALL shop.sell('tea', 1)")
	o.backUp()
	exec(must(o.Branch(ctx, "older")), "CALL shop.sell('tea', 2)")
	exec(must(o.Branch(ctx, "newer")), "CALL shop.sell('tea', 4)")
	must(van.Sync(ctx))

	o.restore()
	must(van.Sync(ctx))
	check(o.Resume(ctx))
	wantTea(t, must(o.Branch(ctx, "older")), "stock", "7")
	exec(must(o.Branch(ctx, "newer")), "CALL shop.sell('tea', 1)")
	must(van.Sync(ctx))
	wantTea(t, must(van.Branch(ctx, "newer")), "stock", "5")
}

func TestAVanSavesABranchThatTheOfficeHasLost(t *testing.T) {
	o := newBackedUpOffice(t)
	van := o.van(nil)
	o.backUp()
	exec(must(o.Branch(ctx, "season")), "CALL shop.sell('tea', 1)")
	must(van.Sync(ctx))

	o.restore()
	check(o.Resume(ctx))
	if unsent := must(van.Sync(ctx)).Unsent; fmt.Sprint(unsent) != "[season]" {
		t.Errorf("unsent: %q", unsent)
	}
	saved := must(must(van.Branch(ctx, "season")).Branch(ctx, "saved"))
	if unsent := must(saved.Sync(ctx)).Unsent; len(unsent) > 0 {
		t.Errorf("unsent: %q", unsent)
	}
	must(o.Merge(ctx, "saved", nil))
	wantTea(t, o.DB, "stock", "9")
}

func TestAVanFromABackupDeliversNoRestatedWriteAgain(t *testing.T) {
	o, folder, backup := newOffice(t), t.TempDir(), filepath.Join(t.TempDir(), "backup")
	must(o.Database("site").Exec("CREATE TABLE post (id INTEGER PRIMARY KEY, title)"))
	options := o.options(o.hire(aergo.Editor, "shop.clerk"))
	options.Resolve = aergo.Conflict.KeepBoth
	van := must(aergo.Open(ctx, folder, options))
	exec(van, "UPDATE shop.item SET stock = stock + 100 WHERE sku = 'tea'")
	must(van.Database("site").Exec("INSERT INTO post (title) VALUES ('van')"))
	check(van.Close())
	check(os.CopyFS(backup, os.DirFS(folder)))

	rename := strings.NewReplacer("(stock >= 0)", "(units >= 0) STORED AS stock", "stock", "units")
	check(o.Migrate(ctx, files("shop.sql", rename.Replace(shopSource))))
	must(o.Database("site").Exec("INSERT INTO post (title) VALUES ('office')"))
	for _, dir := range []string{folder, backup} {
		synced, err := open(t, dir, options).Sync(ctx)
		if err != nil || synced.Waiting > 0 {
			t.Fatalf("the result is %+v, and the error %v", synced, err)
		}
		wantTea(t, o.DB, "units", "110")
		wantValue(t, o.Database("site"), "office,van", "SELECT group_concat(title) FROM post")
	}
}

func TestAVanFromABackupDeliversNoJoinedCommitAgain(t *testing.T) {
	for _, inBackup := range []int{1, 2} {
		o := newOffice(t)
		must(o.Database("tour").Exec("CREATE TABLE visit (id INTEGER PRIMARY KEY, place)"))
		options := o.options(o.hire(aergo.Editor))
		options.Resolve = aergo.Conflict.KeepBoth
		folder, backup := filepath.Join(t.TempDir(), "van"), filepath.Join(t.TempDir(), "van")
		for i, write := range []string{"INSERT INTO visit (place) VALUES ('Peru')", "INSERT INTO visit VALUES (10, 'Cuba')"} {
			van := open(t, folder, options)
			must(van.Database("tour").Exec(write))
			check(van.Close())
			if i+1 == inBackup {
				check(os.CopyFS(backup, os.DirFS(folder)))
			}
		}
		must(o.Database("tour").Exec("INSERT INTO visit (place) VALUES ('Italy')"))
		must(open(t, folder, options).Sync(ctx))

		restored := open(t, backup, options)
		wantCounts(t, must(restored.Sync(ctx)), "0 delivered, 0 refused, 0 waiting, 0 conflicts")
		wantValue(t, o.Database("tour"), "Italy,Cuba,Peru", "SELECT group_concat(place) FROM visit")
		o.wantSame(restored)
	}
}

func TestAVanFromABackupDoesNotWriteToTheOldNumberOfItsRow(t *testing.T) {
	o, folder, backup := newOffice(t), t.TempDir(), filepath.Join(t.TempDir(), "backup")
	must(o.Database("tour").Exec("CREATE TABLE visit (id INTEGER PRIMARY KEY, place, days)"))
	options := o.options(o.hire(aergo.Editor))
	options.Resolve = aergo.Conflict.KeepBoth
	van := open(t, folder, options)
	must(van.Database("tour").Exec("INSERT INTO visit (place) VALUES ('Peru')"))
	check(van.Close())
	check(os.CopyFS(backup, os.DirFS(folder)))
	must(o.Database("tour").Exec("INSERT INTO visit (place) VALUES ('Italy')"))
	must(open(t, folder, options).Sync(ctx))

	const edit = "UPDATE visit SET days = 5 WHERE place = 'Peru'"
	restored := open(t, backup, options)
	must(restored.Database("tour").Exec(edit))
	synced, err := restored.Sync(ctx)
	if err == nil || len(synced.Refused) != 1 {
		t.Fatalf("the result is %+v, and the error %v; want one refusal", synced, err)
	}
	check(restored.Discard(ctx, synced.Refused[0].ID))
	must(restored.Database("tour").Exec(edit))
	must(restored.Sync(ctx))
	wantValue(t, o.Database("tour"), "Peru", "SELECT group_concat(place) FROM visit WHERE days = 5")
}

func TestAVanFromABackupWritesItsOwnBranchInOrder(t *testing.T) {
	o, folder, backup := newOffice(t), t.TempDir(), filepath.Join(t.TempDir(), "backup")
	options := o.options(o.hire(aergo.Writer, "shop.clerk"))
	van := open(t, folder, options)
	exec(must(van.Branch(ctx, "tour")), "UPDATE shop.item SET stock = 1")
	check(van.Close())
	check(os.CopyFS(backup, os.DirFS(folder)))

	restored := open(t, backup, options)
	must(restored.Sync(ctx))
	tour := must(restored.Branch(ctx, "tour"))
	for _, stock := range []string{"2", "3"} {
		exec(tour, "UPDATE shop.item SET stock = "+stock)
		must(tour.Sync(ctx))
		wantTea(t, tour, "stock", stock)
	}
	must(o.Merge(ctx, "tour", nil))
	wantTea(t, o.DB, "stock", "3")

	// Nobody would run a write of the office on the merged branch.
	_, err := must(o.Branch(ctx, "tour")).SQL().Exec("UPDATE shop.item SET stock = 4")
	wantError(t, err, aergo.ErrDenied)
}

func TestAVanFromABackupRepeatsNeitherAMistakeNorItsCorrection(t *testing.T) {
	for _, writes := range [][]string{
		{"INSERT INTO geo.land VALUES ('Peru', 'PW')", "UPDATE geo.land SET name = 'Palau' WHERE name = 'Peru'"},
		{"INSERT INTO geo.land VALUES ('Palau', 'PE')", "UPDATE geo.land SET code = 'PW' WHERE code = 'PE'"},
	} {
		o, folder, backup := newOffice(t), t.TempDir(), filepath.Join(t.TempDir(), "backup")
		exec(o.DB, "CREATE TABLE geo.land (name TEXT PRIMARY KEY, code TEXT UNIQUE)")
		options := o.options(o.hire(aergo.Editor))
		van := open(t, folder, options)
		exec(o.DB, "INSERT INTO geo.land VALUES ('Peru', 'PE')")
		exec(van, writes[0])
		exec(van, writes[1])
		check(van.Close())
		check(os.CopyFS(backup, os.DirFS(folder)))

		must(open(t, folder, options).Sync(ctx))
		must(open(t, backup, options).Sync(ctx))
		wantValue(t, o.SQL(), "Palau PW,Peru PE", "SELECT group_concat(name || ' ' || code ORDER BY name) FROM geo.land")
	}
}

func TestAMigrationWaitsForTheVersionsThatARestoredOfficeLacks(t *testing.T) {
	o := newBackedUpOffice(t)
	check(o.Migrate(ctx, files("lab.sql", "DIALECT 2; CREATE TABLE run (id INTEGER PRIMARY KEY);")))
	van := o.van(nil)
	o.backUp()
	newest := files("lab.sql", `DIALECT 2; CREATE TABLE run (id INTEGER PRIMARY KEY, mass INTEGER);
		MIGRATION FROM 2 AS BEGIN UPDATE run SET mass = mass * 1000; END;`)
	check(o.Migrate(ctx, files("lab.sql", "DIALECT 2; CREATE TABLE run (id INTEGER PRIMARY KEY, mass INTEGER);")))
	check(o.Migrate(ctx, newest))
	must(van.Sync(ctx))

	o.restore()
	err := o.Migrate(ctx, newest)
	wantError(t, err, aergo.ErrDenied)
	wantHint(t, err, "let the clones sync first")
	must(van.Sync(ctx))
	check(o.Resume(ctx))
	check(o.Migrate(ctx, newest))
}

func TestLostWritesDoNotReachTheRowThatHasTakenTheirKey(t *testing.T) {
	o := newBackedUpOffice(t)
	check(o.Migrate(ctx, files("lab.sql", `DIALECT 2;
		CREATE TABLE note (id INTEGER PRIMARY KEY AUTOINCREMENT, body TEXT, grams INTEGER);
		CREATE TABLE tag (name TEXT PRIMARY KEY, note INTEGER REFERENCES note ON DELETE CASCADE);`)))
	van := open(t, t.TempDir(), o.options(o.hire(aergo.Editor)))
	o.backUp()
	o.hire(aergo.Reader)
	exec(o.DB, "INSERT INTO lab.note (body) VALUES ('lost'), ('mistake')")
	must(van.Sync(ctx))
	exec(van, "UPDATE lab.note SET grams = 77 WHERE id = 1")
	exec(van, "INSERT INTO lab.tag VALUES ('of the lost note', 1)")
	exec(van, "DELETE FROM lab.note WHERE id = 2")
	exec(van, "INSERT INTO lab.tag VALUES ('free', NULL)")
	must(van.Sync(ctx))
	exec(van, "UPDATE lab.note SET body = 'still waiting' WHERE id = 1")

	o.restore()
	check(o.Resume(ctx))
	o.hire(aergo.Reader)
	exec(o.DB, "INSERT INTO lab.note (body) VALUES ('new'), ('newer')")
	o.keepOwnRights()

	synced, err := van.Sync(ctx)
	if len(synced.Refused) != 5 {
		t.Fatalf("the result is %+v, and the error %v; want all writes but the free tag", synced, err)
	}
	for _, refusal := range synced.Refused {
		if refusal.Waiting {
			check(van.Discard(ctx, refusal.ID))
		}
	}
	must(van.Sync(ctx))
	wantValue(t, o.SQL(), "new,newer", "SELECT group_concat(body || coalesce(grams, '')) FROM lab.note")
	wantValue(t, o.SQL(), "free", "SELECT group_concat(name) FROM lab.tag")
}

// An edit that has waited for a migration comes back after it. If it cannot come back, a later edit of its row is refused too.
func TestLostWritesAroundAMigration(t *testing.T) {
	const table = "DIALECT 2; CREATE TABLE site (id INTEGER PRIMARY KEY, angle INTEGER, label TEXT); ROLE (clerk) MAY WRITE;\n"
	inMinutes := files("geo.sql", table+"MIGRATION FROM 1 AS BEGIN UPDATE site SET angle = angle * 60; END;")
	for _, migratesFirst := range []bool{false, true} {
		o := newBackedUpOffice(t)
		check(o.Migrate(ctx, files("geo.sql", table)))
		van := open(t, t.TempDir(), o.options(o.hire(aergo.Writer, "geo.clerk")))
		o.backUp()
		o.hire(aergo.Reader)
		exec(van, "INSERT INTO geo.site (id, angle) VALUES (1, 2)")
		if migratesFirst {
			must(van.Sync(ctx))
		}
		check(o.Migrate(ctx, inMinutes))
		must(van.Sync(ctx))
		exec(van, "UPDATE geo.site SET label = 'checked' WHERE id = 1")
		must(van.Sync(ctx))

		o.restore()
		check(o.Resume(ctx))
		o.hire(aergo.Reader)
		o.keepOwnRights()
		if migratesFirst {
			check(o.Migrate(ctx, inMinutes))
			if synced, err := van.Sync(ctx); len(synced.Refused) != 2 {
				t.Fatalf("the result is %+v, and the error %v; want both writes refused", synced, err)
			}
			continue
		}
		must(van.Sync(ctx))
		wantValue(t, o.SQL(), "120 checked", "SELECT angle || ' ' || label FROM geo.site")
	}
}

func TestSyncNamesTheLostWritesOfALeaver(t *testing.T) {
	o := newBackedUpOffice(t)
	key := o.hire(aergo.Writer)
	leaver, van := open(t, "", o.options(key)), open(t, t.TempDir(), o.options(o.hire(aergo.Writer)))
	o.backUp()
	o.hire(aergo.Reader)
	exec(leaver, "CALL shop.sell('tea', 1)")
	must(leaver.Sync(ctx))
	must(van.Sync(ctx))

	o.restore()
	check(o.Resume(ctx))
	check(o.Revoke(ctx, keys.PublicLine(key, ""), aergo.Writer))
	o.keepOwnRights()
	_, err := van.Sync(ctx)
	if hint := aergo.Hint(err); !errors.Is(err, aergo.ErrConflict) || !strings.Contains(hint, "--adopt") {
		t.Errorf("the error is %v, with the hint %q", err, hint)
	}
	must(van.Sync(ctx))
}
