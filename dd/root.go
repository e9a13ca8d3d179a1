package dd

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

// isRoot reports whether a change is a root matter, which needs the signatures of several admins (Needed). It fails with AG0501
// if the author changes its own keys, needs admins for that, and is not an admin.
func (s State) isRoot(op Operation, c Change) (bool, error) {
	switch c := c.(type) {
	case Grant:
		return c.Role == Admin && c.Pattern == "*", nil
	case Revoke:
		return c.Role == Admin && c.Pattern == "*", nil
	case SetKeys:
		if c.Account != op.Account {
			return true, nil
		}
		// An account may change its own keys, unless that begins a term of the directory. A thief of the key could do the same,
		// and nobody could tell which of the two changes is legitimate.
		in, err := s.inOffice(c.Account)
		if err != nil || !in {
			return false, err
		}
		admin, err := s.hasRecord(keyRole(Admin, "*", c.Account))
		if err == nil && !admin {
			err = fault.New(fault.PermissionDenied, "Ask an admin for: aergo identity rotate "+s.who(c.Account)+" KEY",
				"%s is the directory's producer or one of its standbys, so only admins can change its keys", s.who(c.Account))
		}
		return true, err
	case SetThreshold, SetEngine, RevokeKey, SetProducer, SetValidators:
		return true, nil
	}
	return false, nil
}

// Threshold returns how many admins must sign a root matter; see Needed.
func (s State) Threshold() uint64 { return s.ledger.Threshold }

// Admins returns the accounts with the role admin on everything, sorted. The owner is one
// of them. Revoked accounts are left out.
func (s State) Admins() ([]object.Account, error) {
	var list []object.Account
	err := scan(s, []any{"role", string(Admin), "*"}, func(r RoleRecord) error {
		_, gone, err := s.Revoked(r.Account, nil)
		if !gone {
			list = append(list, r.Account)
		}
		return err
	})
	return list, err
}

// spares refuses to remove an admin if fewer than the threshold would remain.
func (s State) spares(a object.Account) error {
	admins, err := s.Admins()
	if err != nil || !slices.Contains(admins, a) || uint64(len(admins)) > s.ledger.Threshold {
		return err
	}
	return fault.New(fault.SignaturesMissing, "Grant admin on * to somebody else first, or lower the threshold.",
		"there are only %d admins, and multi-admin operations need %d, so the change would make such operations impossible", len(admins), s.ledger.Threshold)
}

// Needed returns how many admins must sign a root matter now: the threshold, or all if
// there are fewer.
func (s State) Needed() (int, error) {
	admins, err := s.countAdmins()
	return int(min(s.ledger.Threshold, admins)), err
}

func (s State) countAdmins() (uint64, error) {
	if s.readsIndex() {
		n, _, err := get[uint64](s, keyAdmins())
		return n, err
	}
	admins, err := s.Admins()
	return uint64(len(admins)), err
}

// mayRoot is the rule of RightRoot.
func (s State) mayRoot(q Question) error {
	needed, err := s.Needed()
	if err != nil {
		return err
	}
	all := append([]object.Account{q.Account}, q.With...)
	for i, a := range all {
		ok, err := s.hasRecord(keyRole(Admin, "*", a))
		if err != nil {
			return err
		}
		if !ok {
			return fault.New(fault.PermissionDenied, "Collect the signatures of admins of the whole ledger.",
				"%s may not make this change; only the admins of all branches may: %s", s.who(a), s.holders("*", Admin))
		}
		if slices.Contains(all[:i], a) {
			return fault.New(fault.SignaturesMissing, "Each admin must sign once.", "admin %s has signed twice", s.who(a))
		}
	}
	if len(all) != needed {
		return fault.New(fault.SignaturesMissing, "Collect the signatures with aergo request.",
			"this operation needs the signatures of exactly %d admins, but has %d: %s", needed, len(all), s.names(all))
	}
	return nil
}

func (s State) names(list []object.Account) string {
	return strings.Join(slicesx.Map(list, s.who), ", ")
}

// checkConsents checks the consents of other admins to an operation. A root matter needs
// them; other operations must have none.
func (s State) checkConsents(o SignedOperation, op Operation, c Change, v *signatures) error {
	root, err := s.isRoot(op, c)
	if err != nil {
		return err
	}
	if !root {
		if len(o.Consents) > 0 {
			return fault.New(fault.BadSignature, "Remove these signatures.", "only a multi-admin operation can have signatures of other admins")
		}
		return nil
	}
	q := Question{Account: op.Account, Right: RightRoot}
	for i, a := range o.Consents {
		if i > 0 && o.Consents[i-1].Account >= a.Account {
			return fault.New(fault.SignaturesMissing, "Each admin must sign once.", "the signatures of the admins must be sorted by account, each account once")
		}
		q.With = append(q.With, a.Account)
	}
	if err := Decide(s, q); err != nil {
		return err
	}
	for _, a := range o.Consents {
		if err := s.addSeal(v, a.Seal, a.Account, sign.PurposeConsent, o.ID(), func(err error) error {
			return fault.New(fault.BadSignature, "Ask the admins to sign again with their present keys.", "the signature is not by admin %s: %w", s.who(a.Account), err)
		}); err != nil {
			return err
		}
	}
	return nil
}

// SetThreshold sets how many admins must sign a root matter. It is a root matter itself.
// There must already be that many admins.
type SetThreshold struct {
	Threshold uint64 `cbor:"1,keyasint"`
}

func (SetThreshold) kind() OperationKind { return KindThreshold }

func (c SetThreshold) records(s State, _ Operation) ([]record, error) {
	admins, err := s.Admins()
	if err != nil {
		return nil, err
	}
	if c.Threshold == 0 || c.Threshold > MaxThreshold || c.Threshold > uint64(len(admins)) {
		return nil, fault.New(fault.InvalidValue, "First make more accounts admins of all branches: aergo grant admin --to WHO", "it is not possible to require %d of %d admins: the threshold must be 1 to %d, and at most the number of admins",
			c.Threshold, len(admins), MaxThreshold)
	}
	l := s.ledger
	l.Threshold = c.Threshold
	return []record{{keyLedger(), l}}, nil
}

// SetEngine puts the next engine in force for blocks that name this directory block or a
// later one. It is a root matter. The engine can only go up by one, so that a typing
// error cannot choose an engine that will never exist.
type SetEngine struct {
	Engine uint64 `cbor:"1,keyasint"`
}

func (SetEngine) kind() OperationKind { return KindEngine }

func (c SetEngine) records(s State, _ Operation) ([]record, error) {
	now, err := s.Engine()
	if err != nil {
		return nil, err
	}
	if c.Engine != now+1 || c.Engine > MaxTime {
		return nil, fault.New(fault.InvalidValue, fmt.Sprintf("With a program that has the next engine: aergo dd engine %d", now+1), "engine %d cannot follow engine %d, which is current: the engine number can only go up by one", c.Engine, now)
	}
	return []record{{keyEngine(), c.Engine}}, nil
}

// SetProducer appoints the producer of the directory. It is a root matter. The new
// producer may himself make the block that begins with this operation, so the old one is
// not needed.
//
// With After, the operation is valid only in the block after that one. So the admins
// choose between two chains, or drop blocks that a wrong clock has made useless
// (Directory.AppendAfter). Then they may also appoint the present producer again.
type SetProducer struct {
	Account object.Account `cbor:"1,keyasint"`
	After   object.Hash    `cbor:"2,keyasint,omitzero"`
	// Standbys may take over as producer (TakeDirectory). The list replaces the present one.
	Standbys []object.Account `cbor:"3,keyasint,omitempty"`
}

func (SetProducer) kind() OperationKind { return KindProducer }

func (c SetProducer) records(s State, _ Operation) ([]record, error) {
	if err := checkAccount("producer", c.Account); err != nil {
		return nil, err
	}
	if err := s.notGone(c.Account); err != nil {
		return nil, err
	}
	if !c.After.IsZero() && c.After != s.block.ID {
		return nil, fault.New(fault.BadSignature, "Make a new request.", "the request is out of date: it was signed when directory block %s was the newest, and now %s is the newest", c.After.Short(), s.block.ID.Short())
	}
	if c.Account == s.Producer() && c.After.IsZero() {
		return nil, fault.New(fault.NoChange, "", "%s is the directory's producer already (the account that signs changes of rights), so there is nothing to change", s.who(c.Account))
	}
	standbys, err := c.standbys(s)
	if err != nil {
		return nil, err
	}
	return s.begins(KindProducer, c.Account, standbys), nil
}

// CheckClock refuses a block that is more than MaxBlockAhead ahead of a clock (ms since
// 1970). It is enough to check the last block of a chain, because times never fall.
func (b Block) CheckClock(now int64) error {
	if b.Time > now+MaxBlockAhead {
		return fault.New(fault.ClockSkew, "Compare the clocks. If the block's clock was wrong, the admins can drop the block: aergo dd producer WHO --after BLOCK",
			"directory block %d, %s, is dated %s, ahead of this machine's clock, %s", b.Number, b.ID.Short(), clockText(b.Time), clockText(now))
	}
	return nil
}

func clockText(ms int64) string { return time.UnixMilli(ms).UTC().Format("2006-01-02 15:04:05 UTC") }
