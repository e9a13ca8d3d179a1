package migrate

import (
	"bytes"
	"cmp"
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// oldAfter is the precondition of format 0 that another transaction has succeeded.
const oldAfter = 4

// transaction returns the imported form of a transaction. known has the contracts before it ran.
func (m *migration) transaction(old oldTransaction, known contracts) (_ sqlcontract.Transaction, err error) {
	id, h, args := old.ID(), old.header, maps.Clone(old.args)
	switch code, _ := args["replaces"].([]byte); { // these arguments have become fields of the header
	case h.IsRevert():
		delete(args, "of")
	case h.Kind == sqlcontract.KindDeploy && len(code) == objectstore.HashSize:
		delete(args, "replaces")
	case h.Contract == systemRole:
		delete(args, "owner")
	}
	t, done := m.txs[id]
	t.Blind = old.Blind
	if t.Arguments, err = wire.Marshal(args); done || err != nil {
		return t, err
	}
	ledger := m.new.ID()
	h.Ledger, h.Branch = ledger, ledger[:]
	h.By = objectstore.Account(sign.Imported{ID: id.String(), Keys: old.keys}.String())
	h.Arguments = objectstore.Sum(objectstore.KindArguments, t.Blind, t.Arguments)
	h.Preconditions = slices.DeleteFunc(slices.Clone(h.Preconditions), func(p sqlcontract.Precondition) bool { return p.Kind == oldAfter })
	if len(h.Preconditions) < len(old.header.Preconditions) {
		h.Stays = true
		m.note("No merge will replay transaction %s, because its precondition \"after\" no longer exists.", id.Short())
	}
	if of, _ := old.args["of"].([]byte); h.IsRevert() {
		if h.Reverts, err = m.reverted(of); err != nil {
			return t, err
		}
	}
	if err := known.complete(&h, args); err != nil {
		return t, err
	}
	if t.Data, err = wire.Marshal(h); err != nil {
		return t, err
	}
	signature, err := sign.Sign(m.key, sign.PurposeTransaction, ledger, t.ID())
	if err != nil {
		return t, err
	}
	t.Seal, err = sign.SealBytes(m.signer, signature)
	m.txs[id] = t.Bare()
	return t, err
}

// newID returns the id of an imported transaction or block. Any other id names nothing in either ledger, and stays.
func (m *migration) newID(old hash) hash {
	if t, ok := m.txs[old]; ok {
		return t.ID()
	}
	return cmp.Or(m.blocks[old], old)
}

// reverted converts the ids that a revert names. All but the first ascend.
func (m *migration) reverted(old []byte) (list []byte, err error) {
	if len(old)%objectstore.HashSize != 0 {
		return nil, damaged("a revert has a broken list of ids")
	}
	var ids []hash
	for id := range slices.Chunk(old, objectstore.HashSize) {
		ids = append(ids, m.newID(hash(id)))
	}
	slices.SortFunc(ids[min(1, len(ids)):], compareIDs)
	for _, id := range ids {
		list = append(list, id[:]...)
	}
	return list, nil
}

// receipt moves the result out of a receipt, as docs/formats/receipt-and-changes.md describes.
func receipt(old oldReceipt, t sqlcontract.Transaction) (r sqlcontract.Receipt, err error) {
	r = sqlcontract.Receipt{Transaction: t.ID(), Status: old.Status, Code: old.Code, Gas: old.Gas, Changed: old.Changed}
	var leaf objectstore.Leaf
	if len(old.Text)+len(old.Columns)+len(old.Rows)+len(old.Events) > 0 {
		salt := objectstore.Sum(objectstore.KindSaid, t.Blind)
		if leaf.Beside, err = wire.Marshal([]any{salt[:], old.Text, old.Columns, old.Rows, old.Events}); err != nil {
			return r, err
		}
		sum := objectstore.Sum(objectstore.KindSaid, leaf.Beside)
		r.SaidHash = sum[:]
	}
	if leaf.Data, err = r.Encode(); err != nil {
		return r, err
	}
	return sqlcontract.DecodeReceipt(leaf)
}

// appendChanges splits the rows of a transaction into leaves, as the same page prescribes. Engine.Rebuild refuses any other split.
func appendChanges(leaves []objectstore.Leaf, position int, rows []sqlcontract.RowChange) ([]objectstore.Leaf, error) {
	const leafBytes, rowBytes = 64 << 10, 80
	for len(rows) > 0 {
		n := 0
		for size := 0; n < len(rows) && size < leafBytes; n++ {
			size += len(rows[n].Key) + len(rows[n].Old) + len(rows[n].New) + rowBytes
		}
		leaf, err := sqlcontract.ChangeGroup{Transaction: uint64(position), Rows: rows[:n]}.Leaf()
		if err != nil {
			return nil, err
		}
		leaves, rows = append(leaves, leaf), rows[n:]
	}
	return leaves, nil
}

// seenPrefix begins the keys of aergo_seen, whose rows follow from the transactions.
const seenPrefix = "\x02aergo_seen\x00"

func isSeen(key []byte) bool { return bytes.HasPrefix(key, []byte(seenPrefix)) }

// convertSeen rewrites the rows of aergo_seen that the patch of a merge brings. They hold ids, and their key had the account before the salt.
func (m *migration) convertSeen(rows []sqlcontract.RowChange) error {
	for i := range rows {
		r := &rows[i]
		if !isSeen(r.Key) {
			continue
		}
		key, err := wire.DecodeKey(r.Key)
		if err != nil || len(key) != 5 {
			return damaged("%q is not a key of aergo_seen", r.Key)
		}
		key[3], key[4] = key[4], key[3]
		if r.Key, err = wire.AppendKey(nil, key...); err != nil {
			return err
		}
		for _, value := range []*[]byte{&r.Old, &r.New} {
			if len(*value) == 0 {
				continue
			}
			row, err := decode[seenRow](*value, "a row of aergo_seen")
			if err != nil {
				return err
			}
			row.ID = m.newID(row.ID)
			if *value, err = wire.Marshal(row); err != nil {
				return err
			}
		}
	}
	slices.SortFunc(rows, func(a, b sqlcontract.RowChange) int { return bytes.Compare(a.Key, b.Key) })
	return nil
}

type seenRow struct {
	_       struct{} `cbor:",toarray"`
	ID      hash
	Verdict int64
}
