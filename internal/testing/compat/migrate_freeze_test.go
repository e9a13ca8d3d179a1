package compat_test

import (
	"archive/zip"
	"bytes"
	"encoding/json"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/internal/testing/ledgertest"
	"github.com/aergo-git/aergo-git/keys"
)

// story0 has the ledger "old" of testdata/story0, a copy with open conflicts, an empty private branch, and answers.json.
const story0 = "format0-story.zip"

// answers is what the program of format 0 has printed about its ledger.
type answers struct {
	Written time.Time
	Output  map[string]string // by command line
}

func (s shell) withKeysOfStory0() shell {
	for _, name := range []string{"eve", "peer", "owner-new"} {
		check(keys.Save(s.path("keys/"+name), ledgertest.Key(name), name, nil))
	}
	return s
}

// values returns the texts under a name in some JSON.
func values(output, name string) (list []string) {
	for _, m := range regexp.MustCompile(`"`+name+`": ?"([^"]*)"`).FindAllStringSubmatch(output, -1) {
		list = append(list, m[1])
	}
	return list
}

// format0Shell runs the program of format 0 in a copy of testdata/story0.
func format0Shell(t *testing.T) shell {
	program := os.Getenv("AERGO_FORMAT0")
	if program == "" {
		t.Skip("AERGO_FORMAT0 must name the program of commit 3b70cc67")
	}
	s := newShell(t).withKeysOfStory0().with(program)
	check(os.CopyFS(s.dir, os.DirFS("testdata/story0")))
	return s
}

// TestFreezeFormat0 writes the archive story0.
func TestFreezeFormat0(t *testing.T) {
	s := format0Shell(t)
	s.ok("init old")
	revisions := map[string]bool{}
	for line := range strings.Lines(strings.ReplaceAll(string(s.read("story.txt")), "LONG", strings.Repeat("x", 3000))) {
		if strings.HasPrefix(line, "#") {
			continue
		}
		line, fails := strings.CutPrefix(line, "! ")
		if status, out := s.run("-C old --yes " + line); (status != 0) != fails {
			t.Fatalf("%sstatus %d\n%s", line, status, out)
		}
		if strings.HasPrefix(line, "identity rotate owner") {
			s.write("old/.aergo/key", []byte("owner-new\n"))
		}
		if strings.HasPrefix(line, "merge prices") {
			check(os.CopyFS(s.path("conflicted/.aergo/db"), os.DirFS(s.path("old/.aergo/db"))))
		}
		for _, id := range values(s.ok("-C old branch --all --json"), "head") { // no command makes two blocks
			revisions[id] = true
		}
	}
	for _, name := range values(s.ok("-C old branch --json")+s.ok("-C old tag --json"), "name") {
		revisions[name] = true
	}
	said := answers{time.Now().UTC(), map[string]string{}}
	for at := range revisions {
		for table := range strings.FieldsSeq("shop.item bank.account bank.entry bank.peak notes.note aergo_contract.current aergo_role.role aergo_merge.rule aergo_total.total aergo_contract.contract") {
			columns := "*"
			if table == "aergo_contract.contract" { // it has a further column now
				columns = "name,version,source,code,author,created"
			}
			line := "query SELECT~" + columns + "~FROM~" + table + " --json --at " + at
			if status, out := s.run("-C old " + line); status == 0 { // otherwise the contract is not deployed yet
				said.Output[line] = out
			}
		}
	}
	s.ok("init origin")
	s.ok("init private --origin origin")
	s.write("answers.json", must(json.Marshal(said)))
	s.freeze(story0, "answers.json", "old/.aergo/key", "old/.aergo/db", "conflicted", "private/.aergo/db")
}

// freeze stores files and folders in an archive.
func (s shell) freeze(file string, parts ...string) {
	var archive bytes.Buffer
	z := zip.NewWriter(&archive)
	for _, part := range parts {
		for name, data := range s.files(part) {
			must(must(z.Create(name[len(s.dir)+1:])).Write([]byte(data)))
		}
	}
	check(z.Close())
	check(os.WriteFile(stored(file), archive.Bytes(), 0o644))
}
