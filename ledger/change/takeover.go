package change

import (
	"slices"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
)

// DirectoryProducer returns the change that makes an account the producer of the directory, with these stand-bys. after is the
// directory block after which the producer continues; "" means the newest.
func DirectoryProducer(r *ledger.Ledger, producer objectstore.Account, standbys []objectstore.Account, after string) (dd.SetProducer, error) {
	c := dd.SetProducer{Account: producer, Standbys: standbys}
	if producer == "" {
		return c, fault.New(fault.InvalidValue, "To replace the validators with one producer: aergo dd producer WHO", "validators make the directory, so it has no producer and no standbys")
	}
	if after != "" {
		b, err := r.DirectoryBlock(after)
		c.After = b.ID
		return c, err
	}
	s, err := r.DD().Head()
	if err != nil || s.Producer() != producer {
		return c, err
	}
	now, err := s.Standbys()
	if !slices.Equal(now, standbys) { // the present producer begins a new term
		c.After = s.Block().ID
	}
	return c, err
}

// DirectoryValidators returns the change that lets a validator set make the directory. Each validator must be a peer with an
// address, because validators that cannot reach each other could not even add one.
func DirectoryValidators(r *ledger.Ledger, validators []objectstore.Account) (dd.SetValidators, error) {
	c := dd.SetValidators{Validators: slices.Sorted(slices.Values(validators))}
	peers, err := r.Peers()
	if err != nil {
		return c, err
	}
	for _, a := range validators {
		if !slices.ContainsFunc(peers, func(p dd.Peer) bool { return p.Account == a && len(p.Addresses) > 0 }) {
			return c, fault.New(fault.NoSuchEntry, "aergo peers add NAME WHO https://HOST:PORT/PATH", "the directory has no address for %s, so the other validators could not reach it", r.Called(a))
		}
	}
	return c, nil
}

// TakeOver returns the changes with which a stand-by becomes the producer of a branch, in order. If
// the same producer made the directory, and the account is a stand-by there too, the first change takes
// over the directory. For epoch and lost, see Epoch.
func TakeOver(r *ledger.Ledger, name string, by objectstore.Account) (list []dd.Change, epoch dd.BeginEpoch, lost string, err error) {
	if epoch, lost, err = Epoch(r, name, by, ""); err != nil {
		return nil, epoch, "", err
	}
	s, err := r.DD().Head()
	if err != nil {
		return nil, epoch, "", err
	}
	known, _, err := s.Branch(epoch.Branch)
	if err != nil {
		return nil, epoch, "", err
	}
	standbys, err := s.Standbys()
	if s.Producer() == known.Producer && slices.Contains(standbys, by) {
		list = append(list, dd.TakeDirectory{})
	}
	return append(list, epoch), epoch, lost, err
}
