package proof

import (
	"bytes"
	"cmp"
	"context"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/definitions"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Known is the data about a branch that a checker stores in advance, to verify paper proofs without a network.
type Known struct {
	Ledger    objectstore.Hash `json:"ledger"`
	Branch    objectstore.Hash `json:"branch"`
	Name      string           `json:"name"` // of the branch
	Producers []KnownProducer  `json:"producers"`
	Tables    []KnownTable     `json:"tables"` // the newest form of a table first
}

// KnownProducer is the producer of a branch in one epoch.
type KnownProducer struct {
	Account objectstore.Account `json:"account"`
	Name    string              `json:"name"`
	Epoch   uint64              `json:"epoch"`
	Last    *uint64             `json:"last,omitempty"` // number of the last valid block; nil for the current producer
	Keys    [][]byte            `json:"keys"`           // each key can sign alone
}

// KnownTable is the layout of a table from a given block on.
type KnownTable struct {
	Table    string   `json:"table"` // contract.table
	Since    uint64   `json:"since"` // number of the block
	Columns  []string `json:"columns"`
	Key      int      `json:"key"`      // number of leading columns that form the key
	Defaults []byte   `json:"defaults"` // row with the defaults of the other columns

	StoredAs string `json:"stored_as,omitempty"` // contract.name in the keys of its rows, if that is not Table
	Dropped  []int  `json:"dropped,omitempty"`   // the cells of a stored row that belong to dropped columns, in ascending order
}

// Take returns the data about a branch that a checker needs. The caller adds the tables.
func Take(ctx context.Context, r *ledger.Ledger, b ledger.Branch) (Known, error) {
	k := Known{Ledger: r.ID(), Branch: b.ID, Name: b.Name, Tables: []KnownTable{}}
	state, err := r.DD().Head()
	if err != nil {
		return k, err
	}
	log, enough, err := firstProducer(state, b)
	if err == nil && !enough {
		log, err = producerChanges(ctx, r.DD())
	}
	if err != nil {
		return k, err
	}
	k.Producers = producersIn(r.ID(), log, b)
	for i := range k.Producers {
		p := &k.Producers[i]
		if p.Name, _, err = state.NameOf(p.Account); err != nil {
			return k, err
		}
		identity, _, err := state.Identity(p.Name)
		if err != nil {
			return k, err
		}
		if p.Keys, err = notRevoked(state, p.Account, signersIn(log, p.Account, identity.Descriptor)); err != nil {
			return k, err
		}
	}
	return k, nil
}

// firstProducer returns the only changes that matter, if a registered branch still has its first producer with its first keys. That
// spares reading the log of a large directory.
func firstProducer(state dd.State, b ledger.Branch) (log []dd.Change, enough bool, err error) {
	known, registered, err := state.Branch(b.ID)
	if err != nil || !registered || known.Epoch > 0 {
		return nil, false, err
	}
	_, changed, err1 := state.Keys(known.Producer)
	_, named, err2 := state.NameOf(known.Producer)
	if err := cmp.Or(err1, err2); err != nil || changed || !named {
		return nil, false, err
	}
	return []dd.Change{dd.RegisterBranch{Creator: known.Creator, Salt: known.Salt, Producer: known.Producer}}, true, nil
}

// producerChanges returns the changes that can concern producers and their keys, oldest first. It leaves out names and roles,
// which are most of a large directory.
func producerChanges(ctx context.Context, d *dd.Directory) (log []dd.Change, _ error) {
	for b, err := range d.Log() {
		if err := cmp.Or(err, ctx.Err()); err != nil {
			return nil, err
		}
		for _, data := range slices.Backward(b.Operations) {
			var op dd.Operation
			if err := wire.Unmarshal(data, &op); err != nil {
				return nil, err
			}
			if op.Kind == dd.KindIdentity || op.Kind == dd.KindGrant || op.Kind == dd.KindRevoke {
				continue
			}
			_, change, err := dd.DecodeOperation(data)
			if err != nil {
				return nil, err
			}
			log = append(log, change)
		}
	}
	slices.Reverse(log)
	return log, nil
}

// signersIn returns the keys that could ever sign alone for an account. first is the descriptor of its identity, or nil.
func signersIn(log []dd.Change, account objectstore.Account, first []byte) (keys [][]byte) {
	add := func(of objectstore.Account, descriptor []byte) {
		if of != account {
			return
		}
		d, err := sign.ParseDescriptor(descriptor)
		if err != nil || d.Threshold() != 1 {
			return // no key of this descriptor can sign alone
		}
		for _, key := range d.Keys() {
			if !slices.ContainsFunc(keys, func(k []byte) bool { return bytes.Equal(k, key) }) {
				keys = append(keys, key)
			}
		}
	}
	add(account, first)
	for _, c := range log {
		switch c := c.(type) {
		case dd.Import:
			for _, k := range c.Descriptors() {
				add(k.Account, k.Descriptor)
			}
		case dd.SetKeys:
			add(c.Account, c.Descriptor)
		case dd.RevokeKey:
			add(c.Account, c.Keys)
		}
	}
	return keys
}

func notRevoked(state dd.State, account objectstore.Account, keys [][]byte) ([][]byte, error) {
	left := [][]byte{}
	for _, key := range keys {
		for _, of := range [][]byte{nil, key} {
			if _, gone, err := state.Revoked(account, of); err != nil {
				return nil, err
			} else if gone {
				key = nil
			}
		}
		if key != nil {
			left = append(left, key)
		}
	}
	return left, nil
}

// producersIn returns the producers of a branch, by epoch. log has the oldest change first.
func producersIn(id objectstore.Hash, log []dd.Change, b ledger.Branch) []KnownProducer {
	list := []KnownProducer{{Account: b.Creator}}
	next := func(account objectstore.Account, after uint64) {
		was := &list[len(list)-1]
		was.Last = &after
		list = append(list, KnownProducer{Account: account, Epoch: was.Epoch + 1})
	}
	for _, c := range log {
		switch c := c.(type) {
		case dd.RegisterBranch:
			d, err := branch.Descriptor{Version: 1, Ledger: id, Creator: c.Creator, Salt: c.Salt}.Encode()
			if err == nil && objectstore.Sum(objectstore.KindBranch, d) == b.ID {
				list[0].Account = c.Producer
			}
		case dd.Import:
			for _, known := range c.Branches() {
				if known.ID == b.ID {
					list[0].Account, list[0].Epoch = known.Producer, known.Epoch
				}
			}
		case dd.BeginEpoch:
			if c.Branch == b.ID {
				next(c.Producer, c.Number)
			}
		case dd.ProtectBranch:
			if c.ID == b.ID && c.Producer != "" && c.Producer != list[len(list)-1].Account {
				next(c.Producer, c.Number)
			}
		}
	}
	return list
}

// TableSince describes a table of a contract that was deployed in a block.
func TableSince(number uint64, contract string, t *sqlcontract.Table) (KnownTable, error) {
	d, err := definitions.OfTable(contract, t)
	known := KnownTable{Table: contract + "." + t.Name, Since: number, Columns: d.Columns, Key: d.Key, Defaults: d.Defaults, Dropped: d.Dropped}
	if t.StoredAs() != t.Name {
		known.StoredAs = contract + "." + t.StoredAs()
	}
	return known, err
}

// Stored returns contract.name as the keys of the table's rows have it.
func (t KnownTable) Stored() string { return cmp.Or(t.StoredAs, t.Table) }

// Same tells whether a table has the same form as another one.
func (t KnownTable) Same(as KnownTable) bool {
	return t.Table == as.Table && t.StoredAs == as.StoredAs && slices.Equal(t.Dropped, as.Dropped) &&
		t.Key == as.Key && slices.Equal(t.Columns, as.Columns) && bytes.Equal(t.Defaults, as.Defaults)
}
