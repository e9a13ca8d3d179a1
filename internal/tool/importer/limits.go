package importer

import "fmt"

// Limits of contracts, in bytes unless noted.
const (
	maxColumns  = 256           // columns of a table
	maxParams   = 64            // arguments of an action
	maxRow      = 64<<10 - 1024 // a row, and each value in it, less what the engine adds
	maxKeyBytes = 1024 - 2*66   // a key, less the names of contract and table
	maxCall     = 60_000        // JSON in a call of load_T: an argument can have 64 KiB
	maxScale    = 9             // decimals of a column
)

// Sizes that work well.
const (
	// usualCall bounds the JSON of several rows in one call. The gas price of texts rises in steps of their
	// length: beyond 8 KiB a row costs twenty times as much.
	usualCall    = 8<<10 - 200
	callsInBlock = 128  // about 1 MB
	sureRows     = 1000 // a column that is unique in this many rows is not unique by chance
	surelyEqual  = 20   // this many equal rows in a file and a table are no coincidence
)

// Limits on databases, which may be hostile.
const (
	maxSchemaRows  = 10_000  // in the answer to a query about the schema
	maxSteps       = 100_000 // of the program that reads a table: generated columns that use one another can double it each time
	maxDumpColumns = 2000    // of a table in a dump: SQLite's limit
	maxObjects     = 256     // indexes, views and triggers that are tried by compiling the draft
	maxValueRead   = 4 << 20 // bytes of a value: an error about one over maxRow can name its row
)

// observeRow looks at the next row of the file. Its values decide the types of the columns and the key, and the
// row has to fit the limits of a contract.
func (t *Table) observeRow(row []cell) error {
	t.Rows++
	size := 0
	for i, v := range row {
		c := &t.Columns[i]
		c.seen.add(v)
		if v.kind == text && badText(v.text) != "" {
			return fmt.Errorf("%s %s", c.Name, badText(v.text))
		}
		if len(v.text) > maxRow {
			return fmt.Errorf("%s has %d bytes, but a row can have at most %d; store the text elsewhere, and its hash here", c.Name, len(v.text), maxRow)
		}
		size += len(v.text) + 9
	}
	switch {
	case size > maxRow:
		return fmt.Errorf("the row has %d bytes, but the limit is %d", size, maxRow)
	case len(row) > maxParams && 2*size > maxCall && jsonBytes(row) > maxCall: // no action adds one row
		return fmt.Errorf("the row has %d bytes as JSON, but the limit is %d in a table of over %d columns", jsonBytes(row), maxCall, maxParams)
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
