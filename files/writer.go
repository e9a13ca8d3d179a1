package files

import (
	"bytes"
	"context"
	"errors"
	"io"
	"runtime"

	"golang.org/x/sync/errgroup"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/objectstore"
)

// Writer stores files. One goroutine uses it.
type Writer struct {
	s      *Store
	failed int
}

// NewWriter returns a Writer.
func (s *Store) NewWriter() *Writer {
	s.mu.Lock()
	defer s.mu.Unlock()
	return &Writer{s: s, failed: s.failed}
}

// Write stores a file. It is durable after the next Flush. If the same chunks are stored already, perhaps because an earlier
// Write was killed, it writes only the others.
func (w *Writer) Write(from io.Reader) (Info, error) {
	var list []*Chunk
	work, ctx := errgroup.WithContext(context.Background())
	work.SetLimit(runtime.GOMAXPROCS(0))
	err := cut(from, func(data []byte) error {
		if len(list) == MaxChunks {
			return fault.New(fault.InvalidChoice, "Split the file into several smaller files.", "%w", errTooLong)
		}
		c := &Chunk{Length: uint32(len(data))}
		list = append(list, c)
		if len(data) < minChunk { // most files end here
			c.ID = ChunkID(data)
			return w.putChunk(c.ID, data)
		}
		data = bytes.Clone(data) // the next chunk is cut meanwhile
		work.Go(func() error {
			c.ID = ChunkID(data)
			return w.putChunk(c.ID, data)
		})
		return ctx.Err()
	})
	if e := work.Wait(); e != nil { // this error is the cause; err only reports the cancellation
		err = e
	}
	if err != nil {
		return Info{}, err
	}
	l := make(List, len(list))
	for i, c := range list {
		l[i] = *c
	}
	f, err := l.info()
	if err == nil && len(l) > 1 {
		err = w.s.put(f.Name, objectstore.KindFile, l.Encode())
	}
	return f, err
}

// putChunk stores a chunk of a new file. If another file has it already, that one is not dropped before the new one is named.
func (w *Writer) putChunk(id objectstore.Hash, data []byte) error {
	isStored, err := w.s.Has(id)
	if err != nil {
		return err
	}
	if isStored {
		w.s.used.add(id, w.s.now())
	}
	return w.s.put(id, objectstore.KindChunk, data)
}

// Put stores a chunk or list that has come from elsewhere, if it has the id.
func (w *Writer) Put(id objectstore.Hash, kind objectstore.Kind, data []byte) error {
	if err := Check(id, kind, data); err != nil {
		return err
	}
	return w.s.put(id, kind, data)
}

// errLost is the reason why a Flush fails after another Writer has met a full disk.
var errLost = errors.New("a part of what was written is lost, because the disk failed")

// Flush returns nil when all that w has written is durable.
func (w *Writer) Flush() error {
	w.s.mu.Lock()
	defer w.s.mu.Unlock()
	if w.s.failed != w.failed {
		w.failed = w.s.failed
		return fault.Mark(errLost, fault.DiskUnwritable, "Run the command again. What is stored already is not written again.")
	}
	return w.s.flush()
}
