package repo

import (
	"context"
	"errors"
	"os"
	"path/filepath"

	"github.com/aergo-git/aergo-git/files"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/gitignore"
	"github.com/aergo-git/aergo-git/objectstore"
)

// A SnapshotWriter receives all that a repository stores. The bytes are valid only during a call.
type SnapshotWriter interface {
	// WriteEntry receives an object, a ref or an index entry.
	WriteEntry(objectstore.Entry) error
	// WritePart receives a chunk of a file, or a list of chunks.
	WritePart(kind objectstore.Kind, data []byte) error
}

// WriteSnapshot writes the database as it is at one moment, and then the contents of the files. Unlike a bundle, a snapshot also has what
// only this replica knows, such as waiting requests and approvals. It ignores read rights, and writers do not wait for it. It leaves
// out the parts of files that the disk has damaged, and returns their number.
func (s Node) WriteSnapshot(ctx context.Context, to SnapshotWriter) (damagedParts int, err error) {
	if err := s.checkOpen(); err != nil {
		return 0, err
	}
	if s.reader != nil {
		return 0, fault.New(fault.PermissionDenied, "Use the repository itself.", "a snapshot has all data, so the view of one reader cannot write it")
	}

	err = s.ledger.Store().Snapshot(func(e objectstore.Entry) error {
		if err := ctx.Err(); err != nil {
			return err
		}
		if files.OwnsIndexKey(e.IndexKey()) {
			return nil
		}
		return to.WriteEntry(e)
	})
	if err != nil {
		return 0, err
	}

	return s.files.EachPart(func(kind objectstore.Kind, data []byte) error {
		if err := ctx.Err(); err != nil {
			return err
		}
		return to.WritePart(kind, data)
	})
}

// RestoreSnapshot makes a repository in dir from the snapshot that fill writes. It trusts the snapshot, so call Verify afterwards. Other
// replicas may have newer blocks, so the repository makes none (AG0557) until it has fetched them, or until RestoreHead. After an error,
// the caller deletes dir.
func RestoreSnapshot(dir string, fill func(SnapshotWriter) error) (*Repository, error) {
	if err := loadSnapshot(filepath.Join(dir, metaDir), fill); err != nil {
		return nil, err
	}

	r, err := Open(dir, Options{})
	if err != nil {
		return nil, err
	}
	if err := r.markRestored(); err != nil {
		return nil, errors.Join(err, r.Close())
	}
	return r, nil
}

// loadSnapshot fills a new database and a new store of files in the folder .aergo of a repository.
func loadSnapshot(meta string, fill func(SnapshotWriter) error) (err error) {
	if err := gitignore.MakeFolder(meta); err != nil {
		return fault.MarkOS(err)
	}
	if err := os.Mkdir(filepath.Join(meta, "db"), 0o700); err != nil {
		return fault.MarkOS(err)
	}
	db, err := objectstore.Open(filepath.Join(meta, "db"), objectstore.Options{BeforePacking: formatRaiser(filepath.Dir(meta))})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, db.Close()) }()

	loader := snapshotLoader{db.NewSeries(), files.New(filepath.Join(meta, "files"), nil, db, nil).NewWriter()}
	defer loader.entries.Close()
	if err := fill(loader); err != nil {
		return errors.Join(err, loader.parts.Flush()) // Flush closes the volume
	}
	if err := loader.parts.Flush(); err != nil {
		return err
	}
	return loader.entries.Commit()
}

type snapshotLoader struct {
	entries *objectstore.Series
	parts   *files.Writer
}

func (l snapshotLoader) WriteEntry(e objectstore.Entry) error {
	if files.OwnsIndexKey(e.IndexKey()) {
		return errors.New("the snapshot has an entry that only the store of files may write")
	}
	return l.entries.PutEntry(e)
}

func (l snapshotLoader) WritePart(kind objectstore.Kind, data []byte) error {
	id, err := files.ID(kind, data)
	if err != nil {
		return err
	}
	return l.parts.Put(id, kind, data)
}
