package remote

import (
	"slices"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/flags"
	"github.com/aergo-git/aergo-git/internal/cli/shared/merging"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/objectstore/bucket"
	"github.com/aergo-git/aergo-git/repo"
)

// originToPull reports whether a pull in a private branch is from its origin, and not from another replica of the private branch.
func originToPull(a *command.Context, given string) (from repo.From, isOrigin bool, err error) {
	r, err := a.Open()
	if err != nil || len(r.Ledger().Origins()) == 0 {
		return from, false, err
	}
	source, err := places.RemoteOr(a, given)
	if err != nil || command.TakesPushes(source) {
		return from, false, err
	}
	from = places.ParseFrom(a.Path(source))
	from.Ledger = &r.Ledger().Origins()[0]

	key, err := a.Key()
	if err != nil {
		return from, false, err
	}
	path, done, err := places.StandIn(a, from.Path, key)
	if err != nil {
		return from, false, err
	}
	defer done()
	id, err := repo.LedgerIn(path, repo.Options{Bucket: bucket.Open})
	return from, id != r.Ledger().ID(), err
}

// pullOrigin brings the changes of its origin into a private branch.
func pullOrigin(a *command.Context, c *ucli.Context, from repo.From) error {
	renews, err := a.Repo.PullsByRenewing()
	if err != nil {
		return err
	}
	if !renews {
		return mergeOrigin(a, c, from)
	}
	noMerge(a)
	return renewFromOrigin(a, from)
}

// mergeOrigin merges the changes of the origin into main.
func mergeOrigin(a *command.Context, c *ucli.Context, from repo.From) error {
	key, err := a.Key()
	if err != nil {
		return err
	}
	var did repo.Tracked
	err = places.FromOrigin(a, from, key, func(from repo.From) (err error) {
		did, err = a.Repo.TrackOrigin(a.Ctx, key, from, repo.Options{Bucket: bucket.Open})
		return err
	})
	if err != nil {
		return err
	}
	if len(did.Skipped) == 0 {
		return mergeTracked(a, c, did)
	}
	a.LeftUndone("These contracts are not the team's, so their changes in the origin are not pulled: %s.", strings.Join(did.Skipped, ", "))
	return a.Extended(func() (any, error) { return partlyPulled{did.Skipped}, mergeTracked(a, c, did) })
}

// partlyPulled has the field that the record of a pull gets if it has left out contracts of the origin.
type partlyPulled struct {
	Contracts []string `json:"skipped_contracts"`
}

// mergeTracked merges the branch that has the changes of the origin into main.
func mergeTracked(a *command.Context, c *ucli.Context, did repo.Tracked) error {
	if did.Branch == "" {
		a.Say("main has the changes of the team's tables in the origin up to its block %s (number %d).", did.Block.Short(), did.Number)
		return a.Document(jsonview.FetchedOf(a.Repo.Ledger().ID(), repo.Fetched{}))
	}
	a.Say("Branch %s has the tables of the origin at its block %s (number %d).", did.Branch, did.Block.Short(), did.Number)
	return merging.MergeFrom(a, flags.View(c, a.Repo), did.Branch, repo.MergeOptions{Into: string(branch.Main), NoFF: true})
}

// renewFromOrigin rebases a private branch onto the newest block of its origin.
func renewFromOrigin(a *command.Context, from repo.From) error {
	if a.Forwarded != nil {
		return fault.New(fault.LedgerLocked, "A private branch is a separate ledger forked from another one. Stop aergo serve, and run this command again.", "a private branch cannot be created again while aergo serve has it open")
	}
	key, err := a.Key()
	if err != nil {
		return err
	}
	dir := a.Repo.Dir()
	if err := a.Close(); err != nil {
		return err
	}
	var did repo.Copied
	err = places.FromOrigin(a, from, key, func(from repo.From) (err error) {
		a.Repo, did, err = repo.Renew(a.Ctx, dir, key, from, repo.Options{Bucket: bucket.Open})
		return err
	})
	if err != nil {
		return err
	}
	if err := merging.Answered(a, did.Answers, false); err != nil && !fault.Is(err, fault.BatchPartlyRefused) {
		return err
	}
	if slices.ContainsFunc(did.Answers, func(s repo.Answer) bool { return repo.MeaningChanged(s.Err) }) {
		a.Status = 1
	}
	a.Done("The private branch begins at block %s (number %d) of its origin now.  id %s", did.Block.Short(), did.Number, jsonview.ID(a.Repo.Ledger().ID()))
	a.Say("  The previous private branch is in .aergo/before until the next aergo pull.")
	return nil
}
