package daemon

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/metadir"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// ready returns the reason why a write cannot succeed on this server now, or nil.
func (s *server) ready(what service) error {
	if s.ending.Err() != nil {
		return errors.New("the server is ending")
	}
	if err := objectstore.CheckRoom(metadir.Path(s.dir, "")); err != nil {
		return err
	}
	return what.ready(s)
}

func (s *server) disk() (vfs.DiskUsage, error) {
	return vfs.Default.GetDiskUsage(metadir.Path(s.dir, ""))
}

func (m hostService) ready(*server) error { return m.Ready() }

// ready checks that this server can make the next block of main, alone or with a quorum, or can forward a call.
func (o ledgerService) ready(s *server) error {
	if err := cmp.Or(writable(o.Repository), o.Node(nil).CannotSign(o.signers()...)); err != nil {
		return err
	}
	main, err := o.Ledger().Record(string(branch.Main))
	if err != nil {
		return err
	}
	switch q, err := o.quorum(main.ID); {
	case err != nil:
		return err
	case q != nil && q.voting < q.needed:
		return fmt.Errorf("%d of the %d validators of main vote, and a block needs %d", q.voting, q.members, q.needed)
	case q != nil:
		return nil
	}
	if l := o.gatewayLedger(s); !l.ProducesMain(o.key) && !l.ProducesMain(o.hooks.Key) && !l.Connected() {
		return errors.New("this server does not produce main, and is not connected to a server that takes its calls")
	}
	return nil
}

// writable checks the disk and the bucket of a repository.
func writable(r *repo.Repository) error {
	store := r.Ledger().Store()
	if store.Stuck() {
		return errStuck
	}
	if err := store.WriteFailure(); err != nil {
		return err
	}
	return store.Writable()
}

// signers returns the account of the server's key, if that signs for one.
func (o ledgerService) signers() []objectstore.Account {
	if account, err := o.Ledger().AccountFor(o.key); err == nil {
		return []objectstore.Account{account}
	}
	return nil
}

// quorum counts the validators of a branch.
type quorum struct{ members, voting, needed int }

// quorum returns nil unless this server is a validator of the branch, or a standby. Consensus notices a dead validator only while there are
// calls, so a member must also answer the probes of the transport.
func (o ledgerService) quorum(id branch.ID) (*quorum, error) {
	set, err := o.Node(nil).ValidatorStatus(id)
	if set == nil || err != nil {
		return nil, err
	}
	machine, err := o.Ledger().AccountFor(o.hooks.Key)
	own := append(o.signers(), machine)
	isOwn := func(a objectstore.Account) bool { return slices.Contains(own, a) }
	if err != nil || set.Quorum == 0 || !slices.ContainsFunc(slices.Concat(set.Members, set.Waiting), isOwn) {
		return nil, err
	}
	q := &quorum{members: len(set.Members), needed: set.Quorum}
	for _, member := range set.Members {
		if (isOwn(member) || o.answering.has(member)) && !slices.Contains(set.Silent, member) && !slices.Contains(set.Mute, member) {
			q.voting++
		}
	}
	return q, nil
}
