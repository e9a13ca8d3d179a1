package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/hook"
	"github.com/aergo-git/aergo-git/internal/server/host/tenant"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/repo"
)

// CheckHost fails if the folder of a host is not what has to be backed up.
func CheckHost(f tenant.Folder) error {
	if f.Store != "" {
		next := "Back up the store with the versioning or replication of its service, and copy config.toml, store.key and producer.key from .aergo.\n" +
			"To back up one ledger, run in its folder: aergo bundle create FILE --no-key"
		return fault.New(fault.StoreInUse, next, "this host keeps its ledgers and records in %s, and its folder is only a cache", f.Store)
	}
	if _, err := os.Stat(filepath.Join(f.Root, metaFolder, "hub")); err == nil {
		return fault.New(fault.InvalidArgument, "Copy its key, .aergo/machine. A new node gets the ledgers from the others.", "this is the folder of a node, which has only replicas")
	}
	return nil
}

// Write writes the backup of a host. If it fails, what it has written is no valid backup. A ledger that cannot be read does not make
// it fail, so check Ledger.Err in the report.
func Write(ctx context.Context, to io.Writer, f tenant.Folder) (Report, error) {
	if err := CheckHost(f); err != nil {
		return Report{}, err
	}
	defer f.Freeze()()

	w := &writer{ctx: ctx, folder: f, report: Report{Created: time.Now().UTC()}, piece: make([]byte, pieceSize)}
	ledgers, err := w.listLedgers()
	if err != nil {
		return Report{}, err
	}
	w.records, err = newRecordWriter(to)
	if err != nil {
		return Report{}, err
	}

	if err := w.records.writeJSON(kindStart, start{w.report.Created}); err != nil {
		return Report{}, err
	}
	if err := w.writeFolder(f.Root, metaFolder, isHostFile); err != nil {
		return Report{}, err
	}
	for _, l := range ledgers {
		if err := w.writeLedger(l); err != nil {
			return Report{}, err
		}
	}
	return w.report, w.records.finish()
}

type writer struct {
	ctx     context.Context
	folder  tenant.Folder
	records *recordWriter
	report  Report
	piece   []byte // a buffer for the bytes of files
}

// listLedgers returns the ledgers and the deleted ones, and notes what else is in the host's folder.
func (w *writer) listLedgers() (ledgers []ledgerStart, err error) {
	places, err := w.folder.Places()
	if err != nil {
		return nil, err
	}
	deleted, err := w.folder.Deleted()
	if err != nil {
		return nil, err
	}
	strays, err := w.folder.Strays(places)
	if err != nil {
		return nil, err
	}

	for _, place := range places {
		ledgers = append(ledgers, ledgerStart{Path: place})
	}
	for _, d := range deleted {
		ledgers = append(ledgers, ledgerStart{Path: d.Path, Place: d.Place})
	}
	for _, stray := range strays {
		w.omit(w.folder.Dir(stray))
	}
	return ledgers, nil
}

func (w *writer) omit(file string) { w.report.Omitted = append(w.report.Omitted, file) }

// writeLedger writes a ledger, or why that is not possible. It fails only if the backup cannot go on.
func (w *writer) writeLedger(s ledgerStart) error {
	if err := w.records.writeJSON(kindLedger, s); err != nil {
		return err
	}

	l := s.ledger()
	end, failure := w.writeContent(s.Path, &l)
	if w.records.err != nil {
		return w.records.err
	}
	if err := w.ctx.Err(); err != nil {
		return err
	}

	l.Store, l.Err = end.Store, end.problem()
	if failure != nil {
		l.Err, end = failure, ledgerEnd{Error: fmt.Sprintf("%.2000s", failure)}
	}
	w.report.Ledgers = append(w.report.Ledgers, l)
	return w.records.writeJSON(kindLedgerEnd, end)
}

// writeContent writes the files of a ledger and then its snapshot. In this order, no hook is ahead of the blocks.
func (w *writer) writeContent(place string, l *Ledger) (end ledgerEnd, err error) {
	dir := w.folder.Dir(place)
	if err := w.writeInside(dir, "", isLedgerFile); err != nil {
		return end, err
	}
	w.omitModulesOutside(dir)

	err = w.folder.Use(place, repo.Options{ReadOnly: true}, func(r *repo.Repository) error {
		l.ID = r.Ledger().ID()
		store, err := r.Node(nil).BucketStatus()
		if err != nil {
			return err
		}
		if store != nil {
			end.Store = store.Address
		}
		l.Unpublished = w.publishHeads(r) // a ledger that cannot write needs its backup most, so the backup goes on
		end.DamagedParts, err = r.Node(nil).WriteSnapshot(w.ctx, w.records)
		if err != nil || end.DamagedParts > 0 {
			return err
		}
		end.MissingFiles, err = r.Node(nil).MissingFiles()
		return err
	})
	return end, err
}

// publishHeads lets a running host sign its newest heads, as it does for a fetch. Clones get only signed heads, and a restored host signs none.
func (w *writer) publishHeads(r *repo.Repository) error {
	if w.folder.Host == nil || w.folder.Host.Key == nil {
		return nil
	}
	node, account := r.Node(w.folder.Host.Key), keys.Account(w.folder.Host.Key)
	isDue, err := node.MustPublish()
	if !isDue {
		return err
	}
	if err := node.CannotProduce(account); err != nil {
		return err
	}

	state, err := r.Ledger().DD().Head()
	if err != nil {
		return err
	}
	registered, err := state.Branches()
	if err != nil {
		return err
	}
	for _, b := range registered {
		if b.Producer == account && !b.Together() {
			err = errors.Join(err, node.PublishHead(b.Name))
		}
	}
	return err
}

// omitModulesOutside notes the modules that the hooks of a ledger run from other folders.
func (w *writer) omitModulesOutside(dir string) {
	hooks, _ := hook.List(filepath.Join(dir, metaFolder)) // a damaged hook is copied as it is, and the host reports it
	for _, h := range hooks {
		if !h.Sandboxed() {
			continue
		}
		inside, err := filepath.Rel(dir, h.Module())
		if err != nil || !filepath.IsLocal(inside) {
			w.omit(h.Module())
		}
	}
}

// writeFolder writes the folder with a path below root, and what include accepts in it.
func (w *writer) writeFolder(root, name string, include func(string) bool) error {
	if err := w.records.writeJSON(kindFolder, pathRecord{Path: name}); err != nil {
		return err
	}
	return w.writeInside(root, name, include)
}

// writeInside writes the files of a folder before its subfolders. A hook stores a failed event in a subfolder before it moves its
// position, so the other order could lose that event.
func (w *writer) writeInside(root, name string, include func(string) bool) error {
	entries, err := os.ReadDir(filepath.Join(root, filepath.FromSlash(name)))
	if err != nil {
		return unlessGone(err)
	}

	var subfolders []string
	for _, e := range entries {
		child := path.Join(name, e.Name())
		if !include(child) {
			continue
		}
		file := filepath.Join(root, filepath.FromSlash(child))
		info, err := os.Stat(file)
		isLink := e.Type() == fs.ModeSymlink
		switch {
		case err != nil && !isLink:
			err = unlessGone(err)
		case err != nil || !isValidPath(child):
			w.omit(file)
			err = nil
		case info.IsDir() && (!isLink || isFollowed(child)):
			subfolders = append(subfolders, child)
		case !info.Mode().IsRegular():
			w.omit(file)
		case e.Name() == "LOCK" && info.Size() == 0: // closing it would release the lock of a database that this process has open
		default:
			err = w.writeFile(file, child)
		}
		if err != nil {
			return err
		}
	}

	for _, child := range subfolders {
		if err := w.writeFolder(root, child, include); err != nil {
			return err
		}
	}
	return nil
}

// isFollowed reports whether a symbolic link to a folder is followed. Deeper links could lead in a circle.
func isFollowed(name string) bool { return name == metaFolder || path.Dir(name) == metaFolder }

// writeFile writes the bytes that a file has when it is opened. The host replaces its files and does not change them, so each one is whole.
func (w *writer) writeFile(file, name string) error {
	f, err := os.Open(file)
	if err != nil {
		return unlessGone(err)
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return fault.MarkOS(err)
	}
	if err := w.records.writeJSON(kindFile, pathRecord{Path: name, Executable: info.Mode()&0o100 != 0}); err != nil {
		return err
	}

	for left := info.Size(); left > 0; left -= pieceSize {
		if err := w.ctx.Err(); err != nil {
			return err
		}
		piece := w.piece[:min(left, pieceSize)]
		if _, err := io.ReadFull(f, piece); err != nil {
			return fault.MarkOS(fmt.Errorf("reading %s: %w", file, err))
		}
		if err := w.records.write(kindBytes, piece); err != nil {
			return err
		}
	}
	return nil
}

// unlessGone ignores that the running host has deleted a file since it was listed.
func unlessGone(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return fault.MarkOS(err)
}
