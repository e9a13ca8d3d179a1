package tabletext

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/affinity"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/internal/tool/csvfile"
)

// IsFolder tells whether a version has the files of a folder, and not a single file.
func IsFolder(v plaindb.Version) (bool, error) {
	l, _, err := readLayout(v, "")
	return l[wholeFile].get(folderProperty) == yes, err
}

// Tables returns the tables of a version that are files, by their paths. A path has slashes, and stays inside the folder.
func Tables(v plaindb.Version) (map[string]*plaindb.Table, error) {
	tables := map[string]*plaindb.Table{}
	folded := map[string]bool{}
	for _, t := range v.Tables {
		name, err := layoutName(v, t)
		if err != nil {
			return nil, err
		}
		l, _, err := readLayout(v, name, wholeFile)
		if err != nil {
			return nil, err
		}
		path := l[wholeFile].get(pathProperty)
		switch {
		case path == "":
			continue
		case !IsValidPath(path) || folded[strings.ToLower(path)]:
			return nil, layoutError(v, t, fmt.Errorf("the path %.100q is taken, or is not that of a table file in the folder", path))
		case !t.IsFile:
			return nil, layoutError(v, t, errors.New("SQL has declared it again, without a place for the order of its lines"))
		}
		tables[path], folded[strings.ToLower(path)] = t, true
	}
	return tables, nil
}

// UsualName returns the name of the single file of a version. For a folder it is that of the database.
func UsualName(v plaindb.Version) (string, error) {
	isFolder, err := IsFolder(v)
	if err != nil {
		return "", err
	}
	tables, err := Tables(v)
	if err != nil || isFolder || len(tables) != 1 {
		return v.Name, err
	}
	return filepath.Base(slices.Collect(maps.Keys(tables))[0]), nil
}

func layoutError(v plaindb.Version, t *plaindb.Table, cause error) error {
	return fault.New(fault.UnsupportedDatabase, "Find the change with aergo log, and revert it.", "the table %s.%s cannot be written as a file: %w", v.Name, t.Name, cause)
}

// A storedFile is a file as a version has it.
type storedFile struct {
	*plaindb.Table
	path     string
	format   csvfile.Format
	columns  []storedColumn
	rows     []storedRow // in the order of the lines
	layout   layout
	factKeys map[string]bool
	state    *prolly.Map
}

type storedColumn struct {
	plaindb.Column
	id     string // in the layout
	header string
	style  style
	isKey  bool
	place  int // in the file
	at     int // among the key cells or the value cells
}

// A storedRow keeps its cells encoded, because most commands only compare its line.
type storedRow struct {
	key      string // the state key without the prefix of the table
	value    []byte
	position int64
	line     string // as in the file, without its end
	facts    properties
}

// cells has those of one row.
type cells struct {
	key    []any
	values []any
}

func (r cells) of(c *storedColumn) any {
	if c.isKey {
		return r.key[c.at]
	}
	return r.values[c.at]
}

// decode overwrites some cells with those of a row.
func (f *storedFile) decode(into *cells, key, value []byte) (err error) {
	if into.key, err = wire.DecodeKeyInto(into.key, key); err != nil {
		return err
	}
	if into.values, err = wire.DecodeRowInto(into.values, value); err != nil {
		return err
	}
	for _, c := range f.Layout.Values[min(len(into.values), len(f.Values)):] {
		into.values = append(into.values, c.Default)
	}
	return nil
}

func (f *storedFile) cellsOf(r *storedRow) (decoded cells) {
	_ = f.decode(&decoded, []byte(r.key), r.value) // readRows has decoded it before
	return decoded
}

// textsOf returns the texts that the cells of a row have in the file.
func (f *storedFile) textsOf(r *storedRow) []string {
	decoded := f.cellsOf(r)
	texts := make([]string, len(f.columns))
	for i := range f.columns {
		c := &f.columns[i]
		texts[i] = textOf(decoded.of(c), c.styleIn(r.facts, decoded.of(c)).decimals)
	}
	return texts
}

// styleIn returns the style of a value in a line with some facts. checkLayout has parsed these.
func (c *storedColumn) styleIn(facts properties, value any) style {
	s := c.style
	if len(facts) == 0 {
		return s
	}
	if stored, differs := facts[property{c.id, spellingProperty}]; differs {
		s.Spelling, _ = parseSpelling(stored)
	}
	if text, isText := value.(string); value == nil || isText && !affinity.IsNumber(text) {
		return s
	}
	if stored, differs := facts[property{c.id, decimalsProperty(value)}]; differs {
		s.decimals, _ = parseDecimals(stored)
	}
	return s
}

// readFile reads the file that a table has.
func readFile(v plaindb.Version, t *plaindb.Table) (*storedFile, error) {
	f := &storedFile{Table: t, state: v.Rows}
	name, err := layoutName(v, t)
	if err != nil {
		return nil, err
	}
	if f.layout, f.factKeys, err = readLayout(v, name); err != nil {
		return nil, err
	}
	if err := checkLayout(f.layout); err != nil {
		return nil, layoutError(v, t, err)
	}

	facts := f.layout[wholeFile]
	f.path = facts.get(pathProperty)
	f.format = csvfile.Format{
		Encoding:  cmp.Or(facts.get(encodingProperty), "utf-8"),
		HasMark:   facts.get(markProperty) == yes,
		Separator: cmp.Or(facts.get(separatorProperty), ",")[0],
	}
	f.readColumns()

	err = f.readRows()
	if errors.Is(err, prolly.ErrErased) || errors.Is(err, wire.ErrErased) {
		return nil, fault.New(fault.Erased, "Use a later revision. aergo query --at reads the other rows.", "this version of %s has a row that was erased", f.path)
	}
	return f, err
}

// checkLayout makes sure that a layout, which anybody may have written with SQL, adds no values to a file.
func checkLayout(l layout) error {
	isEnd := func(text string) bool { return text == "\n" || text == "\r\n" || text == "\r" }
	for _, facts := range l {
		for p, value := range facts {
			isValid := true
			name := p.name
			if strings.HasPrefix(name, blankProperty) {
				name = beforeProperty
			} else if strings.HasPrefix(name, usualDecimalsProperty) {
				name = usualDecimalsProperty
			}

			switch name {
			case spellingProperty:
				_, isValid = parseSpelling(value)
			case usualDecimalsProperty:
				_, isValid = parseDecimals(value)
			case encodingProperty:
				isValid = csvfile.IsEncoding(value)
			case separatorProperty:
				isValid = len(value) == 1 && csvfile.IsSeparator(value[0])
			case endProperty:
				isValid = isEnd(value)
			case preambleProperty:
				word, end, _ := strings.Cut(value, anySeparator)
				isValid = strings.EqualFold(word, "sep=") && isEnd(end)
			case tailProperty:
				isValid = strings.Trim(value, " \t\r\n"+anySeparator) == ""
			case beforeProperty:
				isValid = strings.Trim(value, " \t\r\n"+anySeparator) == "" && isEnd(value[len(value)-1:])
			}
			if !isValid {
				return fmt.Errorf("%s has %.40q as its %s", plaindb.LayoutTable, value, p.name)
			}
		}
	}
	return nil
}

func (f *storedFile) readColumns() {
	facts := f.layout[wholeFile]
	for i, column := range f.Columns {
		c := storedColumn{Column: column, header: column.Name, place: len(f.columns), at: slices.Index(f.Values, i)}
		if at := slices.Index(f.Key, i); at >= 0 {
			c.isKey, c.at = true, at
		}
		if column.Hidden || column.Generated || c.isKey && f.HasLineID() {
			continue
		}

		f.columns = append(f.columns, c)
	}

	f.identifyColumns()
	for i := range f.columns {
		c := &f.columns[i]
		c.style = c.styleIn(facts, nil)
		c.style.decimals, _ = parseDecimals(cmp.Or(facts[property{c.id, usualDecimalsProperty}], "0")) // checkLayout has parsed it
		if quoted, differs := facts[property{c.id, headerProperty}]; differs && facts[property{c.id, nameProperty}] == c.Name {
			c.header, _ = csvfile.ReadCell(quoted, ',') // its spelling is a fact of the header line
		}
	}
}

// identifyColumns sets their ids. If SQL has renamed a column, its place tells which one it is.
func (f *storedFile) identifyColumns() {
	facts := f.layout[wholeFile]
	isPresent := nameSet{}
	for _, c := range f.columns {
		isPresent[aergosql.Fold(c.Name)] = true
	}

	byName, byPlace, taken := map[string]string{}, map[string]string{}, nameSet{}
	for p, name := range facts {
		if p.name != nameProperty {
			continue
		}
		taken[aergosql.Fold(p.column)] = true
		if name = aergosql.Fold(name); isPresent[name] {
			byName[name] = max(byName[name], p.column)
		} else {
			place := facts[property{p.column, placeProperty}]
			byPlace[place] = max(byPlace[place], p.column)
		}
	}
	for i := range f.columns {
		c := &f.columns[i]
		if c.id = cmp.Or(byName[aergosql.Fold(c.Name)], byPlace[strconv.Itoa(i+1)]); c.id == "" {
			c.id = taken.take(c.Name)
		}
	}
}

func (f *storedFile) readRows() error {
	end := wire.KeyPrefixEnd(f.Prefix)
	count, err := f.state.CountRange(f.Prefix, end)
	if err != nil {
		return err
	}
	f.rows = make([]storedRow, 0, min(count, maxLines))

	hasLineFacts := slices.ContainsFunc(slices.Collect(maps.Keys(f.layout)), func(line int64) bool { return line > headerLine })
	var decoded cells
	var buffer []byte
	err = f.state.Scan(f.Prefix, end, func(key, value []byte) error {
		key = key[len(f.Prefix):]
		if err := f.decode(&decoded, key, value); err != nil {
			return err
		}
		r := storedRow{value: value}
		r.position, _ = decoded.values[0].(int64) // a rowid is always an integer
		if hasLineFacts {
			r.facts = f.layout[lineOf(string(key))]
		}

		buffer = append(buffer[:0], key...)
		buffer = f.appendLine(buffer, decoded.of, r.facts)
		both := string(buffer)
		r.key, r.line = both[:len(key)], both[len(key):]
		f.rows = append(f.rows, r)
		return nil
	})
	slices.SortFunc(f.rows, func(a, b storedRow) int { return cmp.Compare(a.position, b.position) })
	return err
}
