package cli

import (
	"crypto"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/tracking"
	"github.com/aergo-git/aergo-git/internal/cli/flags"
	"github.com/aergo-git/aergo-git/internal/client"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/objectstore/bucket"
	"github.com/aergo-git/aergo-git/repo"
)

// initPrivate makes a private branch of the ledger that --origin names.
func initPrivate(a *app, c *ucli.Context, dir string, key crypto.Signer, o repo.Options) (r *repo.Repository, taken *repo.Copied, err error) {
	origin := c.String("origin")
	if strings.HasPrefix(origin, "http://") || strings.HasPrefix(origin, "https://") {
		return nil, nil, fault.New(fault.InvalidFlagValue, "Clone the ledger first: aergo clone "+human.ShellWord(origin)+" DIR. Then: aergo init NAME --origin DIR",
			"--origin takes the folder of a ledger, not the address of a server")
	}

	from := parseFrom(a.path(origin))
	from.Final = c.Bool("final")
	if h, err := flags.Ledger(c); err != nil {
		return nil, nil, err
	} else if !h.IsZero() {
		from.Ledger = &h
	}
	var did repo.Copied
	err = a.fromOrigin(from, key, func(from repo.From) (err error) {
		r, did, err = repo.InitPrivate(a.ctx, dir, key, from, o)
		return err
	})
	if err != nil {
		return nil, nil, err
	}
	a.repo = r
	if from.Path, err = filepath.Abs(from.Path); err == nil {
		err = client.SetRemotes(a.repo, []tracking.Remote{{Name: tracking.Origin, Address: from.Path}})
	}
	return r, &did, err
}

// fromOrigin calls do with an origin that can be opened, and shows the progress.
func (a *app) fromOrigin(from repo.From, key crypto.Signer, do func(repo.From) error) error {
	bar := a.Progress("blocks", -1)
	defer bar.End()
	from.Progress = bar.Set
	path, done, err := a.standIn(from.Path, key)
	if err != nil {
		return err
	}
	defer done()
	from.Path = path
	return do(from)
}

// originToPull reports whether a pull in a private branch is from its origin, and not from another replica of the private branch.
func (a *app) originToPull(given string) (from repo.From, isOrigin bool, err error) {
	r, err := a.open()
	if err != nil || len(r.Ledger().Origins()) == 0 {
		return from, false, err
	}
	source, err := a.remoteOr(given)
	if err != nil || takesPushes(source) {
		return from, false, err
	}
	from = parseFrom(a.path(source))
	from.Ledger = &r.Ledger().Origins()[0]

	key, err := a.key()
	if err != nil {
		return from, false, err
	}
	path, done, err := a.standIn(from.Path, key)
	if err != nil {
		return from, false, err
	}
	defer done()
	id, err := repo.LedgerIn(path, repo.Options{Bucket: bucket.Open})
	return from, id != r.Ledger().ID(), err
}

// pullOrigin brings the changes of its origin into a private branch.
func pullOrigin(a *app, c *ucli.Context, from repo.From) error {
	isTeams, err := a.repo.Ledger().IsTeams()
	if err != nil {
		return err
	}
	if isTeams {
		return mergeOrigin(a, c, from)
	}
	noMerge(a)
	return renewFromOrigin(a, from)
}

// mergeOrigin merges the changes of the origin into main.
func mergeOrigin(a *app, c *ucli.Context, from repo.From) error {
	key, err := a.key()
	if err != nil {
		return err
	}
	var did repo.Tracked
	err = a.fromOrigin(from, key, func(from repo.From) (err error) {
		did, err = a.repo.TrackOrigin(a.ctx, key, from, repo.Options{Bucket: bucket.Open})
		return err
	})
	if err != nil {
		return err
	}
	if len(did.Skipped) == 0 {
		return mergeTracked(a, c, did)
	}
	if !a.JSON { // also with --quiet, because the pull is incomplete
		fmt.Fprintf(a.Err, "These contracts are not the team's, so their changes in the origin are not pulled: %s.\n", strings.Join(did.Skipped, ", "))
	}
	return a.extended(func() (any, error) { return partlyPulled{did.Skipped}, mergeTracked(a, c, did) })
}

// partlyPulled has the field that the record of a pull gets if it has left out contracts of the origin.
type partlyPulled struct {
	Contracts []string `json:"skipped_contracts"`
}

// mergeTracked merges the branch that has the changes of the origin into main.
func mergeTracked(a *app, c *ucli.Context, did repo.Tracked) error {
	if did.Branch == "" {
		a.Say("main has the changes of the origin up to its block %s (number %d).", did.Block.Short(), did.Number)
		return a.document(jsonview.FetchedOf(a.repo.Ledger().ID(), repo.Fetched{}))
	}
	a.Say("Branch %s has the tables of the origin at its block %s (number %d).", did.Branch, did.Block.Short(), did.Number)
	return a.mergeFrom(flags.View(c, a.repo), did.Branch, repo.MergeOptions{Into: string(branch.Main), NoFF: true})
}

// renewFromOrigin rebases a private branch onto the newest block of its origin.
func renewFromOrigin(a *app, from repo.From) error {
	if a.forwarded != nil {
		return fault.New(fault.LedgerLocked, "A private branch is a separate ledger forked from another one. Stop aergo serve, and run this command again.", "a private branch cannot be created again while aergo serve has it open")
	}
	key, err := a.key()
	if err != nil {
		return err
	}
	dir := a.repo.Dir()
	if err := a.close(); err != nil {
		return err
	}
	var did repo.Copied
	err = a.fromOrigin(from, key, func(from repo.From) (err error) {
		a.repo, did, err = repo.Renew(a.ctx, dir, key, from, repo.Options{Bucket: bucket.Open})
		return err
	})
	if err != nil {
		return err
	}
	if err := a.answered(did.Answers, false); err != nil && !fault.Is(err, fault.BatchPartlyRefused) {
		return err
	}
	if slices.ContainsFunc(did.Answers, func(s repo.Answer) bool { return repo.MeaningChanged(s.Err) }) {
		a.status = 1
	}
	a.Done("The private branch begins at block %s (number %d) of its origin now.  id %s", did.Block.Short(), did.Number, jsonview.ID(a.repo.Ledger().ID()))
	a.Say("  The previous private branch is in .aergo/before until the next aergo pull.")
	return nil
}

// sayTaken prints from which origin a private branch was made, and what was verified.
func sayTaken(a *app, t repo.Copied, name string, known bool) {
	v := t.Verification
	executed := human.Plural(v.Transactions, "transaction")
	if t.Executed {
		executed = human.Plural(v.Executed, "transaction") + " re-executed"
	}
	a.Done("Private branch %s of ledger %s, from block %s (number %d).  id %s", name, t.Ledger.Short(), t.Block.Short(), t.Number, jsonview.ID(a.repo.Ledger().ID()))
	a.Say("  verified: %s, %s, %s", human.Plural(v.Blocks, "block"), human.Plural(v.Signatures, "signature"), executed)
	if !t.Public {
		a.Say("  The origin is private. You can read it because your key has a role there; anybody who gets this private branch can read the origin's data.")
	}
	if a.notExecuted(v); !t.Executed && v.Incomplete() == nil {
		a.Say("  The origin's history is long, so only its states and signatures were verified. To execute all transactions again: aergo verify --full")
	}
	if !known {
		a.Say("  Ask somebody you trust for the id of the origin's ledger. It must be %s", jsonview.ID(t.Ledger))
	}
}

// parseFrom parses PATH[:REV]. Both parts may contain colons, so PATH is the longest beginning that is a folder.
func parseFrom(text string) repo.From {
	for end := len(text); end > 0; end = strings.LastIndexByte(text[:end], ':') {
		if info, err := os.Stat(text[:end]); err == nil && info.IsDir() {
			return repo.From{Path: text[:end], Revision: strings.TrimPrefix(text[end:], ":")}
		}
	}
	return repo.From{Path: text}
}
