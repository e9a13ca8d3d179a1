package request

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
)

// These prefixes, with the id of a request, name refs. refRequest has a stored request, and refRefused a request
// that its producer has refused. refSender has the sender of a refused request, to save parsing it. refAhead has the
// answer that this copy gave to a stored call. refSent exists if a server also stores the request for its producer.
// refStep has the same value for the transactions of one KeepTogether. refRelayed exists if a transaction or a unit is relayed.
// refTried has the block of NoteTried. refReturned exists after NoteReturned, and refOffered after NoteOffered.
const (
	refRequest  = "request/"
	refRefused  = "refused/"
	refSender   = "sender/"
	refAhead    = "ahead/"
	refSent     = "sent/"
	refStep     = "step/"
	refRelayed  = "relayed/"
	refTried    = "tried/"
	refReturned = "returned/"
	refOffered  = "offered/"
)

// notePlaces has the prefixes of all refs that belong to a request, except refRequest.
var notePlaces = []string{refRefused, refSender, refAhead, refSent, refStep, refRelayed, refRejected, refTried, refReturned, refOffered}

// IsRequestRef reports whether a ref of the store holds a request that is not refused.
func IsRequestRef(name string) bool { return strings.HasPrefix(name, refRequest) }

// Kept lists the stored requests, the oldest first. A reader whom read rules restrict gets only their own, and the changes of
// the directory.
func Kept(l *ledger.Ledger) ([]Status, error) { return keptIn(l, refRequest, refRefused) }

func keptIn(l *ledger.Ledger, places ...string) ([]Status, error) {
	access, err := l.Access()
	if err != nil {
		return nil, err
	}
	var list []Status
	look := func(name string, data []byte) error {
		r, err := Parse(data)
		if err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		if access != nil && r.Kind != Change && r.Account() != access.Account() {
			return nil
		}
		st, err := Look(l, r)
		list = append(list, st)
		return err
	}
	for _, place := range places {
		if err := l.Store().Refs(place, look); err != nil {
			return nil, err
		}
	}
	Sort(list)
	return list, nil
}

// Sort sorts requests by creation time. Transactions of the same millisecond are sorted by salt, which increases.
func Sort(list []Status) {
	slices.SortStableFunc(list, func(a, b Status) int {
		return cmp.Or(a.Created.Compare(b.Created), bytes.Compare(a.header.Salt[:], b.header.Salt[:]), bytes.Compare(a.ID[:], b.ID[:]))
	})
}

// Stored returns a stored request. It fails with objectstore.ErrNotFound if there is none.
func Stored(l *ledger.Ledger, id objectstore.Hash) (Request, error) {
	data, err := l.Store().Ref(refRequest + id.String())
	if errors.Is(err, objectstore.ErrNotFound) {
		data, err = l.Store().Ref(refRefused + id.String())
	}
	if err != nil {
		return Request{}, err
	}
	return Parse(data)
}

// Each calls fn with the bytes (see Parse) of each stored request that is not refused. They grow with each signature.
func Each(l *ledger.Ledger, fn func(id objectstore.Hash, data []byte) error) error {
	return l.Store().Refs(refRequest, func(name string, data []byte) error {
		id, err := objectstore.ParseHash(name[len(refRequest):])
		if err != nil {
			return err
		}
		return fn(id, data)
	})
}

// Changes returns the stored changes of the directory that are not refused, the oldest first. It verifies nothing.
func Changes(l *ledger.Ledger) (list []dd.Proposal, err error) {
	created := map[objectstore.Hash]int64{}
	err = Each(l, func(id objectstore.Hash, data []byte) error {
		if KindOf(data) != Change {
			return nil
		}
		r, err := Parse(data)
		if err != nil {
			return err
		}
		op, _, err := dd.DecodeOperation(r.Data)
		list, created[id] = append(list, dd.Proposal{Operation: r.Data, Signatures: r.Signatures}), op.Created
		return err
	})
	slices.SortStableFunc(list, func(a, b dd.Proposal) int { return cmp.Compare(created[a.ID()], created[b.ID()]) })
	return list, err
}

// Keep stores a request. If the request is stored already, Keep adds the new signatures.
func Keep(l *ledger.Ledger, b objectstore.Batch, r Request) (Status, error) {
	return new(Tally).Keep(l, b, r)
}

// keep stores a request. If the request is new here, it calls mayAdd first.
func keep(l *ledger.Ledger, b objectstore.Batch, r Request, mayAdd func() error) (Status, error) {
	if err := CheckSameUnit(l, r); err != nil {
		return Status{}, err
	}
	if why, err := refusalOf(l, r.ID()); why != nil || err != nil {
		return Status{}, errors.Join(err, why)
	}
	name := refRequest + r.ID().String()
	old, err := l.Store().Ref(name)
	if errors.Is(err, objectstore.ErrNotFound) {
		old, err = nil, mayAdd()
	} else if err == nil {
		var known Request
		if known, err = Parse(old); err == nil {
			r = known.And(r)
		}
	}
	if err != nil {
		return Status{}, err
	}
	st, err := Look(l, r)
	if err != nil {
		return st, err
	}
	if st.Problem != nil && !st.LacksSource() {
		return st, st.Problem
	}
	if len(st.Request.Signatures) == 0 && r.Kind != Unit {
		return st, fault.New(fault.RequestNotStorable, "Write it to a file with -o FILE, and send the file to the signers.", "request %s cannot be stored, because nobody has signed it", st.ID.Short())
	}
	data, err := st.Request.Bytes()
	if err != nil {
		return st, err
	}
	if len(data) > objectstore.MaxRefValue {
		return st, fault.New(fault.RequestNotStorable, "Write it to a file with -o FILE, and send the file from one signer to the next.", "request %s is too large to be stored while it waits for signatures", st.ID.Short())
	}
	return st, b.SetRef(name, old, data)
}

// For returns the stored requests that have all signatures and that an account can run, because it produces their branch, or the
// directory. On an unregistered branch, the creator gets their own calls, and the contributions that a fetch has brought (see Received).
func For(l *ledger.Ledger, account objectstore.Account) (list []Status, err error) {
	state, err := l.DD().Head()
	if err != nil {
		return nil, err
	}
	produces, created := state.Producer() == account, map[branch.ID]bool{}
	if !produces { // most accounts produce nothing, and verifying all requests takes long
		registered, err1 := state.Branches()
		local, err2 := branch.Branches(l.Store())
		produces = slices.ContainsFunc(registered, func(b dd.Branch) bool { return b.Producer == account })
		for _, rec := range local {
			if rec.Creator == account {
				created[rec.ID] = true
			}
		}
		if err := cmp.Or(err1, err2); err != nil || !produces && len(created) == 0 {
			return nil, err
		}
	}
	err = Each(l, func(id objectstore.Hash, data []byte) error {
		r, err := Parse(data)
		if err != nil {
			return err
		}
		isReceived, err := Received(l, id)
		if err != nil {
			return err
		}
		by, on, _, _ := r.sender() // Look reports a damaged request
		runsOnDraft := r.HasTransactions() && (by == account || isReceived)
		if !produces && !(runsOnDraft && created[on]) {
			return nil
		}
		st, err := Look(l, r)
		if err != nil || !st.Ready {
			return err
		}
		producer := state.Producer()
		if r.Kind != Change {
			rec, err := l.Record(st.Branch)
			if err != nil {
				return nil //nolint:nilerr // the branch was deleted meanwhile
			}
			known, registered, err := state.Branch(rec.ID)
			if err != nil {
				return err
			}
			if producer = known.Producer; !registered && runsOnDraft {
				producer = rec.Creator
			}
		}
		if producer == account {
			list = append(list, st)
		}
		return nil
	})
	Sort(list)
	return list, err
}

// Settle deletes the stored requests that ran, except those that were [Overtaken].
func Settle(l *ledger.Ledger, b objectstore.Batch) error {
	kept, err := Kept(l)
	if err != nil {
		return err
	}
	var done []objectstore.Hash
	for _, st := range kept {
		isOvertaken, err := Overtaken(l, st)
		if err != nil {
			return err
		}
		if st.Ran() && !isOvertaken {
			done = append(done, st.ID)
		}
	}
	return Drop(l, b, done...)
}

// KeepNew stores new requests that have all signatures.
func KeepNew(l *ledger.Ledger, b objectstore.Batch, list []Request) error {
	if err := new(Tally).checkRoom(l, len(list)); err != nil {
		return err
	}
	return put(b, list)
}

// KeepAgain stores the requests of blocks that their branch has dropped. It applies no limit, because
// the blocks took the same room before.
func KeepAgain(l *ledger.Ledger, b objectstore.Batch, list []Request) error {
	var more []Request
	for _, r := range list {
		_, err := l.Store().Ref(refRequest + r.ID().String())
		if errors.Is(err, objectstore.ErrNotFound) {
			more, err = append(more, r), noteRelayed(l, b, r, fromDroppedBlock)
		}
		if err != nil {
			return err
		}
	}
	return put(b, more)
}

func put(b objectstore.Batch, list []Request) error {
	for _, r := range list {
		if err := putOver(b, r, nil); err != nil {
			return err
		}
	}
	return nil
}

// putOver stores a request in place of the bytes old, which are nil if no request with its id is stored.
func putOver(b objectstore.Batch, r Request, old []byte) error {
	data, err := r.Bytes()
	if err != nil {
		return err
	}
	if len(data) > objectstore.MaxRefValue {
		return fault.New(fault.RequestNotStorable, "Make the call with shorter arguments.", "request %s is too large to be stored", r.ID().Short())
	}
	return b.SetRef(refRequest+r.ID().String(), old, data)
}

// NoteSent notes that a server keeps a stored request for its producer. Drop deletes the note with the request.
func NoteSent(l *ledger.Ledger, b objectstore.Batch, id objectstore.Hash) error {
	if sent, err := Sent(l, id); sent || err != nil {
		return err
	}
	return b.SetRef(refSent+id.String(), nil, []byte("server"))
}

// ForgetSent notes that no server keeps a stored request any more, because its producer has refused it.
func ForgetSent(l *ledger.Ledger, b objectstore.Batch, id objectstore.Hash) error {
	return objectstore.ReplaceRef(b, l.Store(), refSent+id.String(), nil)
}

// Sent tells whether a server keeps a stored request for its producer.
func Sent(l *ledger.Ledger, id objectstore.Hash) (bool, error) {
	_, err := l.Store().Ref(refSent + id.String())
	if errors.Is(err, objectstore.ErrNotFound) {
		return false, nil
	}
	return err == nil, err
}

// The values of refRelayed say where a request has come from.
const (
	fromElsewhere    = "\x01" // a client or another replica
	fromDroppedBlock = "\x02"
)

// noteRelayed notes that a new request is relayed, if it has transactions.
func noteRelayed(l *ledger.Ledger, b objectstore.Batch, r Request, from string) error {
	if !r.HasTransactions() {
		return nil
	}
	// The note may exist, because an earlier release deletes a request without it.
	return objectstore.ReplaceRef(b, l.Store(), refRelayed+r.ID().String(), []byte(from))
}

// Relayed reports whether a stored transaction or unit has come from a client, another replica or a dropped block. Its author expects these
// very transactions in a block, so this replica passes them on unchanged.
func Relayed(l *ledger.Ledger, id objectstore.Hash) (bool, error) {
	return objectstore.Exists(l.Store().Ref(refRelayed + id.String()))
}

// Drop deletes stored requests, if they exist.
func Drop(l *ledger.Ledger, b objectstore.Batch, ids ...objectstore.Hash) error {
	if err := dropIn(l, b, []string{refRequest}, ids); err != nil {
		return err
	}
	return dropIn(l, b, notePlaces, ids)
}

// dropIn deletes the refs of requests under some prefixes.
func dropIn(l *ledger.Ledger, b objectstore.Batch, places []string, ids []objectstore.Hash) error {
	for _, place := range places {
		some := errors.New("there are some")
		err := l.Store().Refs(place, func(string, []byte) error { return some })
		if err == nil {
			continue // skip the lookups: the store caches that a prefix is empty, but not missing ids
		} else if !errors.Is(err, some) {
			return err
		}
		for _, id := range ids {
			old, err := l.Store().Ref(place + id.String())
			if err == nil {
				err = b.SetRef(place+id.String(), old, nil)
			}
			if err != nil && !errors.Is(err, objectstore.ErrNotFound) {
				return err
			}
		}
	}
	return nil
}

// Notices returns a notice for each stored request, for aergo dd show.
func Notices(l *ledger.Ledger) ([]ledger.Notice, error) {
	kept, err := Kept(l)
	if err != nil {
		return nil, err
	}
	var list []ledger.Notice
	for _, r := range kept {
		n := ledger.Notice{Next: "aergo request"}
		switch {
		case r.Problem != nil:
			n.Text, n.Next = fmt.Sprintf("request %s cannot run: %s", r.ID.Short(), r.Problem), "aergo request drop "+r.ID.Short()
		case r.Ready:
			n.Text, n.Next = fmt.Sprintf("request %s has all signatures and waits to run", r.ID.Short()), "The producer must run: aergo submit "+r.ID.Short()
		case r.Needed == 1:
			n.Text = fmt.Sprintf("request %s waits: %d of %d keys of %s signed", r.ID.Short(), r.Keys, max(r.KeysNeeded, 1), l.Called(r.Account))
		default:
			n.Text = fmt.Sprintf("request %s waits: %d of %d accounts signed", r.ID.Short(), min(len(r.Signed), r.Needed), r.Needed)
		}
		list = append(list, n)
	}
	return list, nil
}
