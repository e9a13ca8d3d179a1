package plainmerge_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/internal/engine/plainmerge"
	"github.com/aergo-git/aergo-git/internal/engine/plainrules"
)

// planner declares no foreign key.
const planner = `CREATE TABLE list (id INTEGER PRIMARY KEY, name, updated_at, view_count DEFAULT 0);
INSERT INTO list VALUES (1, 'old', '2026-05-01 09:00', 5);
CREATE TABLE item (id INTEGER PRIMARY KEY, list_id INTEGER, name); INSERT INTO item VALUES (1, 1, 'old');
CREATE TABLE word (text TEXT PRIMARY KEY, created_at, use_count);
CREATE TABLE link (word_id INTEGER, note);
CREATE TABLE tag (id INTEGER PRIMARY KEY, name UNIQUE, created_at);
CREATE TABLE label (tag_id INTEGER, note);
CREATE TABLE pin (target_id INTEGER);`

func addsList(name string) string {
	return fmt.Sprintf("INSERT INTO list (name) VALUES ('%s'); INSERT INTO item (list_id, name) VALUES (last_insert_rowid(), '%[1]s');", name)
}

func addsWord(word string) string {
	return fmt.Sprintf("INSERT INTO word (text) VALUES ('%s'); INSERT INTO link VALUES (last_insert_rowid(), '%[1]s');", word)
}

func TestRules(t *testing.T) {
	const (
		items = "SELECT list.name, item.name FROM item LEFT JOIN list ON list.id = list_id ORDER BY item.name"
		links = "SELECT text, note FROM link JOIN word ON word.rowid = word_id ORDER BY note"
	)
	for name, c := range map[string]struct {
		ours, theirs string
		hasNoRules   bool // otherwise the proposed ones are accepted
		followed     []string
		take         plainmerge.Take
		query, want  string
		conflicts    int
		finding      string
	}{
		"independent edits with their times and counts": {
			ours:   "UPDATE list SET name = 'new', updated_at = '2026-05-01 10:00', view_count = 6",
			theirs: "UPDATE list SET updated_at = '2026-05-01 11:00', view_count = 6",
			query:  "SELECT name, updated_at, view_count FROM list", want: "new|2026-05-01 11:00|7",
		},
		"a counter asks if both sides have deleted the same child": {
			ours: "DELETE FROM item; UPDATE list SET view_count = 4", theirs: "DELETE FROM item; UPDATE list SET view_count = 4", conflicts: 1,
		},
		"or have set the same cell of it": {
			ours:   "UPDATE item SET name = 'done'; UPDATE list SET view_count = 4",
			theirs: "UPDATE item SET name = 'done'; UPDATE list SET view_count = 3", conflicts: 1,
		},
		"it adds up the changes of different children": {
			ours:   "DELETE FROM item; UPDATE list SET view_count = 4",
			theirs: "INSERT INTO item VALUES (2, 1, 'a'), (3, 1, 'b'); UPDATE list SET view_count = 7", query: "SELECT view_count FROM list", want: "6",
		},
		"a true collision still asks": {
			ours: "UPDATE list SET name = 'a', updated_at = 1", theirs: "UPDATE list SET name = 'b', updated_at = 2", conflicts: 1,
		},
		"two new rows that differ only in ruled cells are one": {
			ours: "INSERT INTO word VALUES ('tea', 20, 1)", theirs: "INSERT INTO word VALUES ('tea', 10, 1)", query: "SELECT * FROM word", want: "tea|10|2",
		},
		"so are two with one UNIQUE value": {
			ours:   "INSERT INTO tag VALUES (1, 'home', 20); INSERT INTO label VALUES (1, 'a')",
			theirs: "INSERT INTO tag VALUES (1, 'work', 5), (2, 'home', 10); INSERT INTO label VALUES (2, 'b'), (1, 'c')",
			query:  "SELECT note, name, created_at FROM label JOIN tag ON id = tag_id ORDER BY note", want: "a|home|10 b|home|10 c|work|5",
		},
		"new rows are renumbered with their children": {ours: addsList("work"), theirs: addsList("home"), query: items, want: "home|home old|old work|work"},
		"equal new rows may be one seed":              {ours: "INSERT INTO list (id) VALUES (2)", theirs: "INSERT INTO list (id) VALUES (2)", conflicts: 1},
		"a column of unknown meaning holds the rule back": {
			ours: "INSERT INTO list (name) VALUES ('a')", theirs: "INSERT INTO list (name) VALUES ('b'); INSERT INTO pin VALUES (2)", conflicts: 1,
		},
		"children follow a hidden rowid": {ours: addsWord("tea"), theirs: addsWord("jam"), query: links, want: "jam|jam tea|tea"},
		"a new child of a deleted row asks about that row": {
			ours: "DELETE FROM item; DELETE FROM list", theirs: "INSERT INTO item VALUES (2, 1, 'new')", take: plainmerge.TakeTheirs, query: items, want: "old|new",
		},
		"the deletion gives the child up": {
			ours: "DELETE FROM item; DELETE FROM list", theirs: "INSERT INTO item VALUES (2, 1, 'new')", take: plainmerge.TakeOurs, query: items, want: "",
		},
		"also if its number is taken": {
			ours: "DELETE FROM list; UPDATE item SET list_id = NULL; INSERT INTO item VALUES (2, NULL, 'own')", theirs: "INSERT INTO item VALUES (2, 1, 'new')",
			take: plainmerge.TakeOurs, query: "SELECT name FROM item", want: "old own",
		},

		"without rules, two new rows are a conflict": {
			hasNoRules: true, ours: "INSERT INTO list (name) VALUES ('work')", theirs: addsList("home"), conflicts: 1,
		},
		"suspected columns do not follow unless somebody accepts them": {
			hasNoRules: true, ours: addsList("work"), theirs: addsList("home"), take: plainmerge.TakeBoth, query: items, want: "work|home old|old work|work",
		},
		"accepted ones follow": {
			hasNoRules: true, followed: []string{"list"}, ours: addsList("work"), theirs: addsList("home"), take: plainmerge.TakeBoth, query: items, want: "home|home old|old work|work",
		},
		"a hidden rowid to which a suspect points is not renumbered unasked": {
			hasNoRules: true, ours: addsWord("tea"), theirs: addsWord("jam"), conflicts: 1,
		},
		"another one is": {
			hasNoRules: true, ours: addsWord("tea"), theirs: "INSERT INTO word (text) VALUES ('jam')", query: "SELECT count(*) FROM word", want: "2",
		},
		"a suspect points to a row that both sides have inserted": {
			hasNoRules: true, ours: "INSERT INTO word (rowid, text) VALUES (7, 'tea')", theirs: addsWord("tea"), finding: "link.word_id seems to refer to the row 1 of word",
		},
	} {
		t.Run(name, func(t *testing.T) {
			in := plainmerge.Input{
				Base: versionOf(t, planner), Ours: plainmerge.Side{versionOf(t, planner+c.ours), plainmerge.NoHistory{}}, Theirs: plainmerge.Side{versionOf(t, planner+c.theirs), plainmerge.NoHistory{}},
				Compile: plaindb.Parse, Followed: c.followed, Choose: func(plainmerge.Conflict) plainmerge.Choice { return plainmerge.Choice{Take: c.take} },
			}
			if !c.hasNoRules {
				fromZero := plainrules.Rule{Column: plainrules.Column{Table: "word", Name: "use_count"}, Kind: plainrules.DeltaFromZero}
				in.Rules = plainrules.Propose(in.Base.Schema, nil).With(fromZero)
			}
			merged := must(plainmerge.Merge(in))

			findings := strings.Join(slices.Concat(merged.Obstacles, merged.Problems, merged.Orphans), "; ")
			if (findings == "") != (c.finding == "") || !strings.Contains(findings, c.finding) {
				t.Fatalf("the findings are %q", findings)
			}
			if len(merged.Conflicts) != c.conflicts {
				t.Fatalf("the conflicts are %+v", merged.Conflicts)
			}
			if c.query == "" {
				return
			}
			if got := rowsOf(t, merged.Version, c.query); got != c.want {
				t.Errorf("got %s, want %s", got, c.want)
			}
		})
	}
}

func TestARuleFollowsARenamedColumn(t *testing.T) {
	const pages = "CREATE TABLE page (id INTEGER PRIMARY KEY, hits); INSERT INTO page VALUES (1, 5), (2, 20), (3, 30), (4, 40);"
	in := plainmerge.Input{
		Base:    versionOf(t, pages),
		Ours:    plainmerge.Side{versionOf(t, pages+"ALTER TABLE page RENAME hits TO n; UPDATE page SET n = 6 WHERE id = 1"), plainmerge.NoHistory{}},
		Theirs:  plainmerge.Side{versionOf(t, pages+"UPDATE page SET hits = 7 WHERE id = 1"), plainmerge.NoHistory{}},
		Compile: plaindb.Parse,
		Rules:   plainrules.Rules{{Column: plainrules.Column{Table: "page", Name: "hits"}, Kind: plainrules.Delta}},
	}
	if got := rowsOf(t, must(plainmerge.Merge(in)).Version, "SELECT n FROM page WHERE id = 1"); got != "8" {
		t.Errorf("the counter is %s", got)
	}
}

func TestChoicesLeaveNoOrphanOfATextKey(t *testing.T) {
	const schema = `CREATE TABLE list (id TEXT PRIMARY KEY); INSERT INTO list VALUES ('home');
		CREATE TABLE item (id TEXT PRIMARY KEY, list_id TEXT);`
	in := plainmerge.Input{
		Base:    versionOf(t, schema),
		Ours:    plainmerge.Side{versionOf(t, schema+"DELETE FROM list"), plainmerge.NoHistory{}},
		Theirs:  plainmerge.Side{versionOf(t, schema+"INSERT INTO item VALUES ('milk', 'home')"), plainmerge.NoHistory{}},
		Compile: plaindb.Parse,
	}
	in.Rules = plainrules.Propose(in.Base.Schema, nil)
	in.Choose = func(c plainmerge.Conflict) plainmerge.Choice {
		if c.Table == "list" {
			return plainmerge.Choice{Take: plainmerge.TakeOurs}
		}
		return plainmerge.Choice{Take: plainmerge.TakeTheirs}
	}

	if merged := must(plainmerge.Merge(in)); len(merged.Orphans) != 1 {
		t.Errorf("the orphans are %q", merged.Orphans)
	}
}
