package vcs

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/health"
	"github.com/aergo-git/aergo-git/internal/bft/validatorset"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/logview"
	"github.com/aergo-git/aergo-git/internal/cli/render"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
	"github.com/aergo-git/aergo-git/internal/cli/shared/sending"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

// A statusList has the labelled lines of aergo status.
type statusList struct {
	lines     [][]string
	isVerbose bool
}

// add adds a line about something that waits or is wrong, unless its text is empty.
func (l *statusList) add(label, text string) {
	if text != "" {
		l.lines = append(l.lines, []string{"  " + label, text})
	}
}

// detail adds a line that only --verbose shows.
func (l *statusList) detail(label, text string) {
	if l.isVerbose {
		l.add(label, text)
	}
}

func (l *statusList) addSetup(a *command.Context, s repo.Status, isPlain func(contract string) bool) {
	l.detail("owner", a.WhoFull(s.Owner))
	if o := s.Origin; o != nil {
		l.detail("origin", fmt.Sprintf("block %s (number %d) of %s", o.Block.Short(), o.Number, o.Ledger))
	}
	if account := a.Account(); account == "" {
		l.add("key", a.ChosenKey()+" (missing or locked)")
	} else {
		l.detail("key", a.ChosenKey()+"  "+string(account))
	}
	for _, k := range s.Contracts {
		kind := "contract"
		if isPlain(k.Name) {
			kind = "database"
		}
		l.detail(kind, command.NameVersion(k)+"  by "+a.Who(k.Owner))
	}
	if s.Branches > 1 {
		l.detail("branches", human.Plural(s.Branches, "branch")+": aergo branch")
	}
}

// addWaiting adds the work that waits, and what the upstream has gained.
func (l *statusList) addWaiting(a *command.Context, r *repo.Repository, s repo.Status) error {
	l.lines = append(l.lines, aliasLines(s.Branch, a.Account())...)

	ahead, err := aheadText(a, r)
	if err != nil {
		return err
	}
	l.add("ahead", ahead)
	stuck := slices.DeleteFunc(places.KeptIn(r), func(st request.Status) bool { return !sending.IsStuck(a, st) })
	if len(stuck) > 0 {
		l.add("stuck", human.Plural(len(stuck), "change")+" of yours cannot run: aergo request")
	}

	own, err := request.For(r.Ledger(), a.Account())
	if err != nil {
		return err
	}
	if len(own) > 0 {
		l.add("requests", human.Plural(len(own), "request")+" waiting for you to run: aergo submit")
	}
	behind, err := behindText(r.Ledger(), s.Branch)
	l.add("behind", behind)
	return err
}

// addRequests adds the open merge requests of the branch and of the user. It returns the number of the branch's own, or 0.
func (l *statusList) addRequests(a *command.Context, r *repo.Repository, b ledger.Branch) (number int64, err error) {
	requests, err := logview.Requests(a.Ctx, r)
	for _, q := range requests {
		isOfBranch := q.From == b.Name
		if !q.IsOpen() || !isOfBranch && q.Author != a.Account() {
			continue
		}
		if isOfBranch {
			number = q.Number
		}
		l.add("request", render.Cut(fmt.Sprintf("%d is open: %s", q.Number, human.Subject(q.Title)), statusColumns))
	}
	return number, err
}

// statusColumns is what the longest label leaves of a line.
const statusColumns = render.Width - len("  validators  ")

// addMerge adds the open merge of the branch, with the tables that have conflicts.
func (l *statusList) addMerge(a *command.Context, r *repo.Repository, s repo.Status) error {
	if s.Merging.IsZero() {
		return nil
	}
	conflicts, err := conflictsText(a, r)
	if fault.Of(err) != nil && !fault.IsLocalFailure(err) { // the user can still abort the merge
		conflicts, err = "its conflicts are unknown: "+human.Clean(err.Error()), nil
	}
	l.add("merging", "block "+s.Merging.Short()+": "+conflicts)
	return err
}

// conflictsText counts the open conflicts of the current branch, and names their tables. Unlike aergo conflicts, it needs no key.
func conflictsText(a *command.Context, r *repo.Repository) (text string, err error) {
	rows, err := r.Query(listingContext(a), "", "SELECT relation, count(*) FROM conflicts() GROUP BY 1 ORDER BY 1")
	if err != nil {
		return "", err
	}
	defer func() { err = errors.Join(err, rows.Close()) }()

	var tables []string
	total := 0
	for rows.Next() {
		relation, _ := rows.Values()[0].(string) // a conflict of a whole change has none
		count, _ := rows.Values()[1].(int64)
		total += int(count)
		if contract, table, _ := strings.Cut(relation, "."); table != "" {
			tables = append(tables, human.Clean(human.TableName(contract, table)))
		}
	}
	text = human.Plural(total, "conflict")
	if total == 0 {
		text = "all conflicts are resolved"
	} else if len(tables) > 0 {
		text += " in " + strings.Join(tables, ", ")
	}
	return text, rows.Err()
}

func (l *statusList) addStorage(a *command.Context, s repo.Status, storeProblems []health.Problem, archives []branch.Archive) {
	for _, err := range s.Unusual {
		next := "aergo dd show"
		if fault.Is(err, fault.NeedsEngine2) {
			next = "aergo migrate"
		}
		l.add("unusual", a.Paint("33", "!")+" "+fault.Of(err).ID+" "+human.Clean(err.Error())+": "+next)
	}
	size := s.Size
	l.detail("size", fmt.Sprintf("%s: blocks %s, states %s, working trees %s",
		human.Size(size.Blocks+size.States+size.Trees), human.Size(size.Blocks), human.Size(size.States), human.Size(size.Trees)))
	if s.Elsewhere != nil {
		l.add("store", places.StoreText(s.Elsewhere, storeProblems))
	}
	if s.Shallow != nil {
		l.add("shallow", sending.ShallowText(s.Shallow, archives))
	}
	for _, archive := range archives {
		l.add("archive", archive.Place)
	}
	for _, row := range s.Erasing {
		l.add("to erase", human.Clean(row.Text())+" is not erased until a call changes or deletes the row on each branch")
	}
}

// addRules adds who makes the blocks of the branch, and how it is merged.
func (l *statusList) addRules(a *command.Context, r *repo.Repository, s repo.Status, takesSource bool) error {
	if s.Together != nil {
		l.add("final", togetherText(a, s))
		l.add("sitting", seatsText(a, s.Together))
		l.lines = append(l.lines, conductLines(a, s.Together)...)
	}
	if takesSource {
		l.add("conflicts", "get the side theirs without a question. To be asked: aergo config "+sending.CarefulSetting+" true")
	}
	if s.Branch.Scratch {
		l.add("scratch", "changes on this branch can never be merged or published")
	}
	if s.Branch.Protection == nil {
		if s.Branch.Policy != "" {
			l.detail("merges", s.Branch.Policy+" by default")
		}
		return nil
	}

	hasValidators, err := validatorset.Active(r.Ledger(), s.Branch.ID)
	if err != nil {
		return err
	}
	text := a.Protection(s.Branch)
	if hasValidators && len(s.Branch.Protection.Council) == 0 {
		text += " after the handover, which is pending"
	}
	l.add("protected", text)
	return nil
}
