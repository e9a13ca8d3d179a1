package directory

import (
	"crypto/ed25519"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/testing/ledgertest"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

// The simulator uses the real rules and signatures of package dd. They are pure functions, and worlds ask the same questions
// again and again, so this file caches the answers.

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

type answer[T any] struct {
	value T
	err   error
}

type cache[K comparable, T any] map[K]answer[T]

func (c *cache[K, T]) get(key K, compute func() (T, error)) (T, error) {
	a, known := (*c)[key]
	if !known {
		if *c == nil {
			*c = cache[K, T]{}
		}
		a.value, a.err = compute()
		(*c)[key] = a
	}
	return a.value, a.err
}

func keysOf(name string) sign.Descriptor {
	return must(sign.KeyDescriptor(ledgertest.Key(name).Public().(ed25519.PublicKey)))
}

func accountOf(name string) object.Account { return object.Account(sign.AccountOf(keysOf(name))) }

// genesisTime is when each world begins, in ms.
const genesisTime = 1_000_000

// scenario is a ledger whose directory has just got validators, and the changes that its owner has signed.
type scenario struct {
	names    []string // of the servers; each has one letter
	accounts []object.Account
	sets     [2]string // the first validators, and their successors
	start    *state
	changes  []dd.SignedOperation // valid in any order; the last is sent when the network has healed
}

// discard is a batch for dd.Create, whose state stays in memory.
type discard struct{ object.Batch }

func (discard) Put(k object.Kind, data []byte) (object.Hash, error) { return object.Sum(k, data), nil }
func (discard) PutHashed(object.Hash, object.Kind, []byte) error    { return nil }
func (discard) PutSeal(object.Hash, []byte) error                   { return nil }
func (discard) SetRef(string, []byte, []byte) error                 { return nil }

func newScenario(first, successors string) *scenario {
	sc := &scenario{sets: [2]string{first, successors}}
	appoint := func(set string) (c dd.SetValidators) {
		for _, letter := range set {
			name := string(letter)
			c.Validators = append(c.Validators, accountOf(name))
			if !slices.Contains(sc.names, name) {
				sc.names, sc.accounts = append(sc.names, name), append(sc.accounts, accountOf(name))
			}
		}
		slices.Sort(c.Validators)
		return c
	}
	owner := ledgertest.Key("owner")
	head := must(dd.Create(discard{}, dd.Genesis{Version: 1, Owner: keysOf("owner").Bytes(), Threshold: 1, Producer: accountOf("owner"),
		Engine: 2, StateFormat: 1, Salt: object.Hash{1}, Created: genesisTime}, owner))
	signed := func(c dd.Change) dd.SignedOperation {
		return must(dd.Propose(head, c, genesisTime, object.Sum(object.KindCode, fmt.Appendf(nil, "%#v", c)), nil, owner))
	}
	for _, c := range []dd.Change{dd.Grant{Role: dd.Writer, Pattern: "*", Account: accountOf("mallory")}, appoint(first)} {
		_, next, err := head.Make(genesisTime, []dd.SignedOperation{signed(c)}, nil, owner)
		head = must(next, err)
	}
	sc.start = &state{State: head}
	sc.changes = []dd.SignedOperation{
		signed(appoint(successors)),
		signed(dd.SetKeys{Account: accountOf("a"), Descriptor: keysOf("a again").Bytes()}),
		signed(dd.Grant{Role: dd.Reader, Pattern: "*", Account: accountOf("bob")}),
		signed(dd.Revoke{Role: dd.Writer, Pattern: "*", Account: accountOf("mallory")}),
	}
	return sc
}

// state is a dd.State that remembers its answers.
type state struct {
	dd.State
	drafts   cache[draftKey, dd.Draft]
	checked  cache[[2]string, dd.Draft]
	accepted cache[[2]string, *state]
	children cache[object.Hash, *state]
	seals    cache[ballotKey, []byte]
	verified cache[ballotKey, struct{}]
}

type draftKey struct {
	at   int64
	seal string
}

type ballotKey struct {
	by, seal string
	ballot   object.Hash
}

// Draft reads a coarse clock, so that worlds share blocks.
func (s *state) Draft(now int64, ops []dd.SignedOperation) (dd.Draft, error) {
	return s.draftAt(now-now%50_000, ops[0])
}

func (s *state) draftAt(at int64, op dd.SignedOperation) (dd.Draft, error) {
	return s.drafts.get(draftKey{at, string(op.Seal)}, func() (dd.Draft, error) { return s.State.Draft(at, []dd.SignedOperation{op}) })
}

func (s *state) CheckDraft(b dd.SealedBlock) (dd.Draft, error) {
	return s.checked.get([2]string{string(b.Data), string(b.Seal)}, func() (dd.Draft, error) { return s.State.CheckDraft(b) })
}

func (s *state) CheckVote(by object.Account, seal []byte, ballot object.Hash) error {
	_, err := s.verified.get(ballotKey{string(by), string(seal), ballot}, func() (struct{}, error) {
		return struct{}{}, s.State.CheckVote(by, seal, ballot)
	})
	return err
}

func (s *state) next(b dd.SealedBlock) (*state, error) {
	return s.accepted.get([2]string{string(b.Data), string(b.Seal)}, func() (*state, error) {
		next, err := s.Next(b)
		if err != nil {
			return nil, err
		}
		return s.children.get(next.Block().ID, func() (*state, error) { return &state{State: next}, nil })
	})
}

// sign signs a ballot with the key that a server has in this state.
func (s *state) sign(name string, ballot object.Hash) ([]byte, error) {
	return s.seals.get(ballotKey{by: name, ballot: ballot}, func() ([]byte, error) {
		key := name
		if must(s.Present(accountOf(name))) != nil {
			key += " again"
		}
		return sign.SealBytes(keysOf(key), must(sign.Sign(ledgertest.Key(key), sign.PurposeVote, s.Ledger(), ballot)))
	})
}
