package proof

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/proof/internal/check"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

const (
	// maxOverhead is the size, beyond the proven row or call, up to which a short proof gets optional parts.
	maxOverhead = 10_000
	// minHeaderSize is less than the hashes in any header take.
	minHeaderSize = 250
)

// ConsistencyProof proves that an earlier block is in the first-parent history of a signed head. Only a short proof can show that.
func ConsistencyProof(r *ledger.Ledger, w HeadWord, earlier objectstore.Hash) ([]byte, error) {
	p, err := newShortProver(r, w, earlier)
	if err != nil {
		return nil, err
	}
	if p == nil {
		return nil, fault.New(fault.NeedsEngine2, "An admin can upgrade the ledger: aergo migrate", "a consistency proof is a short proof, and needs a head that was signed under engine 2")
	}
	return p.issue(p.finish())
}

// shortProver builds a short proof.
type shortProver struct {
	ledger      *ledger.Ledger
	access      *sqlcontract.Access // nil unless the reader is restricted
	directory   objectstore.Hash    // the last block of the excerpt
	file        check.ShortFile
	head, block branch.Block
	via         []branch.Block // blocks between them that the verifier must see
}

// newShortProver returns nil if the proof has to be a full one.
func newShortProver(r *ledger.Ledger, w HeadWord, at objectstore.Hash) (*shortProver, error) {
	access, err := checkRestricted(r, w, at)
	if err != nil || !w.Short {
		return nil, err
	}
	signed, head, err := w.signed(r)
	if err != nil {
		return nil, err
	}
	state, err := r.DD().At(cmp.Or(w.Statement.Directory, head.Directory))
	if err != nil || !state.HasExcerpts() {
		return nil, err
	}
	p := &shortProver{ledger: r, access: access, directory: state.Block().ID, head: head}
	p.file = check.ShortFile{Version: check.ShortVersion, Statement: signed.Statement, Seal: signed.Seal, Final: signed.Final, Head: signed.Header}
	if _, registered, err := state.Branch(w.Branch.ID); err != nil {
		return nil, err
	} else if !registered {
		p.file.Local = &check.LocalBranch{Creator: w.Branch.Creator, Salt: w.Branch.Salt, Name: string(w.Branch.Name)}
	}
	p.block, err = r.History().Read(at)
	return p, err
}

func (p *shortProver) row(contract, table string, pk []any) (data []byte, err error) {
	if p.block.Engine == 1 {
		p.file.Rows, err = rowPaths(p.ledger, p.block, contract, table, pk)
	} else {
		p.file.Row, err = shortRow(p.ledger, p.block, contract, table, pk)
	}
	if err != nil {
		return nil, err
	}
	if data, err = p.finish(); err != nil {
		return nil, err
	}
	return p.issue(p.withLinkParts(data, contract))
}

func (p *shortProver) call(position int) (data []byte, err error) {
	if p.file.Call, err = callProof(p.ledger, p.block, position); err != nil {
		return nil, err
	}
	tx, err := sqlcontract.DecodeHeader(p.file.Call.Leaf)
	if err != nil {
		return nil, err
	}
	if p.access != nil && tx.Account != p.access.Account() {
		return nil, fault.New(fault.Restricted, askUnrestricted, "read rules restrict you, so you get proofs only of your own transactions")
	}
	newest, err := p.ledger.DD().Head()
	if err != nil {
		return nil, err
	}
	// If the caller's key was revoked, the proof must show the last block in which it counts. The verdict is left to issue.
	if err := newest.CheckRevokedBlock(tx.Account, p.file.Call.Seal, p.block.Branch, p.show); err != nil && !fault.Is(err, fault.KeyRevoked) {
		return nil, err
	}
	return p.issue(p.finish())
}

// show adds a block to the proof, if it lies on one way with the head, the proven block and those that were added before.
func (p *shortProver) show(id objectstore.Hash) (bool, error) {
	history, precedes := p.ledger.History(), ledger.OnLine
	if direct, err := precedes(history, p.block.ID, p.head.ID); err != nil {
		return false, err
	} else if !direct {
		precedes = ledger.Before
	}
	if ok, err := precedes(history, id, p.head.ID); err != nil || !ok {
		return false, err
	}
	b, err := history.Read(id)
	if err != nil {
		return false, err
	}
	via := append(slices.Clone(p.via), b)
	slices.SortFunc(via, func(x, y branch.Block) int { return cmp.Compare(y.Generation, x.Generation) })
	earlier := p.block
	for _, later := range slices.Backward(via) {
		if ok, err := precedes(history, earlier.ID, later.ID); err != nil || !ok {
			return false, err
		}
		earlier = later
	}
	p.via = via
	return true, nil
}

// finish completes the file, with the stamps of as many witnesses as fit. The first stamp stays at any size.
func (p *shortProver) finish() ([]byte, error) {
	unstamped := *p
	for witnesses := check.MaxStamps; ; {
		data, err := p.finishWith(witnesses)
		if err != nil || len(p.file.Stamps) <= 1 || p.fits(data) {
			return data, err
		}
		witnesses = len(p.file.Stamps) - 1
		*p = unstamped
	}
}

// finishWith adds the stamps of at most so many witnesses, the steps and the directory.
func (p *shortProver) finishWith(witnesses int) ([]byte, error) {
	if err := p.addStamps(witnesses); err != nil {
		return nil, err
	}
	from := p.head
	for _, to := range append(p.via, p.block) {
		if err := p.descend(from, to); err != nil {
			return nil, err
		}
		from = to
	}
	return p.encode()
}

// fits reports whether the encoded file has at most maxOverhead bytes beyond its row or call.
func (p *shortProver) fits(data []byte) bool {
	proven := 0
	if row := p.file.Row; row != nil {
		proven = len(row.Key) + len(row.Path.Value)
	} else if call := p.file.Call; call != nil {
		proven = len(call.Leaf) + len(call.Arguments) + len(call.Said)
	}
	return len(data)-proven <= maxOverhead
}

func (p *shortProver) encode() ([]byte, error) {
	excerpt, err := p.ledger.DD().Excerpt(p.directory)
	if err != nil {
		return nil, err
	}
	data, err := p.file.Encode(excerpt)
	if err != nil {
		return nil, notIssued(err)
	}
	return data, nil
}

// issue verifies the result of encode.
func (p *shortProver) issue(data []byte, err error) ([]byte, error) {
	if err != nil {
		return nil, err
	}
	return issue(p.ledger, data)
}

// entry returns the oldest block in the first-parent history of head that has b in its history: b itself, or the merge that brought it.
func (p *shortProver) entry(head, b branch.Block) (branch.Block, error) {
	history := p.ledger.History()
	if direct, err := ledger.OnLine(history, b.ID, head.ID); err != nil || direct {
		return b, err
	}
	oldest := head.ID
	for low, high := branch.Number(0), head.Number; low < high; {
		middle := (low + high) / 2
		id, err := history.AtNumber(head.ID, middle)
		if err != nil {
			return b, err
		}
		if has, err := ledger.Before(history, b.ID, id); err != nil {
			return b, err
		} else if has {
			oldest, high = id, middle
		} else {
			low = middle + 1
		}
	}
	merge, err := history.Read(oldest)
	if err == nil && len(merge.Parents) < 2 {
		err = fmt.Errorf("block %s is not in the history of block %s", b.ID.Short(), head.ID.Short())
	}
	return merge, err
}

// descend adds the steps from a block to one of its ancestors.
func (p *shortProver) descend(from, to branch.Block) error {
	for {
		entry, err := p.entry(from, to)
		for err == nil && from.ID != entry.ID {
			from, err = p.stepTowards(from, entry.Number)
		}
		if err != nil || from.ID == to.ID {
			return err
		}
		if from, err = p.step(from.Parents[1], nil); err != nil {
			return err
		}
	}
}

// stepTowards adds the longest step along first parents that does not pass a number. From a block of engine 1, that is one block.
func (p *shortProver) stepTowards(from branch.Block, number branch.Number) (branch.Block, error) {
	oldest, err := from.OldestAncestor()
	if err != nil {
		return from, err
	}
	if number = max(number, oldest); number+1 >= from.Number {
		return p.step(from.Parents[0], nil)
	}
	id, err := p.ledger.History().AtNumber(from.ID, number)
	if err != nil {
		return from, err
	}
	path, err := p.ledger.History().AncestorPath(from, number)
	if err != nil {
		return from, err
	}
	return p.step(id, path)
}

func (p *shortProver) step(to objectstore.Hash, path []objectstore.Hash) (branch.Block, error) {
	if len(p.file.Steps) == check.MaxSteps {
		return branch.Block{}, tooOld(p.block.ID, check.MaxSteps, "the upgrade to engine 2")
	}
	b, data, err := readHeader(p.ledger, to)
	p.file.Steps = append(p.file.Steps, check.Step{Header: data, Path: path})
	return b, err
}
