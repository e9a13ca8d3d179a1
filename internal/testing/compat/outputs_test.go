package compat_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/testing/ledgertest"
	"github.com/aergo-git/aergo-git/keys"
)

// play runs the lines of stories in testdata with --json, and gives each line to fn with what it printed. A line that begins with !
// must fail.
func (s shell) play(fn func(line string, printed []byte), stories ...string) {
	source := must(os.ReadFile("testdata/shop.sql"))
	s.write("shop.sql", source)
	s.write("shop2.sql", bytes.Replace(source, []byte("digit INTEGER NOT NULL"), []byte("digit INTEGER NOT NULL, note TEXT"), 1))
	s.write("people.sql", must(os.ReadFile("testdata/people.sql")))
	s.write("notes.sql", []byte("DIALECT 1;\nCREATE TABLE note (id INTEGER PRIMARY KEY) APPEND ONLY;\n"))
	s.write("paper.txt", []byte("We pay 100.\n"))
	s.write("towns.csv", []byte("id,name\n1,Bonn\n"))
	s.write("calls.csv", []byte("sku,n\nmint,1\n"))
	for _, story := range stories {
		for _, line := range linesOf("testdata/" + story) {
			line, fails := strings.CutPrefix(line, "! ")
			var stdout, stderr bytes.Buffer
			if status := s.start(s.Context(), s.expand(line)+" --json", &stdout, &stderr); fails == (status == 0) {
				s.Errorf("aergo %s: status %d\n%s%s", line, status, &stdout, &stderr)
			}
			if at := bytes.IndexByte(stderr.Bytes(), '{'); fails && at >= 0 {
				stdout.Write(stderr.Bytes()[at:])
			}
			fn(line, stdout.Bytes())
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

// outputNames plays the stories, and returns the fields that each command has printed.
func (s shell) outputNames() (names []string) {
	var commands []struct{ Command string }
	check(json.Unmarshal([]byte(s.ok("help -a --json")), &commands))
	s.play(func(line string, printed []byte) {
		words := strings.Fields(regexp.MustCompile(`^-C \S+`).ReplaceAllString(line, ""))
		command := words[0]
		if two := strings.Join(words[:min(2, len(words))], " "); slices.Contains(commands, struct{ Command string }{two}) {
			command = two
		}
		names = append(names, s.jsonNames("output "+command+" ", printed)...)
	}, "story.txt", "outputs.txt")
	return names
}

// jsonNames returns the path and the type of each value in a stream of JSON.
func (s shell) jsonNames(prefix string, text []byte) (names []string) {
	var walk func(path string, v any)
	walk = func(path string, v any) {
		switch v := v.(type) {
		case map[string]any:
			for key, e := range v {
				if !regexp.MustCompile(`^([0-9a-f]{64}|ag1\w{20,})$`).MatchString(key) { // an id is data
					names = append(names, prefix+path+"."+key)
					walk(path+"."+key, e)
				}
			}
		case []any:
			for _, e := range v {
				walk(path+"[]", e)
			}
		case string, bool, float64:
			names = append(names, fmt.Sprintf("%s%s %T", prefix, path, v))
		}
	}
	for d := json.NewDecoder(bytes.NewReader(text)); d.More(); {
		var v any
		if err := d.Decode(&v); err != nil {
			s.Errorf("%sis not JSON: %v\n%s", prefix, err, text)
			break
		}
		walk("", v)
	}
	return names
}
