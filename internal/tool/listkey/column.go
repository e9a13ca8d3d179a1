package listkey

import (
	"hash/maphash"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
)

// A Kind says what the cells of a column are.
type Kind int

// The kinds. A column of the kind Amount or Other is in no key.
const (
	Text   Kind = iota + 1
	Whole       // numbers without decimals
	Day         // dates without a time
	Moment      // dates with a time
	UUID        // in the usual spelling
	Amount      // numbers with decimals
	Other       // such as truth values or JSON
)

const dayPattern = `^(\d{4}[-/.]\d\d?[-/.]\d\d?|\d\d?[-/.]\d\d?[-/.]\d{4})`

var (
	wholeForm  = lazyregexp.New(`^-?(0|[1-9]\d{0,17})$`)
	dayForm    = lazyregexp.New(dayPattern + `$`)
	momentForm = lazyregexp.New(dayPattern + `[ T]\d\d?:\d\d`)
	uuidForm   = lazyregexp.New(`^(?i)[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$`)
	amountForm = lazyregexp.New(`^[-+(]?(\p{Sc} ?-?[\d,.]+|[\d,.]+ ?[\p{Sc}%]|[\d,' ]*\.\d+([eE][-+]?\d+)?|[\d,.' ]*,\d+)\)?$`)
	otherForm  = lazyregexp.New(`^(?i)(true|false)$`)
)

func kindOf(cell string) Kind {
	switch {
	case wholeForm().MatchString(cell):
		return Whole
	case dayForm().MatchString(cell):
		return Day
	case momentForm().MatchString(cell):
		return Moment
	case uuidForm().MatchString(cell):
		return UUID
	case amountForm().MatchString(cell):
		return Amount
	case otherForm().MatchString(cell):
		return Other
	}
	return Text
}

// with returns the kind of a column that has cells of both kinds. k is 0 before the first cell.
func (k Kind) with(other Kind) Kind {
	switch {
	case k == 0, k == other:
		return other
	case k.isNumber() && other.isNumber():
		return Amount
	}
	return Text
}

func (k Kind) isNumber() bool { return k == Whole || k == Amount }

func (k Kind) hasDay() bool { return k == Day || k == Moment }

// A column has what the cells so far say about a column of the table.
type column struct {
	at   int
	name string // see plainName
	kind Kind

	isOut    bool     // it is in no key, so its cells are no longer looked at
	hashes   []uint64 // by row
	examples []string

	longest     int // in bytes
	hasBlank    bool
	sentences   int   // the number of cells with more than three words
	last        int64 // the value in the row before, unless isUnordered
	isUnordered bool  // the values are not ascending whole numbers
}

// add looks at the cell of the next row.
func (c *column) add(cell string, seed maphash.Seed) {
	text := strings.TrimSpace(cell)
	if text == "" || len(cell)+2 > MaxBytes {
		c.drop()
		return
	}

	if !c.isUnordered {
		number, err := strconv.ParseInt(text, 10, 64)
		c.isUnordered = err != nil || len(c.hashes) > 0 && number <= c.last
		c.last = number
	}
	blanks := strings.Count(text, " ")
	c.hasBlank = c.hasBlank || blanks > 0
	if blanks >= 3 {
		c.sentences++
	}
	c.longest = max(c.longest, len(cell))

	c.hashes = append(c.hashes, maphash.String(seed, cell))
	if len(c.examples) < exampleRows {
		c.examples = append(c.examples, strings.Clone(text))
	}
}

func (c *column) drop() {
	c.isOut = true
	c.hashes = nil
}

// canIdentify tells whether the column may be in a key. Whole numbers that nothing marks as identifiers, such as a population, may not.
func (c *column) canIdentify() bool {
	if c.isOut || c.kind == Amount || c.kind == Other {
		return false
	}
	return c.kind != Whole || c.at == 0 || c.isNamed()
}

// isCode tells whether the cells are short texts of one word.
func (c *column) isCode() bool {
	const longestCode = 40
	return c.kind == Text && !c.hasBlank && c.longest <= longestCode
}

// ascends tells whether the cells are ascending whole numbers.
func (c *column) ascends() bool { return c.kind == Whole && !c.isUnordered }

func (c *column) isProse() bool { return 2*c.sentences > len(c.hashes) }

// isNamed tells whether the header marks the values as identifiers.
func (c *column) isNamed() bool {
	return identifyingPart().MatchString(c.name) || numberingPart().MatchString(c.name)
}

// The words in the name of a column that say something about its values.
const (
	identifyingWords = "(id|key|code|uuid|guid|sku|isbn|ean|gtin|upc|symbol|ticker|isin|cusip|iso|email|e_mail|slug|username)"
	numberingWords   = "(no|nr|num|number|nummer|ref|reference)"
)

var (
	identifying     = lazyregexp.New("^" + identifyingWords + "$")
	identifyingPart = lazyregexp.New("(^|_)" + identifyingWords + "([0-9_]|$)")
	numberingPart   = lazyregexp.New("(^|_)" + numberingWords + "$")
	// ofOthers matches names for something that several rows will share, even if those of this file do not.
	ofOthers = lazyregexp.New("(^|_)(zip|postal|postcode|phone|fax|payee|parent|currency)(_|$)")
	// locating matches names for an address, which identifies the rows of a list that begins with it.
	locating = lazyregexp.New("^(url|uri|domain|hostname|path)$")
	// positioning matches names for the place of a row among those of one thing.
	positioning = lazyregexp.New("(^|_)(slot|level|line|position|pos|seq|sequence|step|version|year|quarter|month|week)$")
	// translating matches names for the language of a row.
	translating = lazyregexp.New("(^|_)(language|lang|locale)(_id|_code)?$")

	wordStart = lazyregexp.New(`(\p{Ll})(\p{Lu})`)
	noWord    = lazyregexp.New(`[^\pL\pN]+`)
)

// plainName turns a header such as "Order ID" or "orderId" into order_id.
func plainName(header string) string {
	words := strings.ToLower(wordStart().ReplaceAllString(header, "${1}_$2"))
	return strings.Trim(noWord().ReplaceAllString(words, "_"), "_")
}
