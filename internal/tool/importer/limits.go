package importer

import (
	"fmt"

	"github.com/aergo-git/aergo-git/internal/engine/importactions"
	"github.com/aergo-git/aergo-git/internal/tool/listkey"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Limits of contracts, in bytes unless noted.
const (
	maxActions  = 4000 // of a contract in dialect 2
	maxKeyBytes = listkey.MaxBytes
	maxScale    = 9 // decimals of a column in dialect 1
)

// limits has the bounds that depend on the dialect, in bytes unless noted.
type limits struct {
	row     int // a row, and each value in it, less what the engine adds
	call    int // JSON in a call of load_T, which is one argument
	read    int // a value of a database, or its text in a dump: an error about one that exceeds row can still name its place
	columns int // the number of columns of a table
	objects int // the number of indexes, views and triggers that are tried by compiling the draft
}

func limitsOf(dialect int) limits {
	if dialect == 1 {
		return limits{row: 64<<10 - 1024, call: 60_000, read: 4 << 20, columns: 256, objects: 256}
	}
	return limits{row: sqlcontract.MaxValue - 1024, call: sqlcontract.MaxValue - 1024, read: 2*sqlcontract.MaxValue + 1024, columns: 1000, objects: maxSchemaRows}
}

// The digits of a DECIMAL whose precision the file does not declare.
const (
	usualPrecision = 18
	spareDigits    = 4  // a column has at least these more than its largest value, if a DECIMAL can
	integerDigits  = 19 // of the largest INTEGER
)

// Sizes that work well.
const (
	// usualCall bounds the JSON of several rows in one call. The gas price of texts rises in steps of their
	// length: beyond 8 KiB a row costs twenty times as much.
	usualCall    = importactions.UsualCall
	callsInBlock = 128 // of the usual size, which is about 1 MB
	emptyCall    = 300 // about the size of a signed call without its arguments
	surelyEqual  = 20  // this many equal rows in a file and a table are no coincidence
	headBytes    = 512 // at the beginning of a file, which show its format
	sampleRows   = 3
	listedPlaces = 10 // of the rows that a table has already
	listedRows   = 50 // of each kind of change in a plan
)

// Limits on databases, which may be hostile.
const (
	maxSchemaRows   = 10_000  // in the answer to a query about the schema
	maxSteps        = 100_000 // of the program that reads a table: generated columns that use one another can double it each time
	maxDumpColumns  = 2000    // of a table in a dump: SQLite's limit
	maxDumpNesting  = 80      // of parentheses in a definition, below the limit of the parser
	maxDomainChecks = 64      // of a domain with those that it is made from, since each of its columns gets a copy
	maxOmitted      = 256     // names of one kind in the list of what a draft lacks
)

// observeRow looks at the next row of the file. Its values decide the types of the columns and the key, and the
// row has to fit the limits of a contract.
func (t *Table) observeRow(row []cell, most limits) error {
	t.Rows++
	size := 0
	for i, v := range row {
		c := &t.Columns[i]
		c.observe(v)
		if v.kind == text && badText(v.text) != "" {
			return fmt.Errorf("%s %s", c.Name, badText(v.text))
		}
		if len(v.text) > most.row {
			return fmt.Errorf("%s has %d bytes, but a row can have at most %d; store the text elsewhere, and its hash here", c.Name, len(v.text), most.row)
		}
		size += len(v.text) + 9
	}
	switch {
	case size > most.row:
		return fmt.Errorf("the row has %d bytes, but the limit is %d", size, most.row)
	case len(row) > importactions.MaxParams && 2*size > most.call && jsonBytes(row) > most.call: // no action adds one row
		return fmt.Errorf("the row has %d bytes as JSON, but the limit is %d in a table of over %d columns", jsonBytes(row), most.call, importactions.MaxParams)
	}
	return t.checkKey(row)
}

// jsonBytes gives the length of a row in a call, if its numbers are stored as texts.
func jsonBytes(row []cell) int {
	values := make([]any, len(row))
	for i, v := range row {
		switch v.kind {
		case null:
		case blob:
			values[i] = []byte(v.text)
		default:
			values[i] = v.text
		}
	}
	return len(toJSON(values))
}
