package proof

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/bft/lightclient"
	"github.com/aergo-git/aergo-git/internal/engine/definitions"
	"github.com/aergo-git/aergo-git/internal/engine/rowproof"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/proof/internal/check"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Parts are the parts of a proof of a row that another ledger checks apart: the block once, and then each row under it. They
// have nothing of the directory and no source, so the other ledger's readers learn no names.
type Parts struct {
	Report
	Head     map[string]any // the arguments of aergo_link.head
	Argument []byte         // for a parameter ROW OF or, if Kind is "absent", NO ROW OF

	Signers []objectstore.Account // the producer, or all producers and stand-bys
	Needed  int                   // how many of several Signers make a block final; 0 with one producer

	// InForce is the contract of the row. If the proof has no source, it has only Name, Code, OwnerMayNot, and what Pins reads of Tables.
	InForce         *sqlcontract.Contract
	Version         int                 // of InForce
	Owner           objectstore.Account // of InForce
	HasResolveRoles bool                // holders of a role may set values in a merge, without an action
	IsCoin          bool                // it sends and receives like the template coin

	terms    lightclient.Terms
	fixed    bool // see dd.Branch.Fixed
	standbys int  // how many of the last Signers WithoutStandbys removes
}

// compiled keeps the contracts of recent proofs, because compiling takes most of the time of Split.
var compiled = sqlcontract.NewEngine(nil)

const linkAdvice = "Make one at the head of the branch: aergo proof row CONTRACT.TABLE KEY --link -o FILE"

func notForLink() error {
	return fault.New(fault.InvalidProof, linkAdvice,
		"a linked ledger accepts only the proof of a row of a deployed contract, in one of the newest %d published blocks", lightclient.MaxHeaders)
}

func lacksLinkParts() error {
	return fault.New(fault.InvalidProof, linkAdvice,
		"this proof lacks parts that a linked ledger needs: without --link, they are left out if they would name another member or take the proof over 10 KB")
}

// Split verifies the proof of a row like Verify, and splits it. It fails with AG0604 if the proof is not valid, or is not about a row
// of a deployed contract. It also fails for a short proof that has left out parts to stay small and name no other member, which
// Repository.LinkProofs prevents. It is safe for concurrent use.
func Split(data []byte, ledger *objectstore.Hash) (Parts, error) {
	p, in, err := split(data, ledger)
	switch {
	case err != nil:
		return Parts{}, err
	case p.Kind != "row" && p.Kind != "absent", sqlcontract.IsSystem(p.Contract):
		return Parts{}, notForLink()
	case in.contract != nil:
		err = p.fromSource(in)
	case in.short.File.Contract != nil:
		err = p.fromOutline(in.short.File)
	default:
		return Parts{}, lacksLinkParts()
	}
	if err := cmp.Or(err, p.signers(in)); err != nil {
		return Parts{}, check.Invalid(err)
	}
	return p, nil
}

// SplitHead is Split for the fields Report and Head alone. It also takes any short proof about a published head.
func SplitHead(data []byte, ledger *objectstore.Hash) (Parts, error) {
	p, _, err := split(data, ledger)
	return p, err
}

func split(data []byte, id *objectstore.Hash) (Parts, Proven, error) {
	rep, in, err := openJudged(data, id, compiled, time.Time{})
	if err != nil {
		return Parts{}, in, err
	}
	b, distance := in.head.Block, rep.PublishedNumber-rep.Number
	if rep.FromOrigin || rep.Unpublished || in.head.Merged() || distance >= lightclient.MaxHeaders {
		return Parts{}, in, notForLink()
	}
	if uint64(len(in.head.Headers)) != distance+1 {
		return Parts{}, in, lacksLinkParts()
	}
	h := lightclient.Head{Headers: in.File.Headers, Statement: in.File.Statement, Seals: [][]byte{in.File.Seal}}
	if f := in.File.Final; f != nil {
		h.Epoch, h.Round, h.Seals = f.Certificate.Epoch, f.Certificate.Round, f.Certificate.Sigs
	}
	proof, err := wire.Marshal(h)
	return Parts{Report: rep, Head: lightclient.Arguments(b, proof)}, in, err
}

// signers fills in whom a link has to trust.
func (p *Parts) signers(in Proven) error {
	known, _, err := in.head.State.Branch(p.BranchID)
	if err != nil {
		return err
	}
	p.fixed = known.Fixed()
	if f := in.File.Final; f != nil {
		p.Signers, p.Needed = slices.Concat(in.head.Validators.Members, in.head.Validators.Standbys), int(in.head.Validators.Quorum())
		p.terms.Quorum, p.terms.Epoch = int64(p.Needed), int64(f.Since)
		if in.head.Block.Engine > 1 {
			p.standbys = len(in.head.Validators.Standbys)
		}
	} else {
		p.Signers, p.terms.Epoch = []objectstore.Account{in.Statement.Producer}, int64(in.Statement.Epoch)
		p.terms.Began = lightclient.Began(in.Statement)
	}
	for _, a := range p.Signers {
		keys, err := lightclient.SignerOf(in.head.State, a)
		if err != nil {
			return err
		}
		p.terms.Signers = append(p.terms.Signers, keys)
	}
	return nil
}

// WithoutStandbys returns the parts for a link that follows handovers, as in engine 3, and so needs to trust only the present
// validators. The standbys stay if the proof's ledger has engine 1, which proves no handovers.
func (p Parts) WithoutStandbys() Parts {
	present := len(p.Signers) - p.standbys
	p.Signers, p.terms.Signers, p.standbys = p.Signers[:present], p.terms.Signers[:present], 0
	return p
}

// fromSource fills in the row and its contract from a proof that has the source.
func (p *Parts) fromSource(in Proven) error {
	outline, err := definitions.OutlineOf(in.contract)
	if err != nil {
		return err
	}
	p.InForce = in.contract
	return p.setRow(outline, in.File.Rows[0].Key, in.paths[0], in.paths[1])
}

// fromOutline is fromSource for a proof that has only the outline.
func (p *Parts) fromOutline(f *check.ShortFile) (err error) {
	if p.InForce, err = definitions.FromOutline(p.Contract, f.Contract.Outline); err != nil {
		return err
	}
	return p.setRow(f.Contract.Outline, f.Row.Key, &f.Row.Path, &f.Contract.Current)
}

// setRow takes the verified paths of a row and of its contract's version.
func (p *Parts) setRow(outline rowproof.Outline, key []byte, row, current *prolly.Proof) error {
	malformed := errors.New("its contract has no version or no owner")
	cells, err := wire.DecodeRow(current.Value)
	if err != nil || len(cells) < 2 {
		return cmp.Or(err, malformed)
	}
	version, hasVersion := cells[0].(int64)
	owner, hasOwner := cells[1].(string)
	if !hasVersion || !hasOwner {
		return malformed
	}
	p.Version, p.Owner = int(version), objectstore.Account(owner)
	p.HasResolveRoles, p.IsCoin = outline.HasResolveRoles, outline.IsCoin
	p.Argument, err = lightclient.EncodeRow(p.Ledger, p.Number, key, row, current)
	return err
}

// Link returns the arguments of aergo_link.add for a link that trusts the signers of the proof, from its block on. term is 1 for
// a new link, and else 1 more than the present term. The error is AG0102 if the branch can be rebased.
func (p Parts) Link(name string, term int64, pins []sqlcontract.Pin) (map[string]any, error) {
	if !p.fixed {
		return nil, fault.New(fault.InvalidValue, "Link to main, or let its owner protect the branch: aergo branch protect "+p.Branch,
			"branch %s is not protected, so its producer could rebase it and drop rows that were proven", p.Branch)
	}
	list, err := sqlcontract.PinsArgument(pins)
	return map[string]any{"name": name, "ledger": p.Ledger.String(), "branch": p.BranchID.String(), "term": term, "signers": strings.Join(p.terms.Signers, ","),
		"quorum": p.terms.Quorum, "epoch": p.terms.Epoch, "since": int64(p.Number), "began": p.terms.Began, "pins": list}, err
}

// Argument returns what Parts.Argument is for another row of a block, without the work for a proof file. The block's head must
// reach the other ledger before the argument.
func Argument(l *ledger.Ledger, block objectstore.Hash, contract, table string, pk []any) ([]byte, error) {
	if err := l.CheckUnrestricted("prove a row for a link"); err != nil {
		return nil, err
	}
	b, err := l.History().Read(block)
	if err != nil {
		return nil, fmt.Errorf("proving a row of %s.%s: %w", contract, table, err)
	}
	return lightclient.ProveRow(prolly.Load(l.Nodes(), b.State), l.ID(), uint64(b.Number), contract, strings.ToLower(table), pk)
}
