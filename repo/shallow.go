package repo

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
	"github.com/aergo-git/aergo-git/states"
	"github.com/aergo-git/aergo-git/sync"
)

// A shallow copy has the headers of all blocks, the lists of the newest blocks, and the state before these, which was received
// as nodes. So it can check the blocks of each branch and their producers' rights, but reports older transactions as missing.

// StateOnly is the FetchOptions.Depth of a copy that gets the state of each head and no lists.
const StateOnly = -1

// refReceiving, with the id of a branch, is a ref with the progress of a partly received state.
const refReceiving = "receiving/"

type receiving struct {
	_        struct{} `cbor:",toarray"`
	Block    objectstore.Hash
	Number   uint64
	Contract string
	After    []byte // the first key of the last rows that are stored
}

// shallow returns the Shallow part of a request for these options, or nil for a full fetch.
func (o FetchOptions) shallow() *sync.Shallow {
	if o.Depth == 0 && !o.Headers && o.Contract == "" {
		return nil
	}
	return &sync.Shallow{Blocks: uint64(max(0, o.Depth)), Headers: o.Headers, Contract: o.Contract}
}

// usual returns the Shallow part for a Fetch without options. The first branch with rows decides, starting with
// the current one: all blocks (nil), or the newest rows of one contract. A copy without rows gets headers.
func (r *Repository) usual(records []branch.Record) (q *sync.Shallow, err error) {
	current := r.ledger.CurrentName()
	records = slices.Clone(records)
	slices.SortStableFunc(records, func(a, b branch.Record) int { return ledger.Rank(b.Name == current) - ledger.Rank(a.Name == current) })
	for _, rec := range records {
		head, err := branch.Head(r.ledger.Store(), rec.ID)
		if err != nil {
			return nil, err
		}
		shallow, err := r.ledger.History().Shallow(head)
		if err != nil {
			return nil, err
		}
		contract, received, err := r.ledger.States().HasReceived(head)
		switch {
		case err != nil || !shallow || received && contract == "":
			return nil, err
		case received:
			return &sync.Shallow{Contract: contract}, nil
		}
		q = &sync.Shallow{Headers: true}
	}
	return q, nil
}

// shallow returns the Shallow part of a request with the states that this copy has, or nil for a full fetch.
func (r *Repository) shallow(o FetchOptions) (*sync.Shallow, error) {
	records, err := branch.Branches(r.ledger.Store())
	if err != nil || o.Unshallow {
		return nil, err
	}
	q := o.shallow()
	if q == nil {
		if q, err = r.usual(records); q == nil || err != nil {
			return nil, err
		}
	}
	var known []sync.Known
	for _, rec := range records {
		top, err := r.ledger.History().ReadHead(r.ledger.Store(), rec.ID)
		if err != nil {
			return nil, err
		}
		contract, received, err := r.ledger.States().HasReceived(top.ID)
		if err != nil {
			return nil, err
		}
		shallow, err := r.ledger.History().Shallow(top.ID)
		if err != nil {
			return nil, err
		}
		if q.Headers || shallow && !received || contract != "" && contract != q.Contract {
			continue
		}
		since, _, err := r.ledger.Since(top)
		if err != nil {
			return nil, err
		}
		if contract == "" { // otherwise its nodes are stored
			if err := r.ledger.States().Need(top); err != nil {
				return nil, err
			}
		}
		known = append(known, sync.Known{Block: top.ID, Number: uint64(top.Number), Since: uint64(since.Number)})
	}
	if err := r.ledger.States().Save(); err != nil { // received states share nodes with these states
		return nil, err
	}
	err = r.ledger.Store().Refs(refReceiving, func(_ string, data []byte) error {
		var part receiving
		err := wire.Unmarshal(data, &part)
		if err == nil && part.Contract == q.Contract {
			known = append([]sync.Known{{Block: part.Block, Number: part.Number, After: part.After}}, known...)
		}
		return err
	})
	q.States = known[:min(len(known), sync.MaxKnown)]
	return q, err
}

// rowsOf returns the key ranges of a contract and of the system contracts, which hold its source and
// roles. An empty contract means all rows.
func rowsOf(contract string) (spans []prolly.Span, err error) {
	if contract == "" {
		return nil, nil
	}
	for _, name := range append(sqlcontract.SystemContracts(), contract) {
		if name == "aergo_seen" { // lists the calls of all contracts, and is needed only to execute
			continue
		}
		key, err := wire.AppendKey(nil, name)
		if err != nil {
			return nil, err
		}
		spans = append(spans, prolly.Span{From: key, To: wire.KeyPrefixEnd(key)})
	}
	return spans, nil
}

// state takes the state of a shallow block. Its nodes are verified by the root in the header, and stored at
// once: there may be more than the memory holds.
func (a *arriving) state(b branch.Block, from *sync.Reader) error {
	spans, err := rowsOf(a.contract)
	if err != nil {
		return err
	}
	store := a.ledger.States()
	size := int64(0)
	in := prolly.Receiver{
		Wanted: prolly.Wanted{Root: b.State, Spans: spans}, Stored: a.store.Has,
		MayLack: func(key []byte, value objectstore.Hash) bool {
			return a.erased[sqlcontract.ValueID(key, wire.Erased(value))]
		},
	}
	load := &loader{db: a.store, branch: b.Branch, place: func() *receiving {
		return &receiving{Block: b.ID, Number: uint64(b.Number), Contract: a.contract, After: bytes.Clone(in.Last)}
	}}
	in.Put = func(id objectstore.Hash, kind objectstore.Kind, data []byte) error {
		size += int64(len(data))
		return load.put(id, kind, data)
	}
	err = takeState(b, from, &in)
	if err == nil && !in.Done() {
		err = &sync.Lie{Err: fmt.Errorf("the state of block %s: it was announced and did not come", b.ID.Short())}
	}
	if fault.IsLocalFailure(err) {
		return errors.Join(err, load.wait())
	}
	if e := errors.Join(load.save(), load.wait()); e != nil { // what has come is good, whatever came after it
		return e
	}
	if err == nil {
		if err = in.Whole(a.store); prolly.Lacks(err) {
			err = &sync.Lie{Err: fmt.Errorf("the state of block %s: %w", b.ID.Short(), err)}
		}
	}
	if err != nil {
		return err
	}
	return a.db.Update(func(batch objectstore.Batch) error {
		return errors.Join(store.Received(batch, b, a.contract, size), noteReceiving(batch, a.db, b.Branch, nil))
	})
}

// takeState reads the state of a block, if one follows it. It stops at the first object that is not the right one: the
// stream may be endless.
func takeState(b branch.Block, from *sync.Reader, in *prolly.Receiver) error {
	lie := func(err error) error {
		return &sync.Lie{Err: fmt.Errorf("the state of block %s: %w", b.ID.Short(), err)}
	}
	follows := false
	err := from.State(func(data, follow []byte) error {
		follows = true
		err := in.Take(data, follow)
		if err != nil && !fault.IsLocalFailure(err) {
			err = lie(err)
		}
		return err
	})
	if err == nil && follows && !in.Done() {
		err = lie(errors.New("it ends in the middle"))
	}
	return err
}

// keepsRows refuses a new head of a branch if only its header came, but the rows of the old head are here.
func (a *arriving) keepsRows(rec branch.Record, was, is objectstore.Hash) error {
	if was.IsZero() || a.headers {
		return nil
	}
	if had, err := a.hasRows(was); err != nil || !had {
		return err
	}
	has, err := a.hasRows(is)
	if err == nil && !has {
		err = fault.New(branch.ShallowCode, "Fetch from a copy that has its rows. To go on without rows: aergo fetch --verify headers",
			"the other copy has only the header of block %s, the new head of %s, so this copy keeps the rows of block %s", is.Short(), rec.Name, was.Short())
	}
	return err
}

func (a *arriving) hasRows(id objectstore.Hash) (bool, error) {
	if shallow, err := a.ledger.History().Shallow(id); err != nil || !shallow {
		return err == nil, err
	}
	_, received, err := a.ledger.States().HasReceived(id)
	return received, err
}

// release allows the received state of an earlier head to be deleted, unless a branch still builds on it.
func (a *arriving) release(before objectstore.Hash) error {
	if _, received, err := a.ledger.States().HasReceived(before); err != nil || !received {
		return err
	}
	records, err := branch.Branches(a.db)
	if err != nil {
		return err
	}
	for _, rec := range records {
		b, err := a.ledger.History().ReadHead(a.db, rec.ID)
		if err != nil {
			return err
		}
		if on, _, err := a.ledger.Since(b); err != nil || on.ID == before {
			return err
		}
	}
	return a.db.Update(func(batch objectstore.Batch) error { return a.ledger.States().Superseded(batch, before) })
}

// noteReceiving replaces the progress in refReceiving for a branch.
func noteReceiving(batch objectstore.Batch, db *objectstore.DB, of branch.ID, now *receiving) error {
	name := refReceiving + of.String()
	was, err := db.Ref(name)
	if err != nil && !errors.Is(err, objectstore.ErrNotFound) {
		return err
	}
	var data []byte
	var old receiving
	if was != nil && now != nil && wire.Unmarshal(was, &old) == nil && old.Contract == now.Contract && bytes.Compare(now.After, old.After) <= 0 {
		return nil // keep the further position: the new state has not passed it yet
	}
	if now != nil && len(now.After) > 0 {
		if data, err = wire.Marshal(now); err != nil {
			return err
		}
	}
	if was == nil && data == nil {
		return nil
	}
	return batch.SetRef(name, was, data)
}

// loader stores the objects of a state. It writes one batch while the next one arrives.
type loader struct {
	db      *objectstore.DB
	branch  branch.ID
	place   func() *receiving // how far the state has come
	held    []objectstore.Loaded
	size    int
	writing errgroup.Group
}

func (l *loader) put(id objectstore.Hash, kind objectstore.Kind, data []byte) error {
	l.held = append(l.held, objectstore.Loaded{ID: id, Kind: kind, Data: data})
	if l.size += len(data); l.size < stateBatch {
		return nil
	}
	return l.save()
}

// save begins to write the held objects, after the batch before them is on the disk.
func (l *loader) save() error {
	if err := l.wait(); err != nil || len(l.held) == 0 {
		return err
	}
	list, place := l.held, l.place()
	l.held, l.size = nil, 0
	l.writing.Go(func() error { return l.write(list, place) })
	return nil
}

// wait waits for the batch that is being written. After an error it returns that error again.
func (l *loader) wait() error { return l.writing.Wait() }

func (l *loader) write(list []objectstore.Loaded, place *receiving) error {
	if err := l.db.Update(func(batch objectstore.Batch) error {
		for _, o := range list {
			if err := states.Note(batch, o.ID, o.Kind, o.Data); err != nil {
				return err
			}
		}
		return nil
	}); err != nil {
		return err
	}
	if err := l.db.Load(list); err != nil {
		return err
	}
	return l.db.Update(func(batch objectstore.Batch) error { return noteReceiving(batch, l.db, l.branch, place) })
}

// stateOf returns a function that sends the state of a block, or nil if this copy lacks the state.
func stateOf(l *ledger.Ledger, b branch.Block) (sync.SendState, error) {
	shallow, err := l.History().Shallow(b.ID)
	if err != nil {
		return nil, err
	}
	if shallow {
		if contract, ok, err := l.States().HasReceived(b.ID); err != nil || !ok || contract != "" {
			return nil, err
		}
	} else if err := l.States().Need(b); fault.Is(err, branch.ShallowCode) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	return func(has branch.Block, after []byte, contract string, emit func(data, follows []byte) error) error {
		w := prolly.Wanted{Root: b.State, Has: prolly.EmptyRoot(), After: after}
		if w.Spans, err = rowsOf(contract); err != nil {
			return err
		}
		if !has.ID.IsZero() {
			if err := l.States().Need(has); err == nil {
				w.Has = has.State
			} else if !fault.Is(err, branch.ShallowCode) { // without that state, send all nodes instead of the difference
				return err
			}
		}
		if err := l.States().Need(b); err != nil {
			return err
		}
		return prolly.Send(states.Outgoing{Store: l.States()}, w, emit)
	}, nil
}

// complete keeps only the ids of blocks that are here with their lists and those of all ancestors.
func (r *Repository) complete(ids []objectstore.Hash) ([]objectstore.Hash, error) {
	var failed error
	return slices.DeleteFunc(ids, func(id objectstore.Hash) bool {
		for b, err := range r.ledger.History().Walk(false, id) {
			shallow := false
			if err == nil {
				shallow, err = r.ledger.History().Shallow(b.ID)
			}
			if failed = errors.Join(failed, err); err != nil || shallow {
				return true
			}
		}
		return false
	}), failed
}
