package dd

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

// Term identifies the tenure of a directory producer. Appointed counts how often admins have chosen the producer or its keys,
// and Taken how often a stand-by has taken over since then. A later term is better (State.Better). So admins can always overrule
// a stand-by, and neither a removed stand-by nor a replaced key can come back.
type Term struct{ Appointed, Taken uint64 }

func (t Term) String() string { return fmt.Sprintf("%d.%d", t.Appointed, t.Taken) }

// after returns the term after an operation of this kind.
func (t Term) after(k OperationKind) Term {
	switch k {
	case KindProducer, KindValidators:
		return Term{t.Appointed + 1, 0}
	case KindTakeDirectory:
		t.Taken++
	}
	return t
}

func (t Term) compare(other Term) int {
	return cmp.Or(cmp.Compare(t.Appointed, other.Appointed), cmp.Compare(t.Taken, other.Taken))
}

func (l ledgerRecord) term() Term { return Term{l.Term, l.Taken} }

func keyStandbys() []any { return []any{"standbys"} }

// Standbys returns the accounts that may take over as producer of the directory.
func (s State) Standbys() ([]object.Account, error) {
	list, _, err := get[[]object.Account](s, keyStandbys())
	return list, err
}

// inOffice reports whether an account is the producer of the directory or one of its stand-bys or validators.
func (s State) inOffice(a object.Account) (bool, error) {
	standbys, err := s.Standbys()
	return a == s.Producer() || slices.Contains(standbys, a) || slices.Contains(s.Validators(), a), err
}

// rekeyed begins a term in l if the keys of the producer or a stand-by change. Otherwise a holder of the old key could continue
// the chain from a block before the change.
func (s State) rekeyed(a object.Account, l *ledgerRecord) error {
	in, err := s.inOffice(a)
	if in {
		l.Term, l.Taken, l.Appointed = l.Term+1, 0, s.block.Number+1
	}
	return err
}

// begins returns the records with which a producer's term begins.
func (s State) begins(by OperationKind, producer object.Account, standbys []object.Account) []record {
	l := s.nextTerm(by)
	l.Producer = producer
	return []record{{keyLedger(), l}, standbyRecord(standbys)}
}

// nextTerm returns the ledger record of the term that an operation begins, with nobody in office yet.
func (s State) nextTerm(by OperationKind) ledgerRecord {
	l := s.ledger
	t := l.term().after(by)
	l.Term, l.Taken, l.Appointed = t.Appointed, t.Taken, s.block.Number+1
	l.Producer, l.Validators = "", nil
	return l
}

func standbyRecord(standbys []object.Account) record {
	if len(standbys) == 0 {
		return record{keyStandbys(), nil}
	}
	return record{keyStandbys(), standbys}
}

// standbys checks the stand-bys of a new producer.
func (c SetProducer) standbys(s State) ([]object.Account, error) {
	if len(c.Standbys) > MaxStandbys {
		return nil, fault.New(fault.InvalidValue, "", "at most %d standbys are allowed", MaxStandbys)
	}
	for i, a := range c.Standbys {
		if a == c.Account || slices.Contains(c.Standbys[:i], a) {
			return nil, fault.New(fault.InvalidValue, "", "%s is the producer or is listed twice, and cannot be a standby too", s.who(a))
		}
		if err := checkAccount("standby", a); err != nil {
			return nil, err
		}
		if err := s.notGone(a); err != nil {
			return nil, err
		}
	}
	return c.Standbys, nil
}

// TakeDirectory makes its author the producer of the directory. He must be a stand-by. He may
// himself make the block that begins with this operation, so the old producer is not needed. The
// old producer becomes a stand-by.
type TakeDirectory struct{}

func (TakeDirectory) kind() OperationKind { return KindTakeDirectory }

func (TakeDirectory) records(s State, op Operation) ([]record, error) {
	standbys, err := s.Standbys()
	if err != nil {
		return nil, err
	}
	i := slices.Index(standbys, op.Account)
	if i < 0 {
		return nil, fault.New(fault.NotDirectoryProducer, "Ask the admins for: aergo dd producer "+s.who(op.Account), "%s is not a standby of the directory's producer, %s, so it cannot take over the signing of changes of rights", s.who(op.Account), s.who(s.Producer()))
	}
	if seen, _, err := s.numberOf(op.Base); err != nil {
		return nil, err
	} else if seen < s.ledger.Appointed {
		return nil, fault.New(fault.StaleBranch, "Run aergo fetch, and sign a new request if the change is still needed.", "this request is out of date: after it was signed, directory block %d changed the directory's producer or its keys: %s", s.ledger.Appointed, s.who(s.Producer()))
	}
	standbys = slices.Delete(slices.Clone(standbys), i, i+1)
	if _, gone, err := s.Revoked(s.Producer(), nil); err != nil {
		return nil, err
	} else if !gone {
		standbys = append(standbys, s.Producer())
	}
	return s.begins(KindTakeDirectory, op.Account, standbys), nil
}

// TakesOver reports whether a change makes an account the producer of the directory, if the account
// signs the change. Then it may make the directory block that begins with the change.
func TakesOver(c Change, by, account object.Account) bool {
	switch c := c.(type) {
	case SetProducer:
		return c.Account == account
	case TakeDirectory:
		return by == account
	}
	return false
}

// takesOver reports whether a block begins with the operation that makes its own producer the
// producer of the directory.
func takesOver(b Block) bool {
	op, c, err := DecodeOperation(b.Operations[0])
	return err == nil && TakesOver(c, op.Account, b.Producer)
}
