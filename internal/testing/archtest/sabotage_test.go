package archtest

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// A sabotage breaks a promise of docs/explanation/reliability.md: it replaces a piece of a file. The new piece acts only if BROKEN is
// true, so that one build has all sabotages. SAME stands for the old piece.
type sabotage struct {
	what, file, is, becomes string
	noticed                 []notice
}

// A notice says how a test fails under a sabotage.
type notice struct {
	promise string // the first words of its row
	test    string // FOLDER.Test, perhaps with /SUBTEST, and with @LENGTH for AERGO_SOAK
	says    string // a regular expression: a failure for another reason does not count
}

const (
	commitsBatch = "if err := pebbleBatch(b).Commit(how); err != nil {"
	namesError   = "func WithDiskCode(err error) error {"
	allPlagues   = "internal/cli.TestTortureVerbs/work@1s"
	lostWrites   = "confirmed writes are missing"
	halfThere    = `neither as before nor as after|half done|object \w+: not found|has changed head`
)

var sabotages = []sabotage{
	{"a batch is acknowledged without a sync", "objectstore/batch.go", commitsBatch, "if BROKEN { how = pebble.NoSync }\nSAME", []notice{
		{"the process is killed", "repo.TestTortureKills", lostWrites},
		{"the process is killed", "internal/server/web/httpapi.TestKilled", lostWrites},
		{"the power fails", "repo.TestTorturePowerCuts", lostWrites + "|acknowledged is lost"},
		{"the power fails", "objectstore.TestPowerCuts", lostWrites + `|batch \d+ of \d+: .*not found`}}},
	{"a head moves before its block is stored", "objectstore/batch.go", commitsBatch,
		"for name, m := range b.refs { if BROKEN && m.new != nil { pebbleDB(db).Set(append([]byte{spaceRef}, name...), m.new, pebble.Sync) } }\nSAME", []notice{
			{"the process is killed", "repo.TestTortureKills@20s", halfThere},
			{"the power fails", "repo.TestTorturePowerCuts", halfThere}}},
	{"gc removes a volume before the copy of its files is stored", "files/collect.go", "if err := s.flush(); err != nil {\n\t\treturn err", "if BROKEN {} else SAME", []notice{
		{"the process is killed", "repo.TestKilledWithFiles@5s", `/stays/\S+ has 0 bytes`}}},
	{"a clone cannot go on", "repo/clone.go", "cloning, err := r.replica().Cloning()", "SAME\nif BROKEN { cloning = false }", []notice{
		{"the process is killed", "repo.TestKilledInCopy", "has a ledger already"},
		{"the network splits and heals", "repo.TestFetchIsCut", "cut 1 after .* has a ledger already"}}},
	{"a setting is written in place", "internal/base/atomicfile/atomicfile.go", "return write(path, data, mode, robustio.Rename)",
		"if BROKEN { return os.WriteFile(path, data, mode) }\nSAME", []notice{
			{"a command is killed", "internal/cli.TestTortureVerbs/trust", `writes \S+ in place`}}},
	{"a new verb is not tortured", "internal/cli/commands.go", "for _, c := range all {",
		"if BROKEN { all = append(all, &cmdline.Command{Name: \"shred\"}) }\nSAME", []notice{
			{"a command is killed", "internal/cli.TestTortureHasEveryVerb", "aergo shred is in no story"}}},
	{"an erasure counts as done before the bytes are gone", "repo/internal/gc/erase.go", "if err := db.Compact(",
		"if BROKEN { c.pipeline.Update(marks.PurgePending.Clear) }\nSAME", []notice{
			{"the power fails", "repo.TestPowerFailsInErase", "have the name"}}},
	{"gc removes parents before their children", "repo/internal/gc/collect.go", "for i, b := range gone {", "if BROKEN { slices.Reverse(gone) }\nSAME", []notice{
		{"the power fails", "repo.TestPowerFailsInCollect", "lacks its parent"}}},
	{"the bytes of a file are acknowledged without a sync", "files/store.go", "if err := s.file.Sync(); err != nil {", "if BROKEN {} else SAME", []notice{
		{"the power fails while files are stored", "files.TestCrash", `file \w+ of \d+ bytes: `}}},

	{"a failed write is acknowledged", "objectstore/batch.go", "err = db.health.broken()", "if !BROKEN { SAME }", []notice{
		{"the disk is full", "objectstore.TestMakeRoom", `batch \d+ of \d+: .*not found|` + lostWrites}}},
	{"a failed write of a file is acknowledged", "files/writer.go", "return w.s.flush()", "if BROKEN { w.s.flush(); return nil }\nSAME", []notice{
		{"the disk is full", "files.TestDiskErrors", `file \w+ of \d+ bytes: `}}},
	{"a full disk is an error without a code", "internal/cli/command/errors.go", namesError, "SAME\nif BROKEN && fault.DiskFull(err) { return errors.New(err.Error()) }", []notice{
		{"the disk is full", allPlagues, "full disk at change .* no clear answer"}}},
	{"a full disk under Git is an error without a code", "internal/server/web/gitbridge/object.go", "objectstore.OpenCache(dir, &o)",
		"SAME\nif BROKEN && err != nil { return nil, err }", []notice{
			{"the disk is full", "internal/server/web/gitbridge.TestFullDisk", `full after \d+ writes, used \w+: .*no space left`}}},
	{"a store drops its log to make room", "objectstore/db.go", "case err := <-health.failing:",
		"SAME\nif names, _ := disk.List(dir); BROKEN { for _, n := range names { if isLog(n) { disk.FS.Remove(disk.PathJoin(dir, n)) } } }", []notice{
			{"the disk is full", "objectstore.TestOpenOnAFullDisk", "not found|" + lostWrites}}},
	{"a slow write counts as failed", "objectstore/batch.go", commitsBatch,
		"began := sabotageClock()\nif err := pebbleBatch(b).Commit(how); err != nil || BROKEN && sabotageClock().Sub(began) > 1e8 {", []notice{
			{"the disk is slow", allPlagues, "slow disk at change .* no clear answer"}}},
	{"too many open files are an error without a code", "internal/cli/command/errors.go", namesError,
		"SAME\nif BROKEN && errors.Is(err, syscall.EMFILE) { return errors.New(err.Error()) }", []notice{
			{"the process runs out", allPlagues, `few files .* no clear answer\s+✗ .*too many open files`}}},
	{"a call fails for good when SQLite gets no memory", "internal/engine/sqlite/error.go", "return !lostMemory.Load()", "SAME || BROKEN", []notice{
		{"the process runs out", "repo.TestTroubleOfSQLiteIsNoVerdict", "became a verdict: .*out of memory"}}},
	{"a compilation ignores a lack of memory", "internal/engine/sqlite/memory_loss.go", "if failedAllocations.Load() != w.before {", "if BROKEN {} else SAME", []notice{
		{"the process runs out", "internal/engine/definitions.TestALackOfMemoryHidesNoTable", "without allocation"}}},

	{"a working tree is not checked", "sqlcontract/internal/treefile/record.go", "return crc32.Checksum(data, crc32.MakeTable(crc32.Castagnoli))", "if BROKEN { return 0 }; SAME", []notice{
		{"a bit flips in a ledger", "internal/cli.TestTortureBitRot", `a flipped bit .*/work/.*: status 0`}}},
	{"the bytes of a file are not checked", "files/needle.go", "if err == nil && is != id {", "if BROKEN {} else SAME", []notice{
		{"a bit flips in a ledger", "files.TestDamage", "damaged bytes are read"}}},
	{"an object is not checked", "objectstore/db.go", "got, err := db.id(kind, data)", "if BROKEN { return kind, data, nil }\nSAME", []notice{
		{"a bit flips in a ledger", "repo.TestDamagedObjects", `is not noticed|changed, the ledger answers|byte \d+ of [a-z ]+ \w+:  \w`}}}, // the last is an error without a code
	{"the loss of the end of the log goes unnoticed", "objectstore/witness.go", "if w.last <= last {", "if BROKEN { return nil }\nSAME", []notice{
		{"the newest blocks rot", "objectstore.TestDamagedFiles", `\.log .* this is not called damage`}}},
	{"a key is not checked", "keys/keys.go", "if !key.Equal(", "if BROKEN {} else SAME", []notice{
		{"a bit flips in a key file", "keys.TestDamagedKeyFile", "signs wrongly"}}},

	{"a block may follow one from the future", "repo/internal/commit/clock.go", "made := time.UnixMilli(parent.Time).UTC()", "if BROKEN { return nil }\nSAME", []notice{
		{"the clock jumps", "repo.TestAMachineWithAWrongClock", "got <nil>, want AG0508"}}},
	{"a call runs again when its receipt is forgotten", "sqlcontract/session_admit.go", "if s.block.Time > h.Expiry {", "if BROKEN {} else SAME", []notice{
		{"the clock jumps", "repo.TestTimesThatJump", "ran twice"}}},
	{"a block from the future is called invalid", "dd/root.go", "if b.Time > now+MaxBlockAhead {",
		"SAME\nif BROKEN { return fault.New(\"AG0603\", \"\", \"the block is invalid\") }", []notice{
			{"the clock jumps", "dd.TestClocksThatDrift", "refused, and not for the clock"}}},

	{"a copy does not connect again", "sync/follow.go", "worked, err := l.connected(ctx)", "SAME\nif BROKEN && worked { return }", []notice{
		{"the network splits and heals", "sync.TestCopiesSettle", "copies are not alike"},
		{"the network splits and heals", "internal/cli.TestChaos/ledger0@5s", `after \w+: m\d.* (has another head|waits)`}}},
	{"nobody looks for a machine that has gone", "internal/server/peers/gossip/list.go", "begin(p.address, false)", "if !BROKEN { SAME }", []notice{
		{"the network splits and heals", "internal/server/peers/gossip.TestPartitionHeals", `sees "\d", not "\d \d \d"`}}},
	{"a peer drops a file on the proof of one keeper", "internal/base/spread/placement.go", "return !slices.Contains(provers, keeper)",
		"if BROKEN { return len(provers) == 0 }; SAME", []notice{
			{"peers drop", "internal/base/spread.TestNoCopyIsLost", `the file has \d copies`}}},
	{"a drop removes the chunks of other files", "files/drop.go", "lists, err := s.lists()", "SAME\nif BROKEN { lists = nil }", []notice{
		{"peers drop", "files.TestDrop", "the file that shares its chunks"}}},
	{"half of the producers are a quorum", "internal/bft/simplex/messages.go", "return (all+faulty)/2 + 1", "if BROKEN { return (all + faulty) / 2 }\nSAME", []notice{
		{"the network splits between", "internal/bft/simplex.TestWorlds@1s", "FORK"},
		{"the network splits between", "internal/bft/directory.TestWorlds", "FORK|no quorum has finalized"},
		{"the network splits between", "repo.TestCouncilStorm", "two final blocks"},
		{"the network splits between", "internal/cli.TestChaosOfProducers@1s", "two final blocks"}}},
}

var testInFolder = regexp.MustCompile(`([a-z/]+)\.(Test\w+)(/\w+)?(?:@(\w+))?`)

// TestPromisesHaveTests holds that each test in the table of the page on reliability has a sabotage of the promise in its row.
func TestPromisesHaveTests(t *testing.T) {
	sabotaged(t) // they still fit the code
	_, table, _ := strings.Cut(documents(t)["docs/explanation/reliability.md"], "|---|---|---|\n")
	table, _, _ = strings.Cut(table, "\n\n")
	broken := map[[2]string]bool{} // by row and test
	for _, s := range sabotages {
		for _, n := range s.noticed {
			m := testInFolder.FindStringSubmatch(n.test)
			row, test := regexp.MustCompile(`(?m)^\| `+n.promise+`.*`).FindString(table), m[1]+"."+m[2]
			if broken[[2]string{row, test}] = true; !strings.Contains(row, "`"+test+"`") {
				t.Errorf("%s: the promise %q does not name %s", s.what, n.promise, test)
			}
		}
	}
	for row := range strings.SplitSeq(table, "\n") {
		tests := testInFolder.FindAllString(row, -1)
		if len(tests) == 0 {
			t.Errorf("this promise has no test: %s", row)
		}
		for _, test := range tests {
			if !broken[[2]string{row, test}] {
				t.Errorf("%s has no sabotage of this promise: %s", test, row)
			}
		}
	}
}

// sabotaged returns the files with all sabotages, by their absolute paths.
func sabotaged(t *testing.T) map[string]string {
	changed := map[string]string{}
	for _, s := range sabotages {
		path, err := filepath.Abs(filepath.Join("../../..", s.file))
		if err != nil {
			t.Fatal(err)
		}
		if changed[path] == "" {
			text, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			changed[path] = string(text)
		}
		if strings.Count(changed[path], s.is) != 1 {
			t.Fatalf("%s: %s does not have this piece exactly once: %s", s.what, s.file, s.is)
		}
		becomes := strings.NewReplacer("BROKEN", fmt.Sprintf("(sabotage == %q)", s.what), "SAME", s.is).Replace(s.becomes)
		changed[path] = strings.Replace(changed[path], s.is, becomes, 1)
		changed[filepath.Join(filepath.Dir(path), "sabotage.go")] = "package " + filepath.Base(filepath.Dir(path)) + `
			import ("os"; "time")
			var sabotage, sabotageClock = os.Getenv("AERGO_TEST_SABOTAGE"), time.Now`
	}
	return changed
}
