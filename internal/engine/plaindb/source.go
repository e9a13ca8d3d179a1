package plaindb

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/unicode15"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
)

// Empty is the source of a database without objects. Every source begins with it.
const Empty = "PLAIN DATABASE;\n"

// Limits of a schema. A transaction has the old and the new source besides its rows.
const (
	maxSource  = 1 << 20
	maxObjects = 10_000
	maxName    = 255
)

// Is reports whether a source is that of a plain database.
func Is(source string) bool { return strings.HasPrefix(source, Empty) }

// A setting is a PRAGMA whose value the file stores.
type setting struct {
	name, usual string
	physical    bool // it does not affect results, so it is read only when a file is first stored, and set only in new files
}

var settings = []setting{{"page_size", "4096", true}, {"auto_vacuum", "0", true}, {"journal_mode", "delete", true}, {"application_id", "0", false}, {"user_version", "0", false}}

// definition is the content of a source.
type definition struct {
	settings map[string]string // without those that have their usual value
	byRowid  map[string]bool   // the tables with a line ROWID KEY, by their folded names
	Objects  []sqlite.SchemaRow
}

func unsupported(next, format string, args ...any) error {
	return fault.New(fault.UnsupportedDatabase, next, format, args...)
}

// text returns the source.
func (d definition) text() string {
	var b strings.Builder
	b.WriteString(Empty)
	for _, s := range settings {
		if value := d.settings[s.name]; value != "" && value != s.usual {
			fmt.Fprintf(&b, "PRAGMA %s = %s;\n", s.name, value)
		}
	}
	for _, o := range d.Objects {
		if o.Type == "table" && d.byRowid[aergosql.Fold(o.Name)] {
			fmt.Fprintf(&b, "ROWID KEY %s;\n", quote(o.Name))
		}
		b.WriteString(o.SQL)
		if tokens := aergosql.Split(o.SQL); len(tokens) > 0 && tokens[len(tokens)-1].End < len(o.SQL) { // it may end with a comment
			b.WriteByte('\n')
		}
		b.WriteString(";\n")
	}
	return b.String()
}

var settingLine = lazyregexp.New(`^PRAGMA ([a-z_]+) = (-?[0-9]{1,10}|wal)$`)

// readDefinition splits a source into its statements. Its objects lack their Table.
func readDefinition(source string) (definition, error) {
	d := definition{settings: map[string]string{}, byRowid: map[string]bool{}}
	if len(source) > maxSource {
		return d, unsupported("", "the schema has %d bytes, and a plain database can have %d", len(source), maxSource)
	}
	if !utf8.ValidString(source) {
		return d, unsupported("", "the schema is not UTF-8")
	}
	for rest := strings.TrimPrefix(source, Empty); rest != ""; {
		var sql string
		sql, rest = aergosql.FirstStatement(rest)
		if words := wordsOf(sql); len(words) >= 3 {
			d.add(strings.TrimSuffix(sql, "\n"), words)
		}
	}
	if len(d.Objects) > maxObjects {
		return d, unsupported("", "the schema has %d objects, and a plain database can have %d", len(d.Objects), maxObjects)
	}
	if d.text() != source { // also if add has left something out
		return d, unsupported("Change the SQLite file, and run aergo commit.", "this is not the schema of a plain database in the form in which SQLite stores it")
	}
	return d, nil
}

// add adds a statement of at least three words, if it has a known form.
func (d *definition) add(sql string, words []string) {
	if m := settingLine().FindStringSubmatch(sql); m != nil {
		if n, _ := strconv.ParseInt(m[2], 10, 32); m[2] == strconv.FormatInt(n, 10) || m[1] == "journal_mode" && m[2] == "wal" {
			d.settings[m[1]] = m[2]
		}
	} else if words[0] == "ROWID" {
		d.byRowid[aergosql.Fold(unquote(words[2]))] = true
	} else if unicode15.EqualFold(words[0], "CREATE") {
		if len(words) > 3 && (unicode15.EqualFold(words[1], "UNIQUE") || unicode15.EqualFold(words[1], "VIRTUAL")) {
			words = words[1:]
		}
		if kind := aergosql.Fold(words[1]); slices.Contains([]string{"table", "index", "view", "trigger"}, kind) {
			d.Objects = append(d.Objects, sqlite.SchemaRow{Type: kind, Name: unquote(words[2]), SQL: sql})
		}
	}
}

// definitionOf reads the schema of a database. stored is its last stored version, or nil.
func definitionOf(conn *sqlite.Conn, stored *Schema) (definition, error) {
	d := definition{settings: map[string]string{}, byRowid: map[string]bool{}}
	if stored != nil {
		d.settings, d.byRowid = maps.Clone(stored.settings), maps.Clone(stored.byRowid)
	}
	rows, err := conn.Schema()
	if err != nil {
		return d, err
	}
	for _, o := range rows {
		if !utf8.ValidString(o.SQL) {
			return d, unsupported("", "the declaration of %s %q is not UTF-8", o.Type, o.Name)
		} else if o.SQL != "" && o.Name != sequenceTable {
			d.Objects = append(d.Objects, o)
		}
	}
	if encoding, err := conn.Value("PRAGMA encoding"); err != nil || encoding != "UTF-8" {
		return d, cmp.Or(err, unsupported("Convert it: sqlite3 OLD .dump | sqlite3 NEW", "the database has the encoding %v, and a plain database needs UTF-8", encoding))
	}
	for _, s := range settings {
		if stored == nil || !s.physical {
			value, err := conn.Value("PRAGMA main." + s.name)
			if err != nil {
				return d, err
			}
			d.settings[s.name] = fmt.Sprint(value)
		}
	}
	return d, nil
}

// isReordered reports whether the objects are those of another definition, in whatever order a VACUUM has left them. Only the order
// of triggers has a meaning.
func (d definition) isReordered(other definition) bool {
	return maps.Equal(d.texts(), other.texts()) && slices.Equal(d.triggerNames(), other.triggerNames())
}

func (d definition) triggerNames() (names []string) {
	for _, o := range d.Objects {
		if o.Type == "trigger" {
			names = append(names, o.Name)
		}
	}
	return names
}

// identity distinguishes the objects of a schema. A trigger may have the name of a table.
func identity(o sqlite.SchemaRow) string { return o.Type + " " + aergosql.Fold(o.Name) }

// texts returns the SQL of the objects by their identities.
func (d definition) texts() map[string]string {
	texts := map[string]string{}
	for _, o := range d.Objects {
		texts[identity(o)] = o.SQL
	}
	return texts
}

// MergeSources applies the changes from base to theirs to the source ours, object by object. conflicts names what both have changed in different ways.
func MergeSources(base, ours, theirs string) (merged string, conflicts []string, err error) {
	if base == ours {
		return theirs, nil, nil
	}
	b, err1 := readDefinition(base)
	o, err2 := readDefinition(ours)
	t, err3 := readDefinition(theirs)
	if err := cmp.Or(err1, err2, err3); err != nil {
		return "", nil, err
	}
	merge := func(name string, base, ours, theirs map[string]string) string {
		if ours[name] == base[name] {
			return theirs[name]
		} else if theirs[name] != base[name] && theirs[name] != ours[name] {
			conflicts = append(conflicts, name)
		}
		return ours[name]
	}
	for _, s := range settings {
		if !s.physical {
			o.settings[s.name] = merge(s.name, b.settings, o.settings, t.settings)
		}
	}
	was, here, there := b.texts(), o.texts(), t.texts()
	// An index or trigger of theirs may need a table that only theirs has, so it keeps its place among their objects.
	moves := func(x sqlite.SchemaRow) bool {
		id := identity(x)
		return here[id] == "" || (x.Type == "index" || x.Type == "trigger") && there[id] != was[id] && there[id] != ""
	}
	o.Objects = slices.Concat(slices.DeleteFunc(o.Objects, moves), slices.DeleteFunc(t.Objects, func(x sqlite.SchemaRow) bool { return !moves(x) }))
	o.Objects = slicesx.Map(o.Objects, func(x sqlite.SchemaRow) sqlite.SchemaRow {
		x.SQL = merge(identity(x), was, here, there)
		return x
	})
	o.Objects = slices.DeleteFunc(o.Objects, func(x sqlite.SchemaRow) bool { return x.SQL == "" })
	maps.Copy(o.byRowid, t.byRowid)
	return o.text(), conflicts, nil
}

// SourceWith returns the source with some tables of an earlier schema added, and with their indexes and triggers.
func (s *Schema) SourceWith(earlier *Schema, wanted func(table string) bool) string {
	d := definition{s.settings, maps.Clone(s.byRowid), slices.Clone(s.Objects)}
	for _, o := range earlier.Objects {
		if name := aergosql.Fold(o.Table); wanted(o.Table) {
			d.Objects, d.byRowid[name] = append(d.Objects, o), earlier.byRowid[name]
		}
	}
	return d.text()
}

// SchemaChange is an object or setting that differs between two schemas. Old and New are its SQL, or "" if it is missing.
type SchemaChange struct {
	Name string `json:"name"` // such as "table post"
	Old  string `json:"old"`
	New  string `json:"new"`
}

// ChangesSince compares the schema with an earlier one.
func (s *Schema) ChangesSince(earlier *Schema) (list []SchemaChange) {
	was, is := earlier.texts(), s.texts()
	for _, x := range settings {
		if !x.physical {
			was[x.name], is[x.name] = earlier.pragma(x), s.pragma(x)
		}
	}
	names := maps.Clone(was)
	maps.Copy(names, is)
	for _, name := range slices.Sorted(maps.Keys(names)) {
		if was[name] != is[name] {
			list = append(list, SchemaChange{name, was[name], is[name]})
		}
	}
	return list
}

func (d definition) pragma(s setting) string {
	return "PRAGMA " + s.name + " = " + cmp.Or(d.settings[s.name], s.usual)
}

// ErrNoDeploy refuses to treat a plain database as a version of a contract.
var ErrNoDeploy = unsupported("Change the SQLite file, and run aergo commit.", "a plain database cannot be deployed, or replaced by a contract")

// Named is the cause of NeedsSession, with the name of the database.
type Named string

func (n Named) Error() string { return string(n) + " is a plain database" }

// NeedsSession is the error for a statement that is to be signed as text, but belongs to a plain database.
func NeedsSession(name string) error {
	return unsupported("Use aergo sql, the PostgreSQL port, or the Go driver.", "%w, whose statements need a connection to it", Named(name))
}

func wordsOf(sql string) []string {
	return slicesx.Map(aergosql.Split(sql), func(t aergosql.Token) string { return sql[t.Start:t.End] })
}
