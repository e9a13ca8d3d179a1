package sqlite

import (
	"context"
	"runtime"

	sqlite3 "modernc.org/sqlite/lib"
)

// SQLite computes the constants of a statement once, before its loops. To find equal ones it compares each with all earlier ones, and that takes
// quadratic time: half a minute for 50,000 conditions. It has no option for this, only the bit okConstFactor of its parser.
const (
	factoringOffset = 40 // of the bit field in struct Parse
	factoringBit    = 0x80
	// knowsFactoringBit says that these numbers were read from the source of this SQLite. With another one, long queries compile slowly.
	knowsFactoringBit = Linked == 3054001 && (runtime.GOARCH == "amd64" || runtime.GOARCH == "arm64")
)

// longQuery is the length in bytes from which a query does not compute its constants in advance. A shorter one compiles within a second, and
// may have many rows.
const longQuery = 128 << 10

// PrepareQuery is Prepare without that quadratic time. A long statement has the same results as with Prepare, but other steps. So never use it for
// a statement that pays gas.
func (c *Conn) PrepareQuery(sql string) (*Stmt, string, error) {
	if c.closed || len(sql) < longQuery {
		return c.Prepare(sql)
	}

	if c.charge == nil { // only a charge learns of allocations, and no other callback comes early enough in every statement
		c.addCharge(context.Background(), false)
		defer c.Discharge()
	}
	c.longQuery = knowsFactoringBit
	defer func() { c.longQuery = false }()
	return c.Prepare(sql)
}

// stopFactoring clears the bit in the running parser, as SQLite itself does for parts of a statement.
func (c *Conn) stopFactoring() {
	if parser := deref[sqlite3.Tsqlite3](c.db).FpParse; parser != 0 {
		*deref[uint16](parser + factoringOffset) &^= factoringBit
	}
}
