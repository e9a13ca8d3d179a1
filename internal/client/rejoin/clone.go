package rejoin

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/client"
	"github.com/aergo-git/aergo-git/internal/server/host/mergerequest"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// followInClone gives the clone the history of the host, repeats the transactions of the blocks that it drops, and names the others.
func (j *rejoining) followInClone() error {
	again, err := j.beginResending()
	if err != nil {
		return err
	}
	did, err := j.fetchOrigin(true)
	if err != nil {
		j.progress.Fetched(did)
		return err
	}
	if err := again.resend(did); err != nil {
		return fmt.Errorf("the clone follows the host, but has not sent all lost changes (aergo rejoin says where they are): %w", err)
	}

	for _, b := range did.Branches {
		if b.Left == nil {
			continue
		}
		if err := j.accountFor(b, again.reasons); err != nil {
			return err
		}
	}
	for _, h := range again.histories {
		if err := j.concludeLoss(h); err != nil {
			return err
		}
	}
	return j.fetchRefused(did)
}

// fetchRefused fetches the branches again that could not move before they had dropped their blocks, and names those that still cannot.
func (j *rejoining) fetchRefused(first repo.Fetched) error {
	if first.Err() == nil {
		return nil
	}
	did, err := j.fetchOrigin(false)
	for _, b := range did.Branches {
		if b.Refused != nil {
			j.result.Lost = append(j.result.Lost, fmt.Sprintf("branch %s did not follow the host: %v", b.Name, b.Refused))
		}
	}
	return err
}

// restoreSources pushes the branches of the user's open merge requests that the host lacks, and says who must push the others.
func (j *rejoining) restoreSources() error {
	waiting, err := client.WaitingMerges(j.repo.Ledger())
	if err != nil {
		return err
	}
	for _, st := range waiting {
		j.result.HasNamedGaps = true
		j.tell("  The host may have lost a merge that waited there: %s. To send it again: aergo push", human.Clean(st.Text(j.progress.Who)))
	}

	open, err := j.mergeRequests()
	if err != nil {
		return err
	}
	open = slices.DeleteFunc(open, func(q mergerequest.Request) bool { return !q.IsOpen() })
	has, err := j.fetchOrigin(false)
	if err != nil {
		return err
	}
	if err := j.noteMissingBranches(has, open); err != nil {
		return err
	}

	for _, q := range open {
		if slices.ContainsFunc(has.Branches, func(b repo.FetchedBranch) bool { return b.Name == q.From }) {
			continue
		}
		if !client.Produces(j.repo, j.account, q.From) {
			j.result.HasNamedGaps = true
			j.tell("  The host lacks the branch of merge request %d, by %s. To give it back, its author runs: aergo rejoin",
				q.Number, j.progress.Who(q.Author))
			j.tell("  If the author has left, an admin whose clone has the branch can still run: aergo request merge %d", q.Number)
			continue
		}
		hasSource, err := j.branchHasSource(q)
		if err != nil {
			return err
		}
		if !hasSource { // the branch may also have drafts, so its author decides
			j.result.HasNamedGaps = true
			j.tell("  Merge request %d names a block that its branch has dropped. To push the branch with all that it has now: aergo request open %s",
				q.Number, human.ShellWord(q.From))
			continue
		}
		if err := j.restoreSource(q); err != nil {
			j.result.Lost = append(j.result.Lost, fmt.Sprintf("the branch of merge request %d: %v", q.Number, err))
			continue
		}
		j.tell("  The host has the branch of merge request %d again.", q.Number)
	}
	return nil
}

// branchHasSource reports whether the branch of a merge request still has the block that the request names.
func (j *rejoining) branchHasSource(q mergerequest.Request) (bool, error) {
	l := j.repo.Ledger()
	source, err := objectstore.ParseHash(q.Source)
	if err != nil {
		return false, err
	}
	b, err := l.Branch(q.From)
	if err != nil {
		return false, err
	}
	return ledger.Before(l.History(), source, b.Head)
}

// restoreSource pushes the branch of a merge request. It refuses if a lost block had merged the request, and the branch has gone on since:
// whoever repeats that merge would bring work that its author has not offered.
func (j *rejoining) restoreSource(q mergerequest.Request) error {
	source, err := objectstore.ParseHash(q.Source)
	if err != nil {
		return err
	}
	hasMore, err := hasContinued(j.repo.Ledger(), q.From, source)
	if err != nil {
		return err
	}
	if !hasMore {
		return j.pushSource(q)
	}
	wasMerged, err := wasMergedInto(j.repo.Ledger(), source, q.Into)
	if err != nil {
		return err
	}
	if wasMerged {
		return fmt.Errorf("%s has newer blocks here, which the request never had. To add them to it: aergo push origin %[1]s. "+
			"To offer only the old ones: aergo switch -c NAME %[2]s, then: aergo request open", q.From, source.Short())
	}
	j.tell("  Branch %s has newer blocks here than merge request %d. They are pushed with it.", human.Clean(q.From), q.Number)
	return j.pushSource(q)
}

// wasMergedInto reports whether a block of a branch, even one that it has dropped, has a verdict on the last transaction of a block.
func wasMergedInto(l *ledger.Ledger, source objectstore.Hash, into string) (bool, error) {
	target, err := l.Record(into)
	if err != nil {
		return false, err
	}
	block, err := l.History().Read(source)
	if err != nil {
		return false, err
	}
	transactions, _, err := l.Bodies(block)
	if err != nil || len(transactions) == 0 {
		return false, err
	}
	places, err := l.PastOf(source).Places(transactions[len(transactions)-1].Id)
	if err != nil {
		return false, err
	}

	for _, id := range places {
		place, err := l.History().Read(id)
		if err != nil {
			return false, err
		}
		if place.Branch == target.ID {
			return true, nil
		}
	}
	return false, nil
}

// hasContinued reports whether a branch has made blocks after one. A pull that has only moved its head makes none.
func hasContinued(l *ledger.Ledger, name string, after objectstore.Hash) (bool, error) {
	rec, err := l.Record(name)
	if err != nil {
		return false, err
	}
	head, err := l.History().ReadHead(l.Store(), rec.ID)
	if err != nil || head.ID == after || head.Branch != rec.ID {
		return false, err
	}
	return ledger.Before(l.History(), after, head.ID)
}

// mergeRequests returns those of the clone, or none if the user cannot read them.
func (j *rejoining) mergeRequests() ([]mergerequest.Request, error) {
	book, err := mergerequest.Open(j.repo)
	if errors.Is(err, mergerequest.ErrNoBook) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	return book.List(j.ctx)
}

// pushSource pushes the branch of a merge request. A push also updates each own branch that it fetches, so it fetches only the requests
// and main.
func (j *rejoining) pushSource(q mergerequest.Request) error {
	o := j.clone.Options
	o.Branches = []string{branch.MergeRequests, string(branch.Main)}
	did, err := j.repo.PushRequests(j.ctx, j.host.Key, j.clone.Remote, []string{q.From}, o)
	if err != nil {
		return err
	}
	return did.Err()
}

// accountFor says what has become of the blocks that a branch has dropped.
func (j *rejoining) accountFor(fetched repo.FetchedBranch, reasons map[objectstore.Hash]error) error {
	l := j.repo.Ledger()
	b, err := l.Branch(fetched.Name)
	if err != nil {
		return err
	}
	name, left := human.Clean(b.Name), fetched.Left
	isOwn := client.Produces(j.repo, j.account, b.Name)
	if !b.Registered && !isOwn {
		j.tell("  Branch %s has dropped blocks that built on the lost history. Its creator has their calls. To read them: aergo log %s", name, left.Head.Short())
		return nil
	}

	blocks, err := droppedBlocks(l, left)
	if err != nil {
		return err
	}
	if !b.Registered { // it may have begun at blocks that its upstream has dropped too
		blocks = slices.DeleteFunc(blocks, func(block branch.Block) bool { return block.Branch != b.ID })
	}
	if len(blocks) == 0 {
		return nil
	}

	repeated := 0
	for _, block := range blocks {
		n, lost, err := j.compareBlock(b, block, reasons)
		if err != nil {
			return err
		}
		repeated += n
		for _, text := range lost {
			j.result.Lost = append(j.result.Lost, fmt.Sprintf("%s, block %s: %s", b.Name, block.ID.Short(), text))
		}
	}

	j.result.Resent += repeated
	j.tell("  Branch %s has dropped %s, and has %s of them again.", name, human.Plural(len(blocks), "block"), human.Plural(repeated, "change"))
	if !b.Registered {
		j.tell("  If it has a merge request, update that: aergo request open %s", human.ShellWord(name))
	}
	return nil
}

// droppedBlocks returns the blocks that a branch has dropped, oldest first.
func droppedBlocks(l *ledger.Ledger, left *repo.DroppedBlocks) ([]branch.Block, error) {
	var blocks []branch.Block
	for block, err := range l.History().Walk(true, left.Head) {
		if err != nil {
			return nil, err
		}
		if uint64(block.Number) < left.From {
			break
		}
		blocks = append(blocks, block)
	}
	slices.Reverse(blocks)
	return blocks, nil
}

// compareBlock counts the changes of a dropped block that a branch has again, and describes the others.
func (j *rejoining) compareBlock(b ledger.Branch, block branch.Block, reasons map[objectstore.Hash]error) (repeated int, lost []string, err error) {
	if len(block.Parents) == 1 {
		return j.compareTransactions(b, block, reasons)
	}

	isMerged, err := j.repo.Ledger().History().IsAncestor(block.Parents[1], b.Head)
	if err != nil || isMerged {
		return 1, nil, err
	}
	repeated, lost, err = j.compareTransactions(b, block, reasons)
	if err != nil {
		return 0, nil, err
	}
	if repeated > 0 && len(lost) == 0 { // another merge or a cherry-pick has brought the same changes
		return 1, nil, nil
	}

	text, err := j.describeLostMerge(b, block)
	if err != nil {
		return 0, nil, err
	}
	if text == "" {
		text = "the merge of block " + block.Parents[1].Short()
		if len(lost) > 0 {
			text += ", which has brought " + strings.Join(lost, "; ")
		}
	}
	return 0, []string{text}, nil
}

// compareTransactions is compareBlock for the transactions that a block has run.
func (j *rejoining) compareTransactions(b ledger.Branch, block branch.Block, reasons map[objectstore.Hash]error) (repeated int, lost []string, err error) {
	l := j.repo.Ledger()
	bodies, receipts, err := l.Bodies(block)
	if fault.Is(err, branch.ShallowCode) {
		return 0, []string{"its transactions, which this shallow clone does not have"}, nil
	}
	if err != nil {
		return 0, nil, err
	}

	for i, t := range bodies {
		if receipts[i].Status != sqlcontract.StatusOK {
			continue
		}
		original, err := originalOf(l, block, t)
		if err != nil {
			return 0, nil, err
		}
		isBack, err := hasChange(l, b, t.Id, original)
		if err != nil {
			return 0, nil, err
		}
		if isBack || errors.Is(reasons[t.Id], errRenumbered) {
			repeated++
			continue
		}
		if errors.Is(reasons[t.Id], errStaysClosed) {
			continue
		}
		if b.Name == branch.MergeRequests && mergerequest.IsFinish(t.Header.Contract, t.Header.Action) { // only its merge matters
			continue
		}
		text := ledger.Summary(nil, t, receipts[i]).Text + " by " + j.progress.Who(t.Header.Account)
		if why := reasons[t.Id]; why != nil {
			text += ": " + why.Error()
		}
		lost = append(lost, text)
	}
	return repeated, lost, nil
}

// describeLostMerge names a dropped merge that a branch lacks by its open merge request, or else as describeMergedBranch does.
func (j *rejoining) describeLostMerge(b ledger.Branch, block branch.Block) (string, error) {
	requests, err := j.mergeRequests()
	if err != nil {
		return "", err
	}
	for _, q := range requests {
		if q.Into != b.Name || !q.IsOpen() {
			continue
		}
		isOfBlock, err := hasBrought(j.repo.Ledger(), block, q.Source)
		if err != nil {
			return "", err
		}
		if isOfBlock {
			return j.describeMergedRequest(q, block)
		}
	}
	return j.describeMergedBranch(b, block)
}

// describeMergedRequest names a dropped merge by its request. If the source relies on dropped rights, its author has to make it again first.
func (j *rejoining) describeMergedRequest(q mergerequest.Request, block branch.Block) (string, error) {
	needsAuthor, err := hasDroppedRights(j.repo.Ledger(), block.Parents[1])
	if err != nil {
		return "", err
	}
	directory, err := j.repo.Ledger().DD().Head()
	if err != nil {
		return "", err
	}
	isMember, err := directory.IsMember(q.Author)
	if err != nil {
		return "", err
	}
	isAuthor, err := j.repo.Ledger().SignsFor(j.account, q.Author)
	if err != nil {
		return "", err
	}

	when := "To repeat it"
	if needsAuthor && isAuthor {
		when = "When you have updated it"
	} else if needsAuthor && isMember {
		when = "When " + j.progress.Who(q.Author) + " has run aergo rejoin and has updated it"
	}
	return fmt.Sprintf("the merge of request %d, which is open again. %s: aergo request merge %[1]d", q.Number, when), nil
}

// describeMergedBranch names a dropped merge by the branch of this clone that it has brought. Without one, it returns "".
func (j *rejoining) describeMergedBranch(into ledger.Branch, block branch.Block) (string, error) {
	l := j.repo.Ledger()
	branches, err := l.Branches()
	if err != nil {
		return "", err
	}
	for _, b := range branches {
		if b.Deleted || b.ID == into.ID || repo.IsSideBranch(b.Name, into.Name) {
			continue
		}
		isOfBlock, err := hasBrought(l, block, b.Head.String())
		if err != nil {
			return "", err
		}
		if isOfBlock && !into.Registered {
			return fmt.Sprintf("the merge of branch %s. To repeat it: aergo merge %s --into %s",
				b.Name, human.ShellWord(b.Name), human.ShellWord(into.Name)), nil
		}
		if isOfBlock {
			again := human.ShellWord(b.Name + "-again")
			return fmt.Sprintf("the merge of branch %s. To ask for it again: aergo switch -c %s %s && aergo request open --into %s",
				b.Name, again, human.ShellWord(b.Name), human.ShellWord(into.Name)), nil
		}
	}
	return "", nil
}

// hasBrought reports whether a merge block is the first of its branch that contains the source of a merge request.
func hasBrought(l *ledger.Ledger, block branch.Block, source string) (bool, error) {
	id, err := objectstore.ParseHash(source)
	if err != nil { // the author of a request can name anything as its source
		return false, nil
	}
	wasThere, err := ledger.Before(l.History(), id, block.Parents[0])
	if err != nil || wasThere {
		return false, err
	}
	return ledger.Before(l.History(), id, block.ID)
}
