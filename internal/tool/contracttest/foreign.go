package contracttest

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/decimal"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/bft/lightclient"
	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A test describes a row of another ledger by its values. The world makes up a ledger with this row, links to it and proves the
// row, so the engine checks the argument as it does outside of tests.

// foreignRow is the argument [NO] ROW OF link (column => value, …).
type foreignRow struct {
	link   string
	absent bool
	time   int64 // of the block; 0: the time of the test
	cells  []argument
}

// thisLedger is the value @ledger in a foreignRow.
type thisLedger struct{}

// ledgerOf gives the id of the ledger behind a link.
func ledgerOf(link string) objectstore.Hash {
	return sha256.Sum256([]byte("aergo test ledger " + link))
}

func (p *parser) foreignRow() (row foreignRow, err error) {
	if row.absent = p.Take("NO"); !p.Take("ROW") || !p.Take("OF") {
		return row, p.wrong("ROW OF")
	}
	if row.link, err = p.name("the name of a link"); err != nil {
		return row, err
	}
	for next := "("; p.Take(next); next = "," {
		cell := argument{off: p.off()}
		if !sqltext.IsArrow(p.Source, p.Next+1) || p.Next+3 >= p.End {
			return row, p.wrong("column => value")
		}
		cell.name = strings.ToLower(p.Val(p.Next))
		if p.Next += 3; strings.EqualFold(p.Val(p.Next), "@ledger") {
			p.Next, cell.value = p.Next+1, thisLedger{}
		} else if cell.value, err = p.value(); err != nil {
			return row, err
		}
		if time, ok := cell.value.(int64); ok && cell.name == "@time" {
			row.time = time
		} else {
			row.cells = append(row.cells, cell)
		}
	}
	if len(row.cells) == 0 || !p.Take(")") {
		return row, p.wrong("the columns of the row, as in (id => 7, amount => 5)")
	}
	return row, nil
}

// fakeBlock is the block of a made-up ledger.
type fakeBlock struct {
	time int64
	rows map[string][]byte
	pins []sqlcontract.Pin
	args map[string][]byte // parameter -> key of its row
}

// prove replaces each foreignRow among the arguments by its proof.
func (w *world) prove(contract *sqlcontract.Contract, action *sqlcontract.Action, args map[string]any) error {
	blocks := map[string]*fakeBlock{}
	for _, name := range slices.Sorted(maps.Keys(args)) {
		row, ok := args[name].(foreignRow)
		if !ok {
			continue
		}
		var of *sqlcontract.RowOf
		for i := 0; action != nil && i < len(action.Params); i++ {
			if action.Params[i].Name == name {
				of = action.Params[i].Of
			}
		}
		if of == nil {
			return w.failed(w.step.off, "%s is not a ROW OF or NO ROW OF parameter", name)
		}
		if contract.Dialect == 1 { // it has no BOOLEAN
			row.cells = slicesx.Map(row.cells, func(c argument) argument { return argument{c.off, c.name, asInteger(c.value)} })
		}
		if blocks[row.link] == nil {
			blocks[row.link] = &fakeBlock{time: w.now.UnixMilli(), rows: map[string][]byte{}, args: map[string][]byte{}}
		}
		if err := blocks[row.link].add(name, of, row, w.repo.Ledger().ID()); err != nil {
			return w.atStatement(err)
		}
	}
	for _, link := range slices.Sorted(maps.Keys(blocks)) {
		if err := w.publish(link, blocks[link], args); err != nil {
			return w.atStatement(err)
		}
	}
	return nil
}

// add puts a row into the block. The key is the first column of a row, and all columns of an absent one.
func (b *fakeBlock) add(param string, of *sqlcontract.RowOf, row foreignRow, this objectstore.Hash) error {
	tuple := []any{of.Contract, of.Table}
	var columns []string
	for _, c := range row.cells {
		typ := "TEXT"
		switch c.value.(type) {
		case thisLedger:
			c.value = this.String()
		case int64:
			typ = "INTEGER"
		case []byte:
			typ = "BLOB"
		case bool:
			typ = "BOOLEAN"
		case decimal.Decimal:
			typ = "DECIMAL"
		}
		tuple, columns = append(tuple, c.value), append(columns, c.name+" "+typ)
	}
	keys := len(columns)
	if !row.absent {
		keys = 1
	}
	key, err1 := wire.AppendKey(nil, tuple[:2+keys]...)
	value, err2 := wire.AppendRow(nil, tuple[2+keys:])
	defaults, err3 := wire.AppendRow(nil, make([]any, len(columns)-keys))
	current, err4 := wire.AppendKey(nil, "aergo_contract", "current", of.Contract)
	version, err5 := wire.AppendRow(nil, []any{int64(1), ""})
	if b.args[param], b.rows[string(current)] = key, version; !row.absent {
		b.rows[string(key)] = value
	}
	if row.time != 0 {
		b.time = row.time
	}
	b.pins = slices.DeleteFunc(b.pins, func(p sqlcontract.Pin) bool { return p.Contract == of.Contract && p.Table == of.Table })
	b.pins = append(b.pins, sqlcontract.Pin{Contract: of.Contract, Table: of.Table, Version: 1, Columns: strings.Join(columns, ","), Keys: int64(keys), Defaults: hex.EncodeToString(defaults)})
	return errors.Join(err1, err2, err3, err4, err5)
}

// publish begins a new term of a link with the block, and sets the arguments that it proves.
func (w *world) publish(link string, b *fakeBlock, args map[string]any) error {
	id, producer := ledgerOf(link), "ledger "+link
	var edits []prolly.Edit
	for key, value := range b.rows {
		edits = append(edits, prolly.Edit{Key: []byte(key), Value: value})
	}
	slices.SortFunc(edits, func(a, b prolly.Edit) int { return bytes.Compare(a.Key, b.Key) })
	state, err := prolly.Empty(w.repo.Ledger().Nodes()).Apply(edits)
	if err != nil {
		return err
	}
	for name, key := range b.args {
		contract, table, pk, err := sqlcontract.RowKey(key)
		if err == nil {
			args[name], err = lightclient.ProveRow(state, id, 0, contract, table, pk)
		}
		if err != nil {
			return err
		}
	}
	root, none := state.Root(), branch.EmptyList()
	header, err1 := branch.Header{Version: 1, Ledger: id, Branch: id, Time: b.time, State: root, Transactions: none, Receipts: none, Changes: none, Directory: id, Producer: accountOf(producer)}.Encode()
	block := objectstore.Sum(objectstore.KindBlock, header)
	statement, err2 := dd.Statement{Version: 1, Ledger: id, Branch: id, Sequence: 1, Block: block, Expiry: 1, Directory: id, Producer: accountOf(producer)}.Encode()
	signature, err3 := sign.Sign(keyOf(producer), sign.PurposeHead, id, objectstore.Sum(objectstore.KindHeadStatement, statement))
	seal, err4 := sign.Seal{Signatures: []sign.Signature{signature}}.Bytes()
	head, err5 := wire.Marshal(lightclient.Head{Headers: [][]byte{header}, Statement: statement, Seals: [][]byte{seal}})
	pins, err6 := sqlcontract.PinsArgument(b.pins)
	term, err7 := w.nextTerm(link)
	err = errors.Join(err1, err2, err3, err4, err5, err6, err7)
	for _, c := range []repo.Call{
		{Action: "add", Args: map[string]any{"name": link, "ledger": id.String(), "branch": id.String(), "term": term, "signers": string(accountOf(producer)), "quorum": 0, "epoch": 0, "since": 0, "pins": pins}},
		{Action: "head", Args: map[string]any{"ledger": id.String(), "number": 0, "block": block[:], "state": root[:], "time": b.time, "proof": head}},
	} {
		if c.Contract, c.Branch = sqlcontract.LinkContract, w.real(w.branch); err == nil {
			_, err = w.repo.Call(w.ctx, w.owner, c)
		}
	}
	return err
}

func (w *world) nextTerm(link string) (term int64, err error) {
	rows, err := w.repo.Query(w.ctx, w.real(w.branch), "SELECT 1 + ifnull(max(term), 0) FROM aergo_link.link WHERE name = ?", link)
	if err != nil {
		return 0, err
	}
	if rows.Next() {
		err = rows.Scan(&term)
	}
	return term, errors.Join(err, rows.Err(), rows.Close())
}
