package sqlcontract

import (
	"bytes"
	"fmt"

	"github.com/aergo-git/aergo-git/sqlcontract/internal/statetable"
)

// recordRow is record for a row that SQLite has reported. The state may still have the cells of dropped columns, which SQLite does
// not report. So the old value is taken from the state, and it stays unless another cell changes.
func (c *capture) recordRow(l *statetable.Layout, key, old, new []byte) {
	if !l.Padded || old == nil {
		c.record(l.Name, key, old, new)
		return
	}
	stored, ok, err := c.present(key)
	if err != nil {
		c.mismatch = fmt.Sprintf("%s (%v)", l.Name, err)
		return
	}
	if !ok {
		c.mismatch = l.Name
		return
	}
	if bytes.Equal(old, new) {
		new = stored
	}
	c.record(l.Name, key, stored, new)
}
