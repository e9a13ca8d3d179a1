package compat_test

import (
	"bytes"
	"os"
	"regexp"
	"strings"

	"github.com/aergo-git/aergo-git/internal/testing/ledgertest"
	"github.com/aergo-git/aergo-git/keys"
)

// play runs the lines of stories in testdata. A line that begins with ! must fail.
func (s shell) play(stories ...string) {
	source := must(os.ReadFile("testdata/shop.sql"))
	s.write("shop.sql", source)
	s.write("shop2.sql", bytes.Replace(source, []byte("digit INTEGER NOT NULL"), []byte("digit INTEGER NOT NULL, note TEXT"), 1))
	s.write("people.sql", must(os.ReadFile("testdata/people.sql")))
	s.write("notes.sql", []byte("DIALECT 1;\nCREATE TABLE note (id INTEGER PRIMARY KEY) APPEND ONLY;\n"))
	s.write("paper.txt", []byte("We pay 100.\n"))
	s.write("towns.csv", []byte("id,name\n1,Bonn\n"))
	for _, story := range stories {
		for _, line := range linesOf("testdata/" + story) {
			line, fails := strings.CutPrefix(line, "! ")
			if status, out := s.run(s.expand(line) + " --json"); fails == (status == 0) {
				s.Fatalf("aergo %s: status %d\n%s", line, status, out)
			}
		}
	}
}

// expand replaces $TX with the newest transaction of the ledger shop, and $BEN with the account of the key ben.
func (s shell) expand(line string) string {
	if strings.Contains(line, "$TX") {
		line = strings.ReplaceAll(line, "$TX", s.field("-C shop log -n 1", "transaction"))
	}
	return strings.ReplaceAll(line, "$BEN", string(keys.Account(ledgertest.Key("ben"))))
}

// field returns the first text with a name in the JSON of a line.
func (s shell) field(line, name string) string {
	s.Helper()
	out := s.ok(line + " --json")
	m := regexp.MustCompile(`"` + name + `": ?"(.*?)"`).FindStringSubmatch(out)
	if m == nil {
		s.Fatalf("aergo %s prints no %s:\n%s", line, name, out)
	}
	return m[1]
}
