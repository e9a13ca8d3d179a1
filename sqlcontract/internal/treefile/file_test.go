package treefile

import (
	"bufio"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/internal/testing/seed"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// rows is the number of rows in the test file, which is larger than smallFile. Some rows have overflow pages.
const rows = 1500

func connect(t *testing.T, path string) *sqlite.Conn {
	t.Helper()
	conn, err := sqlite.Open(path, sqlite.Options{WAL: true, Exclusive: true})
	must(t, err)
	must(t, conn.Exec("PRAGMA synchronous = OFF; PRAGMA wal_autocheckpoint = 200"))
	return conn
}

// newFile returns the path of a closed file.
func newFile(t *testing.T) string {
	path := filepath.Join(t.TempDir(), "shop.db")
	f, err := Create(path)
	must(t, err)
	conn := connect(t, path)
	must(t, conn.Exec(fmt.Sprintf(`CREATE TABLE meta (version); INSERT INTO meta VALUES (0);
		CREATE TABLE item (id INTEGER PRIMARY KEY, n, pad); CREATE INDEX item_n ON item (n);
		WITH RECURSIVE s(i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM s WHERE i < %d - 1)
		INSERT INTO item SELECT i, 0, printf('%%.*c', iif(i %% 100 = 0, 20000, 900), 'x') FROM s`, rows)))
	must(t, conn.Close())
	must(t, f.Keep())
	return path
}

// advance commits the next version, in which one more is added to 30 rows.
func advance(conn *sqlite.Conn) error {
	return conn.Exec("BEGIN; UPDATE meta SET version = version + 1; UPDATE item SET n = n + 1 WHERE id % 50 = (SELECT version % 50 FROM meta); COMMIT")
}

// versionOf reads all of a file, and fails the test if its rows are not those of its version.
func versionOf(t *testing.T, conn *sqlite.Conn) (int64, error) {
	t.Helper()
	wrong, err := conn.Value(`SELECT count(*) FROM item, meta
		WHERE n <> version / 50 + (id % 50 BETWEEN 1 AND version % 50) OR trim(pad, 'x') <> ''`)
	if err != nil {
		return 0, err
	}
	integrity, err := conn.Value("PRAGMA integrity_check")
	if err != nil {
		return 0, err
	}
	if wrong != int64(0) || integrity != "ok" {
		t.Fatalf("%v wrong rows, integrity %v", wrong, integrity)
	}
	version, err := conn.Value("SELECT version FROM meta")
	must(t, err)
	return version.(int64), nil
}

// writeAndStop commits some versions, and leaves the file as a kill would.
func writeAndStop(t *testing.T, path string, versions int) {
	f, err := Open(path)
	must(t, err)
	conn := connect(t, path)
	for range versions {
		must(t, advance(conn))
	}
	must(t, conn.KeepLog())
	must(t, conn.Close())
	f.Release()
}

// overwrite changes a file as a bad disk does, without a new time of modification.
func overwrite(t *testing.T, path string, at int64, data []byte) {
	info, err := os.Stat(path)
	must(t, err)
	file, err := os.OpenFile(path, os.O_WRONLY, 0)
	must(t, err)
	_, err = file.WriteAt(data, at)
	must(t, err)
	must(t, file.Close())
	must(t, os.Chtimes(path, time.Time{}, info.ModTime()))
}

func needsProofOfBoot(t *testing.T, path string) {
	info, err := os.Stat(path)
	must(t, err)
	if placeOf(info) == (place{}) {
		t.Skip("this system does not name its boot")
	}
}

// Open reads no page of a large file, and a statement that meets a bad page fails, also through ATTACH.
func TestDamageIsFoundOnReading(t *testing.T) {
	path := newFile(t)
	before, err := os.ReadFile(path)
	must(t, err)
	f, err := Open(path)
	must(t, err)
	conn := connect(t, path)
	must(t, advance(conn))
	must(t, conn.Close())
	must(t, f.Keep())
	after, err := os.ReadFile(path)
	must(t, err)
	record, err := os.ReadFile(path + ChecksumSuffix)
	must(t, err)

	page := func(data []byte, n int) []byte { return data[n*sqlite.PageSize:][:sqlite.PageSize] }
	for what, damage := range map[string]func(){
		"a flipped bit":   func() { overwrite(t, path, int64(len(after)-1), []byte{after[len(after)-1] ^ 1}) },
		"a lost write":    func() { overwrite(t, path, sqlite.PageSize, page(before, 1)) },
		"misplaced write": func() { overwrite(t, path, 100*sqlite.PageSize, page(after, 101)) },
		"zeros":           func() { overwrite(t, path, 200*sqlite.PageSize, make([]byte, sqlite.PageSize)) },
	} {
		damage()
		f, err := Open(path)
		must(t, err)
		conn, err := sqlite.Open(":memory:", sqlite.Options{})
		must(t, err)
		must(t, conn.Exec("ATTACH '"+path+"' AS shop"))
		_, err = conn.Value("SELECT sum(length(trim(pad, 'x'))), (SELECT sum(n) FROM item INDEXED BY item_n), max(version) FROM item, meta")
		if sqlite.ErrorCode(err) != sqlite.CodeDamagedPage || !f.IsDamaged() {
			t.Errorf("%s: %v", what, err)
		}
		must(t, conn.Close())
		must(t, f.Keep())
		if _, err := Open(path); err == nil {
			t.Fatalf("%s: the file is opened again", what)
		}

		overwrite(t, path, 0, after)
		must(t, os.WriteFile(path+ChecksumSuffix, record, 0o600))
	}
}

func TestWhatOpenRefuses(t *testing.T) {
	reboot := func(path string) {
		r, err := readRecord(path)
		must(t, err)
		r.Place[0] ^= 1
		must(t, r.write(path))
	}
	rot := func(path string) { overwrite(t, path, 300*sqlite.PageSize+9, []byte("rot")) }
	for _, c := range []struct {
		what     string
		versions int // committed before a kill
		change   func(path string)
		refused  bool
	}{
		{"a kill after reading", 0, func(string) {}, false},
		{"a kill after writing", 2, func(string) {}, false},
		{"a reboot", 0, reboot, false},
		{"a reboot and damage", 0, func(path string) { reboot(path); rot(path) }, true},
		{"a power cut after writing", 2, reboot, true},
		{"a lost log", 2, func(path string) { must(t, os.Remove(path+logSuffix)) }, true},
		{"another log", 2, func(path string) { overwrite(t, path+logSuffix, 16, []byte("salt")) }, true},
		{"a torn record", 0, func(path string) { overwrite(t, path+ChecksumSuffix, 200, []byte("torn")) }, true},
		{"the checksum of release 1.1", 0, func(path string) { must(t, os.Truncate(path+ChecksumSuffix, 12)) }, true},
		{"a write of another program", 0, func(path string) { rot(path); must(t, os.Chtimes(path, time.Time{}, time.Unix(1, 0))) }, true},
	} {
		path := newFile(t)
		needsProofOfBoot(t, path)
		writeAndStop(t, path, c.versions)
		c.change(path)
		f, err := Open(path)
		if refused := err != nil; refused != c.refused {
			t.Errorf("%s: %v", c.what, err)
		}
		if err == nil {
			f.Release()
		}
	}
}

// Whatever is left of a log, the file has one of its versions or fails a check.
func TestShortenedLog(t *testing.T) {
	random := rand.New(rand.NewPCG(seed.New(t), 0))
	opened := 0
	for round := range 8 {
		path := newFile(t)
		needsProofOfBoot(t, path)
		written := 2 + round
		writeAndStop(t, path, written)
		if round%2 == 0 {
			must(t, Undo(path, 1))
		} else {
			overwrite(t, path+logSuffix, sqlite.LogHeaderSize+random.Int64N(20*frameSize), []byte("rot"))
		}

		f, err := Open(path)
		if err != nil {
			continue
		}
		conn := connect(t, path)
		version, err := versionOf(t, conn)
		if err == nil {
			opened++
		}
		if err != nil && !f.IsDamaged() || err == nil && round%2 == 0 && version != int64(written-1) {
			t.Errorf("version %d of %d: %v", version, written, err)
		}
		must(t, conn.Close())
		f.Release()
	}
	if opened < 4 {
		t.Errorf("only %d files were of use", opened)
	}
}

const victimVariable = "TREEFILE_VICTIM"

// A process that commits and checkpoints without a pause is killed again and again.
func TestKills(t *testing.T) {
	if path := os.Getenv(victimVariable); path != "" {
		_, err := Open(path)
		must(t, err)
		conn := connect(t, path)
		for {
			must(t, advance(conn))
			fmt.Println("committed")
		}
	}
	tier.Needs(t)

	random := rand.New(rand.NewPCG(seed.New(t), 0))
	path := newFile(t)
	needsProofOfBoot(t, path)
	kills, refused, confirmed := 30, 0, int64(0)
	for range kills {
		victim := exec.Command(os.Args[0], "-test.run=^TestKills$")
		victim.Env = append(os.Environ(), victimVariable+"="+path)
		out, err := victim.StdoutPipe()
		must(t, err)
		must(t, victim.Start())
		lines := bufio.NewScanner(out)
		for range 1 + random.IntN(12) {
			if !lines.Scan() || lines.Text() != "committed" {
				t.Fatalf("the victim says %q", lines.Text())
			}
			confirmed++
		}
		time.Sleep(time.Duration(random.IntN(2000)) * time.Microsecond)
		must(t, victim.Process.Kill())
		_ = victim.Wait() // it was killed

		f, err := Open(path)
		if err != nil { // the kill came between saving the record and beginning the log
			path, refused, confirmed = newFile(t), refused+1, 0
			continue
		}
		conn := connect(t, path)
		version, err := versionOf(t, conn)
		if err != nil || version < confirmed {
			t.Fatalf("version %d after %d commits: %v", version, confirmed, err)
		}
		must(t, conn.KeepLog())
		must(t, conn.Close())
		f.Release()
	}
	t.Logf("%d of %d files were refused", refused, kills)
	if refused > kills/2 {
		t.Error("too many files were refused")
	}
}
