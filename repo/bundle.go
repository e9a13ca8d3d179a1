package repo

import (
	"bufio"
	"context"
	"crypto"
	"fmt"
	"io"
	"os"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/sync"
)

// WriteBundle writes the part of the ledger that key may read, in the format of OpenBundle. after is a
// revision that the reader already has with all its ancestors; it may be empty. If files is set, the bytes
// of the files follow. Like a Node, WriteBundle publishes the heads of the branches that key produces.
func (r *Repository) WriteBundle(ctx context.Context, to io.Writer, key crypto.Signer, after string, branches []string, files bool) error {
	pub, err := keys.PublicKey(key)
	if err != nil {
		return err
	}
	what, err := r.Node(key).Readable(pub)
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
	buffered := bufio.NewWriterSize(to, 1<<20)
	if err := sync.WriteBundle(ctx, buffered, what, q); err != nil {
		return err
	}
	if files {
		if err := r.writeFiles(ctx, buffered, sync.Wanted(what.Heads, q), q.Blocks); err != nil {
			return err
		}
	}
	return buffered.Flush()
}

// OpenBundle returns the ledger in a file. The file need not be trusted.
func OpenBundle(path string) (Source, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, fault.New(fault.FileAccess, "", "the bundle cannot be read: %w", err)
	}
	return bundle{f}, nil
}

type bundle struct{ file *os.File }

// Fetch implements Source. The answer is always the whole file.
func (b bundle) Fetch(context.Context, sync.Request) (sync.Answer, error) {
	if _, err := b.file.Seek(0, io.SeekStart); err != nil {
		return sync.Answer{}, fmt.Errorf("reading the bundle: %w", err)
	}
	r, err := sync.ReadBundle(unended{bufio.NewReaderSize(b.file, 1<<20)})
	return sync.Answer{Reader: r, Close: func() {}}, err
}

// unended reads the messages of a bundle. The last message says that it is the last, so nobody reads up to the end of a whole file.
type unended struct{ io.Reader }

func (u unended) Read(p []byte) (int, error) {
	n, err := u.Reader.Read(p)
	if err == io.EOF {
		err = fault.New(fault.Unreachable, "Copy the file again, or ask for a new one.", "the end of the bundle is missing")
	}
	return n, err
}

func (b bundle) Close() { _ = b.file.Close() } // it was only read
