package hostapi

import (
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sync"
)

// giveBack takes directory blocks that the host has signed and lost. The caller may have joined in these very blocks, so the file itself
// must show that they are a member. The response does not tell why nothing was taken.
func (c caller) giveBack(data []byte) (isTaken bool, err error) {
	if c.key == nil || c.host.Key == nil {
		return false, nil
	}
	file, state, err := verifyDirectoryFile(data)
	if err != nil {
		return false, fault.New(fault.InvalidRequest, "", "the directory is not valid: %v", err)
	}
	isMember, err := hosting.IsMemberKey(state, c.key)
	if err != nil || !isMember || state.Block().Producer != keys.Account(c.host.Key) {
		return false, err
	}

	place, err := c.host.ProducedAt(state.Ledger())
	if err != nil || place == "" {
		return false, err
	}
	head, err := c.host.DirectoryHead(place) // a former member must not make the host open the ledger, or take its write lease
	if err != nil || !continues(file, head) {
		return false, err
	}

	err = c.host.Write(place, func(n repo.Node) (err error) {
		isTaken, err = n.TakeBackDirectory(c.ctx, file.Directory)
		return err
	})
	if errors.Is(err, sync.Denied()) { // the ledger was deleted
		return false, nil
	}
	return isTaken, err
}

// continues reports whether a file has a directory block, and others after it.
func continues(file dd.File, block objectstore.Hash) bool {
	return slices.ContainsFunc(file.Directory[:len(file.Directory)-1], func(b dd.SealedBlock) bool {
		return objectstore.Sum(objectstore.KindDirectoryBlock, b.Data) == block
	})
}

func verifyDirectoryFile(data []byte) (dd.File, dd.State, error) {
	file, err := dd.DecodeDirectoryFile(data)
	if err != nil {
		return file, dd.State{}, err
	}
	state, err := dd.DirectoryOf(file.Genesis, file.Directory, nil)
	return file, state, err
}
