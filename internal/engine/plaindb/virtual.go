package plaindb

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/unicode15"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
)

// Two versions of a virtual table's index cannot be merged, and a rebuilt one depends on the version of SQLite. So a merge only marks an FTS5 index as
// stale, by deleting its root. A file gets a rebuilt index, and the next commit stores it.

// Virtual is a virtual table.
type Virtual struct {
	Name, Module string
	Index        []*Table // the tables that only the module understands
	Root         []byte   // the state key of the index's root; nil if the index cannot be rebuilt
	External     bool     // it indexes the rows of another table
	Content      string   // the name of that table, in small letters

	opaque bool // the ledger lacks its content or its tokenizer
}

// ftsRoot is the id of the structure record in the table NAME_data.
const ftsRoot = 10

var builtinTokenizer = lazyregexp.New(`^\W*(porter\W*$|(porter\W+)?(unicode61|ascii|trigram)\b)`)

// virtualOf returns nil unless an object is a virtual table.
func virtualOf(o sqlite.SchemaRow) *Virtual {
	const create = "CREATE VIRTUAL "
	if len(o.SQL) < len(create) || !unicode15.EqualFold(o.SQL[:len(create)], create) {
		return nil
	}
	v := &Virtual{Name: o.Name}
	words := slicesx.Map(aergosql.Split(o.SQL), func(t aergosql.Token) string { return aergosql.Fold(unquote(o.SQL[t.Start:t.End])) })
	for i := 5; i < len(words); i++ { // CREATE VIRTUAL TABLE name USING module
		v.Module = words[5]
		switch words[i-2] + words[i-1] {
		case "content=":
			v.External = !strings.Contains(",)", words[i])
			v.opaque = v.opaque || !v.External
			if v.External {
				v.Content = words[i]
			}
		case "tokenize=":
			v.opaque = v.opaque || !builtinTokenizer().MatchString(words[i])
		}
	}
	return v
}

// indexTables has the ends of the names of a module's index tables. Of another module, all tables that begin with the name of the virtual one count.
var indexTables = map[string][]string{
	"fts5":      {"data", "idx", "docsize"},
	"fts5vocab": {},
	"fts4":      {"content", "segments", "segdir", "docsize", "stat"},
	"fts3":      {"content", "segments", "segdir", "stat"},
	"rtree":     {"node", "parent", "rowid"},
}

func (v *Virtual) findIndex(s *Schema) {
	ends, known := indexTables[v.Module]
	for _, t := range s.Tables {
		if end, is := strings.CutPrefix(t.Name, v.Name+"_"); is && (!known || slices.Contains(ends, end)) {
			t.Internal = t.Internal || v.Module == "fts5"
			if t.Derived, v.Index = true, append(v.Index, t); v.Module == "fts5" && end == "data" && !v.opaque {
				v.Root = wire.AppendKeyInt(t.Prefix, ftsRoot)
			}
		}
	}
}

// mayOwn reports whether a table has the name of one in which the virtual table keeps its data.
func (v *Virtual) mayOwn(t *Table) bool { return strings.HasPrefix(t.Name, v.Name+"_") }

// Stale returns the virtual tables whose index has to be rebuilt.
func (v Version) Stale() (list []*Virtual, err error) {
	for _, x := range v.Virtual {
		if x.Root == nil {
			continue
		}
		if _, has, err := v.Rows.Hash(x.Root); err != nil {
			return nil, err
		} else if !has {
			list = append(list, x)
		}
	}
	return list, nil
}

// staleTables returns the names of the tables of stale indexes.
func (v Version) staleTables() (map[string]bool, error) {
	stale, err := v.Stale()
	names := map[string]bool{}
	for _, x := range stale {
		for _, t := range x.Index {
			names[t.Name] = true
		}
	}
	return names, err
}

// rebuild builds the index from the content. FTS5 reads the root first, so it gets that of an empty index.
func (v *Virtual) rebuild(conn *sqlite.Conn) error {
	err := conn.Each("INSERT OR REPLACE INTO "+quote(v.Name+"_data")+" VALUES (?1, zeroblob(7))", nil, int64(ftsRoot))
	if err == nil {
		err = conn.Exec("INSERT INTO " + quote(v.Name) + "(" + quote(v.Name) + ") VALUES ('rebuild')")
	}
	if sqlite.ErrorCode(err).Judges() {
		return unsupported("", "the full-text index %s cannot be rebuilt after a merge: %v", v.Name, err)
	}
	return err
}
