package dd

import (
	"bytes"
	"cmp"
	"crypto"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/fxamacker/cbor/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/memo"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

// Statement is a head statement: a producer publishes the head of a branch. Its id is
// Sum(KindHeadStatement, canonical CBOR). The producer's signature is its seal.
type Statement struct {
	Version   uint64         `cbor:"1,keyasint"` // 1
	Ledger    object.Hash    `cbor:"2,keyasint"`
	Branch    object.Hash    `cbor:"3,keyasint"`
	Epoch     uint64         `cbor:"4,keyasint"` // of the branch at Directory; 0 if it is not registered
	Sequence  uint64         `cbor:"5,keyasint"` // from 1 in each epoch, never falls
	Block     object.Hash    `cbor:"6,keyasint"`
	Number    uint64         `cbor:"7,keyasint"`  // of Block
	Time      int64          `cbor:"8,keyasint"`  // ms since 1970
	Expiry    int64          `cbor:"9,keyasint"`  // ms since 1970
	Directory object.Hash    `cbor:"10,keyasint"` // the directory block that gives Producer the right
	Producer  object.Account `cbor:"11,keyasint"`
	// Begin is the block from which the branch started, an ancestor of the branch's own
	// blocks. It is zero for main. A branch that is not Fixed may start again from
	// another block, which must have all published and anchored blocks among its
	// ancestors.
	Begin object.Hash `cbor:"12,keyasint,omitzero"`
	// Extensions: an unknown odd key is ignored, an unknown even key is an error.
	Extensions map[uint64]cbor.RawMessage `cbor:"13,keyasint,omitempty"`
}

// ID returns the statement's id.
func (st Statement) ID() (object.Hash, error) {
	data, err := wire.Marshal(st)
	return object.Sum(object.KindHeadStatement, data), err
}

// Encode returns the canonical bytes, an object of KindHeadStatement.
func (st Statement) Encode() ([]byte, error) { return wire.Marshal(st) }

// Expired reports whether the statement has expired at a time (ms since 1970).
func (st Statement) Expired(now int64) bool { return now > st.Expiry }

// Due reports whether half the life of the statement has passed. Then its producer signs the head again, so that a proof can be
// renewed before it expires.
func (st Statement) Due(now int64) bool { return now-st.Time > (st.Expiry-st.Time)/2 }

// DecodeStatement reads a head statement from foreign bytes and checks its form.
func DecodeStatement(data []byte) (Statement, error) {
	var st Statement
	if err := wire.UnmarshalVersion1(data, &st, MaxStatement); err != nil {
		return Statement{}, fmt.Errorf("head statement: %w", err)
	}
	bad := func(what string, args ...any) (Statement, error) {
		return Statement{}, fmt.Errorf("head statement: "+what, args...)
	}
	switch {
	case st.Version != 1:
		return bad("version %d is not known, only 1", st.Version)
	case st.Ledger.IsZero() || st.Branch.IsZero() || st.Block.IsZero() || st.Directory.IsZero():
		return bad("ledger, branch, block and directory must not be zero")
	case st.Sequence == 0 || st.Sequence > MaxTime || st.Epoch > MaxTime || st.Number > MaxTime:
		return bad("epoch %d, sequence %d, block %d: a number is too large, or the sequence is 0", st.Epoch, st.Sequence, st.Number)
	case st.Time < 0 || st.Time > MaxTime || st.Expiry <= st.Time || st.Expiry-st.Time > MaxStatementLife:
		return bad("it is valid from %d to %d, but at most %d ms are allowed", st.Time, st.Expiry, int64(MaxStatementLife))
	}
	if err := checkAccount("producer", st.Producer); err != nil {
		return bad("%w", err)
	}
	if err := wire.Extensions(st.Extensions).Check(nil); err != nil {
		return bad("%w", err)
	}
	return st, nil
}

// VerifyStatement checks a statement against the state after the directory block that it
// names: its epoch, and the producer's right and signature. For an unregistered branch,
// local has Name, Creator and Salt. Use Expired and Follows to check whether the
// statement is still valid and the newest.
func VerifyStatement(s State, st Statement, seal []byte, local Question) error {
	bad := func(what string, args ...any) error {
		return fault.New(fault.BadSignature, "Ask the branch's producer for a new head statement.", "head statement %d of branch %s: "+what, append([]any{st.Sequence, st.Branch.Short()}, args...)...)
	}
	if st.Ledger != s.Ledger() {
		return bad("it belongs to another ledger, %s", st.Ledger.Short())
	}
	if st.Directory != s.block.ID {
		return bad("it names directory block %s, not %s", st.Directory.Short(), s.block.ID.Short())
	}
	b, _, err := s.Branch(st.Branch)
	if err != nil {
		return err
	}
	if b.Protection != nil && len(b.Protection.Council) > 0 {
		return bad("the branch has a validator set, whose votes publish its head")
	}
	if st.Epoch != b.Epoch { // 0 if the branch is not registered
		return bad("it has epoch %d, but the branch is in epoch %d", st.Epoch, b.Epoch)
	}
	if b.Name == mainBranch && !st.Begin.IsZero() {
		return bad("it says that main begins at block %s, but main begins with the genesis", st.Begin.Short())
	}
	if a := b.Anchor; a != nil && b.Fixed() && (st.Number < a.Number || st.Number == a.Number && st.Block != a.Block) {
		return fault.New(fault.AnchorMissing, "The producer has an outdated replica of the ledger and must clone it again. This is not evidence of fraud.",
			"head statement %d of branch %s publishes block %d, %s, but the branch was already anchored at block %d, %s (the branch must keep an anchored block)", st.Sequence, b.Name, st.Number, st.Block.Short(), a.Number, a.Block.Short())
	}
	local.Account, local.Right, local.Branch = st.Producer, RightProduce, st.Branch
	if err := Decide(s, local); err != nil {
		return bad("%w", err)
	}
	id, err := st.ID()
	if err != nil {
		return err
	}
	if err := s.checkSeal(seal, st.Producer, sign.PurposeHead, id); err != nil {
		return bad("it is not signed by its producer %s: %w", s.who(st.Producer), err)
	}
	return nil
}

// Equivocation reports whether two verified statements contradict each other: same
// branch, epoch and sequence, but different blocks. Together they prove that the producer
// signed two histories.
func Equivocation(a, b Statement) bool {
	return a.Ledger == b.Ledger && a.Branch == b.Branch && a.Epoch == b.Epoch && a.Sequence == b.Sequence && a.Block != b.Block
}

// Follows checks a verified statement against the newest known one of the branch. It
// fails with AG0605 if epoch or sequence falls, and with AG0606 if both have the same
// sequence but different blocks. The caller checks that the newer block descends from the
// older.
func (st Statement) Follows(known Statement) error {
	if st.Ledger != known.Ledger || st.Branch != known.Branch {
		return fmt.Errorf("head statements of the branches %s and %s are not comparable", st.Branch.Short(), known.Branch.Short())
	}
	if Equivocation(st, known) {
		return fault.New(fault.BranchEquivocation, "Keep both statements and ask an admin of the ledger.",
			"producer %s published two heads of branch %s as number %d: %s and %s, so it has signed two conflicting histories",
			st.Producer, st.Branch.Short(), st.Sequence, known.Block.Short(), st.Block.Short())
	}
	if st.Epoch < known.Epoch || st.Epoch == known.Epoch && st.Sequence < known.Sequence {
		return fault.New(fault.StaleBranch, "Fetch from another peer.", "the head of branch %s was rolled back: statement %d of epoch %d came after statement %d of epoch %d, so this signed head is older than one that is known already",
			st.Branch.Short(), st.Sequence, st.Epoch, known.Sequence, known.Epoch)
	}
	return nil
}

// LatestStatement returns the newest head statement of a branch that counts, with its seal. A
// statement does not count if the directory block that it names is not part of the chain any more.
// LatestStatement fails with object.ErrNotFound if there is none.
func (d *Directory) LatestStatement(id object.Hash) (Statement, []byte, error) {
	st, seal, err := d.counted(d.newestStatement(id))
	if !errors.Is(err, object.ErrNotFound) {
		return st, seal, err
	}
	list, err := d.allStated(id)
	if err != nil {
		return Statement{}, nil, err
	}
	for _, is := range list {
		if st, seal, err = d.counted(d.statement(is.id)); !errors.Is(err, object.ErrNotFound) {
			return st, seal, err
		}
	}
	return Statement{}, nil, object.ErrNotFound
}

// numbered is a head statement with its number.
type numbered struct {
	epoch, sequence uint64
	id              object.Hash
}

// allStated returns all head statements of a branch so far, newest first.
func (d *Directory) allStated(branch object.Hash) (list []numbered, err error) {
	prefix := refStated + branch.String() + "/"
	err = d.refs.Refs(prefix, func(name string, value []byte) error {
		is := numbered{}
		if _, err := fmt.Sscanf(strings.TrimPrefix(name, prefix), "%d/%d", &is.epoch, &is.sequence); err != nil || len(value) != object.HashSize {
			return fmt.Errorf("the ref %s is damaged", name)
		}
		is.id = object.Hash(value)
		list = append(list, is)
		return nil
	})
	slices.SortFunc(list, func(a, b numbered) int {
		return cmp.Or(cmp.Compare(b.epoch, a.epoch), cmp.Compare(b.sequence, a.sequence))
	})
	return list, err
}

// nextSequence returns a sequence above all that were used in an epoch of a branch, also by
// statements that do not count any more.
func (d *Directory) nextSequence(branch object.Hash, epoch uint64) (uint64, error) {
	newest, _, err := d.counted(d.newestStatement(branch))
	if err == nil && newest.Epoch == epoch {
		return newest.Sequence + 1, nil // its sequence is above all others
	} else if err != nil && !errors.Is(err, object.ErrNotFound) {
		return 0, err
	}
	list, err := d.allStated(branch)
	for _, is := range list {
		if is.epoch == epoch {
			return is.sequence + 1, err
		}
	}
	return 1, err
}

// counted returns ErrNotFound in place of a statement that does not count.
func (d *Directory) counted(st Statement, seal []byte, err error) (Statement, []byte, error) {
	if err == nil {
		var counts bool
		if counts, err = d.counts(st); err == nil && !counts {
			err = object.ErrNotFound
		}
	}
	if err != nil {
		return Statement{}, nil, err
	}
	return st, seal, nil
}

// counts reports whether the directory block that a statement names is part of the chain.
func (d *Directory) counts(st Statement) (bool, error) {
	head, err := d.Head()
	if err != nil {
		return false, err
	}
	return head.Includes(st.Directory)
}

// newestStatement returns the newest head statement of a branch, even if it does not count any more.
func (d *Directory) newestStatement(id object.Hash) (Statement, []byte, error) {
	h, err := readHash(d.refs, refStatement+id.String())
	if err != nil {
		return Statement{}, nil, err
	}
	return d.statement(h)
}

// Statements returns the branches that have a head statement, sorted by id.
func (d *Directory) Statements() ([]object.Hash, error) {
	var ids []object.Hash
	err := d.refs.Refs(refStatement, func(name string, _ []byte) error {
		id, err := object.ParseHash(strings.TrimPrefix(name, refStatement))
		if err != nil {
			return fmt.Errorf("the name of a head statement, %q: %w", name, err)
		}
		ids = append(ids, id)
		return nil
	})
	return ids, err
}

// Head is the content of a head statement; see Statement for the fields.
type Head struct {
	Branch, Block object.Hash
	Number        uint64
	Begin         object.Hash
}

// MakeStatement publishes a block as the head of a branch, from now (ms since 1970) for
// life ms, and adds the statement to a batch. If the newest statement already says the
// same, is not Due and still binds, MakeStatement returns that one and adds nothing. It fails if
// the branch is contested (CheckContested). For an unregistered branch, local has Name,
// Creator and Salt.
func (d *Directory) MakeStatement(b object.Batch, h Head, now, life int64, local Question, descriptor []byte, signers ...crypto.Signer) (Statement, []byte, error) {
	fail := func(err error) (Statement, []byte, error) { return Statement{}, nil, err }
	s, err := d.Head()
	if err != nil {
		return fail(err)
	}
	account, desc, err := s.signer(descriptor, signers)
	if err != nil {
		return fail(err)
	}
	if err := d.CheckContested(s, h.Branch); err != nil {
		return fail(err)
	}
	record, _, err := s.Branch(h.Branch)
	if err != nil {
		return fail(err)
	}
	st := Statement{Version: 1, Ledger: s.Ledger(), Branch: h.Branch, Epoch: record.Epoch, Sequence: 1, Block: h.Block, Number: h.Number, Begin: h.Begin,
		Time: now, Expiry: now + life, Directory: s.block.ID, Producer: account}
	if a := record.Anchor; a != nil && a.Epoch == st.Epoch {
		st.Sequence = a.Sequence + 1 // this copy of the ledger may not have the anchored statement
	}
	last, lastSeal, err := d.LatestStatement(h.Branch)
	current := false
	if err == nil {
		current, err = d.isCurrent(s, last)
	}
	switch {
	case current && last.Epoch == st.Epoch && last.Block == h.Block && last.Begin == h.Begin && last.Producer == account && !last.Due(now):
		return last, lastSeal, nil
	case err != nil && !errors.Is(err, object.ErrNotFound):
		return fail(err)
	}
	next, err := d.nextSequence(h.Branch, st.Epoch)
	if err != nil {
		return fail(err)
	}
	st.Sequence = max(st.Sequence, next)
	data, err := st.Encode()
	if err != nil {
		return fail(err)
	}
	if _, err := DecodeStatement(data); err != nil {
		return fail(err)
	}
	sid, err := st.ID()
	if err != nil {
		return fail(err)
	}
	seal, err := makeSeal(desc, sign.PurposeHead, st.Ledger, sid, signers)
	if err != nil {
		return fail(fmt.Errorf("sign head statement: %w", err))
	}
	if err := VerifyStatement(s, st, seal, local); err != nil {
		return fail(err)
	}
	return st, seal, d.PutStatement(b, st, seal)
}

// isCurrent reports whether a statement binds, and is not from before an upgrade to engine 2: no short proof could use that.
func (d *Directory) isCurrent(s State, st Statement) (bool, error) {
	if binds, err := s.Binds(st); err != nil || !binds || !s.HasExcerpts() || st.Directory == s.block.ID {
		return binds && err == nil, err
	}
	data, err := readObject(d.store, st.Directory, object.KindDirectoryBlock)
	if err != nil {
		return false, err
	}
	named, err := DecodeBlock(data)
	return err == nil && State{block: named}.HasExcerpts(), err
}

// TakeStatement verifies a foreign head statement by the directory block that it names,
// and adds it to a batch as the newest of its branch. A statement that is stored already
// changes nothing. If the statement contradicts a stored one, TakeStatement adds both to
// the batch as evidence and returns the evidence; after the commit the branch is
// contested (CheckContested).
//
// It fails with AG0605 if the statement is older than the newest one, than the branch's
// last anchor, or than the appointment of the present producer, and with AG0532 if the
// branch was deleted. now is ms since 1970. For an unregistered branch, local has Name,
// Creator and Salt. The caller checks whether the key was revoked (CheckRevoked) and
// whether the block is on the branch.
func (d *Directory) TakeStatement(b object.Batch, st Statement, seal []byte, now int64, local Question) (*Evidence, error) {
	head, err := d.Head()
	if err != nil {
		return nil, err
	}
	if ok, err := head.Includes(st.Directory); err != nil {
		return nil, err
	} else if !ok {
		return nil, fault.New(fault.BadSignature, "Fetch the directory first. If the error stays, the statement belongs to a dropped chain and is not valid.", "head statement %d of branch %s names directory block %s, which is not part of this chain, so this signed announcement of the branch's head cannot be checked",
			st.Sequence, st.Branch.Short(), st.Directory.Short())
	}
	s, err := d.At(st.Directory)
	if err != nil {
		return nil, err
	}
	if err := VerifyStatement(s, st, seal, local); err != nil {
		return nil, err
	}
	if st.Time > now+MaxBlockAhead {
		return nil, fault.New(fault.ClockSkew, "Compare the clocks.", "head statement %d of branch %s is %d ms ahead of this machine's clock, so this signed announcement of the branch's head is not accepted", st.Sequence, st.Branch.Short(), st.Time-now)
	}
	if err := head.notDeleted(st.Branch); err != nil {
		return nil, err
	}
	same, sameSeal, err := d.stated(st)
	known := err == nil
	if err != nil && !errors.Is(err, object.ErrNotFound) {
		return nil, err
	}
	if record, _, err := head.Branch(st.Branch); err != nil {
		return nil, err
	} else if record.Epoch > st.Epoch {
		return nil, fault.New(fault.StaleBranch, "Fetch from the present producer.", "head statement %d of branch %s belongs to epoch %d, but %s is the producer since epoch %d, so this head was announced by an earlier producer",
			st.Sequence, record.Name, st.Epoch, head.who(record.Producer), record.Epoch)
	}
	if binds, err := head.Binds(st); err != nil {
		return nil, err
	} else if !binds {
		return nil, fault.New(fault.StaleBranch, "Ask the branch's producer for a new head statement.", "head statement %d of branch %s is older than the branch's last anchor (a block that the branch must keep), so the head that it announces is out of date",
			st.Sequence, st.Branch.Short())
	}
	if known && same.Block == st.Block && same.Time == st.Time {
		return nil, nil // stored already, perhaps with newer ones
	}
	if !known || !Equivocation(st, same) {
		return nil, d.PutStatement(b, st, seal)
	}
	e, err := NewEvidence(st, seal, same, sameSeal)
	if err != nil {
		return nil, err
	}
	return &e, d.PutEvidence(b, e, local)
}

func nameStated(st Statement) string {
	return fmt.Sprintf("%s%s/%d/%d", refStated, st.Branch, st.Epoch, st.Sequence)
}

// stated returns the stored statement with the branch, epoch and sequence of st, if it counts.
func (d *Directory) stated(st Statement) (Statement, []byte, error) {
	h, err := readHash(d.refs, nameStated(st))
	if err != nil {
		return Statement{}, nil, err
	}
	return d.counted(d.statement(h))
}

// Contradicts returns the stored statement that contradicts a verified one
// (Equivocation), or nil.
func (d *Directory) Contradicts(st Statement) (*Statement, error) {
	known, _, err := d.stated(st)
	if errors.Is(err, object.ErrNotFound) {
		return nil, nil
	}
	if err != nil || !Equivocation(st, known) {
		return nil, err
	}
	return &known, nil
}

// decodedStatements has stored statements by their ids, because a server reads those of all branches for each change that it announces.
var decodedStatements = memo.Map[object.Hash, Statement]{Limit: 4096}

func (d *Directory) statement(id object.Hash) (Statement, []byte, error) {
	data, err := readObject(d.store, id, object.KindHeadStatement)
	if err != nil {
		return Statement{}, nil, err
	}
	st, err := decodedStatements.Do(id, func() (Statement, error) { return DecodeStatement(data) })
	if err != nil {
		return Statement{}, nil, err
	}
	seal, err := d.store.Seal(id)
	return st, seal, err
}

// PutStatement adds a verified statement to a batch as the newest statement of its branch. It fails
// if the statement does not follow the newest one that counts (Follows).
func (d *Directory) PutStatement(b object.Batch, st Statement, seal []byte) error {
	data, err := st.Encode()
	if err != nil {
		return err
	}
	id, err := b.Put(object.KindHeadStatement, data)
	if err != nil {
		return err
	}
	old, err := d.refs.Ref(refStatement + st.Branch.String())
	if errors.Is(err, object.ErrNotFound) {
		old, err = nil, nil
	}
	if err != nil || bytes.Equal(old, id[:]) {
		return err
	}
	known, _, err := d.LatestStatement(st.Branch)
	if err == nil {
		err = st.Follows(known)
	}
	if err != nil && !errors.Is(err, object.ErrNotFound) {
		return err
	}
	if err := b.PutSeal(id, seal); err != nil {
		return err
	}
	if err := object.ReplaceRef(b, d.refs, nameStated(st), id[:]); err != nil {
		return err
	}
	return b.SetRef(refStatement+st.Branch.String(), old, id[:])
}
