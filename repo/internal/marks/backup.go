package marks

import (
	"bytes"
	"errors"

	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore"
)

// refBackup, with the id of a branch, is the ref of its Backup.
const refBackup = "backup/"

// Backup marks a head statement that was signed only for a backup. It is void once the branch has a later statement.
type Backup struct {
	// Statement is the id of the marked statement.
	Statement objectstore.Hash `cbor:"1,keyasint"`
	// Shared and SharedSeal are the last statement that was signed for others. They are empty if there was none.
	Shared     []byte `cbor:"2,keyasint,omitempty"`
	SharedSeal []byte `cbor:"3,keyasint,omitempty"`
}

// BackupOf returns the mark of a branch, or nil.
func BackupOf(store *objectstore.DB, branch objectstore.Hash) (*Backup, error) {
	data, err := store.Ref(refBackup + branch.String())
	if errors.Is(err, objectstore.ErrNotFound) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	mark := &Backup{}
	return mark, wire.Unmarshal(data, mark)
}

// SetBackup replaces the mark of a branch. A nil mark removes it.
func SetBackup(b objectstore.Batch, store *objectstore.DB, branch objectstore.Hash, mark *Backup) error {
	name := refBackup + branch.String()
	old, err := store.Ref(name)
	if err != nil && !errors.Is(err, objectstore.ErrNotFound) {
		return err
	}

	var data []byte
	if mark != nil {
		if data, err = wire.Marshal(mark); err != nil {
			return err
		}
	}
	if bytes.Equal(old, data) {
		return nil
	}
	return b.SetRef(name, old, data)
}
