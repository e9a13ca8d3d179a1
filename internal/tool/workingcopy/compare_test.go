package workingcopy

import (
	"crypto"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/internal/engine/plainrules"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/internal/testing/seed"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/repo"
)

// A shop is a ledger with a tracked file, and the application that uses the file.
type shop struct {
	*testing.T
	random *rand.Rand
	repo   *repo.Repository
	key    crypto.Signer
	path   string

	app      *sqlite.Conn // nil while the application is stopped
	backup   []byte       // of the file
	oldPages []byte       // earlier fingerprints
	blocks   []string
	history  []string
}

func (s *shop) check(err error) {
	s.Helper()
	if err != nil {
		s.Fatalf("%v after\n%s", err, strings.Join(s.history, "\n"))
	}
}

// Warn expects only the report of the conflicts that TakeFile has settled.
func (s *shop) Warn(text string) {
	if !strings.HasPrefix(text, "the choice of one side has settled") {
		s.Error(text)
	}
}

func (s *shop) ConfirmEmptied(_, _ string) error { return nil }

func (s *shop) AcceptsSuspects(string, []plainrules.Suspect) (bool, error) { return false, nil }

func (s *shop) submit(call repo.Call) (repo.Result, error) {
	return s.repo.Call(s.Context(), s.key, call)
}

// command calls fn with the working copies as a new process finds them.
func (s *shop) command(fn func(*Set) error) error {
	return With(s.Context(), s.repo, "main", s, nil, fn)
}

func newShop(t *testing.T, settings string) *shop {
	dir := t.TempDir()
	s := &shop{T: t, random: rand.New(rand.NewPCG(seed.New(t), uint64(len(settings)))), path: filepath.Join(dir, "app.db")}
	var err error
	s.key, err = keys.New(nil)
	s.check(err)
	s.repo, err = repo.Init(dir, s.key, repo.Options{})
	s.check(err)
	t.Cleanup(func() {
		s.stop()
		s.check(s.repo.Close())
	})

	s.run("PRAGMA page_size = 512; " + settings + `;
		CREATE TABLE a (n INTEGER PRIMARY KEY, v); CREATE TABLE b (n TEXT PRIMARY KEY, v); CREATE TABLE c (n INT PRIMARY KEY, v) WITHOUT ROWID;
		WITH r(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM r LIMIT 300) INSERT INTO a SELECT n, printf('%.*c', iif(n % 50, 20, 2000), 'v') FROM r;
		INSERT INTO b SELECT * FROM a; INSERT INTO c SELECT * FROM a`)
	s.check(s.command(func(set *Set) error { return set.Track("app", s.path, TrackOptions{}, s.submit) }))
	s.commit()
	return s
}

func (s *shop) run(sql string) {
	s.history = append(s.history, sql)
	if s.app == nil {
		var err error
		s.app, err = sqlite.Open(s.path, sqlite.Options{NoPreupdate: true})
		s.check(err)
		s.check(s.app.Exec("PRAGMA synchronous = OFF; PRAGMA cache_size = 5"))
	}
	s.check(s.app.Exec(sql))
}

func (s *shop) stop() {
	if s.app != nil {
		s.check(s.app.Close())
		s.app = nil
	}
}

func (s *shop) edit() {
	table, n := string("abc"[s.random.IntN(3)]), s.random.IntN(320)
	switch s.random.IntN(5) {
	case 0:
		s.run(fmt.Sprintf("DELETE FROM %s WHERE n = %d", table, n))
	case 1:
		s.run(fmt.Sprintf("REPLACE INTO %s (n, v) VALUES (%d, 'new')", table, n))
	default: // the size stays, and often only an overflow page changes
		s.run(fmt.Sprintf("UPDATE %s SET v = substr(v, 1, length(v) - 3) || '%03d' WHERE n = %d", table, s.random.IntN(1000), n/25*25))
	}
}

// read returns the bytes of a file, or nil if it is missing.
func (s *shop) read(path string) []byte {
	data, err := os.ReadFile(path)
	if !errors.Is(err, fs.ErrNotExist) {
		s.check(err)
	}
	return data
}

// keepingTime calls fn while the application is stopped, and gives the file its old time again.
func (s *shop) keepingTime(fn func()) {
	s.stop()
	s.compare()
	before, err := os.Stat(s.path)
	s.check(err)
	fn()
	s.stop()
	s.check(os.Chtimes(s.path, before.ModTime(), before.ModTime()))
}

// crash leaves the files as they are in the middle of a large transaction: with a hot journal, or a log that nobody has closed.
func (s *shop) crash() {
	s.edit()
	s.run("BEGIN; UPDATE a SET v = 'lost'; DELETE FROM b")
	files := map[string][]byte{}
	for _, end := range []string{"", "-journal", "-wal"} {
		files[s.path+end] = s.read(s.path + end)
	}
	s.stop()
	for path, data := range files {
		if data != nil {
			s.check(os.WriteFile(path, data, 0o600))
		}
	}
}

func (s *shop) commit() {
	s.check(s.command(func(set *Set) error {
		c := set.Named("app")
		err := c.Commit(s.submit, TakeFile)
		s.blocks = append(s.blocks, c.Block)
		return err
	}))
}

func (s *shop) checkOutEarlier() {
	s.stop()
	s.check(s.command(func(set *Set) error {
		if _, err := set.Checkout("app", s.path, "", true); err != nil {
			return err
		}
		_, err := set.Checkout("app", s.path, s.blocks[s.random.IntN(len(s.blocks))], false)
		return err
	}))
}

// losePages leaves the fingerprints as a crash or a power cut may: old, cut off, or with a wrong byte.
func (s *shop) losePages() {
	path := filepath.Join(filepath.Dir(s.path), ".aergo", "tracked.app.pages")
	pages := s.read(path)
	next := slices.Clone(pages)
	switch place := s.random.IntN(len(next)); {
	case s.oldPages != nil && place%3 == 0:
		next = s.oldPages
	case place%3 == 1:
		next = next[:1+place]
	default:
		next[place]++
	}
	s.oldPages = pages
	s.check(os.WriteFile(path, next, 0o600))
}

func (s *shop) step() {
	kind := s.random.IntN(20)
	s.history = append(s.history, fmt.Sprint("-- step of kind ", kind))
	switch kind {
	case 0:
		s.edit()
		s.run("PRAGMA wal_checkpoint(" + []string{"PASSIVE", "RESTART", "TRUNCATE"}[s.random.IntN(3)] + ")")
	case 1: // the log starts again, and gets as many frames as before
		s.run("PRAGMA wal_checkpoint(RESTART); UPDATE a SET v = random() WHERE n = 1")
		s.compare()
		s.run("PRAGMA wal_checkpoint(RESTART); UPDATE a SET v = random() WHERE n = 1")
	case 2:
		s.keepingTime(s.edit)
	case 3:
		s.stop()
		s.backup = s.read(s.path)
	case 4, 5:
		s.restore(kind == 4)
	case 6:
		s.crash()
	case 7:
		s.run("VACUUM")
	case 8:
		s.losePages()
	case 9:
		s.checkOutEarlier()
	case 10:
		s.stop()
	case 11, 12, 13:
		s.commit()
	default:
		s.edit()
	}
}

// restore puts the backup in the place of the file, as another file or by writing over it.
func (s *shop) restore(isRenamed bool) {
	if s.backup == nil {
		return
	}
	s.keepingTime(func() {
		if !isRenamed {
			s.check(os.WriteFile(s.path, s.backup, 0o600))
			return
		}
		s.check(os.WriteFile(s.path+".new", s.backup, 0o600))
		s.check(os.Rename(s.path+".new", s.path))
	})
}

// compare checks that a command finds what the comparison of all rows finds. Often it first lets the time of the file become certain.
func (s *shop) compare() {
	if s.random.IntN(3) > 0 {
		time.Sleep(16 * time.Millisecond)
	}
	listIn := func(list *[]string) func(plaindb.RowChange) error {
		return func(r plaindb.RowChange) error {
			*list = append(*list, fmt.Sprintf("%q: %q to %q", r.Key, r.Old, r.New))
			return nil
		}
	}

	var got, want []string
	s.check(s.command(func(set *Set) error {
		c := set.Named("app")
		if _, err := c.Changes(listIn(&got)); err != nil {
			return err
		}
		return read(s.Context(), s.path, func(conn *sqlite.Conn) error {
			all, err := plaindb.Compare(conn, c.base, nil, s.repo.Ledger().Engine().CompilePlain)
			if err != nil {
				return err
			}
			return all.EachShown(listIn(&want))
		})
	}))
	if !slices.Equal(got, want) {
		s.check(fmt.Errorf("got %q\nwant %q", got, want))
	}
}

func TestNoChangeIsMissed(t *testing.T) {
	tier.Slow(t)
	for _, settings := range []string{"PRAGMA auto_vacuum = FULL", "PRAGMA journal_mode = WAL; PRAGMA wal_autocheckpoint = 0"} {
		t.Run(settings, func(t *testing.T) {
			t.Parallel()
			s := newShop(t, settings)
			for range 70 {
				s.step()
				s.compare()
			}
		})
	}
}

func TestTheApplicationCommitsWhileChangesAreShown(t *testing.T) {
	tier.Slow(t)
	for _, sql := range []string{"UPDATE a SET v = 1 WHERE n = 1", "UPDATE a SET v = zeroblob(20000)"} {
		s := newShop(t, "PRAGMA journal_mode = DELETE")
		s.run(sql)
		shown := 0
		s.check(s.command(func(set *Set) error {
			_, err := set.Named("app").Changes(func(plaindb.RowChange) error {
				if shown++; shown > 1 {
					return nil
				}
				return s.app.Exec("UPDATE b SET v = 2")
			})
			return err
		}))
		if shown != 1 && shown != 300 {
			t.Errorf("%s: %d rows are shown", sql, shown)
		}
	}
}

func TestAnIdleApplicationIsNoticed(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("only Linux shows a connection that holds no lock")
	}
	s := newShop(t, "PRAGMA journal_mode = DELETE")
	guard := func(set *Set) error { return set.Named("app").Guard("") }
	if err := s.command(guard); !fault.Is(err, fault.FileInUse) {
		t.Errorf("got %v", err)
	}
	s.stop()
	s.check(s.command(guard))
}
