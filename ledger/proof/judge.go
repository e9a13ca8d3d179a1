package proof

import (
	"cmp"
	"time"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/format0"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/proof/internal/check"
	"github.com/aergo-git/aergo-git/ledger/proof/short"
	"github.com/aergo-git/aergo-git/ledger/stamp"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Options are the information, beside the proof file, with which a proof is judged. A proof has the
// directory as it was when the proof was made. A newer directory has later changes, above all
// revoked keys.
type Options struct {
	Ledger    *objectstore.Hash // the expected ledger id; nil: see Verify
	Directory []byte            // a newer directory of the ledger (ExportDirectory), or nil
	Now       time.Time         // the current time; zero skips the checks for expiry
	Extends   objectstore.Hash  // a block that the proof must show in the history of its head, or zero
	Witnesses stamp.Trust       // whose stamps count
	Accept    Gaps              // the gaps with which a proof is still valid
}

// Gaps are the reasons for which a signed proof may show what the ledger does not have. A proof with a gap fails with AG0604, unless
// [Options] accept it.
type Gaps = short.Gaps

// AllGaps accepts every gap, for a caller that only reads what a proof says.
func AllGaps() Gaps { return Gaps{Branch: check.AnyBranch, Unpublished: true, Unconfirmed: true} }

// Verify verifies a full or short proof, and reports what it proves. ledger is the expected ledger id. If it
// is nil, Verify uses the id in the file, and the caller must compare the id in the report with one
// from a trusted source. It accepts no [Gaps].
func Verify(data []byte, ledger *objectstore.Hash) (Report, error) {
	return Judge(data, Options{Ledger: ledger})
}

// Judge is Verify, and also checks that the proof still counts at the newest known directory: that
// of the proof or that of the options. It fails with AG0509 if a revoked key signed the proof or
// its transaction, unless the directory accepts the signature and the proof shows this; with AG0511
// if the published head is on another line than the anchor of the branch; with AG0606 if the
// producer published two heads with this number and the admins chose the other one; and with AG0513
// if the directory block of the proof is not part of the chain any more. Notices of the report list
// the checks that the files do not allow.
//
// On a ledger of engine 2, it also fails with AG0502 if the signer of the head has lost its right, unless the head is the anchor.
func Judge(data []byte, o Options) (Report, error) {
	return o.judge(data, func(in Proven) error { return in.head.JudgeByFile(o.Directory, o.Now) })
}

// JudgeHere is Judge with all information of this repository: the directory, the blocks and the
// evidence against producers. The proof must be of this ledger.
func JudgeHere(r *ledger.Ledger, data []byte) (Report, error) { return Options{}.JudgeHere(r, data) }

// JudgeHere is the function [JudgeHere] with Extends, Witnesses and Accept. The repository replaces the other options.
func (o Options) JudgeHere(r *ledger.Ledger, data []byte) (Report, error) {
	id := r.ID()
	o.Ledger = &id
	return o.judge(data, func(in Proven) error { return in.judgeHere(r, r.Now()) })
}

func (o Options) judge(data []byte, counts func(Proven) error) (Report, error) {
	in, err := open(data, o.Ledger, nil)
	if err != nil {
		return Report{}, check.Invalid(err)
	}
	if err := cmp.Or(counts(in), in.head.Extends(o.Extends)); err != nil {
		return Report{}, err
	}
	if err := in.head.CheckGaps(check.Gaps(o.Accept)); err != nil {
		return Report{}, err
	}
	rep := in.report()
	if in.short != nil && len(in.short.File.Stamps) > 0 {
		rep.Stamps = in.short.Stamps(o.Witnesses, OpenWitness)
	}
	return rep, nil
}

func (in Proven) judgeHere(r *ledger.Ledger, now time.Time) error {
	newest, err := r.DD().Head()
	if err != nil {
		return err
	}
	return in.head.Judge(newest, replica{r}, now)
}

// Proven is the verified content of a proof file.
type Proven struct {
	File      *ProofFile // of a short proof: the fields that both versions have
	Statement dd.Statement

	head    *check.Head
	short   *check.Short // nil for a full proof
	content Report       // the fields about the row or the transaction

	// of a row that comes with its contract's source
	engine   *sqlcontract.Engine // compiles the contract; nil: a new one
	contract *sqlcontract.Contract
	paths    []*prolly.Proof // of the row, of the contract in force, and of its source
}

// open verifies a proof with nothing but the file, and does not judge it.
func open(data []byte, id *objectstore.Hash, engine *sqlcontract.Engine) (Proven, error) {
	in := Proven{File: &ProofFile{}, engine: engine}
	read := in.readFull
	if check.IsShort(data) {
		read = in.readShort
	}
	if err := read(data, id); err != nil {
		return Proven{}, format0.Or(data, err)
	}
	in.Statement = in.head.Statement
	return in, nil
}

// openJudged is open, and judges the proof by its own directory.
func openJudged(data []byte, id *objectstore.Hash, engine *sqlcontract.Engine, now time.Time) (Report, Proven, error) {
	in, err := open(data, id, engine)
	if err != nil {
		return Report{}, in, check.Invalid(err)
	}
	if err := in.head.JudgeByFile(nil, now); err != nil {
		return Report{}, in, err
	}
	return in.report(), in, nil
}

func (in *Proven) readShort(data []byte, id *objectstore.Hash) error {
	s, err := check.Open(data, id)
	if err != nil {
		return err
	}
	f := s.File
	in.head, in.short = s.Head, s
	in.File = &ProofFile{Version: f.Version, Name: s.Branch, Statement: f.Statement, Seal: f.Seal, Final: (*finality)(f.Final),
		Headers: [][]byte{f.Head}, Rows: stateProofs(f.Rows), Transaction: (*listProof)(f.Call)}
	for _, step := range f.Steps {
		in.File.Headers = append(in.File.Headers, step.Header)
	}
	switch {
	case s.Row != nil:
		in.content = rowReport(*s.Row)
	case f.Rows != nil:
		return in.verifyRow(s.Block, &in.content)
	case s.Call != nil: // the text of a call relies on its form
		if _, _, err := sqlcontract.ReadUnsigned(s.Ledger, in.File.Transaction.transaction()); err != nil {
			return err
		}
		in.content = callReport(*s.Call)
	default:
		in.content.Kind = "consistency"
	}
	return nil
}
