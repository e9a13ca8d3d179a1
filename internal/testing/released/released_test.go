package released

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"
)

func TestOnlyDataIsCompared(t *testing.T) {
	const table = "name       n\n─────────  ─\ngreen tea  1\n"
	for _, c := range []struct {
		command, want, got string
		same               bool
	}{
		{"aergo status", "On branch main", "Branch: main", true},
		{"aergo show $(aergo query 'SELECT 1')", "by  bob", "signer  bob", true},
		{"aergo -C shop query Q", table, table + "The result includes two calls.\n", true},
		{"aergo -C shop query Q", table, table + "cup        2\n", false},
		{"aergo call shop.list", "✓ done\n" + table, "✓ finished\n" + table, true},
		{"aergo call shop.list", table, strings.Replace(table, "green", "black", 1), false},
		{"aergo sql Q --format csv", "a\ngreen tea\n", "a\ngreen  tea\n", false},
		{"psql -c Q", "1\n", "t\n", false},
		{"aergo log --json", `{"n":1}`, `{"more":true,"n":1}`, true},
		{"aergo log --json", `{"n":1}`, `{"n":"1"}`, false},
		{"aergo log --json", `{"n":null}`, `{}`, false},
		{"aergo log --json", `{"n":1}`, `{"n":1} {"n":2}`, false},
		{"aergo log --json", `[9007199254740993]`, `[9007199254740992]`, false},
		{"aergo log --json", `{"what":"no such row"}`, `{"what":"the row is missing"}`, true},
		{"aergo sql --json", `{"rows":[["green tea"]]}`, `{"rows":[["black tea"]]}`, false},
		{"curl URL", `data: {"n":1}`, `data: {"n":2}`, false},
	} {
		if same := OutputOf(c.command).Same(c.got, c.want, strings.TrimSpace); same != c.same {
			t.Errorf("%s: %q and %q count as the same: %v", c.command, c.want, c.got, same)
		}
	}
}

// TestAScriptReportsChangedResults plays a script with a command that prints nothing of what the script states.
func TestAScriptReportsChangedResults(t *testing.T) {
	const script = `exits 0 aergo status
stdout 'On branch main'
exits 0 aergo query Q
stdout '^green tea$'
exits 0 aergo status --json
stdout '"what": "a message for people"'
stdout '"n": 1'
cp stdout got.json
cmp got.json want.json
exits 4 aergo call shop.sell
stderr AG0501
-- want.json --
{"n": 1}
`
	exits := func(ts *testscript.TestScript, _ bool, args []string) {
		fmt.Fprintln(ts.Stdout(), `{"n": 2}`)
		if args[0] != "0" {
			ts.Fatalf("another status")
		}
	}
	params := testscript.Params{Cmds: map[string]func(*testscript.TestScript, bool, []string){"exits": exits}}
	found, _, err := PlayScript(params, t.TempDir(), "story", DataScript([]byte(script)))
	if err != nil {
		t.Fatal(err)
	}

	var places []string
	for _, d := range found {
		places = append(places, d.Place)
	}
	if want := []string{"4", "7", "9", "10"}; !slices.Equal(places, want) {
		t.Errorf("lines %v differ, want %v", places, want)
	}
}

// judgeWith judges a difference in line 7 of a story, with one entry in the list of accepted differences.
func judgeWith(t *testing.T, entry string) error {
	releases := map[string]*Release{}
	for _, name := range []string{"1.0", "1.1"} {
		releases[name] = &Release{Name: name, accepted: map[string][]string{}}
	}
	file := filepath.Join(t.TempDir(), "differences.txt")
	if err := os.WriteFile(file, []byte(entry), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := readList(file, releases, (*Release).accept); err != nil {
		return err
	}
	name, _, _ := strings.Cut(entry, " ")
	return releases[name].Judge("script/json", []Difference{{Place: "7"}})
}

func TestAcceptedDifferences(t *testing.T) {
	for entry, problem := range map[string]string{
		"1.1 script/json 7 wrong: The sum was too low.":   "",
		"1.1 script/json 7 refused: The flag exists.":     "",
		"1.0 script/json 7 changed: A new default.":       "",
		"1.1 script/json 7 changed: A new default.":       "only if it was wrong or a refusal",
		"1.1 script/json 7 wrong:":                        "and the reason",
		"1.1 script/json 7,8 wrong: The sum was too low.": "8 does not differ",
		"1.1 script/csv 7 wrong: The sum was too low.":    "7 differs",
		"0.9 script/json 7 wrong: The sum was too low.":   "a recorded release",
	} {
		err := judgeWith(t, entry)
		if (err == nil) != (problem == "") || !strings.Contains(fmt.Sprint(err), problem) {
			t.Errorf("%s: got %v, want %q", entry, err, problem)
		}
	}
}
