package vcs

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/health"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/copies"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
	"github.com/aergo-git/aergo-git/internal/cli/shared/serving"
	"github.com/aergo-git/aergo-git/internal/client"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/internal/tool/workingcopy"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/repo"
)

func StatusCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "status", Usage: "show the current branch and what to do next", Category: "work",
		Flags:    []ucli.Flag{&ucli.BoolFlag{Name: "verbose", Aliases: []string{"v"}, Usage: "also show the owner, your key, the contracts, the remote, the size and the settings"}},
		Action:   serving.OrInHost(a, a.InRepo(statusOf), serving.WithStore(hostStatus)),
		Everyday: 8, ActsOnServer: true,
		Description: `Says where you are, what waits, your open merge requests, the tables with conflicts, and problems.
It compares the branch with the remote as that was at the last fetch or push, and uses no network.
In the folder of a host, it names each ledger that cannot take writes.`,
	}
}

func statusOf(a *command.Context, c *ucli.Context, r *repo.Repository) error {
	if a.Forwarded != nil { // otherwise opening the repository has just read the store
		r.Ledger().Store().Probe(a.Ctx)
	}
	s, err := r.Status()
	if err != nil {
		return err
	}
	account := a.Account()
	statuses, err := copies.WorkingCopyStatuses(a)
	if err != nil {
		return err
	}
	databases, err := plainDatabasesOf(r, s.Contracts)
	if err != nil {
		return err
	}
	plain := func(name string) bool { return databases[name] }
	hasTableFiles := slices.ContainsFunc(statuses, func(c copies.WorkingCopyStatus) bool { return c.Kind != workingcopy.SQLiteFile })
	next := nextSteps(s, account != "", account == "" || client.Produces(r, account, "main"), places.Hosted(a), hasTableFiles, plain)
	links, transfers, err := linkStatus(a, r, s, account)
	if err != nil {
		return err
	}
	archives, err := r.Ledger().History().Archives()
	if err != nil {
		return err
	}
	absent, err := statusAbsent(a, r, s.Branch.Name)
	if err != nil {
		return err
	}
	takesSource, err := r.TakesSource()
	if err != nil {
		return err
	}
	remote, err := statusOfRemote(a, r, s.Branch)
	if err != nil {
		return err
	}
	problems, storeProblems := serving.StatusProblems(a, r), health.Of(r.Ledger().Store().Failed())
	if a.JSON {
		j := jsonview.StatusOf(s)
		j.Key, j.Account, j.Next = a.ChosenKey(), string(account), next
		if j.Store != nil && len(storeProblems) > 0 {
			j.Store.Problem = cmp.Or(j.Store.Problem, storeProblems[0].Code, fault.StoreUnreachable)
		}
		return a.Emit(statusJSON{j, transfers, problems, statuses, branch.PlacesOf(archives), !takesSource, remote, absent})
	}

	list := statusList{isVerbose: c.Bool("verbose")}
	list.addSetup(a, s, plain)
	for _, c := range statuses {
		list.add("file", c.String())
	}
	list.addRemote(remote, s)
	if err := list.addWaiting(a, r, s); err != nil {
		return err
	}
	number, err := list.addRequests(a, r, s.Branch)
	if err != nil {
		return err
	}
	if err := list.addMerge(a, r, s); err != nil {
		return err
	}
	list.lines = slices.Concat(list.lines, absenceLines(a, absent), linkLines(a, links, transfers), serving.ProblemLines(a, problems))
	list.addStorage(a, s, storeProblems, archives)
	if err := list.addRules(a, r, s, takesSource); err != nil {
		return err
	}

	if err := sayPosition(a, r, s, list.isVerbose); err != nil {
		return err
	}
	a.Columns(list.lines)
	sayNextSteps(a, s, next, number)
	return nil
}

// sayNextSteps prints the result of nextSteps for people. request is the open merge request of the branch, or 0.
func sayNextSteps(a *command.Context, s repo.Status, next []string, request int64) {
	last := len(next) - 1
	switch {
	case request > 0 && s.Merging.IsZero():
		next[last] = fmt.Sprintf("aergo request show %d", request)
	case len(s.Contracts) == 0:
		next[last] = "aergo import FILE · " + next[last]
	case next[last] == contractAdvice(s.Contracts[0].Name): // only compiling it would tell whether it has actions of its own
		next[last] = "aergo log · aergo sql · aergo switch -c NAME"
	}
	for _, steps := range next {
		a.NextOf(strings.Split(steps, " · ")...)
	}
}

func contractAdvice(name string) string {
	return "aergo contract show " + name + " · aergo call " + name + ".ACTION name=value… · aergo log"
}

// sayPosition prints the branch and the ledger. Scripts take the ids of the block and of the ledger from these lines.
func sayPosition(a *command.Context, r *repo.Repository, s repo.Status, isVerbose bool) error {
	text := fmt.Sprintf("On branch %s, block %s", s.Branch.Name, s.Branch.Head.Short())
	if isVerbose {
		text += fmt.Sprintf(" (number %d, %s)", s.Branch.Number, a.Date(s.Branch.Time))
	}
	if upstream, hasUpstream := command.UpstreamOf(r.Ledger(), s.Branch); hasUpstream && s.Shallow == nil {
		ahead, err := r.Ledger().History().Only(s.Branch.Head, upstream.Head)
		if err != nil {
			return err
		}
		if len(ahead) > 0 {
			text += fmt.Sprintf(", %d ahead of %s", len(ahead), upstream.Name)
		}
	}
	a.Say("%s.", text)

	dir := s.Dir
	if filepath.Base(dir) == ".aergo" {
		dir = filepath.Dir(dir)
	}
	a.Say("  ledger %s %s", filepath.Base(dir), s.Ledger)
	return nil
}

// seatsText names the validators of the next block. Elections and faults make them differ from those that the directory lists.
func seatsText(a *command.Context, t *repo.ValidatorStatus) string {
	text := a.Merges().Approvers(t.Members)
	if len(t.Waiting) > 0 {
		text += " · waiting: " + a.WhoAll(t.Waiting)
	}
	return text
}

// togetherText says how the producers of the current branch agree.
func togetherText(a *command.Context, s repo.Status) string {
	t := s.Together
	text := fmt.Sprintf("%d validators produce the blocks after this one", len(t.Members))
	if len(t.Signed) > 0 {
		text = fmt.Sprintf("block #%d, signed by %d of %d validators", s.Branch.Number, len(t.Signed), t.Seats)
	}
	if len(t.Silent) > 0 {
		text += " · " + a.WhoAll(t.Silent) + " silent"
	}
	return text
}

// conductLines describes problems with the producers of the current branch, and their remedies.
func conductLines(a *command.Context, t *repo.ValidatorStatus) (lines [][]string) {
	for _, equivocator := range t.Liars {
		text := a.Who(equivocator) + " signed conflicting votes (equivocation) and is no longer a validator. Remove it from the list: aergo branch protect"
		if slices.Contains(t.Members, equivocator) {
			text = a.Who(equivocator) + " signed conflicting votes (equivocation), and stops being a validator after the first block of the next hour"
		}
		lines = append(lines, []string{"  validators", text})
	}
	if !t.Until.IsZero() {
		lines = append(lines, []string{"  validators", a.WhoAll(t.Members) + " have made no block yet. The validators appointed after them begin at " + a.Date(t.Until)})
	}
	if empty := t.Seats - len(t.Members); empty > 0 {
		lines = append(lines, []string{"  validators", fmt.Sprintf("%d of %d validator positions are vacant: aergo branch protect --producers A,B,…", empty, t.Seats)})
	}
	if t.Stopped && len(t.Members)-len(t.Silent) < t.Quorum {
		lines = append(lines, []string{"  validators", fmt.Sprintf("no new block becomes final until %d validators respond. Calls wait, and no block is lost", t.Quorum)})
	} else if t.Stopped {
		lines = append(lines, []string{"  validators", "no new block can become final: " + a.WhoAll(t.Mute) + " may have outdated replicas, and do not vote. On the validator with the newest data, stop the server, and run: aergo branch restore"})
	} else if t.Listens {
		lines = append(lines, []string{"  validators", "this validator does not vote before the next hour, because its folder may be an outdated copy. If the folder was only moved, stop the server, and run: aergo branch restore"})
	}
	return lines
}

// plainDatabasesOf tells which contracts of the current branch are plain databases, without compiling them.
func plainDatabasesOf(r *repo.Repository, contracts []ledger.ContractInfo) (map[string]bool, error) {
	if len(contracts) == 0 { // a shallow replica may lack the state
		return nil, nil
	}
	state, err := r.Ledger().StateOf("")
	if err != nil {
		return nil, err
	}

	isPlain := map[string]bool{}
	for _, c := range contracts {
		isPlain[c.Name], err = r.Ledger().Engine().IsPlain(state, c.Name)
		if err != nil {
			return nil, err
		}
	}
	return isPlain, nil
}

// nextSteps returns the most likely next commands.
func nextSteps(s repo.Status, hasKey, mayMerge, isHosted, hasTableFiles bool, plain func(name string) bool) []string {
	var next []string
	if !hasKey {
		next = append(next, "choose a key: aergo key list · aergo key new NAME, then --key NAME")
	}
	switch {
	case !s.Merging.IsZero():
		next = append(next, "aergo conflicts · aergo resolve · aergo merge --abort")
	case len(s.Contracts) == 0:
		next = append(next, "aergo contract new NAME · aergo deploy FILE.sql")
	case s.Branch.LocalOnly:
		next = append(next, "aergo diff main..."+s.Branch.Name+" · aergo pull")
	case s.Branch.Name != "main" && isHosted:
		next = append(next, "aergo diff main..."+s.Branch.Name+" · aergo request open")
	case s.Branch.Name != "main" && !mayMerge:
		next = append(next, "aergo diff main..."+s.Branch.Name+" · aergo request merge "+s.Branch.Name+" --into main")
	case s.Branch.Name != "main":
		next = append(next, "aergo diff main..."+s.Branch.Name+" · aergo switch main && aergo merge "+s.Branch.Name)
	case hasTableFiles:
		next = append(next, "aergo diff · aergo commit -m TEXT · aergo log")
	case plain(s.Contracts[0].Name):
		next = append(next, "aergo checkout "+s.Contracts[0].Name+" FILE · aergo diff · aergo commit -m TEXT · aergo log")
	default:
		next = append(next, contractAdvice(s.Contracts[0].Name))
	}
	return next
}
