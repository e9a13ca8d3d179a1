package dd

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/opaque"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

// State is the content of the directory after one of its blocks. It is immutable and safe
// for concurrent use. The zero State is not valid.
type State struct {
	m      *prolly.Map
	ledger ledgerRecord
	block  Block
	// index is the block's index (index.go), or nil if it has none.
	index *prolly.Map
	// excerpt is set if the records come from an Excerpt. Then m and index are nil.
	excerpt *Excerpt
	// over has the changes of a block while its operations are applied; otherwise it is
	// nil. Root does not include them.
	over *changes
	// decoded caches the records that were read; nil turns the cache off.
	decoded *decoded
}

// decoded caches the records of a state by key, with nil for an absent record. Every call reads the same few records, and
// decoding a record takes longer than finding it.
type decoded struct {
	mu      sync.RWMutex
	records map[string]any

	allowed opaque.Memo[access, struct{}] // see Decide
}

// present marks a record that exists but was not decoded.
type present struct{}

// mostDecoded is the size limit of the cache, in records. A full cache is cleared.
const mostDecoded = 10_000

// kept returns the cache of a state, or nil while operations are being applied to the state.
func (s State) kept() *decoded {
	if s.over != nil {
		return nil
	}
	return s.decoded
}

func (d *decoded) get(key []byte) (record any, ok bool) {
	if d == nil {
		return nil, false
	}
	d.mu.RLock()
	defer d.mu.RUnlock()
	record, ok = d.records[string(key)]
	return record, ok
}

func (d *decoded) put(key []byte, record any) {
	if d == nil {
		return
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.records == nil || len(d.records) >= mostDecoded {
		d.records = map[string]any{}
	}
	d.records[string(key)] = record
}

// remember caches the result of find for a state, because every call asks the same few questions.
func remember[T any](s State, question, about string, find func() (T, error)) (T, error) {
	kept := s.kept()
	key := append(append(append(make([]byte, 0, keyRoom), question...), ' '), about...) // cannot collide with a record key, which begins with a tag
	if known, ok := kept.get(key); ok {
		return known.(T), nil
	}
	answer, err := find()
	if err == nil {
		kept.put(key, answer)
	}
	return answer, err
}

// loadState returns the state of a stored block.
func loadState(c *prolly.Cache, b Block) (State, error) { return State{block: b}.from(c).withLedger() }

// from returns the state with maps that have read no node yet.
func (s State) from(c *prolly.Cache) State {
	s.m = prolly.Load(c, s.block.State)
	if root := s.block.index(); !root.IsZero() {
		s.index = prolly.Load(c, root)
	}
	return s
}

// write calls put for the new nodes of the state's maps, unless has reports them as written.
func (s State) write(has func(object.Hash) bool, put prolly.Put) error {
	err := s.m.WriteMissing(has, put)
	if err == nil && s.index != nil {
		err = s.index.WriteMissing(has, put)
	}
	return err
}

// withLedger reads the ledger record, which every question needs.
func (s State) withLedger() (State, error) {
	b := s.block
	l, ok, err := get[ledgerRecord](s, keyLedger())
	if err == nil && (!ok || l.Ledger != b.Ledger) {
		err = fmt.Errorf("it does not belong to ledger %s", b.Ledger.Short())
	}
	if err != nil {
		return State{}, fmt.Errorf("state of directory block %d: %w", b.Number, err)
	}
	s.ledger = l
	return s, nil
}

// Ledger returns the ledger id.
func (s State) Ledger() object.Hash { return s.ledger.Ledger }

// Owner returns the account that has every right.
func (s State) Owner() object.Account { return s.ledger.Owner }

// Producer returns the account that makes directory blocks. It is empty if Validators make them.
func (s State) Producer() object.Account { return s.ledger.Producer }

// Public reports whether everybody may read.
func (s State) Public() bool { return s.ledger.Public }

// Block returns the directory block of this state.
func (s State) Block() Block { return s.block }

// Root returns the root of the state map. An Excerpt may not know it, and has zero.
func (s State) Root() object.Hash {
	if s.excerpt != nil {
		return s.block.State
	}
	return s.m.Root()
}

// Engine returns the number of the engine in force.
func (s State) Engine() (uint64, error) {
	n, ok, err := get[uint64](s, keyEngine())
	if err == nil && !ok {
		err = fmt.Errorf("state of directory block %d has no engine number", s.block.Number)
	}
	return n, err
}

// Branch returns a registered branch by its id.
func (s State) Branch(id object.Hash) (Branch, bool, error) {
	return get[Branch](s, keyBranch(id))
}

// BranchNamed returns a registered branch by its name.
func (s State) BranchNamed(name string) (Branch, bool, error) {
	id, ok, err := get[object.Hash](s, keyName(name))
	if err != nil || !ok {
		return Branch{}, false, err
	}
	return s.Branch(id)
}

// Tag returns a tag by its name.
func (s State) Tag(name string) (Tag, bool, error) { return get[Tag](s, keyTag(name)) }

// Identity returns an identity by its name.
func (s State) Identity(name string) (_ Identity, _ bool, err error) {
	if name == ownerName {
		if name, _, err = s.NameOf(s.Owner()); err != nil {
			return Identity{}, false, err
		}
	}
	return get[Identity](s, keyIdentity(name))
}

// NameOf returns the name of an account.
func (s State) NameOf(a object.Account) (string, bool, error) {
	return get[string](s, keyAccount(a))
}

// Branches returns all registered branches, sorted by id.
func (s State) Branches() ([]Branch, error) { return all[Branch](s, "branch") }

// Tags returns all tags, sorted by name.
func (s State) Tags() ([]Tag, error) { return all[Tag](s, "tag") }

// Identities returns all identities, sorted by name.
func (s State) Identities() ([]Identity, error) { return all[Identity](s, "identity") }

// Roles returns all granted roles, sorted by role, pattern and account.
func (s State) Roles() ([]RoleRecord, error) { return all[RoleRecord](s, "role") }

// Includes reports whether a directory block is this state's own or an earlier one.
func (s State) Includes(block object.Hash) (bool, error) {
	_, ok, err := s.numberOf(block)
	return ok, err
}

// numberOf returns the number of a directory block that the state Includes.
func (s State) numberOf(block object.Hash) (uint64, bool, error) {
	if block == s.block.ID {
		return s.block.Number, true, nil
	}
	if s.readsIndex() {
		return s.excerpt.numberIn(s, block)
	}
	return get[uint64](s, keyBlock(block))
}

func get[T any](s State, key []any) (value T, ok bool, err error) {
	k, err := encodeKey(key)
	if err != nil {
		return value, false, nil // a key that cannot be encoded has no record
	}
	if known, ok := s.kept().get(k); ok && known != any(present{}) {
		value, ok = known.(T)
		return value, ok, nil
	}
	return decodeRecord[T](s, bytes.Clone(k))
}

// decodeRecord is get for a record that is not cached. It is a function of its own, so that get allocates nothing.
func decodeRecord[T any](s State, k []byte) (value T, ok bool, err error) {
	kept := s.kept()
	data, ok, err := s.value(k)
	if err != nil {
		return value, false, err
	}
	if !ok {
		kept.put(k, nil)
		return value, false, nil
	}
	if err := wire.Unmarshal(data, &value); err != nil {
		key, _ := wire.DecodeKey(k) // get has encoded it
		return value, false, fmt.Errorf("directory record %q: %w", key, err)
	}
	kept.put(k, value)
	return value, true, nil
}

func (s State) hasRecord(key []any) (bool, error) {
	k, err := encodeKey(key)
	if err != nil {
		return false, nil
	}
	kept := s.kept()
	if known, ok := kept.get(k); ok {
		return known != nil, nil
	}
	_, ok, err := s.value(k)
	if err == nil && ok {
		kept.put(k, present{})
	} else if err == nil {
		kept.put(k, nil)
	}
	return ok, err
}

// all reads all records of a kind, in key order.
func all[T any](s State, kind string) (list []T, err error) {
	err = scan(s, []any{kind}, func(value T) error {
		list = append(list, value)
		return nil
	})
	return list, err
}

// scan reads the records whose keys begin with prefix, in key order.
func scan[T any](s State, prefix []any, fn func(value T) error) error {
	from, err := encodeKey(prefix)
	if err != nil {
		return err
	}
	return scanRange(s, from, wire.KeyPrefixEnd(from), fn)
}

// scanRange reads the records from key from up to, but not including, key to.
func scanRange[T any](s State, from, to []byte, fn func(value T) error) error {
	return s.values(from, to, func(key, data []byte) error {
		var value T
		if err := wire.Unmarshal(data, &value); err != nil {
			return fmt.Errorf("directory record %q: %w", key, err)
		}
		return fn(value)
	})
}

// put returns the state with the records written.
func (s State) put(records []record) (State, error) {
	edits := make([]prolly.Edit, len(records))
	for i, r := range records {
		key, err := encodeKey(r.key)
		if err != nil {
			return State{}, err
		}
		edits[i].Key = key
		if r.value == nil {
			continue
		}
		if edits[i].Value, err = wire.Marshal(r.value); err != nil {
			return State{}, err
		}
	}
	if s.over == nil {
		s.over = &changes{list: edits}
		return s.settle()
	}
	for i, e := range edits {
		s.over.put(e)
		if l, ok := records[i].value.(ledgerRecord); ok {
			s.ledger = l
		}
	}
	return s, nil
}

// With returns the state after one more operation, or the reason why it is refused: its
// form, ledger, base, signature, a reused salt, an age over MaxOperationLife, a missing
// right or consent, or a rule of the change itself. at is the time of the new block in ms
// since 1970, but never counts as earlier than the newest block.
func (s State) With(o SignedOperation, at int64) (State, error) {
	var v signatures
	next, err := s.with(o, at, &v)
	if err := v.first(err); err != nil {
		return State{}, err
	}
	return next, nil
}

// with is With, but leaves verifying the signatures to v.
func (s State) with(o SignedOperation, at int64, v *signatures) (State, error) {
	at = max(at, s.block.Time)
	op, change, err := DecodeOperation(o.Data)
	if err != nil {
		return State{}, err
	}
	id := o.ID()
	if err := s.fits(op, id); err != nil {
		return State{}, err
	}
	if err := s.addSeal(v, o.Seal, op.Account, sign.PurposeDirectory, id, func(err error) error {
		return s.refusal(op, id, fault.BadSignature, "Ask the author to sign again, with the present keys.", "it is not signed by its account: %w", err)
	}); err != nil {
		return State{}, err
	}
	if err := s.fresh(op, id, at); err != nil {
		return State{}, err
	}
	from := v.batch.Len()
	consents := func(err error) error {
		return fmt.Errorf("change %s of the directory (%s by %s): %w", id.Short(), op.Kind, s.who(op.Account), err)
	}
	err = s.checkConsents(o, op, change, v)
	v.within(from, consents)
	if err != nil {
		return State{}, consents(err)
	}
	list, err := change.records(s, op)
	if err != nil {
		return State{}, err
	}
	return s.put(append(list, record{keySeen(op.Account, op.Salt), id}))
}

func (s State) refusal(op Operation, id object.Hash, code, next, what string, args ...any) error {
	return fault.New(code, next, "change %s of the directory (%s by %s): "+what, append([]any{id.Short(), op.Kind, s.who(op.Account)}, args...)...)
}

// fits checks that an operation belongs to this ledger and this chain.
func (s State) fits(op Operation, id object.Hash) error {
	if op.Ledger != s.Ledger() {
		return s.refusal(op, id, fault.BadSignature, "aergo status shows the id of this ledger. The author must make a new request for it.", "it is for another ledger, %s", op.Ledger.Short())
	}
	ok, err := s.Includes(op.Base)
	if err == nil && !ok {
		err = s.refusal(op, id, fault.BadSignature, "Fetch the directory and try again.", "it is based on directory block %s, which is not part of this chain", op.Base.Short())
	}
	return err
}

// fresh checks that an operation has not taken effect before and is not too old.
func (s State) fresh(op Operation, id object.Hash, at int64) error {
	seen, err := s.hasRecord(keySeen(op.Account, op.Salt))
	if err != nil {
		return err
	}
	if seen {
		return s.refusal(op, id, fault.RequestDone, "To list the changes: aergo dd log. To make the same change again, make a new request.", "it has taken effect already, or another change has used its salt")
	}
	if op.Created > at+maxAhead || op.Created < at-MaxOperationLife {
		return s.refusal(op, id, fault.ClockSkew, "Check the clock and make a new request.", "it is dated %d ms before its block; the limit is %d days", at-op.Created, MaxOperationLife/day)
	}
	return nil
}

// freeName checks that no registered branch has a name.
func (s State) freeName(name string) error {
	if err := s.CheckNewName(name); err != nil {
		return err
	}
	b, ok, err := s.BranchNamed(name)
	if err == nil && ok {
		return fault.New(fault.StateConflict, "choose another name", "the name %s belongs to branch %s, registered by %s", name, b.ID.Short(), s.who(b.Creator))
	}
	return err
}

// mayBeProducer checks that an account may become the producer of a branch.
func (s State) mayBeProducer(a object.Account, name string) error {
	if err := checkAccount("producer", a); err != nil {
		return err
	}
	if err := s.notGone(a); err != nil {
		return err
	}
	ok, err := s.holds(a, name, Producer, Machine)
	if err == nil && !ok {
		return fault.New(fault.PermissionDenied, fmt.Sprintf("aergo grant producer --to %s --branch %s", s.who(a), name),
			"%s cannot produce %s: the role producer is missing, which an account needs to sign the blocks of a branch", s.who(a), name)
	}
	return err
}

// holders names accounts with one of the roles on a target, for messages: at most three
// and the owner. It reads no more than it names.
func (s State) holders(target string, roles ...Role) string {
	const most = 3
	var names []string
	for _, pattern := range covering(target) {
		for _, r := range roles {
			err := scan(s, []any{"role", string(r), pattern}, func(g RoleRecord) error {
				if g.Account != s.Owner() && len(names) < most {
					names = append(names, s.who(g.Account))
				}
				if len(names) == most {
					return errEnough
				}
				return nil
			})
			if len(names) == most || err != nil && !errors.Is(err, errEnough) { // a message without all names is good enough
				return strings.Join(append(names, s.who(s.Owner())), ", ") + ", and maybe others"
			}
		}
	}
	return strings.Join(append(names, s.who(s.Owner())), ", ")
}

// errEnough ends a scan.
var errEnough = errors.New("enough")

// who names an account for people.
func (s State) who(a object.Account) string {
	if name, ok, err := s.NameOf(a); err == nil && ok {
		return name
	}
	return string(a)
}

// changes collects edits to a state map, which is built once at the end of a block. The
// list is sorted by key and has each key once. A nil value deletes the key.
type changes struct {
	list []prolly.Edit
}

func (c *changes) find(key []byte) (int, bool) {
	return slices.BinarySearchFunc(c.list, key, func(e prolly.Edit, key []byte) int { return bytes.Compare(e.Key, key) })
}

func (c *changes) put(e prolly.Edit) {
	if i, ok := c.find(e.Key); ok {
		c.list[i] = e
	} else {
		c.list = slices.Insert(c.list, i, e)
	}
}

func (s State) value(key []byte) ([]byte, bool, error) {
	if s.over != nil {
		if i, ok := s.over.find(key); ok {
			return s.over.list[i].Value, s.over.list[i].Value != nil, nil
		}
	}
	if s.excerpt != nil {
		return s.provenValue(bytes.Clone(key)) // the copy lets key stay on the stack
	}
	return s.m.Get(key)
}

// values calls fn for each entry from key from up to, but not including, key to, in
// order.
func (s State) values(from, to []byte, fn func(key, value []byte) error) error {
	if s.excerpt != nil {
		return s.provenValues(from, to, fn)
	}
	if s.over == nil {
		return s.m.Scan(from, to, fn)
	}
	i, _ := s.over.find(from)
	end, _ := s.over.find(to)
	over := slices.Clone(s.over.list[i:end])
	// before passes the edits up to key to fn, and reports whether an edit replaces key
	// itself.
	before := func(key []byte) (replaced bool, err error) {
		for len(over) > 0 && !replaced {
			order := -1
			if key != nil {
				order = bytes.Compare(over[0].Key, key)
			}
			if order > 0 {
				break
			}
			e := over[0]
			over, replaced = over[1:], order == 0
			if e.Value != nil {
				if err := fn(e.Key, e.Value); err != nil {
					return false, err
				}
			}
		}
		return replaced, nil
	}
	err := s.m.Scan(from, to, func(key, value []byte) error {
		replaced, err := before(key)
		if err != nil || replaced {
			return err
		}
		return fn(key, value)
	})
	if err == nil {
		_, err = before(nil)
	}
	return err
}

// settle applies the collected changes and returns the new state.
func (s State) settle() (State, error) {
	if s.excerpt != nil {
		return State{}, errors.New("an excerpt of the directory cannot be changed")
	}
	m, err := s.m.Apply(s.over.list)
	if err != nil {
		return State{}, err
	}
	return State{m: m, index: s.index, block: s.block}.withLedger()
}
