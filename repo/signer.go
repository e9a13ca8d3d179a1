package repo

import (
	"cmp"
	"crypto"
	"crypto/ed25519"
	"io"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/bft/validator"
	"github.com/aergo-git/aergo-git/internal/engine/claims"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// signer has the keys that sign transactions and blocks on a branch.
type signer struct {
	r            *Repository
	identity              // signs transactions
	sealer       identity // makes the blocks
	record       branch.Record
	state        objectstore.Hash        // state of the head, whose contracts the transaction is for
	offer        uint64                  // price to which the transactions agree
	stranger     bool                    // see dd.State.IsStranger
	preview      bool                    // preview: needs no right, and its block is never stored
	choosers     []objectstore.Account   // accounts that must have the right to make the choices of the merge
	mergeRequest *request.Status         // the request for the next merge, if somebody signed it before
	round        *validator.BlockContext // consensus round; nil: the signer makes the blocks alone

	// newOwners has the owners of the team tables that the signer has made after state, in the same unit.
	newOwners map[string]objectstore.Account

	brief     bool           // its results list only some of their rows, see MergeOptions.Brief
	landsOn   *branch.Record // the target, if its branch is the side branch of a request
	onRequest bool           // somebody else has asked for its block, so the key accepts no proposal
}

// identity is an account that signs with a key.
type identity struct {
	key     crypto.Signer
	account objectstore.Account
	keys    []byte // descriptor by which the account signs
}

func identityOf(state dd.State, key crypto.Signer) (p identity, err error) {
	p.key = key
	p.account, p.keys, err = state.Signer(nil, key)
	return p, err
}

// seal signs an id for the account.
func (p identity) seal(purpose sign.Purpose, ledger, id objectstore.Hash) ([]byte, error) {
	signature, err := sign.Sign(p.key, purpose, ledger, id)
	if err != nil {
		return nil, err
	}
	keys, err := sign.ParseDescriptor(p.keys)
	if err != nil {
		return nil, err
	}
	signatures, err := keys.Complete(purpose, ledger, id, signature)
	if err != nil {
		return nil, err
	}
	return sign.SealBytes(keys, signatures...)
}

// sealerFor returns the party that signs the blocks of a producer: Options.Sealer if it has the producer's key, otherwise asks.
func (r *Repository) sealerFor(state dd.State, producer objectstore.Account, asks identity) (identity, error) {
	if r.sealer == nil {
		return asks, nil
	}
	p, err := identityOf(state, r.sealer)
	if err == nil && p.account != producer {
		p = asks
	}
	return p, err
}

// producerOf returns the party that signs the blocks of a branch for the requests of asks.
func (r *Repository) producerOf(state dd.State, rec branch.Record, asks identity) (identity, error) {
	known, registered, err := state.Branch(rec.ID)
	if err != nil {
		return identity{}, err
	}
	if registered {
		return r.sealerFor(state, known.Producer, asks)
	}
	return r.sealerFor(state, rec.Creator, asks)
}

// signer prepares a key for a branch. An empty name means the current branch.
func (r *Repository) signer(key crypto.Signer, name string) (signer, error) {
	rec, err := r.ledger.Record(name)
	if err != nil {
		return signer{}, err
	}
	s, err := r.signerOn(key, rec)
	if err == nil {
		s.state, err = r.ledger.HeadState(rec.ID)
	}
	return s, err
}

// unrestrictedSigner is signer for an operation that can reveal any row. Read rules must restrict neither the key nor the view.
func (r *Repository) unrestrictedSigner(key crypto.Signer, name, operation string) (signer, error) {
	s, err := r.signer(key, name)
	if err != nil {
		return s, err
	}
	return s, checkUnrestricted(r.ledger, s.account, operation)
}

func checkUnrestricted(l *ledger.Ledger, account objectstore.Account, operation string) error {
	return cmp.Or(l.CheckUnrestricted(operation), l.For(account).CheckUnrestricted(operation))
}

// signerOn prepares a key to make the blocks of a branch.
func (r *Repository) signerOn(key crypto.Signer, rec branch.Record) (signer, error) {
	if _, err := keys.PublicKey(key); err != nil {
		return signer{}, err
	}
	state, err := r.ledger.DD().Head()
	if err != nil {
		return signer{}, err
	}
	asks, err := identityOf(state, key)
	if err != nil {
		return signer{}, err
	}
	s := signer{r: r, identity: asks, record: rec, choosers: []objectstore.Account{asks.account}}
	if s.offer, err = state.Offer(rec.ID); err != nil {
		return signer{}, err
	}
	if s.stranger, err = state.IsStranger(s.account, rec.ID); err != nil {
		return signer{}, err
	}
	s.sealer, err = r.producerOf(state, rec, asks)
	return s, err
}

// complete fills in a request for the branch and its present contracts.
func (s signer) complete(q sqlcontract.Request) (sqlcontract.Request, error) {
	if !s.preview { // in a clone, the transaction would wait for a block that nobody makes
		if err := s.r.ledger.CheckWritable(); err != nil {
			return q, err
		}
	}
	if err := s.chooseAccount(&q); err != nil {
		return q, err
	}
	q.Ledger, q.Branch = s.r.ledger.ID(), s.record.ID
	q.Price, q.Message = s.offer, cmp.Or(q.Message, s.r.message)
	if s.r.unit.IsKnown() {
		set, _ := q.Claims.(claims.Set)
		set.Unit = cmp.Or(set.Unit, s.r.unit)
		set.ReplacesList = set.ReplacesList || s.r.replacesList
		set.IsBeside = s.r.isBeside
		q.Claims = set
	}
	if q.Stays = s.record.Scratch; q.Created.IsZero() {
		q.Created = s.r.ledger.Now()
	}
	if s.stranger && q.Kind == sqlcontract.KindCall && q.Expiry.IsZero() {
		q.Expiry = q.Created.Add(ledger.StrangerLife)
	}
	if err := s.extendLife(&q); err != nil {
		return q, err
	}
	err := s.r.ledger.Engine().Complete(s.state, &q)
	if err == nil {
		err = s.markProposal(&q)
	}
	if err == nil && q.Kind == sqlcontract.KindDeploy {
		err = s.addDeployBasis(&q)
	}
	return q, err
}

// previewSigner returns a signer without a key, which can only compute a preview.
func (r *Repository) previewSigner(name string) (signer, error) {
	rec, err := r.ledger.Record(name)
	if err != nil {
		return signer{}, err
	}
	seed := make([]byte, ed25519.SeedSize)
	if _, err := io.ReadFull(r.random, seed); err != nil {
		return signer{}, err
	}
	key := ed25519.NewKeyFromSeed(seed)
	me := identity{key: key, account: keys.Account(key)}
	return signer{r: r, identity: me, sealer: me, record: rec, preview: true}, nil
}
