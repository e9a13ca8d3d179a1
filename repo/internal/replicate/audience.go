package replicate

import (
	"crypto"
	"errors"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/marks"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sync"
)

// Audience says for whom a head is signed. A backup needs signed heads, so that it can be checked. But other accounts
// get an unregistered branch as soon as its head is signed, which a backup must not cause.
type Audience int

// The audiences.
const (
	ForReaders Audience = iota
	ForBackup
)

// BackedUp returns what a key may read, and signs the heads of the branches that it produces for a backup.
func (r *Replica) BackedUp(key crypto.Signer) (sync.Readable, error) {
	public, err := keys.PublicKey(key)
	if err != nil {
		return sync.Readable{}, err
	}
	return Server{Replica: r, key: key, audience: ForBackup}.Readable(public)
}

// RecordAudience adds the audience of a head statement to the batch that stores the statement. The caller holds
// Pipeline.Exclusive.
func (r *Replica) RecordAudience(batch objectstore.Batch, st dd.Statement, audience Audience) error {
	_, registered, err := r.ledger.DD().Branch(st.Branch)
	if err != nil {
		return err
	}
	if registered || audience == ForReaders {
		return marks.SetBackup(batch, r.ledger.Store(), st.Branch, nil)
	}

	mark, err := r.lastShared(st.Branch)
	if err != nil {
		return err
	}
	if mark.Statement, err = st.ID(); err != nil {
		return err
	}
	return marks.SetBackup(batch, r.ledger.Store(), st.Branch, mark)
}

// lastShared returns a mark with the newest statement of a branch that was not signed for a backup.
func (r *Replica) lastShared(id branch.ID) (*marks.Backup, error) {
	latest, seal, err := r.ledger.DD().LatestStatement(id)
	if errors.Is(err, objectstore.ErrNotFound) {
		return &marks.Backup{}, nil
	}
	if err != nil {
		return nil, err
	}
	if mark, err := r.backupMark(latest); mark != nil || err != nil {
		return mark, err
	}
	data, err := latest.Encode()
	return &marks.Backup{Shared: data, SharedSeal: seal}, err
}

// backupMark returns the mark of a statement that was signed only for a backup, and nil for any other statement.
func (r *Replica) backupMark(st dd.Statement) (*marks.Backup, error) {
	mark, err := marks.BackupOf(r.ledger.Store(), st.Branch)
	if mark == nil || err != nil {
		return nil, err
	}
	id, err := st.ID()
	if err != nil || id != mark.Statement {
		return nil, err
	}
	return mark, nil
}

// sharedHead returns the head of an unregistered branch as it was last pushed or published, or zero.
func (r *Replica) sharedHead(state dd.State, rec branch.Record) (sync.Head, error) {
	h, err := r.Server(nil, false).head(state, rec)
	if err != nil {
		return sync.Head{}, err
	}
	if len(h.Statement) == 0 {
		isSource, err := r.isSourceOfRequest(rec, h.Block)
		if err != nil || !isSource {
			return sync.Head{}, err
		}
		return h, nil
	}

	if anyMark, err := marks.BackupOf(r.ledger.Store(), rec.ID); err != nil || anyMark == nil {
		return h, err
	}
	mark, err := r.lastShared(rec.ID)
	if err != nil || len(mark.Shared) == 0 {
		return sync.Head{}, err
	}
	shared, err := dd.DecodeStatement(mark.Shared)
	if err != nil {
		return sync.Head{}, err
	}
	if shared.Block != h.Block { // otherwise the later statement shows nothing new
		h.Statement, h.Seal, h.GitTag = mark.Shared, mark.SharedSeal, nil
		h.Block, h.Begin = shared.Block, shared.Begin
	}
	return h, nil
}

// isSourceOfRequest tells whether a head without a statement is here because somebody has asked for its merge.
func (r *Replica) isSourceOfRequest(rec branch.Record, head objectstore.Hash) (bool, error) {
	received, err := marks.MayBeStale(r.ledger.Store(), rec.ID)
	if err != nil {
		return false, err
	}
	restored, err := marks.Restored(r.ledger.Store(), rec.ID)
	if err != nil {
		return false, err
	}
	if received && !restored {
		return true, nil
	}

	// A restored folder no longer knows which branches it has received, but it has the requests.
	return request.WantsSource(r.ledger, head)
}
