package gitbridge

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A table with at most wholeRows rows is one file, item.csv. A larger one is a folder, item, whose files have the rows of a
// range of keys, so that a commit writes only the ranges that have changed. Which keys begin a range depends on nothing but
// the key: one in partRows, on average.
const (
	wholeRows = 1000
	partRows  = 256
)

// beginsFile tells whether a key begins a file of a large table.
func beginsFile(key []byte) bool {
	h := sha256.Sum256(key)
	return binary.BigEndian.Uint32(h[:])%partRows == 0
}

// firstPart is the file with the rows before all keys that begin a file. No key has this name.
const firstPart = "_.csv"

// maxName is the longest part of a key in the name of a file, in bytes.
const maxName = 100

// nameOfPart gives the name of the file that a key begins: its values, without characters that a file system may not take.
func nameOfPart(values []any) string {
	var b strings.Builder
	for i, v := range values {
		if i > 0 {
			b.WriteByte(',')
		}
		s := sqlvalue.CellText(v)
		for _, c := range []byte(s) {
			if c < ' ' || c == 0x7f || strings.IndexByte(`"%*,/:<>?\|`, c) >= 0 || c == '_' && s == "_" || (c == '.' || c == '-' || c == ' ') && b.Len() == 0 {
				fmt.Fprintf(&b, "%%%02X", c)
			} else {
				b.WriteByte(c)
			}
		}
	}
	name := b.String()
	if len(name) > maxName {
		h := sha256.Sum256([]byte(name))
		name = strings.ToValidUTF8(name[:maxName/2], "") + "~" + hex.EncodeToString(h[:])
	}
	return portable(name) + ".csv"
}

// device matches the names that Windows keeps for devices, whatever follows a dot. Git checks nothing out there if a path has one.
var device = lazyregexp.New(`(?i)^(aux|con|nul|prn|com\d|lpt\d|conin\$|conout\$) *(\.|$)`)

// portable writes the first letter of a device's name as %XX.
func portable(name string) string {
	if device().MatchString(name) {
		return fmt.Sprintf("%%%02X%s", name[0], name[1:])
	}
	return name
}

// table is a table of a contract in a state.
type table struct {
	*sqlcontract.Table
	rows        *prolly.Map
	prefix, end []byte // of its keys
	skip        int    // values of the key that name contract and table
}

func tableIn(rows *prolly.Map, contract string, t *sqlcontract.Table) (table, error) {
	prefix, err := wire.AppendKey(nil, contract, t.StoredAs())
	return table{t, rows, prefix, wire.KeyPrefixEnd(prefix), 2}, err
}

// isSmall tells whether the table is one file.
func (t table) isSmall() (bool, error) {
	c := t.rows.Cursor()
	n := 0
	ok, err := c.Seek(t.prefix, t.end)
	for ; ok && n <= wholeRows; ok, err = c.Next() {
		n++
	}
	return n <= wholeRows, err
}

// text returns the rows as CSV, starting at key from. If part is true, it stops at the next key that begins a file, and returns
// that key as next.
func (t table) text(from []byte, part bool) (text, next []byte, err error) {
	head := make([]any, 0, len(t.Columns))
	for _, name := range ledger.ColumnsOf(t.Table) {
		head = append(head, name)
	}
	text = jsonview.AppendCSV(text, head)
	c, first := t.rows.Cursor(), true
	ok, err := c.Seek(from, t.end)
	for ; ok; ok, err = c.Next() {
		if part && !first && beginsFile(c.Key()) {
			return text, bytes.Clone(c.Key()), nil
		}
		first = false
		values, err := wire.DecodeKey(c.Key())
		if err != nil {
			return nil, nil, err
		}
		row, err := c.Value()
		switch {
		case errors.Is(err, prolly.ErrErased):
			if values = values[t.skip:]; len(values) < len(head) {
				values = append(values, "(erased)")
			}
		case err != nil:
			return nil, nil, err
		default:
			if values, err = ledger.Cells(t.Table, values[t.skip:], row); err != nil {
				return nil, nil, err
			}
		}
		text = jsonview.AppendCSV(text, values)
	}
	return text, nil, err
}

// before returns the nearest preceding key that begins a file, or the beginning of the table.
func (t table) before(key []byte) ([]byte, error) {
	c := t.rows.Cursor()
	ok, err := c.Seek(key, nil)
	if err == nil && ok {
		ok, err = c.Prev()
	} else if err == nil {
		ok, err = c.Last()
	}
	for ; ok && string(c.Key()) > string(t.prefix); ok, err = c.Prev() {
		if beginsFile(c.Key()) {
			return bytes.Clone(c.Key()), nil
		}
	}
	return t.prefix, err
}

func (t table) nameOf(key []byte) (string, error) {
	if string(key) == string(t.prefix) {
		return firstPart, nil
	}
	values, err := wire.DecodeKey(key)
	if err != nil {
		return "", err
	}
	return nameOfPart(values[t.skip:]), nil
}

// tableFiles writes the files of a table. changed has the keys of the rows that differ from the first parent; nil: perhaps all do.
func (g *Projection) tableFiles(in *folder, t table, changed [][]byte) error {
	name := portable(t.Name)
	whole := name + ".csv"
	small, err := t.isSmall()
	if err != nil {
		return err
	}
	if small {
		text, _, err := t.text(t.prefix, false)
		if err != nil {
			return err
		}
		if err := g.remove(in, name+"/"); err != nil {
			return err
		}
		return g.file(in, whole, text)
	}
	if err := g.load(in); err != nil {
		return err
	}
	if _, was := in.find(name + "/"); !was || changed == nil {
		if err := g.remove(in, whole); err != nil {
			return err
		}
		if err := g.remove(in, name+"/"); err != nil {
			return err
		}
		changed = nil
	}
	parts, err := g.folder(in, name)
	if err != nil {
		return err
	}
	if changed == nil {
		for from := t.prefix; from != nil; {
			if from, err = g.partFile(parts, t, from); err != nil {
				return err
			}
		}
		return nil
	}
	written := map[string]bool{}
	for _, key := range changed {
		starts := [][]byte{nil, nil}
		if starts[0], err = t.before(key); err != nil {
			return err
		}
		if beginsFile(key) {
			starts[1] = key
		}
		for _, from := range starts {
			if from == nil || written[string(from)] {
				continue
			}
			written[string(from)] = true
			if _, err := g.partFile(parts, t, from); err != nil {
				return err
			}
		}
	}
	return nil
}

// partFile writes the file that a key begins, or removes it if the key is gone. It returns the key that begins the next file.
func (g *Projection) partFile(in *folder, t table, from []byte) (next []byte, err error) {
	name, err := t.nameOf(from)
	if err != nil {
		return nil, err
	}
	if name != firstPart {
		if _, ok, err := t.rows.Hash(from); err != nil || !ok {
			return nil, errors.Join(err, g.remove(in, name))
		}
	} else if c := t.rows.Cursor(); true {
		if ok, err := c.Seek(from, t.end); err != nil || !ok {
			return nil, errors.Join(err, g.remove(in, name))
		} else if beginsFile(c.Key()) { // there are no rows before it
			return bytes.Clone(c.Key()), g.remove(in, name)
		}
	}
	text, next, err := t.text(from, true)
	if err != nil {
		return nil, err
	}
	return next, g.file(in, name, text)
}
