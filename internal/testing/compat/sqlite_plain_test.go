package compat_test

import (
	"os"
	"testing"
	"unsafe"

	"modernc.org/libc"
	sqlite3 "modernc.org/sqlite/lib"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// printShortFloats makes all later connections of this process convert a REAL to 15 digits, as SQLite did before 3.52.
func printShortFloats() {
	tls := libc.NewTLS()
	defer tls.Close()
	extension := struct {
		f func(*libc.TLS, uintptr, uintptr, uintptr) int32
	}{setShortFloats}
	sqlite3.Xsqlite3_auto_extension(tls, *(*uintptr)(unsafe.Pointer(&extension)))
}

func setShortFloats(tls *libc.TLS, db, _, _ uintptr) int32 {
	args := libc.NewVaList(int32(15), uintptr(0))
	defer libc.Xfree(tls, args)
	return sqlite3.Xsqlite3_db_config(tls, db, sqlite3.SQLITE_DBCONFIG_FP_DIGITS, args)
}

// The CHECK holds for 0.1 only in one of the two builds. That one commits the row, and the other one verifies the block.
func TestPlainDatabaseOfAnotherSQLite(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	s := newShell(t)
	other := s.with(must(os.Executable()))

	for _, x := range []struct {
		dir, condition     string
		producer, verifier shell
	}{{"short", "length(x * 3) < 5", other, s}, {"long", "length(x * 3) > 5", s, other}} {
		x.producer.ok("init " + x.dir)
		s.changeFile(x.dir+".db", "PRAGMA ignore_check_constraints = 1; CREATE TABLE t (x CHECK ("+x.condition+"))")
		x.producer.ok("-C " + x.dir + " track " + s.path(x.dir+".db"))
		s.changeFile(x.dir+".db", "PRAGMA ignore_check_constraints = 1; INSERT INTO t VALUES (0.1)")
		x.producer.ok("-C " + x.dir + " commit")
		x.producer.ok("-C " + x.dir + " verify --full")

		x.verifier.ok("-C " + x.dir + " verify")
		x.verifier.refuses("-C "+x.dir+" verify --full", "AG0941")
		x.verifier.refuses("clone "+x.dir+" "+x.dir+"-refused --verify full", "AG0941")
		x.verifier.ok("clone " + x.dir + " " + x.dir + "-clone --verify state")
	}
}
