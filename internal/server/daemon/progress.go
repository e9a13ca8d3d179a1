package daemon

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/notify"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/sync"
)

// This file finds the peers that cannot keep up, including this one.

const (
	// progressEvery is how often a server looks at its links.
	progressEvery = time.Second
	// lagTimeout is how long a peer may be behind before that is reported. Gossip notices a dead server sooner.
	lagTimeout = 20 * time.Second
)

// progress is what a server has seen of a link.
type progress struct {
	wasDown  bool
	wasKnown bool      // see Follower.readerAt
	inStep   time.Time // when the peer last had all that it should have
	awaited  uint64    // the number of main's head in this replica at that time
}

// watchProgress follows the progress of the links until ctx ends. It signals when one goes down or comes back, because the server then
// needs other neighbours.
func (f *Follower) watchProgress(ctx context.Context, changed chan<- struct{}) {
	for notify.Sleep(ctx, progressEvery) {
		f.wakeForNewReaders()
		main, err := f.repo.Ledger().Branch(string(branch.Main))
		if err != nil { // a replica of other branches has no main, and the health check reports damage
			main = ledger.Branch{}
		}
		if f.noteProgress(main) {
			select {
			case changed <- struct{}{}:
			default:
			}
		}
	}
}

// wakeForNewReaders lets the links send what has waited until their members have shown who they are.
func (f *Follower) wakeForNewReaders() {
	for _, l := range f.followed() {
		if !l.member {
			continue
		}
		_, isKnown := f.readerAt(l.wantedRemote)
		f.mu.Lock()
		if isKnown && !l.progress.wasKnown {
			l.Wake()
		}
		l.progress.wasKnown = isKnown
		f.mu.Unlock()
	}
}

// noteProgress compares the links with main. It reports whether one has gone down or come back.
func (f *Follower) noteProgress(main ledger.Branch) (hasChanged bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	now := time.Now()
	needsLink, hasLink := false, false
	for _, l := range f.links {
		state, isDown := l.State(), l.isDown()
		hasChanged = hasChanged || isDown != l.progress.wasDown
		l.progress.wasDown = isDown

		there, showsMain := state.There.Head(main.ID)
		if lacksLedger(state) || state.Connected && (!showsMain || there.Number >= l.progress.awaited) {
			l.progress.inStep, l.progress.awaited = now, main.Number
		}
		if l.member && !lacksLedger(state) {
			needsLink = true
			hasLink = hasLink || state.Connected && (state.Problem == nil || there.Number <= main.Number)
		}
	}
	if hasLink || !needsLink {
		f.keptUp = now
	}
	return hasChanged
}

// lacksLedger reports whether the other side of a link denies that it has the ledger. Members of one gossip may serve different ledgers.
func lacksLedger(state sync.LinkState) bool {
	return !state.Connected && fault.Is(state.Problem, fault.PermissionDenied)
}

// cannotKeepUp returns an error if other servers of the ledger are alive, and this replica has long got new blocks from none of them.
// The caller holds mu.
func (f *Follower) cannotKeepUp() error {
	if f.keptUp.IsZero() || time.Since(f.keptUp) < lagTimeout {
		return nil
	}
	var cause error
	for _, address := range slices.Sorted(maps.Keys(f.links)) {
		if l := f.links[address]; l.member && !lacksLedger(l.State()) {
			cause = cmp.Or(cause, l.State().Problem)
		}
	}
	cause = cmp.Or(cause, errors.New("no first fetch has ended yet"))
	return fault.New(fault.Unreachable, "To see each of them: aergo sync", "this server gets no new blocks from its peers: %w", cause)
}

// A LaggingPeer is a member of the gossip that is alive, and has long lacked blocks of main or not answered.
type LaggingPeer struct {
	Name  string    `json:"name"`
	Since time.Time `json:"since"`
}

// Lagging returns the neighbours that do not keep up with this server. f may be nil.
func (f *Follower) Lagging() (list []LaggingPeer) {
	for _, l := range f.followed() {
		f.mu.Lock()
		since := l.progress.inStep
		f.mu.Unlock()
		if l.member && time.Since(since) >= lagTimeout {
			list = append(list, LaggingPeer{l.Name, since})
		}
	}
	return list
}
