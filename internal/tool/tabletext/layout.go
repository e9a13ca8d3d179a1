package tabletext

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/affinity"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
)

// The layout table is a set of facts. The key of a fact has the hash of its content, so a change deletes one row and inserts another. If a merge
// keeps two facts about one property, the first one is valid. A fact about a line or a column that is gone means nothing. The next change
// of the file removes both kinds.

// The values of the column "line" that stand for no row. The others come from lineOf.
const (
	wholeFile  int64 = 0
	headerLine int64 = 1
)

// The properties. A line has only those in which it differs from its file, and the zero value is not stored.
const (
	folderProperty = "folder" // of the database, whose table is ""

	pathProperty      = "path"
	encodingProperty  = "encoding"
	markProperty      = "byte order mark"
	separatorProperty = "separator"
	preambleProperty  = "preamble"
	tailProperty      = "last blank lines"
	openEndProperty   = "no last line end"
	blankProperty     = "blank lines at " // and their position

	nameProperty          = plaindb.ColumnNameProperty
	placeProperty         = "place"
	headerProperty        = "header"   // of a column whose name differs from it
	usualDecimalsProperty = "decimals" // see also decimalsProperty

	endProperty      = "line end"
	spellingProperty = "spelling"           // of a column, or of a cell
	beforeProperty   = "blank lines before" // of the header
)

// yes is the value of a property that is true.
const yes = "yes"

type property struct {
	column string // the id of a column, which is its first name; empty if it is not that of a column or a cell
	name   string
}

// properties has the valid facts of a file or a line.
type properties map[property]string

func (p properties) get(name string) string { return p[property{name: name}] }

// A layout has the properties of a file and its lines.
type layout map[int64]properties

func (l layout) set(line int64, p property, value string) {
	if value == "" {
		return
	}
	if l[line] == nil {
		l[line] = properties{}
	}
	l[line][p] = value
}

// lineOf returns the number that stands for a row. It does not show the key.
func lineOf(key string) int64 { return hashOf(key) | 2 }

// hashOf returns a number that is not negative.
func hashOf(text string) int64 {
	sum := sha256.Sum256([]byte(text))
	return int64(binary.BigEndian.Uint64(sum[:]) >> 1)
}

// readLayout returns the facts whose keys begin with some cells, and the state keys of all their rows.
func readLayout(v plaindb.Version, start ...any) (layout, map[string]bool, error) {
	l, keys := layout{}, map[string]bool{}
	if !v.HasTableFiles() {
		return l, keys, nil
	}
	t := v.Table(plaindb.LayoutTable)
	prefix, err := wire.AppendKey(t.Prefix, start...)
	if err != nil {
		return nil, nil, err
	}

	err = v.Rows.Scan(prefix, wire.KeyPrefixEnd(prefix), func(key, value []byte) error {
		keyCells, err := wire.DecodeKey(key[len(t.Prefix):])
		if err != nil {
			return err
		}
		cells, err := t.Layout.Cells(value)
		if err != nil {
			return err
		}
		line, isNumber := keyCells[1].(int64)
		if !isNumber {
			return fmt.Errorf("%.40q is no line of the table %s", fmt.Sprint(keyCells[1]), plaindb.LayoutTable)
		}

		keys[string(key)] = true
		p := property{column: textOf(cells[0], 0), name: textOf(cells[1], 0)}
		if _, isKnown := l[line][p]; !isKnown {
			l.set(line, p, textOf(cells[2], 0))
		}
		return nil
	})
	return l, keys, err
}

// setLayout replaces the facts with some state keys by those of the layout of a table.
func (e *edits) setLayout(schema *plaindb.Schema, table string, l layout, stored map[string]bool) error {
	t := schema.Table(plaindb.LayoutTable)
	kept := map[string]bool{}
	for line, facts := range l {
		for p, value := range facts {
			id := hashOf(strings.Join([]string{p.column, p.name, value}, "\x00"))
			key, err := wire.AppendKey(t.Prefix, table, line, id)
			if err != nil {
				return err
			}
			if stored[string(key)] {
				kept[string(key)] = true
				continue
			}

			row, err := t.Layout.AppendValue(nil, []any{affinity.ToCell(p.column), p.name, affinity.ToCell(value)})
			if err != nil {
				return err
			}
			e.written = append(e.written, prolly.Edit{Key: key, Value: row})
		}
	}

	for key := range stored {
		if !kept[key] {
			e.deleted = append(e.deleted, prolly.Edit{Key: []byte(key)})
		}
	}
	return nil
}

// anySeparator stands for the separator in stored blank lines and preambles, so that they follow a change of it.
const anySeparator = ","

func withAnySeparator(text string, separator byte) string {
	return strings.ReplaceAll(text, string(separator), anySeparator)
}

func withSeparator(text string, separator byte) string {
	return strings.ReplaceAll(text, anySeparator, string(separator))
}

// layoutName returns the name under which a table has its facts. If SQL has renamed the table, that is the name of the only missing one that
// had its columns.
func layoutName(v plaindb.Version, t *plaindb.Table) (string, error) {
	own, _, err := readLayout(v, t.Name, wholeFile)
	if err != nil || len(own) > 0 || !t.IsFile {
		return t.Name, err
	}
	names, err := tablesInLayout(v)
	if err != nil {
		return "", err
	}

	var former []string
	for _, name := range names {
		if v.Table(name) != nil {
			continue
		}
		l, _, err := readLayout(v, name, wholeFile)
		if err != nil {
			return "", err
		}
		if describesColumnsOf(l[wholeFile], t) {
			former = append(former, name)
		}
	}
	if len(former) != 1 {
		return t.Name, nil
	}
	return former[0], nil
}

// tablesInLayout returns the names of the tables that have facts.
func tablesInLayout(v plaindb.Version) (names []string, err error) {
	prefix := v.Table(plaindb.LayoutTable).Prefix
	cursor := v.Rows.Cursor()
	for from := prefix; ; {
		isFound, err := cursor.Seek(from, wire.KeyPrefixEnd(prefix))
		if err != nil || !isFound {
			return names, err
		}
		cells, err := wire.DecodeKey(cursor.Key()[len(prefix):])
		if err != nil {
			return nil, err
		}
		ofTable, err := wire.AppendKey(prefix, cells[0])
		if err != nil {
			return nil, err
		}
		names = append(names, textOf(cells[0], 0))
		from = wire.KeyPrefixEnd(ofTable)
	}
}

// describesColumnsOf tells whether the facts of a file name columns, and a table has them all.
func describesColumnsOf(facts properties, t *plaindb.Table) (namesAny bool) {
	for p, name := range facts {
		if p.name != nameProperty {
			continue
		}
		if !slices.ContainsFunc(t.Columns, func(c plaindb.Column) bool { return c.Name == name }) {
			return false
		}
		namesAny = true
	}
	return namesAny
}
