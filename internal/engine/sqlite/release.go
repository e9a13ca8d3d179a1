package sqlite

import (
	"encoding/binary"
	"fmt"

	sqlite3 "modernc.org/sqlite/lib"
)

// A Release is a version of SQLite as a file's header has it: 3040001 is 3.40.1. Zero stands for an unknown one.
type Release int

// Linked is the release that this program has.
const Linked Release = sqlite3.SQLITE_VERSION_NUMBER

func (r Release) String() string { return fmt.Sprintf("%d.%d.%d", r/1_000_000, r/1000%1000, r%1000) }

// releaseOffset is the place of the release in the header of a file.
const releaseOffset = 96

// LastWriter returns the release that has last written the first page of the main database. It is zero for an empty file.
func (c *Conn) LastWriter() (Release, error) {
	value, err := c.Value("SELECT data FROM sqlite_dbpage('main') WHERE pgno = 1")
	if err != nil {
		return 0, err
	}
	page, _ := value.([]byte)
	if len(page) < releaseOffset+4 {
		return 0, nil
	}
	return Release(binary.BigEndian.Uint32(page[releaseOffset:])), nil
}

// SetFloatDigits sets how many significant digits a REAL has at most when SQLite converts it to a text.
func (c *Conn) SetFloatDigits(digits int32) error {
	return c.config(sqlite3.SQLITE_DBCONFIG_FP_DIGITS, digits)
}
