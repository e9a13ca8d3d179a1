package replicate

import (
	"bytes"
	"errors"
	"fmt"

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

// A shallow replica has the headers of all blocks, the lists of the newest blocks, and the state before these, which was received
// as nodes. So it can check the blocks of each branch and their producers' rights, but reports older transactions as missing.

// StateOnly is the FetchOptions.Depth of a replica that gets the state of each head and no lists.
const StateOnly = -1

// refReceiving, with the id of a branch, is a ref with the progress of a partly received state.
const refReceiving = "receiving/"

type stateProgress struct {
	_        struct{} `cbor:",toarray"`
	Block    objectstore.Hash
	Number   uint64
	Contract string
	After    []byte // the first key of the last rows that are stored
}

// ContractSpans returns the key ranges of a contract and of the system contracts, which hold its source and
// roles. An empty contract means all rows.
func ContractSpans(contract string) (spans []prolly.Span, err error) {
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

// admitHeader fails if this replica does not take a block without its lists. archives are those of the source.
func (a *receiver) admitHeader(b branch.Block, archives []branch.Archive) error {
	if a.partial {
		return nil
	}
	if archived, err := a.ledger.History().Shallow(b.ID); err != nil || archived { // its state follows
		return err
	}
	if in := branch.ArchivesOf(archives, b); len(in) > 0 {
		return branch.Archived(b, in, "Get the archive and fetch it first: aergo fetch ARCHIVE\nTo go on without the old blocks: aergo fetch --state-only")
	}
	return fault.New(branch.ShallowCode, "Fetch from a full replica. To fetch only the newest rows: aergo fetch --state-only", "the other replica has only the header of block #%d %s, not its transactions", b.Number, b.ID.Short())
}

// markShallow marks a block that came without its lists. An archived block stays one.
func (a *receiver) markShallow(batch objectstore.Batch, b branch.Block) error {
	if shallow, err := a.ledger.History().Shallow(b.ID); err != nil || shallow {
		return err
	}
	return branch.SetShallow(batch, b.ID, true)
}

// receiveState takes the state of a shallow block. Its nodes are verified by the root in the header, and stored at
// once: there may be more than the memory holds.
func (a *receiver) receiveState(b branch.Block, from *sync.Reader) error {
	spans, err := ContractSpans(a.contract)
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
	load := &stateLoader{db: a.store, branch: b.Branch, progress: func() *stateProgress {
		return &stateProgress{Block: b.ID, Number: uint64(b.Number), Contract: a.contract, After: bytes.Clone(in.Last)}
	}}
	in.Put = func(id objectstore.Hash, kind objectstore.Kind, data []byte) error {
		size += int64(len(data))
		return load.put(id, kind, data)
	}
	err = readState(b, from, &in)
	if err == nil && !in.Done() {
		err = &sync.Lie{Err: fmt.Errorf("the state of block %s: it was announced and did not arrive", b.ID.Short())}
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
		return errors.Join(store.Received(batch, b, a.contract, size), saveStateProgress(batch, a.db, b.Branch, nil))
	})
}

// readState reads the state of a block, if one follows it. It stops at the first object that is not the right one: the
// stream may be endless.
func readState(b branch.Block, from *sync.Reader, in *prolly.Receiver) error {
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

// checkRowsKept refuses a new head of a branch if only its header came, but the rows of the old head are here.
func (a *receiver) checkRowsKept(rec branch.Record, was, is objectstore.Hash) error {
	if was.IsZero() || a.headersOnly {
		return nil
	}
	if had, err := a.hasRows(was); err != nil || !had {
		return err
	}
	has, err := a.hasRows(is)
	if err == nil && !has {
		err = fault.New(branch.ShallowCode, "Fetch from a replica that has its rows. To continue without rows: aergo fetch --verify headers",
			"the other replica has only the header of block %s, the new head of %s, so this replica keeps the rows of block %s", is.Short(), rec.Name, was.Short())
	}
	return err
}

func (a *receiver) hasRows(id objectstore.Hash) (bool, error) {
	if shallow, err := a.ledger.History().Shallow(id); err != nil || !shallow {
		return err == nil, err
	}
	_, received, err := a.ledger.States().HasReceived(id)
	return received, err
}

// releaseState allows the received state of an earlier head to be deleted, unless a branch still builds on it.
func (a *receiver) releaseState(before objectstore.Hash) error {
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

// saveStateProgress replaces the progress in refReceiving for a branch.
func saveStateProgress(batch objectstore.Batch, db *objectstore.DB, of branch.ID, now *stateProgress) error {
	name := refReceiving + of.String()
	was, err := db.Ref(name)
	if err != nil && !errors.Is(err, objectstore.ErrNotFound) {
		return err
	}
	var data []byte
	var old stateProgress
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

// stateLoader stores the objects of a state. It writes one batch while the next one arrives.
type stateLoader struct {
	db       *objectstore.DB
	branch   branch.ID
	progress func() *stateProgress // how far the state has come
	buffered []objectstore.Loaded
	size     int
	writing  errgroup.Group
}

func (l *stateLoader) put(id objectstore.Hash, kind objectstore.Kind, data []byte) error {
	l.buffered = append(l.buffered, objectstore.Loaded{ID: id, Kind: kind, Data: data})
	if l.size += len(data); l.size < stateBatch {
		return nil
	}
	return l.save()
}

// save begins to write the held objects, after the batch before them is on the disk.
func (l *stateLoader) save() error {
	if err := l.wait(); err != nil || len(l.buffered) == 0 {
		return err
	}
	list, place := l.buffered, l.progress()
	l.buffered, l.size = nil, 0
	l.writing.Go(func() error { return l.write(list, place) })
	return nil
}

// wait waits for the batch that is being written. After an error it returns that error again.
func (l *stateLoader) wait() error { return l.writing.Wait() }

func (l *stateLoader) write(list []objectstore.Loaded, place *stateProgress) error {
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
	return l.db.Update(func(batch objectstore.Batch) error { return saveStateProgress(batch, l.db, l.branch, place) })
}

// stateSender returns a function that sends the state of a block, or nil if this replica lacks the state.
func stateSender(l *ledger.Ledger, b branch.Block) (sync.SendState, error) {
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
		if w.Spans, err = ContractSpans(contract); err != nil {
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
