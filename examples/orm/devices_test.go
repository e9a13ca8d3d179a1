package orm

import (
	"context"
	"database/sql"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"testing"
	"testing/fstest"
	"time"

	aergo "github.com/aergo-git/aergo-git"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/pressly/goose/v3"
	"gorm.io/driver/sqlite"
	"gorm.io/gorm"
	"gorm.io/gorm/logger"
)

// A site is the office or a device. Each runs the migrations of its own release when it starts.
type site struct {
	*testing.T
	*aergo.DB
	name string
}

func (s site) ok(err error) {
	s.Helper()
	if err != nil {
		s.Fatalf("%s: %v (%s)", s.name, err, aergo.Hint(err))
	}
}

func (s site) app() *sql.DB { return s.Database("app", "foreign_keys = ON") }

func (s site) exec(statement string, args ...any) {
	s.Helper()
	_, err := s.app().Exec(statement, args...)
	s.ok(err)
}

func (s site) has(query, want string) {
	s.Helper()
	var got string
	s.ok(s.app().QueryRow(query).Scan(&got))
	if got != want {
		s.Errorf("%s: %s gives %q, want %q", s.name, query, got, want)
	}
}

func (s site) sync() {
	s.Helper()
	_, err := s.Sync(s.Context())
	s.ok(err)
}

// openSite opens a ledger in memory, which is verified when the test ends.
func openSite(t *testing.T, name string, o aergo.Options) site {
	s := site{T: t, name: name}
	var err error
	s.DB, err = aergo.Open(t.Context(), "", o)
	s.ok(err)
	t.Cleanup(func() {
		s.ok(s.Verify(context.Background()))
		s.ok(s.Close())
	})
	return s
}

// newSites returns an office that has started its first release, and two devices with keys of their own that have cloned it then.
func newSites(t *testing.T, firstStart func(office site)) (office, van, till site) {
	office = openSite(t, "office", aergo.Options{})
	firstStart(office)
	mux := http.NewServeMux()
	mux.Handle("/ledger/", office.Handler())
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)

	newDevice := func(name string) site {
		key, err := keys.New(nil)
		office.ok(err)
		office.ok(office.Grant(t.Context(), keys.PublicLine(key, name), aergo.Admin))
		return openSite(t, name, aergo.Options{Key: key, Remote: server.URL + "/ledger", Resolve: aergo.Conflict.KeepBoth})
	}
	return office, newDevice("van"), newDevice("till")
}

// inEachOrder lets all sites upgrade and write offline. The office does so before, between or after the first syncs of the devices.
func inEachOrder(t *testing.T, firstStart, upgrade, check func(site)) {
	for position, name := range []string{"office first", "office between", "office last"} {
		t.Run(name, func(t *testing.T) {
			office, van, till := newSites(t, firstStart)
			upgrade(van)
			upgrade(till)

			steps := []func(){van.sync, till.sync}
			steps = slices.Insert(steps, position, func() { upgrade(office) })
			for _, step := range append(steps, van.sync, till.sync) {
				step()
			}
			for _, s := range []site{office, van, till} {
				check(s)
			}
		})
	}
}

var gooseReleases = []string{
	`CREATE TABLE note (id INTEGER PRIMARY KEY AUTOINCREMENT, body TEXT NOT NULL);
	 INSERT INTO note (body) VALUES ('old');`,

	`ALTER TABLE note ADD COLUMN stars INTEGER NOT NULL DEFAULT 0;
	 UPDATE note SET stars = 1;
	 CREATE INDEX note_stars ON note (stars);
	 CREATE TABLE tag (name TEXT PRIMARY KEY, note_id INTEGER NOT NULL REFERENCES note);`,

	`CREATE INDEX note_body ON note (body);`,
}

// runGoose starts a release. The sites never start in the same second, which goose records.
func (s site) runGoose(release int) {
	s.Helper()
	files := fstest.MapFS{}
	for i, statements := range gooseReleases[:release] {
		files[fmt.Sprintf("%d_release.sql", i+1)] = &fstest.MapFile{Data: []byte("-- +goose Up\n" + statements)}
	}
	migrations, err := goose.NewProvider(goose.DialectSQLite3, s.app(), files)
	s.ok(err)
	applied, err := migrations.Up(s.Context())
	s.ok(err)
	if len(applied) > 0 {
		time.Sleep(time.Until(time.Now().Truncate(time.Second).Add(time.Second)))
	}
}

func (s site) addNote() {
	s.Helper()
	var id int64
	s.ok(s.app().QueryRow("INSERT INTO note (body, stars) VALUES (?, 3) RETURNING id", s.name).Scan(&id))
	s.exec("INSERT INTO tag VALUES (?, ?)", s.name, id)
}

const (
	notesQuery    = "SELECT group_concat(body || stars || ifnull(name, ''), ' ' ORDER BY body) FROM note LEFT JOIN tag ON note_id = id"
	versionsQuery = "SELECT group_concat(version_id, ' ' ORDER BY id) FROM goose_db_version"
)

func upgradeWithGoose(s site) {
	s.runGoose(2)
	s.addNote()
}

func TestDevicesRunGoose(t *testing.T) {
	firstStart := func(s site) { s.runGoose(1) }
	inEachOrder(t, firstStart, upgradeWithGoose, func(s site) {
		s.has(notesQuery, "office3office old1 till3till van3van")
		s.has(versionsQuery, "0 1 2")
		s.runGoose(3)
		s.has(versionsQuery, "0 1 2 3")
	})
}

// Each site counts the keys of goose's table in a range of its own, and the function goose.Up takes the highest key for the version.
func TestADeviceSkipsARelease(t *testing.T) {
	office, van, till := newSites(t, func(s site) { s.runGoose(1) })
	van.runGoose(2)
	till.runGoose(2)
	behind, ahead := van, till
	if van.highestVersionKey() < till.highestVersionKey() {
		behind, ahead = till, van
	}
	ahead.runGoose(3)
	behind.addNote()
	ahead.addNote()

	behind.sync()
	ahead.sync()
	behind.sync()
	for _, s := range []site{office, van, till} {
		s.has(notesQuery, "old1 till3till van3van")
		s.has(versionsQuery, "0 1 2 3")
		s.runGoose(3)
	}
}

func (s site) highestVersionKey() (key int64) {
	s.ok(s.app().QueryRow("SELECT max(id) FROM goose_db_version").Scan(&key))
	return key
}

func TestTheOfficeIsAReleaseAhead(t *testing.T) {
	office, van, _ := newSites(t, func(s site) { s.runGoose(1) })
	van.runGoose(2)
	van.addNote()
	office.runGoose(3)

	van.sync()
	van.has(notesQuery, "old1 van3van")
	van.has(versionsQuery, "0 1 2 3")
	van.runGoose(2)
}

// The office has only an unrelated database, so each site creates the application's one.
func TestDevicesCreateADatabase(t *testing.T) {
	firstStart := func(s site) {
		_, err := s.Database("settings").Exec("CREATE TABLE setting (name TEXT PRIMARY KEY, value)")
		s.ok(err)
	}
	inEachOrder(t, firstStart, upgradeWithGoose, func(s site) {
		s.has(notesQuery, "office3office old1 till3till van3van")
		s.has(versionsQuery, "0 1 2")
	})
}

// ReviewedPost is Post in the second release, with a new column and a new index.
type ReviewedPost struct {
	Post
	Stars int `gorm:"index;not null;default:0"`
}

func (ReviewedPost) TableName() string { return "posts" }

func (s site) gorm() *gorm.DB {
	db, err := gorm.Open(sqlite.New(sqlite.Config{Conn: s.app()}), &gorm.Config{Logger: logger.Discard})
	s.ok(err)
	return db
}

func TestDevicesRunAutoMigrate(t *testing.T) {
	firstStart := func(s site) {
		s.ok(s.gorm().AutoMigrate(&Author{}, &Post{}))
		s.ok(s.gorm().Create(&Author{Name: "old", Posts: []Post{{Title: "old"}}}).Error)
	}
	upgrade := func(s site) {
		db, author := s.gorm(), Author{Name: s.name}
		s.ok(db.AutoMigrate(&Author{}, &ReviewedPost{}))
		s.ok(db.Create(&author).Error)
		s.ok(db.Omit("Tags").Create(&ReviewedPost{Post: Post{AuthorID: author.ID, Title: s.name}, Stars: 3}).Error)
	}
	inEachOrder(t, firstStart, upgrade, func(s site) {
		s.ok(s.gorm().AutoMigrate(&Author{}, &ReviewedPost{}))
		s.has("SELECT group_concat(name || stars || title, ' ' ORDER BY name) FROM authors a JOIN posts ON author_id = a.id",
			"office3office old0old till3till van3van")
	})
}
