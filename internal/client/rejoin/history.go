package rejoin

import (
	"errors"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/client"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// The blocks that a host has lost are a branch beside its new history. So aergo rejoin copies their transactions to a real branch, and asks for
// the plan of its merge. It sends them as they were signed only if that plan would do the same, and only while each one takes effect. All
// else is left to a merge of the copy, which can restate edits and open conflicts.

var (
	errNeedsMerge = errors.New("it was not sent, because the lost changes need a merge")
	errMayDepend  = errors.New("it was not sent, because it may depend on an earlier change that has not run again")
)

// failuresByRows has the codes with which a merge excludes a transaction that would fail on the branch itself too.
var failuresByRows = []string{
	fault.RequireFailed, fault.CheckViolation, fault.UniqueViolation, fault.KeyCollision,
	fault.NotNullViolation, fault.ForeignKeyViolation, fault.InvariantViolation,
}

// A lostHistory has the blocks that one branch has dropped.
type lostHistory struct {
	lossNote
	fork      objectstore.Hash                        // the last block that the branch has kept
	changes   []objectstore.Hash                      // the successful transactions in order, and zero for each block whose transactions are unknown
	place     map[objectstore.Hash]int                // of each request: the number of changes before it
	originals map[objectstore.Hash]objectstore.Hash   // by change, see originalOf
	uncopied  map[objectstore.Hash]bool               // the changes that only their merge or an adoption may bring again, see picks
	headers   map[objectstore.Hash]sqlcontract.Header // by change
	arrived   int                                     // so many of the first changes are known to have run again

	isOwn bool         // the branch is unregistered
	base  branch.Block // if isOwn: the last dropped block that another branch has made, or zero

	needsMerge bool  // the plan has found conflicts, or edits to restate
	replaysAll bool  // the plan includes each change as it was signed
	noCopy     error // why the changes could not be copied to a branch, if that is known

	failing map[objectstore.Hash]error // why changes fail in the plan; a merge would skip one that the host has recorded as failed
	idle    []string                   // the texts of the changes that the plan runs without changing a row
}

// readLostHistory reads the changes that a branch has dropped. Those of an unregistered branch are only the ones of its own blocks.
func readLostHistory(l *ledger.Ledger, b ledger.Branch, note lossNote) (*lostHistory, error) {
	blocks, err := droppedBlocks(l, &repo.DroppedBlocks{Head: note.Head, From: note.From})
	if err != nil {
		return nil, err
	}

	h := &lostHistory{lossNote: note, place: map[objectstore.Hash]int{}, originals: map[objectstore.Hash]objectstore.Hash{}}
	h.uncopied, h.headers = map[objectstore.Hash]bool{}, map[objectstore.Hash]sqlcontract.Header{}
	h.isOwn = !b.Registered
	if len(blocks) > 0 {
		h.fork = blocks[0].Parents[0]
	}
	for _, block := range blocks {
		if h.isOwn && block.Branch != b.ID {
			h.base = block
			continue
		}
		if err := h.addBlock(l, block); err != nil {
			return nil, err
		}
	}
	return h, nil
}

func (h *lostHistory) addBlock(l *ledger.Ledger, block branch.Block) error {
	bodies, receipts, err := l.Bodies(block)
	if fault.Is(err, branch.ShallowCode) {
		h.changes = append(h.changes, objectstore.Hash{})
		return nil
	}
	if err != nil {
		return err
	}
	if err := h.addMergeRequest(l, block); err != nil {
		return err
	}

	isMerge := len(block.Parents) > 1
	isUnverifiable, err := hasDroppedRights(l, block.ID)
	if err != nil {
		return err
	}

	first := len(h.changes)
	for i, t := range bodies {
		switch {
		case receipts[i].Status != sqlcontract.StatusOK:
		case t.Header.OfMerge(): // the patch of a merge by cell is its request
			h.place[t.Id] = first
		default:
			h.place[t.Id], h.headers[t.Id] = len(h.changes), t.Header
			h.changes = append(h.changes, t.Id)
		}
		if h.originals[t.Id], err = originalOf(l, block, t); err != nil {
			return err
		}
		_, restates := t.Header.Restates()
		if isMerge && (restates || isUnverifiable) {
			h.uncopied[t.Id] = true
		}
	}
	return nil
}

// hasDroppedRights reports whether a block names a directory block that the host has replaced.
func hasDroppedRights(l *ledger.Ledger, block objectstore.Hash) (bool, error) {
	err := l.MayMerge(block)
	if fault.Is(err, fault.DirectoryBlockDropped) {
		return true, nil
	}
	return false, err
}

// addMergeRequest gives the signed request of a merge or a cherry-pick its place, if the block has one.
func (h *lostHistory) addMergeRequest(l *ledger.Ledger, block branch.Block) error {
	if block.MergeRecord.IsZero() {
		return nil
	}
	record, err := branch.ReadMergeRecord(l.Store(), block.MergeRecord)
	if err != nil {
		return err
	}
	if len(record.Request) == 0 || record.Kind == branch.Consistent {
		return nil
	}

	q, err := request.OfMerging(record.Request, record.RequestSeal)
	if err != nil {
		return err
	}
	h.place[q.ID()] = len(h.changes)
	return nil
}

// lacking returns those of some changes that a branch lacks.
func (h *lostHistory) lacking(l *ledger.Ledger, b ledger.Branch, changes []objectstore.Hash) (ids []objectstore.Hash, err error) {
	for _, id := range changes {
		isBack, err := hasChange(l, b, id, h.originals[id])
		if err != nil {
			return nil, err
		}
		if !isBack {
			ids = append(ids, id)
		}
	}
	return ids, nil
}

// whyHeld returns the reason why a request must not be sent now, or nil. An earlier change that a merge has restated does not count as run
// again, because its rows may have other keys now.
func (h *lostHistory) whyHeld(l *ledger.Ledger, id objectstore.Hash) (why, err error) {
	b, err := l.Branch(h.Branch)
	if err != nil {
		return nil, err
	}
	isMerged, err := hasChange(l, b, id, h.originals[id])
	if err != nil {
		return nil, err
	}
	if isMerged || h.needsMerge {
		return errNeedsMerge, nil
	}

	for ; h.arrived < h.place[id]; h.arrived++ {
		hasRun, err := hasSucceededOn(l, h.changes[h.arrived], b, ledger.OnLine)
		if err != nil {
			return nil, err
		}
		if !hasRun {
			return errMayDepend, nil
		}
	}
	return h.failing[id], nil
}

// safeLength returns how many of some calls of actions can be sent together. The host would run the later ones even if an earlier one failed.
func (h *lostHistory) safeLength(calls []request.Status) int {
	n := 1
	for h.replaysAll && n < len(calls) && h.place[calls[n].ID] == h.place[calls[n-1].ID]+1 {
		n++
	}
	return n
}

// planMerge copies a lost history to a branch, and notes what the merge of that would do. There is no plan without a copy.
func (j *rejoining) planMerge(h *lostHistory) error {
	isComplete, err := j.copyToBranch(h)
	if err != nil || h.Copy == "" {
		return err
	}

	plan, err := j.repo.Merge(j.ctx, nil, h.Copy, repo.MergeOptions{Into: h.Branch, DryRun: true, Automatic: true})
	if err != nil && client.IsOwnFailure(j.ctx, err) {
		return err
	}
	h.needsMerge = err != nil || needsMerge(plan)
	if !h.needsMerge {
		if h.needsMerge, err = h.hasOutdatedDeploy(j.repo.Ledger(), plan); err != nil {
			return err
		}
	}
	h.replaysAll = isComplete && !h.needsMerge && plan.Excluded == 0
	h.failing = map[objectstore.Hash]error{}
	for _, v := range plan.Verdicts {
		if !v.Included && slices.Contains(failuresByRows, v.Code) {
			h.failing[v.Transaction] = errors.New(v.Reason)
		}
		if v.NoEffect && !h.needsMerge {
			h.idle = append(h.idle, v.Text)
		}
	}
	return nil
}

// hasOutdatedDeploy reports whether a plan deploys a contract of which the branch has got another version since the fork. A merge can join the
// two versions, but the host would record the deploy itself as failed.
func (h *lostHistory) hasOutdatedDeploy(l *ledger.Ledger, plan repo.MergeResult) (bool, error) {
	var contracts [2]map[string]sqlcontract.ContractInfo
	for i, revision := range []string{h.fork.String(), h.Branch} {
		state, err := l.StateOf(revision)
		if err != nil {
			return false, err
		}
		if contracts[i], err = l.Engine().Contracts(state); err != nil {
			return false, err
		}
	}
	return slices.ContainsFunc(plan.Verdicts, func(v ledger.Verdict) bool {
		header := h.headers[v.Transaction]
		return header.Kind == sqlcontract.KindDeploy && contracts[0][header.Contract].Version != contracts[1][header.Contract].Version
	}), nil
}

// needsMerge reports whether a plan does more than run transactions as they were signed, or overwrites newer values.
func needsMerge(plan repo.MergeResult) bool {
	restates := slices.ContainsFunc(plan.Verdicts, func(v ledger.Verdict) bool { return v.Restated && !v.Adopted })
	return len(plan.Conflicts) > 0 || len(plan.Overwritten) > 0 || restates || plan.ByCellBecause != ""
}

// copyToBranch runs the lost transactions on a new branch at the fork. The lost blocks themselves cannot be merged, because they may name a
// directory that the host has lost too. If the ledger refuses the copy, as it does for a reader, the user hears why.
func (j *rejoining) copyToBranch(h *lostHistory) (isComplete bool, err error) {
	revision, o, hasPicks := h.picks()
	if !hasPicks {
		return false, nil
	}
	name := copyName(h.Head, j.account)
	if _, err := j.repo.CreateBranch(name, h.fork.String(), j.host.Key, false); err != nil {
		return false, j.noteNoCopy(h, err)
	}

	o.Into, o.SkipChanged = name, true
	picked, refusal := j.repo.CherryPick(j.ctx, j.host.Key, revision, o)
	if len(picked.Conflicts) > 0 {
		if err := j.repo.AbortMerge(name); err != nil {
			return false, err
		}
	}
	isSmaller := false
	if refusal == nil && picked.Excluded > 0 {
		j.adviseAdoption(h)
		isSmaller = h.leaveOutDependents(picked.Verdicts)
	} else if fault.Is(refusal, fault.ReplayDiffers) {
		if isSmaller, err = j.leaveOutRemovedPeople(h, revision, o); err != nil {
			return false, err
		}
	}
	if isSmaller {
		if err := j.repo.DeleteBranch(name, true); err != nil {
			return false, err
		}
		return j.copyToBranch(h)
	}
	if refusal == nil && !picked.Block.IsZero() {
		h.Copy = name
		return picked.Excluded+len(picked.Skipped)+len(h.uncopied) == 0, h.store(j.repo.Ledger())
	}

	if err := j.repo.DeleteBranch(name, true); err != nil {
		return false, err
	}
	return false, j.noteNoCopy(h, refusal)
}

// leaveOutRemovedPeople takes their changes out of the copy, with those that depend on them, and reports whether there are any. A
// cherry-pick stops at such a change instead of excluding it.
func (j *rejoining) leaveOutRemovedPeople(h *lostHistory, revision string, o repo.PickOptions) (found bool, err error) {
	o.DryRun, o.SkipChanged = true, false
	preview, err := j.repo.AllowChanged().CherryPick(j.ctx, j.host.Key, revision, o)
	if err != nil || !client.ExcludesForSigner(preview) {
		return false, j.noteNoCopy(h, err)
	}

	j.adviseAdoption(h)
	h.leaveOutDependents(preview.Verdicts)
	for _, v := range preview.Verdicts {
		if !v.Included {
			h.uncopied[v.Transaction] = true
		}
	}
	return true, nil
}

// leaveOutDependents takes the changes out of the copy that have another effect without the excluded ones, and reports whether there are any.
// They would count as restored, and could not be brought again.
//
// The other parts of their SQL transactions go with them. So do all later changes of a contract in which a missing statement copies values,
// because they may remove what it had saved.
func (h *lostHistory) leaveOutDependents(verdicts []ledger.Verdict) (found bool) {
	type unit struct {
		account objectstore.Account
		created int64
	}
	isIncomplete := map[unit]bool{}
	for _, v := range verdicts {
		if header := h.headers[v.Transaction]; !v.Included || v.Different {
			isIncomplete[unit{header.Account, header.Created}] = true
		}
	}

	lacksCopy := map[string]bool{} // by contract
	for _, v := range verdicts {
		header := h.headers[v.Transaction]
		if !isIncomplete[unit{header.Account, header.Created}] && !lacksCopy[header.Contract] {
			continue
		}
		if sqlcontract.IsTyped(header.Action) && sqltype.UsageOf(header.Action).CopiesValues() {
			lacksCopy[header.Contract] = true
		}
		if v.Included && !h.uncopied[v.Transaction] {
			h.uncopied[v.Transaction], found = true, true
		}
	}
	return found
}

// adviseAdoption says how to bring the changes that the copy has excluded.
func (j *rejoining) adviseAdoption(h *lostHistory) {
	advice := fmt.Sprintf("To sign again the work of removed people, and what builds on it: aergo switch -c NAME %s, then: "+
		"aergo cherry-pick %s..%s --adopt", human.ShellWord(h.Branch), h.fork.Short(), h.Head.Short())
	if !slices.Contains(j.result.waysOut, advice) {
		j.result.waysOut = append(j.result.waysOut, advice)
	}
}

// picks selects the transactions of the copy. It leaves out those of a merge that has restated them, or that the copy would have to sign
// again: their source is unmerged again, and would bring the same change a second time.
func (h *lostHistory) picks() (revision string, o repo.PickOptions, hasPicks bool) {
	if len(h.uncopied) == 0 {
		return h.fork.String() + ".." + h.Head.String(), o, true
	}
	for _, id := range h.changes {
		if !h.uncopied[id] && !id.IsZero() {
			o.Transactions = append(o.Transactions, id.String())
		}
	}
	return h.Head.String(), o, len(o.Transactions) > 0
}

const copyPrefix = "lost-"

// copyName ends with a part of the account, because several people may copy the same blocks and push their copies.
func copyName(head objectstore.Hash, account objectstore.Account) string {
	const letters = 4
	return copyPrefix + head.Short() + "-" + string(account[max(0, len(account)-letters):])
}

// noteNoCopy keeps the reason why a lost history has no copy. It returns a failure of this computer.
func (j *rejoining) noteNoCopy(h *lostHistory, why error) error {
	if why != nil && client.IsOwnFailure(j.ctx, why) {
		return why
	}
	h.noCopy = why
	return nil
}
