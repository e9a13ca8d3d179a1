package history

import (
	"bytes"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// rowsOf parses the arguments of history() and blame(), which select rows of one table. The key has
// the columns that the table has at the head of the line. Older rows are decoded with the version
// that was in force then.
func rowsOf(r *ledger.Ledger, head objectstore.Hash, args map[string]any) (past, *tableRows, error) {
	p, err := pastOf(r, head, nil)
	if err != nil {
		return p, nil, err
	}
	rows, err := newTableRows(r, p.head.State, args)
	return p, rows, err
}

// tableRows selects the rows of one table whose key begins with given values. It is not safe for
// several goroutines.
type tableRows struct {
	r        *ledger.Ledger
	states   *ledger.ContractStates
	contract string
	table    *sqlcontract.Table // the table at the head
	whole    []byte             // prefix of the state keys of all rows of the table
	prefix   []byte             // prefix of the state keys of the selected rows, in the layout at the head
	given    []any              // values of the first key columns
	steady   bool               // all versions have the same layout
	keyed    bool               // all versions have the same key
	keys     map[*sqlcontract.Table]rowKeys
	plain    bool   // the table belongs to a plain database
	rowid    string // the column in which a plain database stores a rowid that is not the key, or ""

	restatement *restatement // the last one that was read

	last  []byte // the last decoded state key, and its values
	tuple []any

	block    objectstore.Hash // the block for which the deploys were read
	deploys  ledger.Deploys
	number   int                        // version in force after the block
	versions map[int]*sqlcontract.Table // tables by version; nil if the version does not have the table
}

func newTableRows(r *ledger.Ledger, state objectstore.Hash, args map[string]any) (*tableRows, error) {
	return newTableRowsLike(r, state, args, nil)
}

// newTableRowsLike is newTableRows for the table that is like in another state, where it may have other names. Without like, it takes
// the table that the arguments name.
func newTableRowsLike(r *ledger.Ledger, state objectstore.Hash, args map[string]any, like *sqlcontract.Table) (*tableRows, error) {
	full, _ := args["relation"].(string)
	name, table, ok := strings.Cut(strings.ToLower(full), ".")
	if !ok {
		return nil, fault.New(fault.InvalidQuery, "history('shop.item'), blame('shop.item'), diff('shop.item', 'main~5')", "%q does not name a table: write CONTRACT.TABLE", full)
	}
	if name == "aergo_seen" {
		return nil, fault.New(fault.InvalidQuery, "SELECT * FROM txs()", "%s is a list of transactions, and has no history. To read transactions, use txs()", full)
	}
	tree, err := r.TreeOf(state)
	if err != nil {
		return nil, err
	}
	defer tree.Close()
	c, _, _, err := tree.Contract(name)
	if err != nil && !fault.Is(err, fault.NotDeployed) {
		return nil, err
	}
	var t *sqlcontract.Table
	if c != nil && like == nil {
		t = c.Table(table)
	} else if c != nil && c.TableStoredAs(like.StoredAs()) != nil {
		t = c.TableStoredAs(like.StoredAs()).NamedAs(like)
	}
	switch {
	case c == nil:
		return nil, fault.New(fault.NoSuchEntry, "To list the contracts: aergo contract list --at REV", "there is no table %s, because there is no contract %s at this revision", full, name)
	case t == nil:
		return nil, ledger.NoTable(c, table)
	}
	rows := &tableRows{r: r, states: r.ContractStates(), contract: name, table: t, versions: map[int]*sqlcontract.Table{}, keys: map[*sqlcontract.Table]rowKeys{}}
	rows.plain = c.Plain() != nil
	if rows.plain && c.Plain().Table(t.StoredAs()).HasRowidValue() {
		rows.rowid = t.Columns[t.Values[0]].StoredAs()
	}
	if rows.steady, rows.keyed, err = steady(tree, name, t); err != nil {
		return nil, err
	}
	if rows.whole, err = wire.AppendKey(nil, name, t.StoredAs()); err != nil {
		return nil, err
	}
	for i := 1; ; i++ {
		v, ok := args[fmt.Sprintf("key%d", i)]
		if !ok {
			break
		}
		cell, ok := keyCell(t, i-1, v)
		if !ok {
			return nil, fault.New(fault.InvalidQuery, "", "%v cannot be a key value of %s; its key is %s", v, full, rows.keyForm())
		}
		rows.given = append(rows.given, cell)
	}
	if rows.given, err = r.StoredKey(state, name, t, rows.given); err != nil {
		return nil, err
	}
	rows.prefix, err = wire.AppendKey(slices.Clone(rows.whole), rows.given...)
	return rows, err
}

// onOtherBranch selects the same rows in another first-parent history, where a version number may mean another layout.
func (t *tableRows) onOtherBranch() *tableRows {
	return &tableRows{
		r: t.r, states: t.r.ContractStates(), contract: t.contract, table: t.table, plain: t.plain, rowid: t.rowid,
		whole: t.whole, prefix: t.prefix, given: t.given,
		versions: map[int]*sqlcontract.Table{}, keys: map[*sqlcontract.Table]rowKeys{},
	}
}

// allOnOtherBranch is onOtherBranch for all rows of the table.
func (t *tableRows) allOnOtherBranch() *tableRows {
	all := t.onOtherBranch()
	all.prefix = t.whole
	all.given = nil
	return all
}

// steady tells whether all versions of a contract have the same layout and the same key as the
// table in force. If the key is the same, a row has the same state key in all versions.
func steady(tree *sqlcontract.Tree, contract string, t *sqlcontract.Table) (layout, key bool, err error) {
	layout, key = true, true
	last, err := tree.VersionOf(contract)
	for number := 1; number < last && err == nil; number++ {
		var c *sqlcontract.Contract
		if c, err = tree.Deployed(contract, number); err != nil {
			break
		}
		if was := c.TableStoredAs(t.StoredAs()); was != nil {
			layout = layout && sqlcontract.SameLayout(was, t) && len(was.DroppedSlots()) == len(t.DroppedSlots())
			key = key && slices.Equal(was.StoredNames(was.Key), t.StoredNames(t.Key))
		}
	}
	return layout, key, err
}

// rowKeys selects the state keys of the rows in one layout. A key must begin with prefix, and have
// the given values after it.
type rowKeys struct {
	prefix []byte
	values map[int]any // by position in the key
	none   bool        // the key of this layout lacks a given column, so no row matches
}

// keysIn returns the state keys of the rows in a layout. It finds the key columns by name.
func (t *tableRows) keysIn(layout *sqlcontract.Table) (rowKeys, error) {
	if k, ok := t.keys[layout]; ok {
		return k, nil
	}
	names, key := t.table.StoredNames(t.table.Key[:len(t.given)]), layout.StoredNames(layout.Key)
	k := rowKeys{prefix: t.whole, values: map[int]any{}}
	leading, err := true, error(nil)
	for i, name := range key {
		at := slices.Index(names, name)
		if leading = leading && at >= 0; leading && err == nil {
			k.prefix, err = wire.AppendKey(slices.Clip(k.prefix), t.given[at])
		} else if at >= 0 {
			k.values[i] = t.given[at]
		}
	}
	for _, name := range names {
		k.none = k.none || !slices.Contains(key, name)
	}
	t.keys[layout] = k
	return k, err
}

// has tells whether a state key of a layout belongs to a selected row.
func (t *tableRows) has(layout *sqlcontract.Table, key []byte) (bool, error) {
	k, err := t.keysIn(layout)
	if err != nil || k.none || !bytes.HasPrefix(key, k.prefix) {
		return false, err
	}
	if len(k.values) == 0 {
		return true, nil
	}
	tuple, err := t.key(layout, key)
	for i, v := range k.values {
		if err != nil || !reflect.DeepEqual(tuple[i], v) {
			return false, err
		}
	}
	return true, nil
}

// changed returns the changes of the selected rows by the transaction at a position. of has all
// changes of the table by this transaction. If the table always had the same layout, and no read rule
// applies, the layouts are not looked up.
func (t *tableRows) changed(filter *ledger.Filter, b branch.Block, position int, of []sqlcontract.RowChange) ([]ledger.Change, error) {
	if len(of) == 0 {
		return nil, nil
	}
	var list []ledger.Change
	if t.steady && !filter.Restricts(t.contract) {
		for _, r := range of {
			if bytes.HasPrefix(r.Key, t.prefix) {
				list = append(list, ledger.Change{OldKey: r.Key, NewKey: r.Key, Old: r.Old, New: r.New})
			}
		}
		return list, nil
	}
	before, after, err := t.tablesAt(b, position)
	if err != nil {
		return nil, err
	}
	all, err := ledger.Changed(before, after, of)
	for _, c := range all {
		if err != nil {
			return nil, err
		}
		layout, key := c.After, c.NewKey
		if len(c.New) == 0 {
			layout, key = c.Before, c.OldKey
		}
		var ok bool
		if ok, err = t.has(layout, key); ok {
			c, ok, err = filter.Change(t.contract, c)
		}
		if ok {
			list = append(list, c)
		}
	}
	return list, err
}

// keyCell converts a value to the type of column i of a table's key. ok is false if there is no such column, or the value does not fit.
func keyCell(t *sqlcontract.Table, i int, v any) (cell any, ok bool) {
	if i >= len(t.Key) {
		return nil, false
	}
	cell, err := t.KeyCell(i, v)
	_, ok = sqlvalue.Of(t.Columns[t.Key[i]].Type).Cell(cell)
	return cell, ok && err == nil
}

// keyForm describes the key: "region TEXT, id INTEGER".
func (t *tableRows) keyForm() string {
	parts := slicesx.Map(t.table.Key, func(i int) string { return t.table.Columns[i].Name + " " + t.table.Columns[i].Type })
	return strings.Join(parts, ", ")
}

// tablesAt returns the table before and after the transaction at a position of a block. A side is
// nil if the table did not exist.
func (t *tableRows) tablesAt(b branch.Block, position int) (before, after *sqlcontract.Table, err error) {
	if t.block != b.ID {
		if err := t.readDeploys(b); err != nil {
			return nil, nil, err
		}
	}
	x, y := t.deploys.Around(t.contract, t.number, position)
	if before, err = t.version(b, x); err != nil {
		return nil, nil, err
	}
	after, err = t.version(b, y)
	return before, after, err
}

// readDeploys finds the versions of the contract that were in force within a block. It reads the
// change list of the block only if the version changed.
func (t *tableRows) readDeploys(b branch.Block) error {
	number, err := t.versionIn(b)
	if err != nil {
		return err
	}
	before := 0
	if len(b.Parents) > 0 {
		parent, err := t.r.History().Read(b.Parents[0])
		if err != nil {
			return err
		}
		if before, err = t.versionIn(parent); err != nil {
			return err
		}
	}
	t.deploys = nil
	if number != before {
		if t.deploys, err = t.r.DeploysOf(b); err != nil {
			return err
		}
	}
	t.block, t.number = b.ID, number
	return nil
}

func (t *tableRows) versionIn(b branch.Block) (int, error) {
	tree, err := t.states.Tree(b)
	if err != nil {
		return 0, err
	}
	defer tree.Close()
	return tree.VersionOf(t.contract)
}

// version returns the table in a version of the contract, from the state of a block. It has the present names.
func (t *tableRows) version(b branch.Block, number int) (*sqlcontract.Table, error) {
	if number == 0 { // a system contract, which the engine defines and never changes
		return t.table, nil
	}
	if v, ok := t.versions[number]; ok {
		return v, nil
	}
	tree, err := t.states.Tree(b)
	if err != nil {
		return nil, err
	}
	defer tree.Close()
	c, err := tree.Deployed(t.contract, number)
	if err != nil {
		return nil, err
	}
	was := c.TableStoredAs(t.table.StoredAs())
	if was != nil {
		was = was.NamedAs(t.table)
	}
	t.versions[number] = was
	return was, nil
}

// cell returns the column op, key, old or new of a change.
func (t *tableRows) cell(column int, c ledger.Change) (any, error) {
	switch column {
	case 0:
		switch {
		case len(c.Old) == 0:
			return "insert", nil
		case len(c.New) == 0:
			return "delete", nil
		}
		return "update", nil
	case 1:
		if len(c.New) == 0 {
			return t.keyJSON(c.Before, c.OldKey)
		}
		return t.keyJSON(c.After, c.NewKey)
	case 2:
		return t.rowJSON(c.Before, c.OldKey, c.Old)
	}
	return t.rowJSON(c.After, c.NewKey, c.New)
}

// key decodes the state key of a row in the given layout.
func (t *tableRows) key(layout *sqlcontract.Table, key []byte) ([]any, error) {
	if !bytes.Equal(key, t.last) {
		_, _, primary, err := sqlcontract.RowKey(key)
		if err != nil {
			return nil, err
		}
		t.last, t.tuple = append(t.last[:0], key...), primary
	}
	if layout == nil || len(t.tuple) != len(layout.Key) {
		return nil, fmt.Errorf("a state key of table %s fits no version of the contract that was deployed", t.table.Name)
	}
	return t.tuple, nil
}

// keyJSON formats the key of a row as a JSON object.
func (t *tableRows) keyJSON(layout *sqlcontract.Table, key []byte) (any, error) {
	k, err := t.key(layout, key)
	if err != nil {
		return nil, err
	}
	return cellsJSON(ledger.ColumnsOf(layout), k), nil
}

// rowJSON formats a row as a JSON object, key columns first. It returns NULL if the row does not
// exist.
func (t *tableRows) rowJSON(layout *sqlcontract.Table, key, value []byte) (any, error) {
	if len(value) == 0 {
		return nil, nil
	}
	k, err := t.key(layout, key)
	if err != nil {
		return nil, err
	}
	row, err := ledger.Cells(layout, k, value)
	if err != nil {
		return nil, err
	}
	return cellsJSON(ledger.ColumnsOf(layout), row), nil // an erased row has only its key
}

// cellsJSON formats values as a JSON object. A DECIMAL is a string, and a BLOB is a string of 0x and
// hex digits.
func cellsJSON(names []string, values []any) string {
	b := append(make([]byte, 0, 128), '{')
	for i, v := range values {
		if i > 0 {
			b = append(b, ',')
		}
		b = appendText(b, names[i])
		b = append(b, ':')
		switch v := v.(type) {
		case int64:
			b = strconv.AppendInt(b, v, 10)
		case nil:
			b = append(b, "null"...)
		case bool, float64:
			b = append(b, sqlvalue.CellText(v)...)
		default:
			b = appendText(b, sqlvalue.CellText(v))
		}
	}
	return string(append(b, '}'))
}

// argumentsJSON formats arguments as a JSON object, sorted by name.
func argumentsJSON(args map[string]any) string {
	names := slices.Sorted(maps.Keys(args))
	return cellsJSON(names, slicesx.Map(names, func(n string) any { return args[n] }))
}

func hashesJSON(ids []objectstore.Hash) string {
	b := []byte{'['}
	for i, id := range ids {
		if i > 0 {
			b = append(b, ',')
		}
		b = appendText(b, id.String())
	}
	return string(append(b, ']'))
}

// appendText appends a JSON string (RFC 8259 section 7). s is valid UTF-8, as
// all text of a ledger is.
func appendText(b []byte, s string) []byte {
	b = append(b, '"')
	for i := range len(s) {
		switch c := s[i]; {
		case c == '"' || c == '\\':
			b = append(b, '\\', c)
		case c == '\n':
			b = append(b, '\\', 'n')
		case c < 0x20:
			b = append(b, `\u00`...)
			b = append(b, "0123456789abcdef"[c>>4], "0123456789abcdef"[c&15])
		default:
			b = append(b, c)
		}
	}
	return append(b, '"')
}
