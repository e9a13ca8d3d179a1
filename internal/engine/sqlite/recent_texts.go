package sqlite

import (
	"hash/maphash"

	sqlite3 "modernc.org/sqlite/lib"
)

// recentTexts has short texts that callbacks were given, each at the place of its hash. Many come again: the constants among the arguments of a function,
// and a cell that a function has checked before the preupdate hook reads it. Each copy would take two allocations.
type recentTexts [256]any

// maxRecentText is the length of the longest text in recentTexts, in bytes.
const maxRecentText = 64

var textSeed = maphash.MakeSeed()

// get returns a string with the bytes of text.
func (r *recentTexts) get(text []byte) any {
	slot := &r[maphash.Bytes(textSeed, text)%uint64(len(r))]
	if known, ok := (*slot).(string); !ok || known != string(text) {
		*slot = string(text)
	}
	return *slot
}

// callbackValue is valueOf for the argument of a function, or a cell of a changed row.
func (c *Conn) callbackValue(v uintptr) any {
	if sqlite3.Xsqlite3_value_type(c.tls, v) != sqlite3.SQLITE_TEXT {
		return valueOf(c.tls, v)
	}
	text := textView(c.tls, v)
	if len(text) > maxRecentText {
		return string(text)
	}
	if c.texts == nil {
		c.texts = new(recentTexts)
	}
	return c.texts.get(text)
}
