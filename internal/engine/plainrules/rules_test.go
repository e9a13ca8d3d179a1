package plainrules

import (
	"math"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
)

func schemaOf(t *testing.T, sql string) *plaindb.Schema {
	t.Helper()
	schema, err := plaindb.Parse("app", "PLAIN DATABASE;\n"+strings.ReplaceAll(sql, "; ", ";\n")+";\n")
	if err != nil {
		t.Fatal(err)
	}
	return schema
}

func textOf(rules Rules) string {
	var lines []string
	for _, r := range rules {
		lines = append(lines, r.Column.String()+" "+r.Text())
	}
	return strings.Join(lines, ", ")
}

func TestPropose(t *testing.T) {
	const key = "id INTEGER PRIMARY KEY AUTOINCREMENT"
	for name, c := range map[string]struct{ schema, want string }{
		"times of changes and of creation": {
			"CREATE TABLE a (updated_at, lastSeen DATETIME, time_updated INTEGER, created_ts BIGINT, modified TEXT)",
			"a.updated_at MAX, a.lastSeen MAX, a.time_updated MAX, a.created_ts MIN, a.modified MAX",
		},
		"times that people choose, and who has changed a row": {"CREATE TABLE a (due_at DATETIME, updated_by TEXT, last_name TEXT)", ""},
		"counters and flags": {
			"CREATE TABLE a (view_count INTEGER, num_issues INTEGER, done BOOLEAN, is_read INTEGER, price INTEGER, views TEXT); CREATE TABLE issue (title)",
			"a.view_count DELTA, a.num_issues DELTA, a.done SAME, a.is_read SAME",
		},
		"sizes, settings and addresses are neither counters nor times": {
			"CREATE TABLE a (page_count INTEGER DEFAULT 0, max_download_count INTEGER DEFAULT 3, last_login_ip TEXT, last_login TEXT)",
			"a.last_login MAX",
		},
		"a reply refers to its own table": {
			"CREATE TABLE post (id INTEGER PRIMARY KEY AUTOINCREMENT, reply_to INTEGER, valid_to INTEGER)",
			"post.reply_to REFERENCES post (id)",
		},
		"a key without AUTOINCREMENT": {"CREATE TABLE a (id INTEGER PRIMARY KEY); CREATE TABLE b (" + key + ")", "a.id RENUMBER"},
		"a key with a meaning":        {"CREATE TABLE budget (year INTEGER PRIMARY KEY)", ""},
		"roles without the word id": {
			"CREATE TABLE users (" + key + "); CREATE TABLE a (author INTEGER, assigned_to INTEGER, created_by INTEGER, owner TEXT)",
			"a.author REFERENCES users (id), a.assigned_to REFERENCES users (id), a.created_by REFERENCES users (id)",
		},
		"references by singular, plural and role": {
			"CREATE TABLE categories (" + key + "); CREATE TABLE user (" + key + "); CREATE TABLE memo (" + key + ", CategoryId, creator_id, related_memo_id, parent_id)",
			"memo.CategoryId REFERENCES categories (id), memo.creator_id REFERENCES user (id), memo.related_memo_id REFERENCES memo (id), memo.parent_id REFERENCES memo (id)",
		},
		"references without an underscore, and a count": {
			"CREATE TABLE tags (" + key + "); CREATE TABLE a (tag INTEGER, tagid INTEGER, tags INTEGER, paid INTEGER)",
			"a.tag REFERENCES tags (id), a.tagid REFERENCES tags (id)",
		},
		"a table with the prefix of its application": {"CREATE TABLE blog_post (" + key + "); CREATE TABLE a (post_id)", "a.post_id REFERENCES blog_post (id)"},
		"the attributes of a table":                  {"CREATE TABLE items (" + key + "); CREATE TABLE item_attributes (entity_id)", "item_attributes.entity_id REFERENCES items (id)"},
		"a text names its parent only if the key of that is a text": {
			"CREATE TABLE tags (id TEXT PRIMARY KEY); CREATE TABLE authors (" + key + "); CREATE TABLE a (tag TEXT, author TEXT)", "a.tag REFERENCES tags (id)",
		},
		"a key that is a reference": {"CREATE TABLE user (user_id INTEGER PRIMARY KEY AUTOINCREMENT); CREATE TABLE card (user_id INTEGER PRIMARY KEY)", "card.user_id REFERENCES user (user_id)"},
		"a number refers to the rowid, and a text to the key": {
			"CREATE TABLE file (path TEXT PRIMARY KEY); CREATE TABLE a (file_id INTEGER); CREATE TABLE b (file_id TEXT)",
			"a.file_id REFERENCES file (rowid), b.file_id REFERENCES file (path)",
		},
		"a declared foreign key needs no rule": {"CREATE TABLE list (" + key + "); CREATE TABLE a (list_id REFERENCES list)", ""},
		"an unknown parent is not guessed":     {"CREATE TABLE a (chat_id INTEGER)", ""},
	} {
		t.Run(name, func(t *testing.T) {
			schema := schemaOf(t, c.schema)
			proposed := Propose(schema, nil)
			if got := textOf(proposed); got != c.want {
				t.Errorf("got  %s\nwant %s", got, c.want)
			}
			for _, rule := range proposed {
				if err := rule.Check(schema); err != nil {
					t.Error(err)
				}
			}
			if again := Propose(schema, proposed); len(again) > 0 {
				t.Errorf("accepted rules are proposed again: %s", textOf(again))
			}
		})
	}
}

func TestManualEndsASuspicion(t *testing.T) {
	schema := schemaOf(t, "CREATE TABLE a (chat_id INTEGER, token_id TEXT)")
	if got := Suspects(schema, nil); len(got) != 1 || got[0].Column.Name != "chat_id" || got[0].HasParent() {
		t.Errorf("the suspects are %v", got)
	}
	if got := Suspects(schema, Rules{{Column: Column{"A", "CHAT_ID"}, Kind: Manual}}); len(got) > 0 {
		t.Errorf("the suspects are %v", got)
	}
}

func TestDecide(t *testing.T) {
	const undecided = "undecided"
	for name, c := range map[string]struct {
		kind Kind
		cell Cell
		want any
	}{
		"the later time":                 {Max, Cell{Ours: "2026-05-01 10:00:00", Theirs: "2026-05-01 11:00:00"}, "2026-05-01 11:00:00"},
		"times in two zones":             {Max, Cell{Ours: "2026-05-01 12:00:00+02:00", Theirs: "2026-05-01T11:00:00Z"}, "2026-05-01T11:00:00Z"},
		"zones as Ruby writes them":      {Max, Cell{Ours: "2026-05-01 12:00:00 +0200", Theirs: "2026-05-01 11:00:00 +0000"}, "2026-05-01 11:00:00 +0000"},
		"times of HTTP":                  {Min, Cell{Ours: "Fri, 09 Jan 2026 10:00:00 GMT", Theirs: "Wed, 07 Jan 2026 10:00:00 GMT"}, "Wed, 07 Jan 2026 10:00:00 GMT"},
		"dates in a local order":         {Max, Cell{Ours: "9/30/2026", Theirs: "10/1/2026"}, undecided},
		"the lower of two numbers":       {Min, Cell{Ours: int64(3), Theirs: 2.5}, 2.5},
		"a time against NULL":            {Max, Cell{Ours: nil, Theirs: int64(5)}, undecided},
		"a number against a text":        {Min, Cell{Ours: "5", Theirs: int64(5)}, undecided},
		"one flag":                       {Same, Cell{Ours: int64(1), Theirs: int64(1)}, int64(1)},
		"two flags":                      {Same, Cell{Ours: int64(1), Theirs: int64(2)}, undecided},
		"two equal sales":                {Delta, Cell{Base: int64(10), Ours: int64(9), Theirs: int64(9)}, int64(8)},
		"a counter that both have reset": {Delta, Cell{Base: int64(3), Ours: int64(0), Theirs: int64(0)}, undecided},
		"a sum that overflows":           {Delta, Cell{Base: int64(0), Ours: int64(math.MaxInt64), Theirs: int64(1)}, undecided},
		"a counter that was NULL":        {DeltaFromZero, Cell{Ours: int64(1), Theirs: int64(1)}, undecided},
		"new counters":                   {Delta, Cell{Ours: int64(1), Theirs: int64(2), IsNew: true}, undecided},
		"new counters from zero":         {DeltaFromZero, Cell{Ours: int64(1), Theirs: 2.5, IsNew: true}, 3.5},
		"a column without any rule":      {Manual, Cell{Ours: int64(1), Theirs: int64(1)}, undecided},
	} {
		t.Run(name, func(t *testing.T) {
			for _, cell := range []Cell{c.cell, {Base: c.cell.Base, Ours: c.cell.Theirs, Theirs: c.cell.Ours, IsNew: c.cell.IsNew}} {
				got, ok := c.kind.Decide(cell)
				if !ok {
					got = undecided
				}
				if got != c.want {
					t.Errorf("%+v gives %v, want %v", cell, got, c.want)
				}
			}
		})
	}
}

func TestBadRulesAreRefused(t *testing.T) {
	schema := schemaOf(t, "CREATE TABLE a (id INTEGER PRIMARY KEY, n, twice AS (2 * n), name TEXT, up REFERENCES a)")
	for _, c := range []struct{ column, rule, want string }{
		{"n", "LATEST", "is no merge rule"},
		{"n", "REFERENCES a", "is no merge rule"},
		{"n", "REFERENCES b (id)", "has no table b"},
		{"n", "RENUMBER", "needs an INTEGER PRIMARY KEY"},
		{"name", "DELTA", "needs numbers"},
		{"up", "MAX", "has a foreign key"},
		{"id", "REFERENCES a (id)", "refer to itself"},
		{"n", "REFERENCES a (name)", "neither a key nor UNIQUE"},
		{"id", "MAX", "identifies a row"},
		{"twice", "MAX", "no stored column twice"},
	} {
		_, err := ParseFor(schema, Column{"a", c.column}, c.rule)
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s for %s: %v", c.rule, c.column, err)
		}
	}
}

func TestStoredRulesComeBack(t *testing.T) {
	rules := Rules{
		{Column: Column{"a", "n"}, Kind: DeltaFromZero},
		{Column: Column{"order lines", "it's"}, Kind: References, Parent: Column{`the "orders"`, "id"}},
	}
	none := plaindb.Missing(StoreOf("app"), prolly.Empty(prolly.NewCache(nil, 1<<20)))
	change, err := Change(none, rules, plaindb.Parse)
	if err != nil {
		t.Fatal(err)
	}
	step, _, err := change.Step()
	if err != nil {
		t.Fatal(err)
	}
	store, err := none.After(step, plaindb.Parse)
	if err != nil {
		t.Fatal(err)
	}

	got, err := read(store)
	if err != nil || textOf(got) != textOf(rules) {
		t.Errorf("got %s, %v", textOf(got), err)
	}
}

func FuzzParse(f *testing.F) {
	f.Add("delta  from 0")
	f.Add(`references "a b" ([c])`)
	f.Fuzz(func(t *testing.T, text string) {
		rule, err := parse(Column{"a", "b"}, text)
		if err != nil {
			return
		}
		again, err := parse(rule.Column, rule.Text())
		if err != nil || again != rule {
			t.Errorf("%q became %q, and then %+v, %v", text, rule.Text(), again, err)
		}
	})
}
