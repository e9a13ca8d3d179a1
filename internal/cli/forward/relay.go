package forward

import (
	"bufio"
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"io"
	"io/fs"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/control"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sync"
)

// relayCommand asks a daemon for the ledger in its folder: relay KEY REQUEST [files], both in hex. No user types it.
const relayCommand = "__relay"

// RelayedLedger is the ledger in a folder that a daemon has open. It implements repo.Source.
type RelayedLedger struct {
	Dir     string
	Key     []byte // the public key whose read rights apply; nil: anonymous
	Version string // of this build
	Slow    func() // is called if the daemon does not answer
}

// IsFolder tells package repo that the heads come from a local folder, and may lack head statements.
func (RelayedLedger) IsFolder() {}

// Close implements repo.Source.
func (RelayedLedger) Close() {}

// Fetch implements repo.Source.
func (f RelayedLedger) Fetch(ctx context.Context, q sync.Request) (sync.Answer, error) {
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

// relayedParts is the most file parts in one request, because they are passed on the command line of relayCommand.
const relayedParts = 500

// Files gets parts of files.
func (f RelayedLedger) Files(ctx context.Context, list []sync.Parts, fn func(objectstore.Kind, []byte) error) error {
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
func (f RelayedLedger) ask(ctx context.Context, args ...string) (answer io.Reader, done func(), err error) {
	c, err := Dial(f.Dir)
	if c == nil {
		return nil, nil, cmp.Or(err, error(fault.New(fault.DaemonEnded, "Run the command again.", "aergo serve in %s has just stopped", f.Dir)))
	}
	from, to := io.Pipe()
	stop := context.AfterFunc(ctx, func() { _ = from.CloseWithError(ctx.Err()) })
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		start := control.Start{Version: f.Version, Args: append([]string{"aergo", relayCommand, hex.EncodeToString(f.Key)}, args...), Folder: f.Dir, Repository: f.Dir}
		_, err := control.Run(c, start, nil, func(m control.Message) (control.Message, error) {
			if m.Do != "write" || m.N != 1 {
				return control.Message{}, fs.ErrInvalid
			}
			n, err := to.Write(m.Data)
			return control.Message{N: int64(n)}, err
		}, f.Slow)
		if told := fault.Of(err); told != nil { // a local error, not a fault of the received data
			err = fault.Mark(err, told.ID, told.Next)
		}
		_ = to.CloseWithError(err) // it returns nil
	}()
	return from, func() { stop(); _ = from.Close(); <-ended }, nil
}

// IsRelay tells whether a link comes from a RelayedLedger, and not from a command.
func IsRelay(l *control.Link) bool { return len(l.Args) >= 4 && l.Args[1] == relayCommand }

// ServeRelay is the daemon's side of a RelayedLedger.
func ServeRelay(ctx context.Context, r *repo.Repository, l *control.Link) error {
	key, err := hex.DecodeString(l.Args[2])
	asked, e := hex.DecodeString(l.Args[3])
	if err = errors.Join(err, e); err != nil {
		return fault.New(fault.InvalidArgument, "", "the request for the ledger cannot be read: %w", err)
	}
	if len(key) == 0 {
		key = nil // anonymous
	}
	out := bufio.NewWriterSize(&remoteFile{link: l, n: 1}, chunkSize)
	answer := sync.Relay
	if len(l.Args) > 4 {
		answer = sync.RelayFiles
	}
	if err = answer(ctx, out, r.Node(nil).Unpublished(), key, asked); err == nil {
		err = out.Flush()
	}
	return err
}
