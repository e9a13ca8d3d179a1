package cli

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/compatmode"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/mergeview"
	"github.com/aergo-git/aergo-git/internal/client"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// openState prints an open merge. list prints its conflicts.
func (a *app) openState(m repo.MergeResult, list func([]repo.Conflict)) error {
	if len(m.Conflicts) > 0 {
		a.status = 1
	}
	if a.JSON {
		return a.emit(jsonview.MergeOf(m))
	}
	list(m.Conflicts)
	a.merges().SideEffects(m)
	if len(m.Conflicts) == 0 {
		a.Say("All conflicts are resolved.")
		if client.ExcludesForSigner(m) {
			a.Say("Warning: the merge would exclude work whose signer may not write here, whatever you have chosen for it.")
			a.Say("To sign that work yourself, run aergo merge --abort, and merge again with --adopt.")
		}
		a.Next("%s", mergeview.ContinueCommand(m))
		return nil
	}
	if m.Source.IsZero() { // a cherry-pick or a rebase
		a.Say("%s to resolve.", human.Plural(len(m.Conflicts), "conflict"))
	} else {
		a.Say("%s in the merge of %s.", human.Plural(len(m.Conflicts), "conflict"), m.Source.Short())
	}
	a.merges().ConflictNext(m)
	return nil
}

// mergeFrom merges a branch into o.Into and prints the result.
func (a *app) mergeFrom(r *repo.Repository, source string, o repo.MergeOptions) error {
	into := o.Into
	key, err := a.key()
	if err != nil {
		return err
	}
	if err := a.deliverFirst(r, source, into); err != nil {
		return err
	}
	if compatmode.Of(a.ctx) != compatmode.Current && !o.Careful { // a side branch would hide the losses from a careful host
		o.Careful, err = a.hostMergesCarefully(into)
		if err != nil {
			return err
		}
	}
	r = a.sending(r)
	o.Keep, o.Brief = true, !a.JSON
	o, err = a.confirmMerge(r, key, source, o)
	if err != nil {
		return err
	}
	earlier, wasOpen, err := r.Ledger().OpenMerge(into)
	if err != nil {
		return a.branchError(r, into, err)
	}
	seen, _ := r.Ledger().Resolve(source) // Merge reports a wrong revision
	m, err := r.Merge(a.ctx, key, source, o)
	if isReplaced := wasOpen && earlier != m.Source && (!m.Block.IsZero() || len(m.Conflicts) > 0); isReplaced {
		a.Note("This merge replaces an open one, whose conflicts were not resolved. If that had other work which you need, merge it again.")
	}
	if fault.Is(err, fault.NotProducer) && a.hosted() {
		return openRequestAdvice(source, into, err)
	}
	if fault.Is(err, fault.ExcludedCallsLost) {
		a.merges().TakenBack(m, into)
		question := fmt.Sprintf("%s of %s will be undone. Continue?", human.Plural(len(m.TakenBack), "call"), into)
		if err := a.confirm(question, "aergo merge "+human.ShellWord(source)+" --into "+human.ShellWord(into)+" --consistent --yes"); err != nil {
			return err
		}
		o.Keep = false
		m, err = r.Merge(a.ctx, key, source, o)
	}
	if err != nil {
		command := "merge " + human.ShellWord(source)
		if o.Careful {
			command += " --careful"
		}
		return a.showStop(m, jsonview.MergeOf(m), a.branchError(r, source, a.askProducer(err, command)))
	}
	hasMore, err := hasUnmergedSince(r.Ledger(), source, seen, into)
	if err != nil {
		return err
	}
	if hasMore {
		a.Note("Warning: %s has newer blocks, which this command has fetched but not merged. To merge them too, repeat it.", human.Clean(source))
		source = seen.Short()
	}
	if err := a.merged(m, source, into); err != nil {
		return err
	}
	return a.closeMergedRequests(into)
}

// hasUnmergedSince reports whether a revision has moved from a block to one that a branch lacks. A merge for another producer fetches
// after it has resolved its source.
func hasUnmergedSince(l *ledger.Ledger, revision string, seen objectstore.Hash, into string) (bool, error) {
	now, err := l.Resolve(revision)
	if fault.Of(err) != nil { // the fetch has deleted its branch
		return false, nil
	}
	if err != nil || now == seen {
		return false, err
	}
	head, err := l.Resolve(into)
	if err != nil {
		return false, err
	}
	isMerged, err := ledger.Before(l.History(), now, head)
	return !isMerged, err
}

// merged prints the result of a merge.
func (a *app) merged(m repo.MergeResult, source, into string) (err error) {
	a.merges().Notes(m, source, false)
	if m.Kind == "consistent" {
		return a.byCells(m, into)
	}
	if a.JSON {
		return a.emitMerge(m, into)
	}
	m = a.merges().WithRows(m)
	a.sayArrived(m)
	a.merges().ShortVerdicts(m)
	older := into
	if m.Restarted {
		older = source
	}
	if err := a.merges().Overwritten(m, "This merge overwrites", older, "aergo diff "+m.Target.Short()+" "+m.Block.Short()); err != nil {
		return err
	}
	switch {
	case m.Kind == "up to date":
		if err := a.sayUpToDate(m, source, into); err != nil {
			return err
		}
	case m.Kind == "fast-forward":
		a.Done("%s moved to block %s of %s (fast-forward).", into, m.Block.Short(), source)
	case m.Restarted:
		a.merges().Result(fmt.Sprintf("Merge block %s on %s, on top of %s", m.Block.Short(), into, source), mergeview.Tally(m))
		a.merges().Losses(m, true)
	default:
		what := "Merge block " + m.Block.Short()
		restates := slices.ContainsFunc(m.Verdicts, func(v ledger.Verdict) bool { return v.Restated })
		if m.Blocks > 1 && !restates {
			what = fmt.Sprintf("%d merge blocks, the last one %s,", m.Blocks, m.Block.Short())
		}
		a.merges().DoneVerdicts(what, into, m)
	}
	if err := a.adviseRetry(m, into); err != nil {
		return err
	}
	_, err = a.joined(m, into)
	return err
}

// sayArrived prints the rows of a merge. The merge of a merge request has shown them already, before its question.
func (a *app) sayArrived(m repo.MergeResult) {
	if a.request == nil {
		a.merges().Arrived(m)
	}
}

// emitMerge prints a completed merge as JSON.
func (a *app) emitMerge(m repo.MergeResult, into string) error {
	j := jsonview.MergeOf(m)
	var err error
	if j.Joined, err = a.joined(m, into); err != nil {
		return err
	}
	if j.Overwritten, err = a.merges().OverwrittenRecords(m); err != nil {
		return err
	}
	return a.emit(j)
}

func (a *app) byCells(m repo.MergeResult, into string) error {
	if len(m.Conflicts) > 0 {
		a.status = 1
	}
	if a.JSON {
		return a.emitMerge(m, into)
	}
	if len(m.Conflicts) > 0 {
		a.merges().TakenBack(m, into) // without conflicts, the merge has already listed them and asked for confirmation
	}
	a.sayArrived(m)
	a.merges().Verdicts(m)
	all := "aergo diff " + m.Target.Short() + " " + m.Block.Short()
	if m.Block.IsZero() {
		all = "aergo merge " + m.Source.Short() + " --preview --json"
	}
	if err := a.merges().Overwritten(m, "This merge overwrites", into, all); err != nil {
		return err
	}
	if len(m.Conflicts) == 0 {
		a.merges().Result(fmt.Sprintf("Merge block %s on %s, three-way", m.Block.Short(), into), human.CountSummary(m.Counts))
		_, err := a.joined(m, into)
		return err
	}
	a.merges().ConflictLines(m.Conflicts)
	a.merges().SideEffects(m)
	a.Say("%s. The merge waits until they are resolved; the branch is unchanged.", human.Plural(len(m.Conflicts), "conflict"))
	a.merges().ConflictNext(m)
	return nil
}

// merges returns the view that prints merges of the open repository.
func (a *app) merges() mergeview.View {
	v := mergeview.View{Printer: &a.Printer, Ctx: a.ctx}
	if a.repo != nil {
		v.Ledger = a.repo.Ledger()
	}
	return v
}

// settled prints the state of a merge after new choices.
func (a *app) settled(r *repo.Repository, m repo.MergeResult, into string) error {
	if m.Waits {
		if err := a.sayWhatWaits(r, into); err != nil {
			return err
		}
		return a.document(jsonview.MergeOf(m))
	}
	done := m.Kind == "up to date" || m.Kind == "picked" && m.Included == 0 && len(m.Conflicts) == 0
	if m.Block.IsZero() && !done {
		return a.openState(m, a.merges().ConflictLines)
	}
	into = cmp.Or(into, r.Ledger().Current())
	if a.JSON {
		return a.emitMerge(m, into)
	}
	if done && m.Block.IsZero() {
		a.Done("%s has all these changes already. The merge is closed without a block.", into)
		return nil
	}
	m = a.merges().WithRows(m)
	a.merges().Arrived(m)
	older := into
	if m.Restarted {
		older = "the upstream"
	}
	if err := a.merges().Overwritten(m, "This merge overwrites", older, "aergo diff "+m.Target.Short()+" "+m.Block.Short()); err != nil {
		return err
	}
	a.merges().NewRowids(m)
	a.merges().SideEffects(m)
	a.merges().Adopted(m, false)
	if m.Kind != "consistent" {
		a.merges().ShortVerdicts(m)
		a.merges().DoneVerdicts("Checks pass. Block "+m.Block.Short(), into, m)
		if client.ExcludesForSigner(m) && !m.Source.IsZero() {
			return a.adviseRetry(m, into)
		}
		return nil
	}
	a.Done("Checks pass. Merge block %s on %s.", m.Block.Short(), into)
	a.adviseSetval(m, into)
	return nil
}
