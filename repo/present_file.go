package repo

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/folderstamp"
	"github.com/aergo-git/aergo-git/repo/internal/presentfile"
	"github.com/aergo-git/aergo-git/request"
)

// Close leaves the last provisional blocks in a file, so that the next process need not run the waiting work again. The file is a cache: if it
// cannot be read or written, the work runs again. It lies among the working trees, and like them it is not trusted in a copied folder.

// maxAddedSteps limits the steps that follow the first run in the file. Each has its own block and state, whereas a new run joins old steps.
const maxAddedSteps = separateSteps

// presentPath returns the path of the file, or "" if the repository uses none.
func (r *Repository) presentPath() string {
	if r.dir == "" || r.untouched {
		return ""
	}
	return filepath.Join(r.metaPath("work"), "waiting")
}

func (r *Repository) readPresentFile() (*presentfile.File, error) {
	path := r.presentPath()
	if path == "" || !folderstamp.IsOwnCache(filepath.Dir(path)) {
		return nil, fs.ErrNotExist
	}
	return presentfile.Read(path)
}

// discardPresentFile deletes the file, because it may have values that were dropped or erased. Only Close writes it, so once is enough.
// After a failure, Close tries again, and an erasure reports it.
func (r *Repository) discardPresentFile() {
	if !r.presents.isFileDiscarded.Load() {
		_ = r.removePresentFile()
	}
}

func (r *Repository) removePresentFile() error {
	r.presents.isFileDiscarded.Store(true)
	return os.RemoveAll(r.presentPath())
}

// updatePresentFile writes the blocks in memory to the file. If there are no new ones, it deletes a file that is damaged or outdated, as
// after a crash.
func (r *Repository) updatePresentFile() {
	path := r.presentPath()
	if path == "" {
		return
	}
	c := &r.presents
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.branches) == 1 && c.branches[0].save(r, path) == nil {
		return
	}
	if !r.hasUsablePresentFile() {
		_ = os.Remove(path) // usually there is none
	}
}

func (r *Repository) hasUsablePresentFile() bool {
	saved, err := r.readPresentFile()
	if err != nil || r.ledger.DD() == nil {
		return false
	}
	work, err := r.queued(saved.Branch)
	return err == nil && beginsWith(r.ledger, work, saved.Header)
}

// beginsWith reports whether the first steps of some work would make the blocks of a file.
func beginsWith(l *ledger.Ledger, work request.Queued, saved presentfile.Header) bool {
	hasExpired := l.Now().UnixMilli() > work.Expiry
	hasGrownLong := len(work.Steps) > saved.FirstSteps+maxAddedSteps
	if hasExpired || hasGrownLong || len(work.Steps) < saved.Steps {
		return false
	}
	return saved.Input == digestOfWork(work, saved.Steps)
}

// digestOfWork hashes all on which the blocks of the first steps depend. The id of a transaction covers its branch and its arguments.
func digestOfWork(work request.Queued, steps int) objectstore.Hash {
	h := sha256.New()
	fmt.Fprintln(h, work.Head, work.Directory)
	for _, step := range work.Steps[:steps] {
		fmt.Fprintln(h, step.IsUnit, len(step.Transactions))
		for _, t := range step.Transactions {
			fmt.Fprintf(h, "%s %x\n", t.ID(), t.Seal)
		}
	}
	return objectstore.Hash(h.Sum(nil))
}

var errNotReusable = errors.New("another process cannot use the provisional blocks")

// save writes the blocks to a file, unless that has them already.
func (b *provisionalBranch) save(r *Repository, path string) error {
	work, err := r.queued(b.id)
	if err != nil {
		return err
	}
	if work.Version != b.version || b.hasUnadmitted {
		return errNotReusable
	}
	if b.steps == b.loadedSteps && !r.presents.isFileDiscarded.Load() {
		return nil
	}

	header := presentfile.Header{
		Branch: b.id, Input: digestOfWork(work, b.steps), Steps: b.steps, FirstSteps: b.firstSteps, Last: b.last.ID, Omits: b.omits,
	}
	if !beginsWith(r.ledger, work, header) {
		return errNotReusable
	}
	for once, hasFailed := range b.failed {
		if hasFailed {
			header.Failed = append(header.Failed, once)
		}
	}
	if header.StoredLists, err = b.storedLists(work.Head); err != nil {
		return err
	}
	blocks, err := b.r.ledger.Store().ExportHeld()
	if err != nil {
		return err
	}
	return presentfile.Write(path, &presentfile.File{Header: header, Blocks: blocks, Nodes: b.nodes})
}

// load gives a branch without provisional blocks those of a file. After an error, its view is unusable.
func (b *provisionalBranch) load(saved *presentfile.File) (err error) {
	l := b.r.ledger
	for _, root := range saved.StoredLists { // the collector may have deleted one
		if isStored, err := l.Real().Store().Has(root); err != nil || !isStored {
			return cmp.Or(err, errNotReusable)
		}
	}
	if err := l.States().Ready(b.last); err != nil {
		return err
	}
	if err := l.Store().ImportHeld(saved.Blocks); err != nil {
		return err
	}
	if b.unread, err = b.blocksBetween(b.last.ID, saved.Last); err != nil {
		return err
	}
	for _, block := range b.unread {
		b.unpin = append(b.unpin, l.States().Pin(block.State))
	}
	if err := l.States().HoldNodes(saved.Nodes); err != nil {
		return err
	}

	b.steps, b.loadedSteps, b.firstSteps = saved.Steps, saved.Steps, saved.FirstSteps
	b.nodes, b.omits = saved.Nodes, saved.Omits
	for _, once := range saved.Failed {
		b.failed[once] = true
	}
	if len(b.unread) == 0 {
		return nil
	}
	b.last = b.unread[0]
	return b.setHead(b.id, b.last.ID)
}

// storedLists returns the lists of the blocks after a head that the real store has too. The view then has no copy of its own.
func (b *provisionalBranch) storedLists(head objectstore.Hash) (roots []objectstore.Hash, err error) {
	blocks, err := b.blocksBetween(head, b.last.ID)
	if err != nil {
		return nil, err
	}
	for _, block := range blocks {
		for _, list := range []branch.List{block.Transactions, block.Receipts, block.Changes} {
			isStored, err := b.r.ledger.Real().Store().Has(list.Root)
			if err != nil {
				return nil, err
			}
			if isStored {
				roots = append(roots, list.Root)
			}
		}
	}
	return roots, nil
}

// blocksBetween returns the provisional blocks from the last one down to a real head, without that.
func (b *provisionalBranch) blocksBetween(head, last objectstore.Hash) (blocks []branch.Block, err error) {
	for id := last; id != head; {
		block, err := b.r.ledger.History().Read(id)
		if err != nil {
			return nil, err
		}
		blocks = append(blocks, block)
		id = block.Parents[0]
	}
	return blocks, nil
}
