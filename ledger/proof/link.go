package proof

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/bft/lightclient"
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
	InForce *sqlcontract.Contract // the contract of the row
	Version int                   // of InForce
	Owner   objectstore.Account   // of InForce

	terms lightclient.Terms
	fixed bool // see dd.Branch.Fixed
}

// compiled keeps the contracts of recent proofs, because compiling takes most of the time of Split.
var compiled = sqlcontract.NewEngine(nil)

// linkRow proves a row as a link takes it: with its contract's version and source, and with every header from the head back.
func (p *shortProver) linkRow(contract, table string, pk []any) (data []byte, err error) {
	if p.head.Number-p.block.Number >= lightclient.MaxHeaders {
		return nil, notForLink()
	}
	p.file.Rows, err = rowPaths(p.ledger, p.block, contract, table, pk)
	for b := p.head; err == nil && b.Number > p.block.Number; {
		b, err = p.step(b.Parents[0], nil)
	}
	if err != nil {
		return nil, err
	}
	return p.encode()
}

// maxWithSource returns the size up to which a short proof may have a source that nobody has asked for. A contract that takes rows
// of other ledgers, such as the coin, exchanges proofs with them, so it always has its source.
func maxWithSource(c *sqlcontract.Contract) int {
	for _, action := range c.Actions {
		if slices.ContainsFunc(action.Params, func(p sqlcontract.Param) bool { return p.Of != nil }) {
			return MaxFileSize
		}
	}
	return 10_000
}

// withSource adds the source to the finished proof of a row that a link could take, because links have always accepted ordinary proof
// files. It returns the proof as it is if it would become long, or name another account than its single producer.
func (p *shortProver) withSource(plain []byte, contract, table string, pk []any) ([]byte, error) {
	if p.file.Row == nil || p.file.Statement == nil || p.block.ID != p.head.ID {
		return plain, nil
	}
	c, err := p.ledger.Engine().ContractAt(p.block.State, contract)
	if err != nil || !c.Table(table).AppendOnly || len(plain)+len(c.Source) > maxWithSource(c) {
		return plain, err
	}
	paths, err := rowPaths(p.ledger, p.block, contract, table, pk)
	if err != nil {
		return nil, err
	}
	p.file.Source = paths[1:]
	for _, path := range p.file.Source {
		if bytes.Count(path.Proof, []byte("ag1q")) > bytes.Count(path.Proof, []byte(p.head.Producer)) {
			return plain, nil
		}
	}
	data, err := p.encode()
	if len(data) > maxWithSource(c) {
		return plain, nil
	}
	return data, err
}

// readSource compiles the source that withSource has added, if any.
func (in *Proven) readSource() error {
	if in.short == nil || in.short.File.Source == nil {
		return nil
	}
	f := in.short.File
	path, err := f.Row.Path.Encode()
	if err != nil {
		return err
	}
	in.File.Rows = append([]stateProof{{Key: f.Row.Key, Proof: path}}, stateProofs(f.Source)...)
	return in.verifyRow(in.head.Block, &Report{})
}

func notForLink() error {
	return fault.New(fault.InvalidProof, "Make one at the head of the branch: aergo proof row CONTRACT.TABLE KEY --link -o FILE",
		"a linked ledger accepts only the proof of a row of a deployed contract, in one of the newest %d blocks, made with --link", lightclient.MaxHeaders)
}

// Split verifies the proof of a row like Verify, and splits it. It needs the contract's source, which a full proof has, and a short
// one from Repository.LinkProofs. It fails with AG0604 if the proof is not valid, or is not about a row of a deployed contract. It is
// safe for concurrent use.
func Split(data []byte, ledger *objectstore.Hash) (Parts, error) {
	p, in, err := split(data, ledger)
	if err != nil {
		return Parts{}, err
	}
	if err := in.readSource(); err != nil {
		return Parts{}, check.Invalid(err)
	}
	if in.contract == nil || sqlcontract.IsSystem(p.Contract) {
		return Parts{}, notForLink()
	}
	return p, cmp.Or(p.signers(in), p.row(in))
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
	b, headers := in.head.Block, len(in.head.Headers)
	if rep.FromOrigin || rep.Unpublished || in.head.Merged() || headers > lightclient.MaxHeaders || rep.PublishedNumber-rep.Number >= uint64(headers) {
		return Parts{}, in, notForLink()
	}
	h := lightclient.Head{Headers: in.File.Headers, Statement: in.File.Statement, Seals: [][]byte{in.File.Seal}}
	if f := in.File.Final; f != nil {
		h.Epoch, h.Round, h.Seals = f.Certificate.Epoch, f.Certificate.Round, f.Certificate.Sigs
	}
	proof, err := wire.Marshal(h)
	args := map[string]any{"ledger": rep.Ledger.String(), "number": int64(b.Number), "block": b.ID[:], "state": b.State[:], "time": b.Time, "proof": proof}
	return Parts{Report: rep, Head: args}, in, err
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
	} else {
		p.Signers, p.terms.Epoch = []objectstore.Account{in.Statement.Producer}, int64(in.Statement.Epoch)
		p.terms.Began = lightclient.Began(in.Statement)
	}
	for _, a := range p.Signers {
		keys, err := presentKeys(in.head.State, a)
		if err != nil {
			return err
		}
		p.terms.Signers = append(p.terms.Signers, keys)
	}
	return nil
}

// presentKeys returns the account that the present keys of an account would make.
func presentKeys(state dd.State, a objectstore.Account) (string, error) {
	data, err := state.Described(a)
	if data == nil || err != nil {
		return string(a), err
	}
	d, err := sign.ParseDescriptor(data)
	return sign.AccountOf(d), err
}

// row fills in the row and its contract. The paths of the file are verified already.
func (p *Parts) row(in Proven) error {
	row, current := in.paths[0], in.paths[1]
	cells, err := wire.DecodeRow(current.Value)
	if err != nil {
		return err
	}
	p.InForce, p.Version, p.Owner = in.contract, int(cells[0].(int64)), objectstore.Account(cells[1].(string))
	p.Argument, err = lightclient.EncodeRow(p.Ledger, p.Number, in.File.Rows[0].Key, row, current)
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
	b, err := l.History().Read(block)
	if err != nil {
		return nil, fmt.Errorf("proving a row of %s.%s: %w", contract, table, err)
	}
	return lightclient.ProveRow(prolly.Load(l.Nodes(), b.State), l.ID(), uint64(b.Number), contract, strings.ToLower(table), pk)
}
