package validatorset

import (
	"errors"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/bft/lightclient"
	"github.com/aergo-git/aergo-git/internal/bft/quorum"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
)

// A link in another ledger follows a change of validators by the certificate of the last block of the former ones. Nobody can make that
// certificate again, so a replica that sees it keeps it for ever, as a complete lightclient.Handover.

func handoverPrefix(id branch.ID) string { return "handover/" + id.String() + "/" }

// refHandover returns names that are ordered like the block numbers.
func refHandover(id branch.ID, number uint64) string {
	return fmt.Sprintf("%s%016x", handoverPrefix(id), number)
}

// keepHandover stores the handover of a certificate's block, if other validators or keys may follow that block.
func keepHandover(l *ledger.Ledger, batch objectstore.Batch, id branch.ID, certificate []byte) error {
	x, err := quorum.DecodeCertificate(certificate)
	if err != nil {
		return err
	}
	b, err := l.History().Read(objectstore.Hash(x.Block))
	if err != nil || !b.Together(id) {
		return err
	}
	parent, err := l.History().Read(b.Parents[0])
	if err != nil {
		return err
	}
	if isLast, err := handsOver(l, b, parent); err != nil || !isLast {
		return err
	}

	name := refHandover(id, uint64(b.Number))
	if _, err := l.Store().Ref(name); !errors.Is(err, objectstore.ErrNotFound) {
		return err
	}
	data, err := lightclient.ProveHandover(l.DD(), b, parent, lightclient.Head{Epoch: x.Epoch, Round: x.Round, Seals: x.Sigs})
	if err != nil {
		return fmt.Errorf("proving the handover after block %s: %w", b.ID.Short(), err)
	}
	return batch.SetRef(name, nil, data)
}

// handsOver reports whether a block ends an epoch, and the next one has other members or another version of the directory. It is false
// where no handover can be proven: before a single producer, and in a directory of engine 1.
func handsOver(l *ledger.Ledger, b, parent branch.Block) (bool, error) {
	next, isActive, err := quorum.After(l.History().Read, b.Branch, b, b.Directory, l.DD().At, func() int64 { return b.Time })
	if err != nil || !isActive || next.Epoch == b.Epoch {
		return false, err
	}
	directory, err := l.DD().At(b.Directory)
	if err != nil || !directory.HasExcerpts() {
		return false, err
	}
	if b.Directory != parent.Directory {
		return true, nil
	}
	former, err := ForBlock(l, b)
	return !slices.Equal(former.Members, next.Members), err
}

// Handovers returns at most limit of the stored handovers of a branch, in order, from a block number on.
func Handovers(l *ledger.Ledger, id branch.ID, from uint64, limit int) (list [][]byte, err error) {
	first := refHandover(id, from)
	err = l.Store().Refs(handoverPrefix(id), func(name string, data []byte) error {
		if name >= first && len(list) < limit {
			list = append(list, data)
		}
		return nil
	})
	return list, err
}
