package importer

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/internal/tool/tablefile"
)

// Column is one column of a table of the draft.
type Column struct {
	Name    string
	From    string // column name in the file
	Type    string // its canonical name; in dialect 1 INTEGER, TEXT or BLOB
	Scale   int    // a stored INTEGER counts units of 10^-Scale
	NotNull bool

	header   string // of a sheet's column, as the contract keeps it
	replaces string // the stored name of the column whose header the file has renamed to this one's, or ""

	computed bool // a generated column of a database
	filled   bool // an empty field of a CSV becomes '', since the deployed contract takes no NULL
	scaled   int  // the INTEGERs of a database count units of 10^-scaled already, as those of an export do
	field    int  // CSV: its place in a line, or numberOfRow
	added    bool // the deployed table lacks it
	unfilled bool // nothing shows its type
	retyped  bool // the deployed column gets its type
	seen     columnStats

	deployedDefault any

	// If the file lacks the column:
	keeps             bool // stored rows keep their values
	counts            bool // it was the key that counted the rows, so new rows get the next numbers
	isComputedDefault bool // or the table computes their values
	fallback          any  // otherwise they get this

	stated   sqlvalue.Type      // by the user
	notation tablefile.Notation // of a sheet's column
	wanted   bool               // the notation is for a known type
	parsed   parsedType

	// In dialect 2:
	guess     *typeGuess    // nil in dialect 1
	fitsAll   sqlvalue.Type // the deployed type, as long as it holds every value that was observed
	shift     int           // the INTEGERs of a database count units of 10^-shift, so the source gives them a decimal point
	generator string        // the clause that generates a key, if the file declares one
	labels    []string      // of an enum
	typeNote  string        // applies if the column gets the type DECIMAL
}

// parsedType spares parsing the name of a type for each value.
type parsedType struct {
	name string
	sqlvalue.Type
}

func (c *Column) parsedType() sqlvalue.Type {
	if c.parsed.name != c.Type {
		c.parsed = parsedType{c.Type, sqlvalue.Of(c.Type)}
	}
	return c.parsed.Type
}

// cell is a value as the file writes it.
type cell struct {
	kind kind
	text string
}

type kind int

const (
	null     kind = iota
	whole         // 12
	fraction      // 12.50
	text          // anything else
	blob          // bytes
)

// read classifies a text. A text that could not be restored from its number stays a text: 007, +1, -0, 1e5.
func read(s string) cell {
	before, after := split(s)
	first := strings.TrimPrefix(before, "-")
	point := len(before) < len(s)
	switch {
	case first == "" || !digits(first) || !digits(after) || len(first) > 1 && first[0] == '0',
		point && after == "",
		s[0] == '-' && strings.Trim(first+after, "0") == "":
		return cell{text, s}
	case point:
		return cell{fraction, s}
	case len(first) > 18: // perhaps more than 64 bits
		if _, err := strconv.ParseInt(s, 10, 64); err != nil {
			return cell{text, s}
		}
	}
	return cell{whole, s}
}

// split gives the digits of a number before and after its point, the sign with the first.
func split(number string) (before, after string) {
	if at := strings.IndexByte(number, '.'); at >= 0 {
		return number[:at], number[at+1:]
	}
	return number, ""
}

func isNumber(s string) bool { return read(s).kind != text }

func digits(s string) bool {
	for i := range len(s) {
		if s[i] < '0' || s[i] > '9' {
			return false
		}
	}
	return true
}

// converts tells whether the values of the column are those that convert returns.
func (c *Column) converts() bool { return c.guess != nil && c.Scale == 0 && c.Type != "BLOB" }

// storesAll tells whether the first reading of the file has shown that store takes all its values.
func (c *Column) storesAll() bool {
	if c.field == absent || c.isComputedDefault {
		return true
	}
	if c.field == numberOfRow && c.From == "" {
		return c.Type == "INTEGER" && c.Scale == 0
	}
	return c.converts() && c.fitsAll.Kind != sqlvalue.Any && c.fitsAll == c.parsedType()
}

// canStore tells whether store takes a value.
func (c *Column) canStore(v cell) bool {
	if v.kind != null && c.converts() {
		return holds(c.parsedType(), v)
	}
	_, err := c.store(v)
	return err == nil
}

// store converts a value of the file into the type of the column.
func (c *Column) store(v cell) (any, error) {
	switch {
	case v.kind == null && !c.filled:
		return nil, nil
	case c.converts():
		value, err := convert(c.parsedType(), v)
		if err != nil {
			return nil, fmt.Errorf("%s cannot hold %q", c.Type, short(v.text))
		}
		return value, nil
	case c.kind() == sqlvalue.Text:
		return v.text, nil
	case c.Type == "BLOB" && c.wanted && v.kind != blob:
		return nil, fmt.Errorf("%q is not a BLOB, which is written as 0x00ff", short(v.text))
	case c.Type == "BLOB":
		return []byte(v.text), nil
	}
	before, after := split(v.text)
	after = strings.TrimRight(after, "0")
	if zeros := c.Scale - c.scaled - len(after); zeros >= 0 && (v.kind != text || isNumber(v.text)) {
		if n, err := strconv.ParseInt(before+after+strings.Repeat("0", zeros), 10, 64); err == nil {
			return n, nil
		}
	}
	return nil, fmt.Errorf("%q is not a number with up to %d decimals", short(v.text), c.Scale)
}

// Described returns the type of the column, with its unit if it has one.
func (c *Column) Described() string {
	if c.Scale > 0 {
		return c.Type + " " + aergosql.Unit(c.Scale)
	}
	return c.Type
}

// InFile tells whether the import decides the values of the column. It does not for one that the file lacks, and whose stored values stay.
func (c *Column) InFile() bool { return !c.keeps && !c.isComputedDefault }

// IsAdded tells whether the import adds the column to a deployed table.
func (c *Column) IsAdded() bool { return c.added }

// kind returns the kind of the column's type.
func (c *Column) kind() sqlvalue.Kind { return c.parsedType().Kind }

// observe looks at the next value of the column.
func (c *Column) observe(v cell) {
	c.seen.add(v)
	if c.guess == nil {
		return
	}
	if c.fitsAll.Kind != sqlvalue.Any && v.kind != null && !holds(c.fitsAll, v) {
		c.fitsAll = sqlvalue.Type{}
	}
	if c.guess.add(v); v.kind == text && c.guess.form == sqlvalue.Decimal {
		before, _ := split(strings.TrimPrefix(v.text, "-"))
		c.seen.before = max(c.seen.before, len(before))
	}
}

// columnStats summarizes the values of a column.
type columnStats struct {
	has   [blob + 1]bool   // by kind
	first [blob + 1]string // of each kind

	fileSigns

	// Of the numbers:
	before, after int  // most digits before and after the point
	uneven        bool // the fractions differ in length
	endInZero     bool // some fraction ends in 0
	needed        int  // most decimals without the zeros at their end
}

// add looks at the next value.
func (s *columnStats) add(v cell) {
	if !s.has[v.kind] {
		s.has[v.kind], s.first[v.kind] = true, v.text
	}
	s.fileSigns.add(v.text)
	if v.kind != whole && v.kind != fraction {
		return
	}
	before, after := split(v.text)
	s.before = max(s.before, len(strings.TrimPrefix(before, "-")))
	if v.kind == fraction {
		s.uneven = s.uneven || s.after > 0 && len(after) != s.after
		s.endInZero = s.endInZero || strings.HasSuffix(after, "0")
		s.after = max(s.after, len(after))
		s.needed = max(s.needed, len(strings.TrimRight(after, "0")))
	}
}

// mixed tells whether values that differ may be stored alike, such as 1 and '1'.
func (s *columnStats) mixed() bool {
	numbers := s.has[whole] || s.has[fraction]
	return s.has[text] && (numbers || s.has[blob]) || s.has[blob] && numbers
}

// likeVersions is a reason why numbers stay texts.
const likeVersions = "its fractions differ in length and some end in 0, as in versions: 1.10 and 1.1 would become equal"

// unfit says why the decimals cannot become INTEGER, or gives "": different texts would become equal, or
// the numbers are too large.
func (s *columnStats) unfit() string {
	switch {
	case s.after > maxScale || s.before+s.after > 18:
		return "its numbers have too many digits for an INTEGER"
	case s.endInZero && s.uneven:
		return likeVersions
	}
	return ""
}

// chooseType decides the type of the column in dialect 1 by its values, and says what changes. It adds no constraint,
// since the next file may have other values.
func (c *Column) chooseType() (note string) {
	s := &c.seen
	if slices.Contains(s.has[fraction:], true) {
		c.scaled = 0
	}
	c.Scale = c.scaled
	switch unfit := s.unfit(); {
	case s.has[blob]:
		if c.Type = "BLOB"; s.mixed() {
			return "is BLOB, with the bytes of its texts and numbers: some of its values are not UTF-8 text"
		}
	case s.has[text]:
		c.Type = "TEXT"
		if first := s.first[text]; !digits(first) && c.notation.Kind != sqlvalue.Text && (s.mixed() || isNumber(strings.TrimSpace(first))) { // keep leading zeros
			return fmt.Sprintf("stays TEXT: %q is not a plain number", short(first))
		}
	case c.empty(): // the declared type stays
	case !s.has[fraction]:
		c.Type = "INTEGER"
	case s.after == 0: // REALs such as 3.0
		c.Type = "INTEGER"
		return "is INTEGER: all its numbers are whole"
	case unfit != "":
		c.Type = "TEXT"
		return "stays TEXT: " + unfit
	default:
		c.Type, c.Scale = "INTEGER", s.after
		first := s.first[fraction]
		n, _ := c.store(cell{fraction, first})
		return fmt.Sprintf("counts %s: %s becomes %v", aergosql.Unit(c.Scale), first, n)
	}
	return ""
}

// empty tells whether no row has a value.
func (c *Column) empty() bool { return !slices.Contains(c.seen.has[whole:], true) }
