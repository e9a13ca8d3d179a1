package remote

import (
	"fmt"
	"slices"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/health"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/flags"
	"github.com/aergo-git/aergo-git/internal/cli/render"
	"github.com/aergo-git/aergo-git/internal/cli/shared/contents"
	"github.com/aergo-git/aergo-git/internal/cli/shared/hosts"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
	"github.com/aergo-git/aergo-git/internal/cli/shared/rights"
	"github.com/aergo-git/aergo-git/internal/cli/shared/sending"
	"github.com/aergo-git/aergo-git/internal/client"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

// sayShallow says what a shallow copy lacks.
func sayShallow(a *command.Context) error {
	s, err := a.Repo.Ledger().Shallow()
	if err != nil || s == nil {
		return err
	}
	archives, err := a.Repo.Ledger().History().Archives()
	a.Say("  %s", sending.ShallowText(s, archives))
	for _, archive := range archives {
		a.Say("  Archive: %s", archive.Place)
	}
	return err
}

func pruneFlag() ucli.Flag {
	return &ucli.BoolFlag{Name: "prune", Aliases: []string{"p"}, Usage: "delete the branches that SOURCE no longer has"}
}

// fetched fetches and prints the branches that moved. If one could not move, it sets the exit
// status. then, unless it is nil, may go on with the source before that.
func fetched(a *command.Context, c *ucli.Context, then func(repo.Source, repo.FetchOptions, *repo.Fetched) error) (did repo.Fetched, err error) {
	r, err := a.Open()
	if err != nil {
		return did, err
	}
	o, err := flags.FetchOptions(c)
	if err != nil {
		return did, err
	}
	key, err := a.Reader()
	if err != nil {
		return did, err
	}
	conn, err := connect(a, c.Args().First(), key)
	if err != nil {
		return did, err
	}
	from := conn.Source
	defer from.Close()
	o.Remote, o.Prune = conn.remote(), c.Bool("prune")
	o.GiveBack = conn.isOrigin
	defer hosts.NoteLocation(a, from, conn.address)
	bar := fetchProgress(a, &o)
	var filesEnd func()
	o.FileProgress, filesEnd = contents.FilesComing(a)
	defer filesEnd()
	did, err = client.Fetch(a.Ctx, r, from, o)
	if bar.End(); err == nil && then != nil {
		err = then(from, o, &did)
	}
	sayFetched(a, did)
	places.SayRefusedInGit(a, from)
	failRefused(a, did)
	if err == nil && did.Blocks > 0 && !a.JSON && !a.Sends() {
		err = sayRan(a, r)
	}
	if err == nil {
		err = sending.MergeOutdatedWork(a)
	}
	if err == nil {
		sending.SayStranded(a, places.KeptIn(r))
	}
	if err == nil && o.GiveBack {
		hosts.RecoverHost(a, did)
	}
	return did, err
}

// fetchProgress shows the progress of a fetch. A terminal also gets the megabytes, because a single block can take seconds.
func fetchProgress(a *command.Context, o *repo.FetchOptions) *render.ProgressBar {
	bar := a.Progress("blocks", -1)
	o.Progress = func(_ string, done, total int) { bar.Set(done, total) }

	var shown [2]int64
	o.DataProgress = func(received, checked int64) {
		if now := [2]int64{received >> 20, checked >> 20}; now != shown {
			shown = now
			bar.SetDetail(fmt.Sprintf("%d MB received, %d MB of rows checked", now[0], now[1]))
		}
	}
	return bar
}

// failRefused sets the exit status if a branch could not move, and reports whether that is so. sayFetched prints the reasons.
func failRefused(a *command.Context, did repo.Fetched) bool {
	err := did.Err()
	if err != nil {
		a.Status = fault.ExitStatus(err)
	}
	return err != nil
}

// sayRan prints the results of the user's waiting requests that have run, and deletes these requests.
func sayRan(a *command.Context, r *repo.Repository) error {
	kept, err := request.Kept(r.Ledger())
	if len(kept) == 0 || err != nil {
		return err
	}
	for _, st := range kept {
		if !st.Ran() || !a.SignsFor(st.Account) || st.Request.Kind == request.Approval {
			continue
		}
		isOvertaken, err := request.Overtaken(r.Ledger(), st)
		if err != nil {
			return err
		}
		if isOvertaken {
			a.SayNote("  %s has met a newer write, and stays in this clone. To merge it: aergo push", human.Clean(st.Text(a.Who)))
			continue
		}

		answers := []repo.Answer{{Waiting: true}}
		if err := r.Node(nil).AwaitForwarded(a.Ctx, []request.Request{st.Request}, answers); err != nil {
			return err
		}
		places.Answer(a, answers[0], false)
		if err := r.Drop(st.ID); err != nil {
			return err
		}
	}
	return nil
}

// sayNoBlocks prints the result of a fetch that brought no blocks. sayFetched has already printed the requests.
func sayNoBlocks(a *command.Context, did repo.Fetched) {
	switch {
	case did.Directory.Block != did.Directory.Before:
		a.Done("No new blocks. The directory has changed: aergo dd log")
	case slices.ContainsFunc(did.Branches, func(b repo.FetchedBranch) bool { return b.Head != b.Before }): // a head moved to a known block
	case did.Requests+did.Files+len(did.Renamed)+len(did.Pruned)+len(did.Rejected) == 0 && did.Stale == nil:
		a.Done("Nothing new to fetch.")
	}
}

// sayFetched prints the branches that moved, and those that could not.
func sayFetched(a *command.Context, did repo.Fetched) {
	var lines [][]string
	for _, b := range did.Branches {
		arrived := b.Blocks - b.Known
		switch {
		case b.Refused != nil:
		case b.New:
			lines = append(lines, []string{"  " + human.Clean(b.Name), "new", b.Head.Short(), human.Plural(arrived, "block")})
		case b.Head != b.Before && arrived+did.Shallow == 0 && did.Blocks > 0: // its blocks may have come with another branch
			lines = append(lines, []string{"  " + human.Clean(b.Name), b.Before.Short(), b.Head.Short(), "moved"})
		case b.Head != b.Before && arrived+did.Shallow == 0:
			lines = append(lines, []string{"  " + human.Clean(b.Name), b.Before.Short(), b.Head.Short(), "moved to a block that this replica already had"})
		case b.Head != b.Before:
			lines = append(lines, []string{"  " + human.Clean(b.Name), b.Before.Short(), b.Head.Short(), human.Plural(arrived, "block")})
		}
	}
	for _, x := range did.Renamed {
		lines = append(lines, []string{"  " + x.Old, "renamed", x.New})
	}
	for _, name := range did.Pruned {
		lines = append(lines, []string{"  " + name, "deleted"})
	}
	a.Columns(lines)
	if len(did.Pruned) > 0 {
		a.SayNote("  A deleted branch may have had unmerged work. To find its last block: aergo reflog")
	}
	for _, name := range did.Kept {
		a.SayNote("  The source no longer has %s. It stays, because it is the current branch or has work that only this replica has.", name)
	}
	sending.NotExecuted(a, did.Report)
	if did.Directory.Fork != nil {
		a.Warn("! The record of rights has two histories, so a grant or a revocation may be lost. Tell an admin: aergo explain %s", fault.DirectoryFork)
	}
	if f := fault.Shown(did.Stale); f != nil { // also with --quiet and --json, as in WarnOfStore
		if what := human.WithoutPasswords(did.Stale.Error()); a.JSON {
			a.WriteJSON(a.Err, map[string]any{"problems": []health.Problem{{Task: "fetching", Code: f.ID, What: what, Next: f.Next}}})
		} else {
			fmt.Fprintf(a.Err, "! %s\n  %s\n", human.Clean(what), f.Next)
		}
	}
	if did.Files > 0 {
		a.Say("  %s", human.Plural(did.Files, "file"))
	}
	if did.NoFiles > 0 {
		a.Say("  The contents of %s are not in this replica. To get them: aergo fetch --files", human.Plural(did.NoFiles, "file"))
	}
	for _, b := range did.Branches {
		if b.Left != nil {
			rights.SayLeft(a, b)
		}
	}
	hosts.SayRejected(a, did)
	hosts.SayGivenBack(a, did)
	sayContributions(a, did)
	others := did.Requests - len(did.Contributions)
	if others > 0 && places.Hosted(a) {
		a.Say("  %s waiting on the host: aergo request", human.Plural(others, "request"))
	} else if others > 0 && places.IsDecidingOnly(a) {
		a.Say("  %s waiting for a decision: aergo request", human.Plural(others, "request"))
	} else if others > 0 {
		a.Say("  %s waiting for you to run: aergo submit", human.Plural(others, "request"))
	}
	for _, b := range did.Branches {
		if b.Refused == nil || a.JSON {
			continue
		}
		code, next := "", ""
		if f := fault.Shown(b.Refused); f != nil {
			code, next = f.ID+" ", f.Next
		}
		fmt.Fprintf(a.Err, "✗ %sbranch %s did not move: %s\n", code, human.Clean(b.Name), human.CleanLines(b.Refused.Error())) // also with --quiet
		if next != "" {
			a.Note("  %s", human.CleanLines(next))
		}
	}
}
