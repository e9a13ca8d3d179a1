package ledger

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/rowset"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A Place is a part of a block that has values.
type Place string

// The places. An erasure can remove only the first three.
const (
	InArguments Place = "arguments"
	InResult    Place = "result"
	InRow       Place = "row"
	InKey       Place = "key"
	InStatement Place = "statement" // the text of ad-hoc SQL, without the values that became arguments
	InSource    Place = "source"    // of a contract
	InMessage   Place = "message"
)

// A Value is a cell or a text in a block.
type Value struct {
	Text        string // a number in decimal, and JSON without its escapes
	Place       Place
	Block       objectstore.Hash
	Transaction objectstore.Hash // zero for the message of a merge
	Row         HeldRow          // for InRow and InKey
}

// EachValue calls fn for each value in all blocks of this replica, also in those that no branch has any more. It skips erased values.
// headers is the number of blocks of which this replica has only the header. A view of For has only the blocks that its reader may read.
func (r *Ledger) EachValue(ctx context.Context, fn func(Value)) (headers int, err error) {
	if err := r.CheckUnrestricted(wholeBlocks); err != nil {
		return 0, err
	}
	var ids []objectstore.Hash
	if err := branch.Blocks(r.db.ScanIndex, func(id objectstore.Hash) { ids = append(ids, id) }); err != nil {
		return 0, err
	}
	for _, id := range ids {
		if ok, err := r.sees(id); err != nil {
			return 0, err
		} else if !ok {
			continue
		}
		shallow, err := r.history.Shallow(id)
		if shallow {
			headers++
		} else if err == nil {
			err = r.valuesOf(id, fn)
		}
		if err := errors.Join(err, ctx.Err()); err != nil {
			return 0, err
		}
	}
	return headers, nil
}

func (r *Ledger) valuesOf(block objectstore.Hash, fn func(Value)) error {
	b, err := r.history.Read(block)
	if err != nil {
		return err
	}
	txs, receipts, err1 := r.Bodies(b)
	changes, err2 := r.Changes(b)
	message, err3 := r.Message(b)
	if err := errors.Join(err1, err2, err3); err != nil {
		return err
	}
	v := Value{Block: block}
	yield := func(place Place, cells ...any) {
		for _, cell := range cells {
			if v.Place, v.Text = place, plainText(cell); v.Text != "" {
				fn(v)
			}
		}
	}
	if !b.MergeRecord.IsZero() {
		yield(InMessage, message)
	}
	for i, t := range txs {
		v.Transaction, v.Row = t.Id, HeldRow{}
		yield(InMessage, t.Header.Message())
		if sqlcontract.IsTyped(t.Header.Action) {
			yield(InStatement, t.Header.Action)
		}
		for name, arg := range t.Args {
			if t.Header.Kind == sqlcontract.KindDeploy && (name == "source" || name == sqlcontract.BaseArg) {
				yield(InSource, arg)
			} else if cells, ok := signedCells(name, arg); ok {
				yield(InArguments, cells...)
			} else {
				yield(InArguments, arg)
			}
		}
		yield(InResult, receipts[i].Text)
		for _, row := range receipts[i].Rows {
			yield(InResult, row...)
		}
		for _, e := range receipts[i].Events {
			yield(InResult, e.Values...)
		}
		for _, c := range changes[i] {
			contract, _, key, err := sqlcontract.RowKey(c.Key)
			if err != nil {
				return err
			}
			if sqlcontract.IsSystem(contract) && !c.Derived() { // these repeat the arguments of a deploy or a grant
				continue
			}
			v.Row = HeldRow{Key: c.Key}
			yield(InKey, key...)
			for _, value := range [][]byte{c.Old, c.New} {
				if _, erased := wire.ErasedHash(value); erased || len(value) == 0 || c.Derived() {
					continue
				}
				cells, err := wire.DecodeRow(value)
				if err != nil {
					return fmt.Errorf("a row of block %s: %w", block.Short(), err)
				}
				v.Row.Value = sqlcontract.HashOfValue(value)
				yield(InRow, cells...)
			}
		}
	}
	return nil
}

// plainText returns the text in which a search finds a cell. The bytes of a BLOB count as text, because the rows of a revert are one.
func plainText(cell any) string {
	switch v := cell.(type) {
	case nil:
		return ""
	case []byte:
		return string(v)
	case string:
		var document any
		if strings.Contains(v, `\`) && json.Unmarshal([]byte(v), &document) == nil {
			return v + "\n" + fmt.Sprint(document)
		}
		return v
	}
	return sqlvalue.CellText(cell)
}

// signedCells returns the cells of the keys and values of signed row changes. ok is false for any other argument.
func signedCells(name string, arg any) (cells []any, ok bool) {
	data, _ := arg.([]byte)
	if name != sqlcontract.RowsArg || data == nil {
		return nil, false
	}
	tables, err := rowset.Decode(data)
	for _, t := range tables {
		for _, r := range t.Rows {
			_, _, key, err1 := sqlcontract.RowKey(r.Key)
			cells, err = append(cells, key...), cmp.Or(err, err1)
			for _, value := range [][]byte{r.Old, r.New} {
				if row, failed := wire.DecodeRow(value); value != nil {
					cells, err = append(cells, row...), cmp.Or(err, failed)
				}
			}
		}
	}
	return cells, err == nil
}
