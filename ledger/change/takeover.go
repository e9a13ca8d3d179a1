package change

import (
	"slices"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
)

// DirectoryProducer returns the change that makes an account the producer of the directory, with these stand-bys. after is the
// directory block after which the producer continues; "" means the newest.
func DirectoryProducer(r *ledger.Ledger, producer objectstore.Account, standbys []objectstore.Account, after string) (dd.SetProducer, error) {
	c := dd.SetProducer{Account: producer, Standbys: standbys}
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
