package dd

import (
	"errors"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/bft/simplex"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

// SetValidators appoints a BFT validator set in place of the directory's producer and standbys, or of its present validators.
// It is a multi-admin operation, begins a Term, and needs engine 2. Whoever has made the directory so far makes its block.
//
// The later blocks name no producer, and have the certificate of a quorum in place of a producer's seal. SetProducer
// replaces the validators, and does not need their votes.
type SetValidators struct {
	Validators []object.Account `cbor:"1,keyasint"` // ascending
}

func (SetValidators) kind() OperationKind { return KindValidators }

func (c SetValidators) records(s State, op Operation) ([]record, error) {
	if err := s.needsEngine2("a validator set for the directory"); err != nil {
		return nil, err
	}
	if m, migrated, err := get[migrationRecord](s, keyMigration()); err != nil {
		return nil, err
	} else if migrated && m.End == 0 {
		return nil, fault.New(fault.StateConflict, "", "validators cannot make the directory before its migration has ended")
	}
	if n := len(c.Validators); n < 2 || n > MaxCouncil {
		return nil, fault.New(fault.InvalidValue, "Name more or fewer validators.", "a validator set has 2 to %d validators, not %d", MaxCouncil, n)
	}
	for i, a := range c.Validators {
		if i > 0 && c.Validators[i-1] >= a {
			return nil, fault.New(fault.InvalidValue, "List each account once.", "validator %s is listed twice, or out of order", s.who(a))
		}
		if err := errors.Join(checkAccount("validator", a), s.notGone(a)); err != nil {
			return nil, err
		}
	}
	if slices.Equal(c.Validators, s.Validators()) {
		return nil, fault.New(fault.NoChange, "", "%s are the validators of the directory already", s.names(c.Validators))
	}
	if !s.HasValidators() && op.Base != s.block.ID { // see checkHandover
		return nil, fault.New(fault.StaleBranch, "Run aergo fetch, and make a new request.",
			"the first validators of the directory must be appointed at its newest block, and the directory has changed since this request was made")
	}
	l := s.nextTerm(KindValidators)
	l.Validators = c.Validators
	return []record{{keyLedger(), l}, standbyRecord(nil)}, nil
}

// Validators returns the accounts that make the directory's blocks together, in ascending order, or nil if it has a Producer.
// The caller must not change the list.
func (s State) Validators() []object.Account { return s.ledger.Validators }

// HasValidators reports whether a validator set makes the next block of the directory.
func (s State) HasValidators() bool { return len(s.ledger.Validators) > 0 }

// handoverTime returns the time of the block in which a single producer hands over to validators, if that is what the operation does.
func (s State) handoverTime(operation []byte) (ms int64, ok bool) {
	op, _, err := DecodeOperation(operation)
	return max(op.Created, s.block.Time), err == nil && op.Kind == KindValidators
}

// checkHandover checks the block in which a single producer hands over to validators. The operation determines all of that block.
// Otherwise the producer could make a second one at any time, and get the validators to certify a chain after each.
func (s State) checkHandover(b Block) error {
	at, ok := s.handoverTime(b.Operations[0])
	if !ok || len(b.Operations) != 1 || b.Time != at || len(b.Extensions) != 1 || b.index().IsZero() {
		return errors.New("a block that hands over to validators must have only that operation, the operation's time, and the index")
	}
	return nil
}

// Draft is a valid block on which the validators have yet to agree.
type Draft struct {
	Block SealedBlock // its seal lacks the certificate
	ID    object.Hash // what ballots name: the hash of the block's checkpoint
	Time  int64       // of the block
}

// Draft is Make for a directory that has validators. Anybody can make a draft.
func (s State) Draft(now int64, ops []SignedOperation) (Draft, error) {
	h, sl, err := s.build(now, ops, "")
	if err != nil {
		return Draft{}, err
	}
	data, err1 := h.encode()
	seal, err2 := wire.Marshal(sl)
	if err := errors.Join(err1, err2); err != nil {
		return Draft{}, err
	}
	return s.CheckDraft(SealedBlock{Data: data, Seal: seal})
}

// CheckDraft verifies a foreign draft. If it is valid, Next accepts it with any valid certificate.
func (s State) CheckDraft(block SealedBlock) (Draft, error) {
	if !s.HasValidators() {
		return Draft{}, fault.New(fault.NotDirectoryProducer, "Send a request to "+s.who(s.Producer())+".", "the directory has no validators")
	}
	if len(block.Seal) > maxDraftSeals {
		return Draft{}, fault.New(fault.InvalidValue, "Spread the changes over several blocks.", "the signatures have %d bytes, at most %d are allowed", len(block.Seal), maxDraftSeals)
	}
	b, sl, err := s.decodeNext(block)
	if err != nil {
		return Draft{}, err
	}
	if b.Producer != "" || len(sl.Producer) > 0 {
		return Draft{}, s.badBlock(b, "a draft must have no producer and no certificate")
	}
	var v signatures
	_, err = s.execute(b, sl, &v)
	if err := v.first(err); err != nil {
		return Draft{}, err
	}
	id, err := b.signed()
	return Draft{Block: block, ID: id, Time: b.Time}, err
}

// Certified returns the block of a Draft with the encoded certificate that has made it final.
func (b SealedBlock) Certified(certificate []byte) (SealedBlock, error) {
	var sl seals
	if err := wire.UnmarshalLimit(b.Seal, &sl, MaxSeals); err != nil {
		return SealedBlock{}, err
	}
	sl.Producer = certificate
	seal, err := wire.Marshal(sl)
	return SealedBlock{Data: b.Data, Seal: seal}, err
}

// DraftBallotID is BallotID for a ballot about the directory block that follows parent, and has this number.
func DraftBallotID(parent object.Hash, kind byte, number, round uint64, draft object.Hash) object.Hash {
	return BallotID(parent, kind, 0, number, round, draft)
}

// addCertificate is addSeal for the certificate of a block that the validators of s have made.
func (s State) addCertificate(v *signatures, certificate []byte, b Block) error {
	invalid := func(err error) error {
		return s.badBlock(b, "a quorum of the directory's validators has not signed it: %w", err)
	}
	id, err := b.signed()
	if err != nil {
		return err
	}
	var x simplex.Certificate
	if err := wire.UnmarshalLimit(certificate, &x, MaxSeals); err != nil {
		return invalid(err)
	}
	if x.Kind != simplex.Final || x.Epoch != b.Number || x.Block != simplex.ID(id) {
		return invalid(errors.New("its certificate does not finalize it"))
	}
	validators := s.Validators()
	set := simplex.Equal(len(validators))
	ballot := DraftBallotID(b.Parent, byte(x.Kind), x.Epoch, x.Round, id)
	enough := x.Verify(set, func(index int, _ simplex.Ballot, seal []byte) bool {
		err = s.addSeal(v, seal, validators[index], sign.PurposeVote, ballot, invalid)
		return err == nil
	})
	if err == nil && !enough {
		return invalid(fmt.Errorf("it needs the ballots of %d of them", set.Quorum()))
	}
	return err
}

// After returns the blocks that follow one in the head's chain, oldest first, until they have about maxBytes. It returns none if
// the chain lacks that block, or is of engine 1.
func (d *Directory) After(block object.Hash, maxBytes int) (chain []SealedBlock, err error) {
	head, err := d.Head()
	if err != nil || head.index == nil {
		return nil, err
	}
	number, ok, err := head.numberOf(block)
	if err != nil || !ok {
		return nil, err
	}
	for ; number < head.block.Number && maxBytes > 0; number++ {
		next, err := head.checkpointAt(number + 1)
		if err != nil {
			return nil, err
		}
		sealed, err := d.Sealed(next.Block)
		if err != nil {
			return nil, err
		}
		chain, maxBytes = append(chain, sealed), maxBytes-len(sealed.Data)-len(sealed.Seal)
	}
	return chain, nil
}
