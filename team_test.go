package aergo_test

import (
	"archive/zip"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	aergo "github.com/aergo-git/aergo-git"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/keys"
)

// newTeamOffice returns an office without tables, whose databases belong to the team.
func newTeamOffice(t *testing.T) *office {
	o := &office{DB: open(t, "", aergo.Options{}), t: t}
	mux := http.NewServeMux()
	mux.Handle("/ledger/", o.Handler())
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	o.address = server.URL + "/ledger"
	return o
}

func addStars(db *aergo.DB) error {
	return errorOf(db.Database("app").Exec("ALTER TABLE note ADD stars INTEGER"))
}

func wantMessage(t *testing.T, err error, part string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), part) {
		t.Fatalf("got the error %v, want one with %q", err, part)
	}
}

func TestTheErrorOfAMigrationNamesTheGrant(t *testing.T) {
	office := newTeamOffice(t)
	writeApp(office.DB, notesSchema)
	device := open(t, "", office.options(office.hire(aergo.Editor)))
	publicKey := keys.PublicLine(device.Key(), "")
	writeApp(device, "INSERT INTO note VALUES ('rice', 'brown')")

	err := addStars(device)
	wantMessage(t, err, "needs the role admin")
	wantHint(t, err, "DB.Grant with your key and aergo.Admin")

	check(office.Grant(ctx, publicKey, aergo.Admin))
	must(device.Sync(ctx))
	check(addStars(device))
	must(device.Sync(ctx))
	wantValue(t, office.Database("app"), "2", "SELECT count(*) FROM note WHERE stars IS NULL")
	wantText(t, listOf(office.Log(ctx, ""))[0].Signers, "["+string(keys.Account(device.Key()))+"]")

	check(office.Revoke(ctx, publicKey, aergo.Admin))
	must(device.Sync(ctx))
	wantMessage(t, errorOf(device.Database("app").Exec("ALTER TABLE note DROP stars")), "needs the role admin")
	writeApp(device, "UPDATE note SET stars = 5")
	must(device.Sync(ctx))
	office.wantSame(device)
}

func TestAWaitingMigrationOutlastsANewAdmin(t *testing.T) {
	for name, meanwhile := range map[string]string{
		"an idle office":  "SELECT 1",
		"a busy office":   "CREATE INDEX by_body ON note (body)",
		"the same change": "ALTER TABLE note ADD stars INTEGER",
	} {
		t.Run(name, func(t *testing.T) {
			office := newTeamOffice(t)
			writeApp(office.DB, notesSchema)
			device := open(t, "", office.options(office.hire(aergo.Admin)))
			check(addStars(device))
			writeApp(device, "INSERT INTO note VALUES ('rice', 'brown', 4)")
			writeApp(device, "UPDATE note SET stars = 5 WHERE name = 'rice'")

			office.hire(aergo.Admin)
			writeApp(office.DB, meanwhile)
			must(device.Sync(ctx))
			wantValue(t, office.Database("app"), "2 5", "SELECT count(*) || ' ' || sum(stars) FROM note")
			office.wantSame(device)
		})
	}
}

func TestRevokingReaderEndsTheAccessOfAnAdmin(t *testing.T) {
	office := newTeamOffice(t)
	writeApp(office.DB, notesSchema)
	device := open(t, "", office.options(office.hire(aergo.Admin, aergo.Admin)))
	check(addStars(device))

	check(office.Revoke(ctx, keys.PublicLine(device.Key(), ""), aergo.Reader))
	wantError(t, errorOf(device.Sync(ctx)), aergo.ErrDenied)
	check(addStars(office.DB))
}

func TestRevokingEditorLeavesAReader(t *testing.T) {
	office := newTeamOffice(t)
	writeApp(office.DB, notesSchema)
	device := open(t, "", office.options(office.hire(aergo.Admin)))

	check(office.Revoke(ctx, keys.PublicLine(device.Key(), ""), aergo.Editor))
	writeApp(office.DB, "INSERT INTO note VALUES ('rice', 'brown')")
	must(device.Sync(ctx))
	office.wantSame(device)
	roles := must(must(office.Repository().Ledger().DD().Head()).RolesOf(keys.Account(device.Key())))
	if len(roles) != 1 || roles[0].Role != dd.Reader {
		t.Fatalf("the device has the roles %v, want only reader", roles)
	}
}

// The stored ledger is that of the script team_older_ledger.txtar.
func TestTheOptionTeamBringsAnOlderLedgerAlong(t *testing.T) {
	archive := must(zip.OpenReader("internal/cli/testdata/copied-roles.zip"))
	defer archive.Close()
	dir := t.TempDir()
	check(os.CopyFS(dir, archive))
	keyFile := filepath.Join(dir, "keys", "default")
	check(os.Chmod(keyFile, 0o600))
	folder, key := filepath.Join(dir, "shop"), must(keys.LoadOrCreate(keyFile))
	newcomer := keys.PublicLine(must(keys.New(nil)), "")

	db := must(aergo.Open(ctx, folder, aergo.Options{Key: key}))
	wantMessage(t, db.Grant(ctx, newcomer, aergo.Editor), "not the team's yet")
	check(db.Close())

	db = must(aergo.Open(ctx, folder, aergo.Options{Key: key, Team: true}))
	check(db.Grant(ctx, newcomer, aergo.Editor))
	wantValue(t, db.SQL(), "desk", "SELECT group_concat(DISTINCT contract) FROM aergo_role.role WHERE role = 'editor'")
	check(db.Close())

	check(must(aergo.Open(ctx, folder, aergo.Options{Team: true})).Close()) // nothing is left to do, so no key is needed
}

func TestAGrantOfAdminIsWholeOrNothing(t *testing.T) {
	office := newTeamOffice(t)
	key := must(keys.New(nil))
	wantError(t, office.Grant(ctx, string(keys.Account(key)), aergo.Admin), aergo.ErrInvalid)

	wantError(t, errorOf(aergo.Open(ctx, "", office.options(key))), aergo.ErrDenied)
	check(office.Grant(ctx, keys.PublicLine(office.Key(), ""), aergo.Admin))

	clone := office.options(office.Key())
	clone.Team = true
	wantError(t, errorOf(aergo.Open(ctx, "", clone)), aergo.ErrInvalid)
}
