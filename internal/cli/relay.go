package cli

import (
	"bufio"
	"cmp"
	"context"
	"crypto"
	"encoding/hex"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/control"
	"github.com/aergo-git/aergo-git/internal/server/gitbridge"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/objectstore/bucket"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sync"
)

// relayVerb asks a daemon for the ledger in its folder: relay KEY REQUEST [files], both in hex. No user types it.
const relayVerb = "__relay"

// relayed is the ledger in a folder that a daemon has open. It implements repo.Source.
type relayed struct {
	dir  string
	key  []byte
	slow func()
}

// folder opens the ledger in a folder with the read rights of a key. If a daemon has the ledger open, it reads through the
// daemon.
func (a *app) folder(dir string, key crypto.Signer) (repo.Source, error) {
	is, err := serves(dir)
	if err != nil {
		return nil, err
	}
	if !is && gitbridge.IsClone(dir) {
		return gitbridge.OpenClone(a.ctx, dir)
	}
	if !is {
		return repo.OpenFolder(dir, key, repo.Options{Bucket: bucket.Open})
	}
	r := relayed{dir: dir, slow: a.hangs(dir)}
	if key != nil {
		r.key, err = keys.PublicKey(key)
	}
	return r, err
}

// serves tells whether a daemon of this user has the repository in a folder open. If .aergo is a symlink, it may point to
// another ledger that only this user may read; repo.OpenFolder refuses such a folder.
func serves(dir string) (bool, error) {
	if info, err := os.Lstat(filepath.Join(dir, ".aergo")); err != nil || !info.IsDir() {
		return false, nil
	}
	c, err := dial(dir)
	if c == nil || err != nil {
		return false, err
	}
	return true, c.Close()
}

// standIn returns a folder in which the ledger can be opened. If a daemon has the ledger open, that is a temporary clone, which
// exists until done is called.
func (a *app) standIn(dir string, key crypto.Signer) (path string, done func(), err error) {
	if is, err := serves(dir); !is || err != nil {
		return dir, func() {}, err
	}
	if dir, err = filepath.Abs(dir); err != nil {
		return "", nil, err
	}
	from, err := a.folder(dir, key)
	if err != nil {
		return "", nil, err
	}
	tmp, err := os.MkdirTemp("", "aergo-")
	if err != nil {
		return "", nil, err
	}
	done = func() { _ = os.RemoveAll(tmp) }
	r, did, err := repo.Clone(a.ctx, filepath.Join(tmp, filepath.Base(dir)), objectstore.Hash{}, from, repo.FetchOptions{}, repo.Options{})
	if err == nil {
		err = errors.Join(did.Err(), r.Close())
	}
	if err != nil {
		done()
		return "", nil, err
	}
	return r.Dir(), done, nil
}

// IsFolder tells package repo that the heads come from a local folder, and may lack head statements.
func (relayed) IsFolder() {}

// Close implements repo.Source.
func (relayed) Close() {}

// Fetch implements repo.Source.
func (f relayed) Fetch(ctx context.Context, q sync.Request) (sync.Answer, error) {
	asked, err := q.Bytes()
	if err != nil {
		return sync.Answer{}, err
	}
	from, done, err := f.ask(ctx, hex.EncodeToString(asked))
	if err != nil {
		return sync.Answer{}, err
	}
	return sync.Answer{Reader: sync.NewReader(from), Close: done}, nil
}

// relayedParts is the most file parts in one request, because they are passed on the command line of relayVerb.
const relayedParts = 500

// Files gets parts of files.
func (f relayed) Files(ctx context.Context, list []sync.Parts, fn func(objectstore.Kind, []byte) error) error {
	ask := func(some []sync.Parts) error {
		asked, err := sync.PartsBytes(some)
		if err != nil {
			return err
		}
		from, done, err := f.ask(ctx, hex.EncodeToString(asked), "files")
		if err != nil {
			return err
		}
		defer done()
		return sync.ReadParts(from, fn)
	}
	var some []sync.Parts
	n := 0
	for _, p := range list {
		for chunks := range slices.Chunk(p.Chunks, relayedParts) {
			if n+len(chunks) > relayedParts {
				if err := ask(some); err != nil {
					return err
				}
				some, n = nil, 0
			}
			some, n = append(some, sync.Parts{File: p.File, Chunks: chunks}), n+len(chunks)
		}
	}
	return ask(some)
}

// ask asks the daemon. The caller closes the answer with done.
func (f relayed) ask(ctx context.Context, args ...string) (answer io.Reader, done func(), err error) {
	c, err := dial(f.dir)
	if c == nil {
		return nil, nil, cmp.Or(err, error(fault.New(fault.DaemonEnded, "Run the command again.", "aergo serve in %s has just ended", f.dir)))
	}
	from, to := io.Pipe()
	stop := context.AfterFunc(ctx, func() { _ = from.CloseWithError(ctx.Err()) })
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		start := control.Start{Version: build(), Args: append([]string{"aergo", relayVerb, hex.EncodeToString(f.key)}, args...), Folder: f.dir, Repository: f.dir}
		_, err := control.Run(c, start, nil, func(m control.Message) (control.Message, error) {
			if m.Do != "write" || m.N != 1 {
				return control.Message{}, fs.ErrInvalid
			}
			n, err := to.Write(m.Data)
			return control.Message{N: int64(n)}, err
		}, f.slow)
		if told := fault.Of(err); told != nil { // a local error, not a fault of the received data
			err = fault.Mark(err, told.ID, told.Next)
		}
		_ = to.CloseWithError(err) // it returns nil
	}()
	return from, func() { stop(); _ = from.Close(); <-ended }, nil
}

// relay is the daemon's side of relayed.
func relay(ctx context.Context, r *repo.Repository, l *control.Link) int {
	key, err := hex.DecodeString(l.Args[2])
	asked, e := hex.DecodeString(l.Args[3])
	if err = errors.Join(err, e); err != nil {
		return 2
	}
	if len(key) == 0 {
		key = nil // anonymous
	}
	out := bufio.NewWriterSize(&farFile{link: l, n: 1}, farChunk)
	answer := sync.Relay
	if len(l.Args) > 4 {
		answer = sync.RelayFiles
	}
	if err = answer(ctx, out, r.Node(nil).Unpublished(), key, asked); err == nil {
		err = out.Flush()
	}
	return exitStatus(err)
}
