package webui

import (
	"crypto"
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// blockRecord lets BlockPage embed a block without hiding its field Block.
type blockRecord = jsonview.Block

// BlockPage is the page of a block. The web page shows the whole change to which the block belongs.
type BlockPage struct {
	blockRecord
	MergedRows

	Past pastChange `json:"-"`
}

// MergedRows are the first rows that a merge has changed.
type MergedRows struct {
	Changes []jsonview.Row `json:"changes,omitempty"`
	More    bool           `json:"more,omitempty"` // it has changed more of them
}

func mergedRowsOf(c Change) MergedRows { return MergedRows{c.Rows, c.MoreRows != ""} }

// A pastChange is a change in the history.
type pastChange struct {
	Change Change
	Last   jsonview.Entry // its last block
	Blocks int
	Revert string // the address of its revert, if the visitor can sign one
}

// blockPage shows a block with all its calls.
func blockPage(v *visit) (page, error) {
	rev := v.r.PathValue("block")
	b, err := v.Block(rev)
	if err != nil {
		return page{}, err
	}
	data := BlockPage{blockRecord: jsonview.BlockOf(b)}
	p := page{name: "block", Title: "Block " + b.ID.Short(), Data: &data, list: data.Calls}
	if p.forever = rev == data.Block; p.forever {
		data.Refs = nil // refs can move, so they must not be cached
	}
	if data.Merge != nil {
		p.list = data.Merge.Verdicts
	}
	if v.format == "" {
		data.Past, err = v.pastChangeOf(b)
		return p, err
	}
	if data.Merge == nil {
		return p, nil
	}

	if err := v.addOverwritten(data.Merge, b.ID); err != nil {
		return p, err
	}
	p.forever = p.forever && data.Merge.OverwrittenUnknown == ""
	var merged Change
	err = v.addDifference(&merged, b.Parents[0], b.ID)
	data.MergedRows = mergedRowsOf(merged)
	return p, err
}

// addOverwritten adds the values that a merge block has replaced to its record, or why they are not known.
func (v *visit) addOverwritten(m *jsonview.Merge, block objectstore.Hash) error {
	rows, err := v.OverwrittenIn(block)
	if fault.Is(err, fault.Shallow) || fault.Is(err, fault.Restricted) {
		m.OverwrittenUnknown = err.Error()
		return nil
	}
	m.Overwritten = overwritten(rows)
	return err
}

// pastChangeOf returns the change to which a block belongs.
func (v *visit) pastChangeOf(b ledger.BlockInfo) (past pastChange, err error) {
	past = pastChange{Last: jsonview.EntryOf(b.Entry), Blocks: 1}
	if len(b.Parents) == 0 {
		past.Change.RowsNote = "The ledger begins with this block."
		return past, nil
	}
	s, err := v.spanAround(b)
	if err != nil {
		return past, err
	}
	blocks, err := v.blocksOf(s, b)
	if err != nil {
		return past, err
	}

	c := &past.Change
	for _, part := range blocks {
		if err := v.addCallsOf(c, part); err != nil {
			return past, err
		}
	}
	v.shortenLosses(&c.Losses)
	if err := v.addDifference(c, blocks[0].Parents[0], s.last); err != nil {
		return past, err
	}

	past.Last, past.Blocks = jsonview.EntryOf(blocks[len(blocks)-1].Entry), len(blocks)
	if len(c.Rows) > 0 {
		past.Revert, err = v.revertAddress(s.branch, s.since, s.last, "")
	}
	return past, err
}

// A span has the blocks of one change.
type span struct {
	since, last objectstore.Hash // see repo.Repository.ChangeAround
	deploy      objectstore.Hash // the block before them with which an import has changed the schema, or zero
	branch      string           // on which the change can be reverted; empty if there is none
}

// spanAround finds the blocks that belong together with a block.
func (v *visit) spanAround(b ledger.BlockInfo) (s span, err error) {
	if s.branch, err = v.firstBranchWith(b.ID, v.At(), b.Branch); err != nil {
		return s, err
	}
	head := b.ID
	if own, err := v.Branch(b.Branch); err == nil {
		head = own.Head
	} else if s.branch != "" {
		if head, err = v.Resolve(s.branch); err != nil {
			return s, err
		}
	}

	within := b.ID
	if rows, err := v.importAfter(b.ID, head); err != nil {
		return s, err
	} else if !rows.IsZero() {
		within = rows
	}
	if s.since, s.last, err = v.repo.ChangeAround(within, head); err != nil {
		return s, err
	}

	if rows, err := v.importAfter(s.since, s.last); err != nil {
		return s, err
	} else if !rows.IsZero() {
		s.deploy = s.since
	}
	return s, nil
}

// firstBranchWith returns the first of some revisions that is a branch and has a block, or "".
func (v *visit) firstBranchWith(block objectstore.Hash, revisions ...string) (string, error) {
	for _, revision := range revisions {
		b, err := v.Branch(revision)
		if fault.Of(err) != nil && !fault.IsLocalFailure(err) {
			continue
		}
		if err != nil {
			return "", err
		}
		has, err := ledger.Before(v.History(), block, b.Head)
		if err != nil {
			return "", err
		}
		if has && !b.Deleted {
			return b.Name, nil
		}
	}
	return "", nil
}

// importPause is the most time between the deploy of an import and its first rows.
const importPause = 5 * time.Second

// importAfter returns the block after a block in the first-parent history of head, if the former has the first rows of an import, and the
// latter only its deploy. Otherwise it returns zero.
func (v *visit) importAfter(block, head objectstore.Hash) (none objectstore.Hash, err error) {
	isOnLine, err := v.History().OnLine(block, head)
	if err != nil || !isOnLine || block == head || v.Restricted() {
		return none, err
	}
	deploy, isDeploy, err := v.firstCallOf(block)
	if err != nil || !isDeploy || deploy.Kind != sqlcontract.KindDeploy {
		return none, err
	}

	number, err := v.History().Number(block)
	if err != nil {
		return none, err
	}
	next, err := v.History().AtNumber(head, branch.Number(number+1))
	if err != nil {
		return none, err
	}
	load, isCall, err := v.firstCallOf(next)
	if err != nil || !isCall || !merge.MayBeImport(load) {
		return none, err
	}

	pause := time.Duration(load.Created-deploy.Created) * time.Millisecond
	if load.Contract != deploy.Contract || load.Message() != deploy.Message() || pause.Abs() > importPause {
		return none, nil
	}
	return next, nil
}

// firstCallOf returns the first transaction of a block that is no merge, if this replica has it.
func (v *visit) firstCallOf(block objectstore.Hash) (header sqlcontract.Header, found bool, err error) {
	b, err := v.History().Read(block)
	if err != nil || !b.MergeRecord.IsZero() || b.Transactions.Count == 0 {
		return header, false, err
	}
	if isShallow, err := v.History().Shallow(block); isShallow || err != nil {
		return header, false, err
	}
	bodies, _, err := v.Bodies(b)
	if err != nil {
		return header, false, err
	}
	return bodies[0].Header, true, nil
}

// blocksOf reads the blocks of a span, the oldest first. known is one of them.
func (v *visit) blocksOf(s span, known ledger.BlockInfo) ([]ledger.BlockInfo, error) {
	var blocks []ledger.BlockInfo
	for id := s.last; id != s.since; id = blocks[len(blocks)-1].Parents[0] {
		b, err := v.blockOr(known, id)
		if err != nil {
			return nil, err
		}
		blocks = append(blocks, b)
	}
	if !s.deploy.IsZero() {
		b, err := v.blockOr(known, s.deploy)
		if err != nil {
			return nil, err
		}
		blocks = append(blocks, b)
	}
	slices.Reverse(blocks)
	return blocks, nil
}

func (v *visit) blockOr(known ledger.BlockInfo, id objectstore.Hash) (ledger.BlockInfo, error) {
	if id == known.ID {
		return known, nil
	}
	if err := v.Context.Err(); err != nil {
		return ledger.BlockInfo{}, err
	}
	return v.Block(id.String())
}

// addCallsOf adds the calls and the losses of one block of a change.
func (v *visit) addCallsOf(c *Change, b ledger.BlockInfo) error {
	record := jsonview.BlockOf(b)
	if record.Merge == nil {
		c.Details.Calls = append(c.Details.Calls, record.Calls...)
		for _, call := range record.Calls {
			if call.Status != "ok" && !call.Restated {
				c.Losses.LeftOut = append(c.Losses.LeftOut, call)
			}
		}
		return nil
	}

	if err := v.addOverwritten(record.Merge, b.ID); err != nil {
		return err
	}
	c.Into, c.From = b.Branch, "another branch"
	if record.Merge.Source != "" {
		c.From = v.From(record.Merge.Source)
	}
	c.Losses.add(lossesOf(*record.Merge))
	if earlier := c.Details.Merge; earlier != nil {
		c.Details.Calls = append(c.Details.Calls, slicesx.Map(earlier.Verdicts, func(v jsonview.Verdict) jsonview.Call { return v.Call })...)
	}
	c.Details.Merge = record.Merge
	return nil
}

// transactionRecord lets TransactionPage embed a transaction without hiding its field Transaction.
type transactionRecord = jsonview.Transaction

// TransactionPage is the page of a transaction.
type TransactionPage struct {
	transactionRecord

	Change Change `json:"-"`
	IsEdit bool   `json:"-"` // it is no call of an action that somebody has written, so its text says little
	IsPart bool   `json:"-"` // of an import or a merge, which the page of its block shows
	Revert string `json:"-"` // the address of its revert, if the visitor can sign one
}

// transactionPage shows a call with its answer and the rows that it changed.
func transactionPage(v *visit) (page, error) {
	t, err := v.Transaction(v.r.PathValue("transaction"))
	if err != nil {
		return page{}, err
	}
	data := TransactionPage{transactionRecord: jsonview.TransactionOf(t, nil)}
	p := page{name: "transaction", Title: "Transaction " + t.ID.Short(), Data: &data, list: data.Changes}
	p.proof = func(by crypto.Signer) ([]byte, error) { return v.repo.ProveTransaction(v, by, data.Transaction) }
	if v.format != "" {
		return p, nil
	}
	return p, v.addChangeOf(&data, t)
}

func (v *visit) addChangeOf(data *TransactionPage, t ledger.TransactionInfo) error {
	header, err := v.headerOfCall(t.ID)
	if err != nil {
		return err
	}
	data.IsEdit = merge.MayBeEdit(header) || header.Kind == sqlcontract.KindPatch || header.HasRowChanges()

	b, err := v.Block(t.Block.String())
	if err != nil {
		return err
	}
	data.Change.Revisions = []string{b.ID.String(), b.Parents[0].String()}
	if header.Kind == sqlcontract.KindDeploy && t.Receipt.Status == sqlcontract.StatusOK {
		isOfOther := func(s jsonview.SchemaChange) bool { return s.Contract != t.Contract }
		data.Change.Schema = slices.DeleteFunc(jsonview.SchemaChanges(b.Schema), isOfOther)
	}
	v.addRows(&data.Change, t.Changes, len(t.Changes))
	data.Change.ListAll = "aergo show " + t.ID.Short() + " --json"

	s, err := v.spanAround(b)
	if err != nil {
		return err
	}
	hasMoreBlocks := s.last != b.ID || s.since != b.Parents[0] || !s.deploy.IsZero()
	data.IsPart = hasMoreBlocks || b.Merge != nil
	switch {
	case len(t.Changes) == 0 || header.Kind == sqlcontract.KindDeploy:
	case merge.MayBeImport(header) && b.Merge == nil:
		data.Revert, err = v.revertAddress(s.branch, s.since, s.last, "")
	default:
		data.Revert, err = v.revertAddress(s.branch, s.since, b.ID, data.Transaction)
	}
	return err
}
