package cli

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/health"
	"github.com/aergo-git/aergo-git/internal/bft/validatorset"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/client"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/internal/tool/workingcopy"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

func statusCommand(a *app) *cmdline.Command {
	return &cmdline.Command{
		Name: "status", Usage: "show the current branch and what to do next", Category: "work",
		Action:   a.orInHost(a.inRepo(statusOf), withStore(hostStatus)),
		Everyday: 8, ActsOnServer: true,
		Description: `It compares the branch with the remote as that was at the last fetch or push, and uses no network.
In the folder of a host, it names each ledger that cannot take writes.`,
	}
}

func statusOf(a *app, c *ucli.Context, r *repo.Repository) error {
	if a.forwarded != nil { // otherwise opening the repository has just read the store
		r.Ledger().Store().Probe(a.ctx)
	}
	s, err := r.Status()
	if err != nil {
		return err
	}
	account := a.account()
	copies, err := workingCopyStatuses(a)
	if err != nil {
		return err
	}
	databases, err := plainDatabasesOf(r, s.Contracts)
	if err != nil {
		return err
	}
	plain := func(name string) bool { return databases[name] }
	hasTableFiles := slices.ContainsFunc(copies, func(c workingCopyStatus) bool { return c.Kind != workingcopy.SQLiteFile })
	next := nextSteps(s, account != "", account == "" || client.Produces(r, account, "main"), a.hosted(), hasTableFiles, plain)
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
	careful, err := r.MergesCarefully()
	if err != nil {
		return err
	}
	remote, err := statusOfRemote(a, r, s.Branch)
	if err != nil {
		return err
	}
	problems, storeProblems := statusProblems(a, r), health.Of(r.Ledger().Store().Failed())
	if a.JSON {
		j := jsonview.StatusOf(s)
		j.Key, j.Account, j.Next = a.chosenKey(), string(account), next
		if j.Store != nil && len(storeProblems) > 0 {
			j.Store.Problem = cmp.Or(j.Store.Problem, storeProblems[0].Code, fault.StoreUnreachable)
		}
		return a.emit(statusJSON{j, transfers, problems, copies, branch.PlacesOf(archives), careful, remote, absent})
	}
	dir := s.Dir
	if filepath.Base(dir) == ".aergo" {
		dir = filepath.Dir(dir)
	}
	a.Say("On branch %s, block %s (number %d, %s).", s.Branch.Name, s.Branch.Head.Short(), s.Branch.Number, a.Date(s.Branch.Time))
	lines := [][]string{
		{"  ledger", filepath.Base(dir) + "  " + s.Ledger.String()},
		{"  owner", a.WhoFull(s.Owner)},
	}
	if o := s.Origin; o != nil {
		where := "block " + o.Block.Short() + " (number " + strconv.FormatUint(o.Number, 10) + ") of " + o.Ledger.String()
		lines = append(lines, []string{"  origin", where})
	}
	if account == "" {
		lines = append(lines, []string{"  key", a.chosenKey() + " (missing or locked)"})
	} else {
		lines = append(lines, []string{"  key", a.chosenKey() + "  " + string(account)})
	}
	for _, k := range s.Contracts {
		kind := "  contract"
		if plain(k.Name) {
			kind = "  database"
		}
		lines = append(lines, []string{kind, nameVersion(k) + "  by " + a.Who(k.Owner)})
	}
	for _, c := range copies {
		lines = append(lines, []string{"  file", c.String()})
	}
	waitingRoles, err := a.waitingRoleLines(r, account)
	if err != nil {
		return err
	}
	lines = append(lines, waitingRoles...)
	lines = append(lines, remoteLines(remote, s)...)
	lines = append(lines, aliasLines(s.Branch, account)...)
	ahead, err := aheadText(a, r)
	if err != nil {
		return err
	}
	if ahead != "" {
		lines = append(lines, []string{"  ahead", ahead})
	}
	stuck := slices.DeleteFunc(keptIn(r), func(st request.Status) bool { return !a.isStuck(st) })
	if len(stuck) > 0 {
		lines = append(lines, []string{"  stuck", human.Plural(len(stuck), "change") + " of yours cannot run: aergo request"})
	}
	lines = append(lines, absenceLines(a, absent)...)
	own, err := request.For(r.Ledger(), account)
	if err != nil {
		return err
	}
	if len(own) > 0 {
		lines = append(lines, []string{"  requests", human.Plural(len(own), "request") + " waiting for you to run: aergo submit"})
	}
	lines = append(lines, linkLines(a, links, transfers)...)
	behind, err := behindText(a, r, s.Branch)
	if err != nil {
		return err
	}
	if behind != "" {
		lines = append(lines, []string{"  behind", behind})
	}
	for _, err := range s.Unusual {
		lines = append(lines, []string{"  unusual", a.Paint("33", "!") + " " + fault.Of(err).ID + " " + human.Clean(err.Error()) + ": aergo dd show"})
	}
	if s.Branches > 1 {
		lines = append(lines, []string{"  branches", human.Plural(s.Branches, "branch") + ": aergo branch"})
	}
	lines = append(lines, []string{"  size", fmt.Sprintf("%s: blocks %s, states %s, working trees %s", human.Size(s.Size.Blocks+s.Size.States+s.Size.Trees), human.Size(s.Size.Blocks), human.Size(s.Size.States), human.Size(s.Size.Trees))})
	if s.Elsewhere != nil {
		lines = append(lines, []string{"  store", storeText(s.Elsewhere, storeProblems)})
	}
	lines = append(lines, problemLines(a, problems)...)
	if s.Shallow != nil {
		lines = append(lines, []string{"  shallow", shallowText(s.Shallow, archives)})
	}
	for _, archive := range archives {
		lines = append(lines, []string{"  archive", archive.Place})
	}
	for _, row := range s.Erasing {
		lines = append(lines, []string{"  to erase", human.Clean(row.Text()) + " is not erased until a call changes or deletes the row on each branch"})
	}
	if !s.Merging.IsZero() {
		way := " by cell, with open conflicts"
		if s.MergingEdits {
			way = ", not completed yet"
		}
		lines = append(lines, []string{"  merging", "block " + s.Merging.Short() + way + "; calls are possible meanwhile"})
	}
	if s.Together != nil {
		lines = append(lines, []string{"  final", togetherText(a, s)}, []string{"  sitting", seatsText(a, s.Together)})
		lines = append(lines, conductLines(a, s.Together)...)
	}
	if s.Branch.Protection != nil {
		text := a.protection(s.Branch)
		if together, err := validatorset.Active(r.Ledger(), s.Branch.ID); err != nil {
			return err
		} else if together && len(s.Branch.Protection.Council) == 0 {
			text += " after the handover, which is pending"
		}
		lines = append(lines, []string{"  protected", text})
	} else if s.Branch.Policy != "" {
		lines = append(lines, []string{"  merges", s.Branch.Policy + " by default"})
	}
	if careful {
		lines = append(lines, []string{"  careful", "every merge in this replica is a careful one: aergo config " + carefulSetting})
	}
	if s.Branch.Scratch {
		lines = append(lines, []string{"  scratch", "calls on this branch can never be merged or published"})
	}
	a.Columns(lines)
	for _, n := range next {
		a.Next("%s", n)
	}
	return nil
}

// seatsText names the validators of the next block. Elections and faults make them differ from those that the directory lists.
func seatsText(a *app, t *repo.ValidatorStatus) string {
	text := a.merges().Approvers(t.Members)
	if len(t.Waiting) > 0 {
		text += " · waiting: " + a.WhoAll(t.Waiting)
	}
	return text
}

// togetherText says how the producers of the current branch agree.
func togetherText(a *app, s repo.Status) string {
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
func conductLines(a *app, t *repo.ValidatorStatus) (lines [][]string) {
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
		name := s.Contracts[0].Name
		next = append(next, "aergo contract show "+name+" · aergo call "+name+".ACTION name=value… · aergo log")
	}
	return next
}
