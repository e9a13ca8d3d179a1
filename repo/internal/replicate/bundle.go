package replicate

import (
	"bufio"
	"context"
	"crypto"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/files"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sync"
)

// BundleOptions narrow a bundle. The public repo.BundleOptions describes them.
type BundleOptions struct {
	Since     string
	Branches  []string
	NoFiles   bool
	NoWaiting bool
	NoLocal   bool
	Shallow   bool
}

// WriteBundle writes a bundle, see repo.Repository.WriteBundle.
func (r *Replica) WriteBundle(ctx context.Context, to io.Writer, key crypto.Signer, o BundleOptions) error {
	if err := r.ledger.CheckUnrestricted("copy it"); err != nil {
		return err
	}
	shown, err := r.ledger.Branches() // first, because a server goes on making blocks
	if err != nil {
		return err
	}
	what, err := r.bundled(key)
	if err != nil {
		return err
	}
	what.Heads = slices.DeleteFunc(what.Heads, func(h sync.Head) bool { return h.Scratch })
	q := sync.Request{Branches: o.Branches}
	if o.Since != "" {
		id, err := r.ledger.Resolve(o.Since)
		if err != nil {
			return err
		}
		b, err := r.ledger.History().Read(id)
		if err != nil {
			return err
		}
		q.Blocks = append(q.Blocks, id)
		if b.Ledger == r.ledger.ID() {
			q.Directory = append(q.Directory, b.Directory)
		}
	}
	what.Heads = sync.Wanted(what.Heads, q)
	if err := r.checkBundleIsComplete(shown, what.Heads, q.Blocks, o); err != nil {
		return err
	}
	var named []objectstore.Hash
	if !o.NoFiles {
		if named, err = r.completeFiles(what.Heads, q.Blocks); err != nil {
			return err
		}
	}

	buffered := bufio.NewWriterSize(to, 1<<20)
	if err := sync.WriteBundle(ctx, buffered, what, q); err != nil {
		return err
	}
	if !o.NoFiles {
		if err := r.writeFiles(ctx, buffered, named); err != nil {
			return err
		}
	}
	return buffered.Flush()
}

// bundled returns what a key may read. Without a key, that is all that the folder has, also the heads that nobody has published.
func (r *Replica) bundled(key crypto.Signer) (sync.Readable, error) {
	if key != nil {
		return r.BackedUp(key)
	}
	what, err1 := r.offer()
	state, err2 := r.ledger.DD().Head()
	err := errors.Join(err1, err2)
	if s := r.Server(nil, true); err == nil {
		what.Heads, err = s.heads(state, func(rec branch.Record) (sync.Head, error) { return s.head(state, rec) })
	}
	return what, err
}

// OpenBundle returns the ledger in a file. The file need not be trusted.
func OpenBundle(path string) (Source, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, fault.New(fault.FileAccess, "", "the bundle cannot be read: %w", err)
	}
	return bundle{f}, nil
}

// ReadBundle is OpenBundle for a bundle that is open already. It seeks only to the start.
func ReadBundle(file io.ReadSeekCloser) Source { return bundle{file} }

type bundle struct{ file io.ReadSeekCloser }

// Fetch implements Source. The answer is always the whole file.
func (b bundle) Fetch(context.Context, sync.Request) (sync.Answer, error) {
	if _, err := b.file.Seek(0, io.SeekStart); err != nil {
		return sync.Answer{}, fmt.Errorf("reading the bundle: %w", err)
	}
	r, err := sync.ReadBundle(bundleReader{bufio.NewReaderSize(b.file, 1<<20)})
	return sync.Answer{Reader: r, Close: func() {}}, err
}

// bundleReader reads the messages of a bundle. The last message says that it is the last, so nobody reads up to the end of a whole file.
type bundleReader struct{ *bufio.Reader }

func (u bundleReader) Read(p []byte) (int, error) {
	n, err := u.Reader.Read(p)
	if err == io.EOF {
		err = fault.New(fault.Unreachable, "Copy the file again, or ask for a new one.", "the end of the bundle is missing")
	}
	return n, err
}

func (b bundle) Close() { _ = b.file.Close() } // it was only read

// Files implements fileSource. The files follow the blocks.
func (b bundle) Files(_ context.Context, list []sync.Parts, fn func(objectstore.Kind, []byte) error) error {
	asked := map[objectstore.Hash]bool{}
	for _, p := range list {
		for _, id := range p.Chunks {
			asked[id] = true
		}
	}
	if _, err := b.file.Seek(0, io.SeekStart); err != nil {
		return fmt.Errorf("reading the bundle: %w", err)
	}
	return sync.BundleParts(b.file, func(kind objectstore.Kind, data []byte) error {
		id, err := files.ID(kind, data)
		if err != nil || !asked[id] {
			return err
		}
		delete(asked, id)
		return fn(kind, data)
	})
}

// writeFiles adds the contents of some files to a bundle.
func (r *Replica) writeFiles(ctx context.Context, to io.Writer, names []objectstore.Hash) error {
	written := map[objectstore.Hash]bool{}
	return sync.WriteParts(to, func(send func(objectstore.Kind, []byte) error) error {
		for _, name := range names {
			err := r.eachNewPart(ctx, name, written, send)
			if errors.Is(err, objectstore.ErrNotFound) { // a server has dropped the file meanwhile
				return missingFilesError(1)
			}
			if err != nil {
				return err
			}
		}
		return nil
	})
}
