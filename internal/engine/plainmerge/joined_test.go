package plainmerge_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/internal/engine/plainmerge"
)

// tags are the tables of an application whose sides both create a tag.
const tags = `CREATE TABLE tag (id INTEGER PRIMARY KEY, name TEXT UNIQUE COLLATE NOCASE, made); CREATE TABLE note (body PRIMARY KEY, tag REFERENCES tag);
CREATE TABLE label (uuid TEXT PRIMARY KEY, name TEXT UNIQUE, made); CREATE TABLE sticker (body, label REFERENCES label, PRIMARY KEY (body, label));
CREATE TABLE folder (id INTEGER PRIMARY KEY, parent REFERENCES folder, name, made, UNIQUE (parent, name)); INSERT INTO folder VALUES (1, NULL, '', 0);`

func TestAColumnWithoutAForeignKeyCannotFollowAJoinedRow(t *testing.T) {
	ours := "INSERT INTO label VALUES ('0b9f6c1e-77aa', 'home', 'May')"
	theirs := "INSERT INTO label VALUES ('5d21e8c4-90b3', 'home', 'May'); INSERT INTO tag VALUES (1, 'paint', '5d21e8c4-90b3')"
	merged := must(plainmerge.Merge(plainmerge.Input{
		Base: versionOf(t, tags), Ours: plainmerge.Side{versionOf(t, tags+ours), plainmerge.NoHistory{}}, Theirs: plainmerge.Side{versionOf(t, tags+theirs), plainmerge.NoHistory{}},
		Compile: plaindb.Parse, Choose: func(plainmerge.Conflict) plainmerge.Choice { return plainmerge.Choice{Take: plainmerge.TakeBoth} },
	}))

	if len(merged.Problems) != 1 || !strings.HasPrefix(merged.Problems[0], "tag.made has the key 5d21e8c4-90b3") {
		t.Errorf("the problems are %q", merged.Problems)
	}
}

func TestJoinedRows(t *testing.T) {
	const (
		notes   = "SELECT body, id, name, made FROM note JOIN tag ON id = tag ORDER BY body"
		folders = "SELECT id, parent, name, made FROM folder WHERE id > 1"
		home    = "INSERT INTO tag VALUES (1, 'home', 'May'); INSERT INTO note VALUES ('milk', 1);"
	)
	for name, c := range map[string]struct{ ours, theirs, query, want string }{
		"the row keeps our number, and has the children of both": {
			home, "INSERT INTO tag VALUES (7, 'home', 'June'); INSERT INTO note VALUES ('paint', 7)", notes, "milk|1|home|June paint|1|home|June",
		},
		"the index decides which texts are equal": {
			home, "INSERT INTO tag VALUES (1, 'Home', 'May'); INSERT INTO note VALUES ('paint', 1)", notes, "milk|1|Home|May paint|1|Home|May",
		},
		"another row of theirs has that number": {
			home, "INSERT INTO tag VALUES (1, 'work', 'May'), (2, 'home', 'June'); INSERT INTO note VALUES ('mail', 1), ('paint', 2)",
			notes, "mail|3|work|May milk|1|home|June paint|1|home|June",
		},
		"children follow a key that is a text": {
			"INSERT INTO label VALUES ('a', 'home', 'May'); INSERT INTO sticker VALUES ('milk', 'a')",
			"INSERT INTO label VALUES ('b', 'home', 'June'); INSERT INTO sticker VALUES ('paint', 'b')",
			"SELECT body, uuid, made FROM sticker JOIN label ON uuid = label ORDER BY body", "milk|a|June paint|a|June",
		},
		"the children of a joined row are joined too": {
			"INSERT INTO folder VALUES (2, 1, 'usr', 'May'), (3, 2, 'bin', 'May')", "INSERT INTO folder VALUES (8, 1, 'usr', 'June'), (9, 8, 'bin', 'June')",
			folders, "2|1|usr|June 3|2|bin|June",
		},
		"the children of two parents with one number stay apart": {
			"INSERT INTO folder VALUES (2, 1, 'usr', 'May'), (3, 2, 'bin', 'May')", "INSERT INTO folder VALUES (2, 1, 'opt', 'June'), (3, 2, 'bin', 'June')",
			folders, "2|1|usr|May 3|2|bin|May 4|1|opt|June 5|4|bin|June",
		},
	} {
		t.Run(name, func(t *testing.T) {
			bothRowsAndTheirCells := func(c plainmerge.Conflict) plainmerge.Choice {
				if c.CanKeepBoth {
					return plainmerge.Choice{Take: plainmerge.TakeBoth}
				}
				return plainmerge.Choice{Take: plainmerge.TakeTheirs}
			}
			merged := must(plainmerge.Merge(plainmerge.Input{
				Base: versionOf(t, tags), Ours: plainmerge.Side{versionOf(t, tags+c.ours), plainmerge.NoHistory{}}, Theirs: plainmerge.Side{versionOf(t, tags+c.theirs), plainmerge.NoHistory{}},
				Compile: plaindb.Parse, Choose: bothRowsAndTheirCells,
			}))

			if findings := slices.Concat(merged.Obstacles, merged.Problems, merged.Orphans); len(findings)+len(merged.Conflicts) > 0 {
				t.Fatalf("the findings are %q, and the conflicts %+v", findings, merged.Conflicts)
			}
			if got := rowsOf(t, merged.Version, c.query); got != c.want {
				t.Errorf("got %s, want %s", got, c.want)
			}
		})
	}
}
