package cli_test

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"
)

// start starts a process. kill ends it as kill -9 does.
func (s site) start(cmd *exec.Cmd) (kill func()) {
	s.must(cmd.Start())
	return func() {
		_ = cmd.Process.Kill() // it may have ended
		_ = cmd.Wait()
	}
}

func (s site) command(args ...string) *exec.Cmd {
	cmd := exec.CommandContext(s.Context(), "aergo", append([]string{"-C", s.dir}, args...)...)
	cmd.Env = append(os.Environ(), "AERGO_KEY=", "AERGO_KEYS="+s.keys)
	return cmd
}

// application runs SQL, and then keeps the file open.
func (s site) application(sql string) (kill func()) {
	cmd := exec.CommandContext(s.Context(), "sqlite3", s.file)
	in, err := cmd.StdinPipe()
	s.must(err)
	out, err := cmd.StdoutPipe()
	s.must(err)
	kill = s.start(cmd)
	_, err = io.WriteString(in, sql+";\nSELECT count(*) FROM sqlite_schema;\n")
	s.must(err)
	_, err = bufio.NewReader(out).ReadString('\n')
	s.must(err)
	return kill
}

func eachJournal(t *testing.T, sql string, test func(site)) {
	for _, mode := range []string{"delete", "wal"} {
		t.Run(mode, func(t *testing.T) { test(tracked(t, "PRAGMA journal_mode = "+mode+";"+sql)) })
	}
}

func TestNothingOverwritesAFile(t *testing.T) {
	eachJournal(t, blog, func(s site) {
		s.diverge(writes("ben"), writes("cat"))
		allRefuse := func(because string) {
			before := s.dump()
			for _, command := range []string{"switch other", "switch -c new other", "merge other", "cherry-pick other", "rebase other", "revert main", "undo", "pull", "checkout app --at other"} {
				s.refuses(because, strings.Fields(command)...)
			}
			s.equal("the file", s.dump(), before)
		}
		if runtime.GOOS == "linux" {
			kill := s.application("")
			allRefuse("in use")
			s.refuses("in use", "checkout", "app", "--force")
			kill()
		}
		s.sql(writes("dan"))
		allRefuse("uncommitted changes")
		s.refuses("other content", "checkout", "app", s.checkedOut("other").file, "--force")
		s.refuses("The working copy was not updated", "sql", "DELETE FROM post")
		s.has("SELECT count(*) FROM post", "3")
		s.aergo("checkout", "app", "--force")
		s.has("SELECT count(*) FROM post", "0")
	})
}

// Each transaction keeps the sums of the two tables equal.
const (
	twins    = "CREATE TABLE a AS SELECT 0 AS n, zeroblob(50) FROM generate_series(1, 1000); CREATE TABLE b AS SELECT * FROM a"
	both     = "BEGIN; UPDATE a SET n = n + 1; UPDATE b SET n = n + 1; COMMIT;\n"
	balanced = "SELECT (SELECT sum(n) FROM a) - (SELECT sum(n) FROM b)"
)

func TestCommitWhileTheApplicationWritesAndIsKilled(t *testing.T) {
	eachJournal(t, twins, func(s site) {
		for i := range 3 {
			writer, errors := s.sqlite3(strings.Repeat(both, 10_000)), new(strings.Builder)
			writer.Stderr = errors
			kill := s.start(writer)
			s.aergo("commit")
			time.AfterFunc(time.Duration(i*i)*5*time.Millisecond, func() { _ = writer.Process.Kill() })
			s.aergo("commit")
			kill()
			s.equal("the errors of the application", errors.String(), "")
			s.checkedOut("main").has(balanced, "0")
		}
		s.application(both + "PRAGMA cache_size = 1; BEGIN; UPDATE a SET n = -1")() // half a transaction is on the disk
		s.aergo("commit")
		s.has(balanced, "0")
		s.equal("the clone", s.clone().dump(), s.dump())
	})
}

// killEverywhere measures a command, and then kills it at several points of that time. round calls run, and checks what is left.
func (s site) killEverywhere(round func(i int, run func(args ...string))) {
	points, whole := 3, time.Duration(0)
	if os.Getenv("AERGO_SOAK") != "" {
		points = 60
	}
	for i := range points {
		round(i, func(args ...string) {
			if began := time.Now(); i == 0 {
				s.output(s.command(args...))
				whole = time.Since(began)
				return
			}
			defer s.start(s.command(args...))()
			time.Sleep(whole/3 + whole*time.Duration(2*i)/time.Duration(3*points)) // the first third starts the program
		})
	}
}

func TestKilledCommandsLoseNothing(t *testing.T) {
	eachJournal(t, twins, func(s site) {
		s.aergo("branch", "first")
		first := s.dump()
		s.killEverywhere(func(i int, run func(...string)) {
			s.sql(both)
			run("commit")
			s.commit(both)
			s.checkedOut("main").has("SELECT n FROM a UNION SELECT n FROM b", fmt.Sprint(2*i+2))
		})
		last := s.dump()
		s.killEverywhere(func(_ int, run func(...string)) {
			run("checkout", "app", "--at", "first")
			if got := s.dump(); got != first {
				s.equal("the file", got, last)
			}
			s.aergo("checkout", "app")
			s.equal("the file", s.dump(), last)
		})
		s.killEverywhere(func(_ int, run func(...string)) {
			s.must(os.Remove(s.file))
			run("checkout", "app")
			s.aergo("checkout", "app")
			s.equal("the new file", s.dump(), last)
		})
		s.checkClean()
		s.aergo("verify", "--full")
	})
}

func TestWatch(t *testing.T) {
	eachJournal(t, blog, func(s site) {
		watch := s.command("commit", "--watch")
		out, err := watch.StdoutPipe()
		s.must(err)
		defer s.start(watch)()
		defer time.AfterFunc(time.Minute, func() { _ = watch.Process.Kill() }).Stop()
		receipts := bufio.NewScanner(out)
		for _, name := range []string{"ben", "cat"} {
			s.sql("BEGIN IMMEDIATE;" + writes(name) + "COMMIT")
			receipts.Scan()
			s.checkClean()
		}
	})
}

// A file that is behind may still have a row, so an erasure updates it, or fails.
func TestFileFollowsAnErasure(t *testing.T) {
	s := tracked(t, blog)
	kill := s.application("BEGIN")
	s.refuses("not updated", "sql", "DELETE FROM author WHERE id = 2")
	s.refuses("working copy", "erase", "app.author", "2", "--reason", "person", "--yes")
	kill()
	s.has("SELECT name FROM author", "ann, zoe")
	s.aergo("erase", "app.author", "2", "--reason", "person", "--yes")
	s.has("SELECT name FROM author", "ann")
	if data, err := os.ReadFile(s.file); err != nil || strings.Contains(string(data), "zoe") {
		t.Fatal("the file still has the bytes of the value", err)
	}
}

func TestReadOnlyTracksNothing(t *testing.T) {
	s := tracked(t, blog)
	s.refuses("read", "track", "--stop", "app", "--read-only")
	s.refuses("read", "checkout", "app", "--force", "--read-only")
	s.aergo("track", "--stop", "app")
	s.aergo("checkout", "app", filepath.Join(t.TempDir(), "out.db"), "--read-only")
	s.refuses("aergo sql", "commit")
}
