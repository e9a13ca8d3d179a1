package replicate

import (
	"bufio"
	"context"
	"crypto"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/files"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sync"
)

// WriteBundle writes the part of the ledger that key may read, see repo.Repository.WriteBundle.
func (r *Replica) WriteBundle(ctx context.Context, to io.Writer, key crypto.Signer, after string, branches []string, files bool) error {
	what, err := r.bundled(key)
	if err != nil {
		return err
	}
	q := sync.Request{Branches: branches}
	if err := checkNamed(branches, slicesx.Map(what.Heads, func(h sync.Head) string { return h.Name })); err != nil {
		return err
	}
	if after != "" {
		id, err := r.ledger.Resolve(after)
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
	if files {
		if err := r.checkNoFileElsewhere(); err != nil {
			return err
		}
	}

	buffered := bufio.NewWriterSize(to, 1<<20)
	if err := sync.WriteBundle(ctx, buffered, what, q); err != nil {
		return err
	}
	if files {
		if err := r.writeFiles(ctx, buffered, sync.Wanted(what.Heads, q), q.Blocks); err != nil {
			return err
		}
		if err := r.checkNoFileElsewhere(); err != nil { // a server may have dropped files meanwhile
			return err
		}
	}
	return buffered.Flush()
}

// checkNoFileElsewhere refuses a bundle that would lack files which are spread over the peers.
func (r *Replica) checkNoFileElsewhere() error {
	names, err := ledger.FilesElsewhere(r.ledger, r.files.Lacks)
	if err != nil || len(names) == 0 {
		return err
	}
	return fault.New(fault.FileIncomplete, "Make the bundle in a clone that is not a peer, after: aergo fetch --files. To leave out the contents, add --no-files.",
		"the bundle would lack the contents of files that are spread over the peers: %d", len(names))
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

// writeFiles adds the files of some branches to a bundle. known has the blocks that the reader has already.
func (r *Replica) writeFiles(ctx context.Context, to io.Writer, of []sync.Head, known []objectstore.Hash) error {
	reader, old := r.filesOfBlocks(headBlocks(of)), r.filesOfBlocks(known)
	old.rows = map[objectstore.Hash]bool{}
	names, err := ReferencedFiles(r.ledger)
	if err != nil {
		return err
	}
	written := map[objectstore.Hash]bool{}
	return sync.WriteParts(to, func(send func(objectstore.Kind, []byte) error) error {
		for _, name := range names {
			may, err := reader.mayRead(name)
			had, e := old.mayRead(name)
			if err = errors.Join(err, e, ctx.Err()); err != nil {
				return err
			}
			if !may || had || written[name] {
				continue
			}
			ids, err := r.files.Parts(name)
			if errors.Is(err, objectstore.ErrNotFound) {
				continue // this replica does not have it
			}
			if err != nil {
				return err
			}
			for _, id := range ids {
				if written[id] {
					continue
				}
				written[id] = true
				if err := CopyPart(reader, name, id, send); err != nil {
					return err
				}
			}
		}
		return nil
	})
}
