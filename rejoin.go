package aergo

import (
	"context"
	"crypto/rand"
	"errors"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/txlock"
	"github.com/aergo-git/aergo-git/internal/client"
	"github.com/aergo-git/aergo-git/internal/client/rejoin"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sync"
)

// Rejoined is the result of [Rejoin]. It is also valid beside an error.
type Rejoined struct {
	Resent int      // writes and merges that the host had lost, and has again
	Lost   []string // descriptions of the changes that could not be repeated
	Notes  []string // lines for a person, such as the name of a branch that the host lacks
}

// Rejoin lets a clone follow a host (aergo serve --root) that was restored from a backup, and has continued without blocks that the
// clone has. Until then [DB.Sync] fails, and its [Hint] names Rejoin.
//
// A host that was not restored must not go back, so confirm gets a description of the loss first. It must not call the DB. If it is nil or
// returns false, Rejoin fails, and the clone keeps its history. It is not called if the host can take back all that it lacks.
//
// Rejoin signs the lost changes of rights again if the key is an admin's, drops the lost blocks, and sends their writes again, whoever
// has signed them. If these conflict with newer ones, they stay on a new branch, and Rejoin fails with [ErrConflict] until that is
// merged or deleted. The clone follows the host all the same. Writes that were waiting go with the next Sync.
//
// Rejoin is no method of DB, so that only the programs that call it link its code.
func Rejoin(ctx context.Context, db *DB, confirm func(plan string) bool) (Rejoined, error) {
	end, err := db.beginWrite(ctx)
	if err != nil {
		return Rejoined{}, err
	}
	defer end()
	ctx, endTask := txlock.BeginTask(ctx)
	defer endTask()

	address, place, err := db.placeOnHost()
	if err != nil {
		return Rejoined{}, err
	}
	send, disconnect := hosting.DialWith(address, db.options.HTTPClient)
	defer disconnect()
	l := db.repo.Ledger()
	host := &hosting.Client{Send: send, Key: db.Key(), Known: &hosting.Known{URL: address.URL}, Now: l.Now()}
	rand.Read(host.Seed[:])

	clone := &rejoin.Clone{
		Repository: db.repo, Remote: db.remote, Options: db.fetchOptions(),
		Address: db.remote.Address.String(), Place: host.Locate(ctx, place, l.ID()),
	}
	notes := &rejoinNotes{ledger: l}
	plan, err := rejoin.Prepare(ctx, host, clone, notes)
	if err != nil {
		return Rejoined{Notes: notes.lines}, err
	}
	mayRun := !plan.NeedsConfirmation() || confirm != nil && confirm(plan.Text())
	if !mayRun {
		return Rejoined{Notes: notes.lines}, fault.New(fault.Declined, "Ask the operator whether the host was restored from a backup.",
			"the clone keeps its history, because the plan was not confirmed")
	}

	report, err := plan.Run(ctx)
	result := Rejoined{Resent: report.Resent, Lost: report.Lost, Notes: notes.lines}
	return result, errors.Join(err, report.Denial, report.LostError(), host.SkippedError())
}

// placeOnHost splits the remote into the address of its host and OWNER/NAME.
func (s *shared) placeOnHost() (host sync.Address, place string, err error) {
	if s.remote == nil {
		return host, "", s.noRemote
	}
	isHosted, err := s.repo.Ledger().Hosted()
	if err != nil {
		return host, "", err
	}
	host, place, isOnHost := client.PlaceOnHost(s.remote.Address)
	if !isHosted || !isOnHost {
		return host, "", fault.New(fault.NotHosted, "For other servers, see: "+client.RestoreGuide, "the remote is no host that makes the blocks of this ledger")
	}
	return host, place, nil
}

// rejoinNotes collects the progress of Rejoin.
type rejoinNotes struct {
	ledger *ledger.Ledger
	lines  []string
}

func (n *rejoinNotes) Tell(_ rejoin.Kind, line string) {
	n.lines = append(n.lines, strings.TrimSpace(line))
}

func (n *rejoinNotes) Fetched(did repo.Fetched) {
	if did.GivenBack == nil {
		return
	}
	refusals := did.GivenBack.Err
	for _, b := range did.GivenBack.Branches {
		refusals = errors.Join(refusals, b.Err)
	}
	if refusals != nil {
		n.lines = append(n.lines, "The host has not taken back all blocks that it lacks: "+refusals.Error())
	}
}

func (n *rejoinNotes) Who(account objectstore.Account) string { return n.ledger.Called(account) }
