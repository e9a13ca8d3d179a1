package cli_test

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

const blog = `CREATE TABLE author (id INTEGER PRIMARY KEY AUTOINCREMENT, name TEXT UNIQUE, mail);
CREATE TABLE post (id INTEGER PRIMARY KEY AUTOINCREMENT, author INT REFERENCES author, title);
CREATE TABLE tag (id INTEGER PRIMARY KEY, name); CREATE TABLE label (name TEXT PRIMARY KEY, tag INT REFERENCES tag);
INSERT INTO author (name) VALUES ('ann'), ('zoe'); INSERT INTO post VALUES (1, 1, 'by ann');`

const search = `CREATE VIRTUAL TABLE f USING fts5 (title, content = post, content_rowid = id); INSERT INTO f (f) VALUES ('rebuild');
CREATE TRIGGER indexed AFTER INSERT ON post BEGIN INSERT INTO f (rowid, title) VALUES (new.id, new.title); END;`

const (
	posts = "SELECT name, title FROM post JOIN author ON author.id = author ORDER BY 1;"
	found = "INSERT INTO f (f, rank) VALUES ('integrity-check', 1); SELECT count(*) FROM f ('by');"
)

const (
	prices  = "CREATE TABLE price (id INTEGER PRIMARY KEY, n); INSERT INTO price VALUES (1, 3), (2, 4);"
	toCents = "ALTER TABLE price ADD unit; UPDATE price SET n = n * 100"
	rebuild = "CREATE TABLE new (id INTEGER PRIMARY KEY, unit NOT NULL, n); INSERT INTO new SELECT id, 'EUR', n FROM price; DROP TABLE price; ALTER TABLE new RENAME TO price"
	dues    = "CREATE TABLE dues (who, paid); INSERT INTO dues VALUES ('a', 0), ('b', 0), ('c', 0);"
	counted = `CREATE TABLE total (id INTEGER PRIMARY KEY, n); INSERT INTO total VALUES (1, 1);
CREATE TRIGGER counts AFTER INSERT ON post BEGIN UPDATE total SET n = n + 1; END;`
)

func writes(name string) string {
	return fmt.Sprintf("INSERT INTO author (name) VALUES ('%s'); INSERT INTO post (author, title) VALUES (last_insert_rowid(), 'by %[1]s');", name)
}

// diverge commits on the branch other and on main. An empty line separates commits.
func (s site) diverge(ours, theirs string) {
	s.Helper()
	s.aergo("switch", "-c", "other")
	for sql := range strings.SplitSeq(theirs, "\n\n") {
		s.commit(sql)
	}
	s.aergo("switch", "main")
	for sql := range strings.SplitSeq(ours, "\n\n") {
		s.commit(sql)
	}
}

func (s site) has(query, want string) {
	s.Helper()
	s.equal(query, strings.ReplaceAll(s.sql(query), "\n", ", "), want)
}

func TestMerges(t *testing.T) {
	const three = "ann|by ann, ben|by ben, cat|by cat"
	const labels = "SELECT label.name, tag.name FROM label JOIN tag ON id = tag ORDER BY 1"
	for name, c := range map[string]struct {
		base, ours, theirs string
		stops              string // what the merge says if it does not succeed at once
		query, want        string // after conflicts are resolved for theirs; without want, the merge is refused
	}{
		"parents":             {ours: writes("ben"), theirs: writes("cat"), want: three},
		"two cells":           {ours: "UPDATE author SET mail = 1.5", theirs: "UPDATE author SET name = upper(name)", query: "SELECT name, mail FROM author", want: "ANN|1.5, ZOE|1.5"},
		"one cell":            {ours: "UPDATE post SET title = 1", theirs: "UPDATE post SET title = 1.0", stops: "conflict", want: "ann|1.0"},
		"unique":              {ours: "INSERT INTO author VALUES (NULL, 'ben', 1)", theirs: "INSERT INTO author VALUES (NULL, 'ben', 2)", stops: "UNIQUE", query: "SELECT sum(mail) FROM author", want: "2"},
		"we delete parent":    {ours: "DELETE FROM author WHERE id = 2", theirs: "UPDATE post SET author = 2", stops: "FOREIGN KEY", want: "zoe|by ann"},
		"they delete it":      {ours: "UPDATE post SET author = 2", theirs: "DELETE FROM author WHERE id = 2", stops: "FOREIGN KEY", want: "ann|by ann"},
		"parent in deploy":    {ours: "DELETE FROM author WHERE id = 2", theirs: "CREATE TABLE x (a); UPDATE post SET author = 2", stops: "FOREIGN KEY", want: "zoe|by ann"},
		"old orphan":          {ours: writes("ben"), theirs: writes("cat") + "INSERT INTO post VALUES (NULL, 99, 'lost'), (NULL, '', 'lost')", want: three},
		"one rowid":           {ours: "INSERT INTO tag (name) VALUES ('a')", theirs: "INSERT INTO tag (name) VALUES ('b')\n\nINSERT INTO label VALUES ('b', 1)", stops: "conflict", query: labels, want: "b|b"},
		"two families":        {ours: "INSERT INTO tag VALUES (1, 'a'); INSERT INTO label VALUES ('a', 1)", theirs: "INSERT INTO tag VALUES (1, 'b'); INSERT INTO label VALUES ('b', 1)", stops: "CONFLICT (key)"},
		"hidden rowid":        {ours: "INSERT INTO label (name) VALUES ('a')", theirs: "INSERT INTO label (name) VALUES ('b')", query: "SELECT name FROM label", want: "a, b"},
		"their column":        {ours: writes("ben"), theirs: "ALTER TABLE post ADD n DEFAULT 2;" + writes("cat"), query: "SELECT sum(n) FROM post", want: "6"},
		"our column":          {ours: "ALTER TABLE post ADD n DEFAULT 2;" + writes("ben"), theirs: writes("cat"), query: "SELECT sum(n) FROM post", want: "6"},
		"same column":         {ours: "ALTER TABLE post ADD n;" + writes("ben"), theirs: "ALTER TABLE post ADD n;" + writes("cat"), want: three},
		"two tables":          {ours: "ALTER TABLE post ADD n;" + writes("ben"), theirs: "ALTER TABLE author DROP mail;" + writes("cat"), want: three},
		"two columns":         {ours: "ALTER TABLE post ADD a", theirs: "ALTER TABLE post ADD b DEFAULT 2", query: "SELECT title, a, b FROM post", want: "by ann||2"},
		"renamed column":      {ours: writes("ben"), theirs: "ALTER TABLE post RENAME title TO text", query: "SELECT text FROM post ORDER BY 1", want: "by ann, by ben"},
		"dropped table":       {ours: "DROP TABLE post", theirs: writes("cat"), stops: "dropped the table post"},
		"new unique index":    {ours: "INSERT INTO post VALUES (NULL, 2, 'by ann')", theirs: "CREATE UNIQUE INDEX i ON post (title)", stops: "UNIQUE", want: "ann|by ann"},
		"full text":           {base: search, ours: writes("ben"), theirs: writes("cat"), query: found, want: "3"},
		"their full text":     {ours: writes("ben"), theirs: search + writes("cat"), query: found, want: "3"},
		"our full text":       {ours: search + writes("ben"), theirs: writes("cat"), query: found, want: "3"},
		"rtree":               {base: "CREATE VIRTUAL TABLE r USING rtree (id, x, y)", ours: "INSERT INTO r VALUES (1, 1, 1)", theirs: "INSERT INTO r VALUES (2, 2, 2)", query: "SELECT id FROM r WHERE x > 0 ORDER BY 1", want: "1, 2"},
		"column of two types": {ours: "ALTER TABLE post ADD a INT", theirs: "ALTER TABLE post ADD a TEXT", stops: "both sides have changed table post"},
		"renamed table":       {ours: writes("ben"), theirs: "ALTER TABLE post RENAME TO entry", query: "SELECT title FROM entry ORDER BY 1", want: "by ann, by ben"},
		"one migration twice": {base: prices, ours: toCents, theirs: toCents, query: "SELECT n FROM price", want: "300, 400"},
		"two sales":           {base: prices, ours: "UPDATE price SET n = n - 1", theirs: "UPDATE price SET n = n - 1", stops: "conflict", query: "SELECT n FROM price", want: "2, 3"},
		"required column":     {ours: "INSERT INTO price VALUES (3, 5)", base: prices, theirs: rebuild, query: "SELECT unit FROM price", want: "EUR, EUR, EUR"},
		"vacuum":              {base: dues, ours: "DELETE FROM dues WHERE who = 'a'; VACUUM", theirs: "UPDATE dues SET paid = 5 WHERE who = 'b'", query: "SELECT * FROM dues", want: "b|5, c|0"},
		"two appends":         {base: dues, ours: "INSERT INTO dues VALUES ('d', 0)", theirs: "INSERT INTO dues VALUES ('e', 0), ('f', 0)", query: "SELECT who FROM dues WHERE who > 'c'", want: "d, e, f"},
		"counter":             {base: counted, ours: writes("ben"), theirs: writes("cat"), query: "SELECT n FROM total", want: "3"},
		"reused key":          {base: "INSERT INTO tag VALUES (1, 'a');", ours: "DELETE FROM tag\n\nINSERT INTO tag VALUES (1, 'b')", theirs: "INSERT INTO label VALUES ('x', 1)", stops: "deleted or replaced"},
		"broken trigger":      {ours: "ALTER TABLE author DROP mail", theirs: "CREATE TRIGGER greet AFTER INSERT ON author BEGIN SELECT new.mail; END", stops: "a trigger of author does not work"},
		"dropped parent":      {base: prices, ours: "DROP TABLE price", theirs: "CREATE TABLE fee (price REFERENCES price)", stops: "the table price, which is missing"},
		"dropped parent key":  {base: prices + "CREATE UNIQUE INDEX i ON price (n)", ours: "DROP INDEX i", theirs: "CREATE TABLE fee (n REFERENCES price (n))", stops: "a foreign key of fee does not work"},
		"broken view":         {ours: "ALTER TABLE author DROP mail", theirs: "CREATE VIEW mails AS SELECT mail FROM author", stops: "the view mails does not work"},
		"beside fts4":         {base: "CREATE VIRTUAL TABLE g USING fts4; CREATE TABLE g_log (a PRIMARY KEY)", ours: "INSERT INTO g_log VALUES (1)", theirs: "INSERT INTO g_log VALUES (2)", query: "SELECT a FROM g_log", want: "1, 2"},
	} {
		t.Run(name, func(t *testing.T) {
			s, query := tracked(t, blog+c.base), cmp.Or(c.query, posts)
			if s.diverge(c.ours, c.theirs); c.stops == "" {
				s.aergo("merge", "other")
			} else if s.refuses(c.stops, "merge", "other"); c.want == "" {
				return
			} else {
				s.aergo("resolve", "--theirs")
			}
			s.has(query, c.want)
			s.aergo("switch", "other")
			s.aergo("merge", "main")
			s.has(query, c.want)
			s.aergo("verify", "--full")
		})
	}
}

// Both branches end with the same schema. The first schema of each does not fit that, so a merge in either direction excludes it, and says so.
func TestSchemasThatWereMadeEqual(t *testing.T) {
	const excluded = "1 change was excluded: app: schema and row changes: both branches have changed table post"
	const three = "ann|by ann, ben|by ben, cat|by cat"
	s := tracked(t, blog)
	s.diverge("ALTER TABLE post ADD a\n\nALTER TABLE post ADD b;"+writes("ben"),
		"ALTER TABLE post ADD b\n\nALTER TABLE post DROP b; ALTER TABLE post ADD a; ALTER TABLE post ADD b;"+writes("cat"))
	s.refuses(excluded, "merge", "other")
	s.has(posts, three)

	s.aergo("switch", "other")
	s.refuses(excluded, "merge", "main")
	s.has(posts, three)
	s.aergo("verify", "--full")
}

// Both branches give the key 1 to a tag. The source's tag is renumbered with its label, and its later changes still find it.
func TestBothRowsStay(t *testing.T) {
	const labels = "SELECT label.name, tag.name FROM label JOIN tag ON id = tag ORDER BY 1"
	s := tracked(t, blog)
	s.diverge("INSERT INTO tag VALUES (1, 'a'); INSERT INTO label VALUES ('a', 1)", "INSERT INTO tag VALUES (1, 'b')\n\nINSERT INTO label VALUES ('b', 1)")
	s.refuses("aergo resolve --both", "merge", "other")
	s.aergo("resolve", "--both")
	s.has(labels, "a|a, b|b")

	s.aergo("switch", "other")
	s.commit("UPDATE tag SET name = 'B'; INSERT INTO label VALUES ('c', 1)")
	s.aergo("switch", "main")
	s.aergo("merge", "other")
	s.has(labels, "a|a, b|B, c|B")

	s.aergo("switch", "other")
	s.aergo("merge", "main")
	s.has(labels, "a|a, b|B, c|B")
	s.aergo("verify", "--full")
}

func TestRepeatedMergesBothWays(t *testing.T) {
	s := tracked(t, blog+search)
	s.aergo("branch", "other")
	here, there := "main", "other"
	for i := range 4 {
		s.commit(writes(fmt.Sprint(here, i)))
		s.aergo("switch", there)
		s.commit(writes(fmt.Sprint(there, i)))
		s.aergo("merge", here)
		here, there = there, here
		s.has(found+"SELECT count(*) FROM post JOIN author ON author.id = author AND title = 'by ' || name", fmt.Sprintf("%d, %[1]d", 3+2*i))
	}
	s.checkClean()
	s.clone().has(found, "9")
}

func TestRewritingCommands(t *testing.T) {
	const authors = "SELECT name FROM post JOIN author ON author.id = author ORDER BY 1"
	s := tracked(t, blog)
	s.diverge(writes("ben")+"\n\nALTER TABLE post ADD n", writes("cat"))
	for _, step := range [][2]string{
		{"cherry-pick other", "ann, ben, cat"}, {"undo", "ann, ben"}, {"switch other", "ann, cat"}, {"rebase main", "ann, ben, cat"}, {"revert main~1", "ann, cat"}, {"checkout app --at main~2", "ann"},
	} {
		s.aergo(strings.Fields(step[0])...)
		s.has(authors, step[1])
	}
	s.aergo("track", s.file, "--force")
	s.checkedOut("other").has(authors, "ann")
	s.aergo("verify", "--full")
}

func TestRevertRebuildsAFullTextIndex(t *testing.T) {
	s := tracked(t, blog+search)
	s.commit(writes("ben"))
	s.commit(writes("cat"))
	for _, want := range []string{"2", "1"} {
		s.aergo("revert", "main~1")
		s.has(found, want)
	}
	s.commit(writes("dan"))
	s.clone().has(found, "2")
}

// A merge of random changes either stops with a reason, or gives a sound file that a clone also gets.
func TestRandomMerges(t *testing.T) {
	play := func(s site, rng *rand.Rand) {
		edit := func(statements int) {
			_ = s.sqlite3(randomSQL(rng, statements, 10)).Run()
			s.aergo("track", s.file)
		}
		edit(30)
		s.aergo("branch", "other")
		for _, branch := range []string{"other", "main"} {
			s.aergo("switch", branch)
			edit(4)
			edit(4)
		}
		out, ok := s.try("merge", "other")
		isOpen := func() bool { return strings.Contains(out, "aergo resolve") || strings.Contains(out, "aergo conflicts") }
		for i := 0; !ok && isOpen() && i < 3; i++ {
			out, ok = s.try("resolve", "--theirs")
			if !ok && strings.Contains(out, "Take the other side") { // their row breaks a constraint here
				out, ok = s.try("resolve", "--ours")
			}
		}
		if !ok && strings.Contains(out, "--leave-out") { // the file would be broken
			out, ok = s.try("resolve", "--ours")
		}
		if !ok && !strings.Contains(out, fault.NotMergeableByCell) && !strings.Contains(out, "each branch has its own row") {
			conflicts, _ := s.try("conflicts")
			s.Fatal(out, conflicts, s.dump())
		}
		s.checkClean()
		s.equal("the clone", s.clone().dump(), s.dump())
	}
	t.Run("their new row refers to a deleted one", func(t *testing.T) {
		play(newSite(t), rand.New(rand.NewPCG(117021370967972, 0)))
	})
	eachSeed(t, play)
}
