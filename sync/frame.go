package sync

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"io"
	"slices"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/objectstore"
)

// kind is the kind of a message. A message has one or several frames.
type kind byte

const (
	kindGenesis   kind = 1  // of a directory: its blocks follow
	kindDirectory kind = 2  // a directory block
	kindOther     kind = 3  // a directory block of a second chain
	kindHead      kind = 4  // Head; the missing blocks of the branch follow
	kindBlock     kind = 5  // Block: its lists follow
	kindList      kind = 6  // a list of the last block: its kind of object and its stored form
	kindState     kind = 7  // objects of the state of the block before; an empty one ends the state
	kindNews      kind = 8  // News; an empty one says that the server is alive
	kindRequest   kind = 9  // a pushed request, as package request encodes it
	kindVerdict   kind = 10 // Verdict: the answer to the next request
	kindPart      kind = 11 // a part of a file: its kind of object and its bytes
	kindEnd       kind = 12 // end of the answer: the account that makes blocks in this copy, or empty
	kindRefusal   kind = 13 // refusal: nothing follows

	more kind = 0x80 // the next frame goes on with the message
)

// frameHead is the size of a frame's kind and length.
const frameHead = 5

// stateHead is the size of the header of a state object: its length (4 bytes, big-endian), and the length of the bits after it.
const stateHead = 5

// limits has the largest size of each kind of message.
var limits = map[kind]int{
	kindGenesis: dd.MaxGenesis, kindDirectory: maxSealed, kindOther: maxSealed, kindHead: maxHead, kindBlock: maxBlock, kindList: 1 + objectstore.MaxObject, kindState: MaxFrame + objectstore.MaxObject, kindNews: maxNews, kindRequest: objectstore.MaxRefValue, kindVerdict: 6 * maxReason, kindPart: maxPart, kindEnd: maxAccounts, kindRefusal: maxRefusal,
}

// write writes a message in frames.
func write(w io.Writer, k kind, payload ...[]byte) error {
	m := &messageWriter{to: w, kind: k, left: slicesx.Sum(payload, func(p []byte) int { return len(p) })}
	if m.left == 0 {
		return m.beginFrame()
	}
	for _, p := range payload {
		if _, err := m.Write(p); err != nil {
			return err
		}
	}
	return nil
}

// writeList writes a stored list as a message, without holding a long one in memory. No refusal can follow in the middle of a message,
// so it reads the list beforehand, unless w passes errors on by itself. With mayPack, it sends a large list in its packed form.
func writeList(w io.Writer, store objectstore.Source, want wanted, mayPack bool) error {
	_, list, err := objectstore.OpenList(store, want.Root)
	if err != nil {
		return err
	}
	if _, passesErrors := w.(pipeWriter); !passesErrors {
		if _, err := list.WriteTo(io.Discard); err != nil {
			return err
		}
	}
	if mayPack && list.IsWorthPacking() {
		return writePackedList(w, want.kind, list)
	}
	m := &messageWriter{to: w, kind: kindList, left: 1 + list.Size()}
	if _, err = m.Write([]byte{byte(want.kind)}); err == nil {
		_, err = list.WriteTo(m)
	}
	return err
}

// messageWriter divides a message of a known size into frames.
type messageWriter struct {
	to   io.Writer
	kind kind
	left int // bytes after the present frame
	room int // bytes that the present frame still takes
}

func (m *messageWriter) beginFrame() error {
	m.room = min(m.left, MaxFrame)
	k := m.kind
	if m.left -= m.room; m.left > 0 {
		k |= more
	}
	_, err := m.to.Write(binary.BigEndian.AppendUint32([]byte{byte(k)}, uint32(m.room)))
	return err
}

func (m *messageWriter) Write(p []byte) (written int, _ error) {
	if len(p) > m.room+m.left {
		return 0, io.ErrShortWrite
	}
	for written < len(p) {
		if m.room == 0 {
			if err := m.beginFrame(); err != nil {
				return written, err
			}
		}
		n, err := m.to.Write(p[written:min(len(p), written+m.room)])
		if written, m.room = written+n, m.room-n; err != nil {
			return written, err
		}
	}
	return written, nil
}

// holder is a reader with a memory limit for its messages.
type holder interface {
	// hold reports the number of bytes that are in memory now. It fails if they exceed the limit.
	hold(bytes int) error
}

func hold(r io.Reader, bytes int) error {
	if h, ok := r.(holder); ok {
		return h.hold(bytes)
	}
	return nil
}

// read reads the next message.
func read(r io.Reader) (kind, []byte, error) { return readAfter(r, 0) }

// readAfter reads the next message while kept bytes of earlier messages are still in memory. It
// allocates as bytes arrive, not by the announced size.
func readAfter(r io.Reader, kept int) (kind, []byte, error) {
	var frames [][]byte // one growing slice would be copied again and again
	k, err := readFrames(r, kept, newFrame, func(_ kind, frame []byte) error {
		if last := len(frames) - 1; last >= 0 && len(frames[last]) < MaxFrame {
			frames[last] = append(frames[last], frame...)
		} else {
			frames = append(frames, frame)
		}
		return nil
	})
	if err != nil {
		return 0, nil, err
	} else if len(frames) == 1 {
		return k, frames[0], nil
	}
	return k, bytes.Join(frames, nil), nil
}

func newFrame(size int) []byte { return slices.Grow([]byte(nil), size)[:size] }

// readFrames is readAfter, but passes each frame to fn. allocate returns the memory for a frame.
func readFrames(r io.Reader, kept int, allocate func(size int) []byte, fn func(kind, []byte) error) (is kind, _ error) {
	came := 0
	for begun := false; ; begun = true {
		var head [frameHead]byte
		if _, err := io.ReadFull(r, head[:]); err != nil {
			if err == io.EOF { // a stream ends with kindEnd
				err = io.ErrUnexpectedEOF
			}
			return 0, err
		}
		k, size := kind(head[0])&^more, binary.BigEndian.Uint32(head[1:])
		limit, ok := limits[k]
		switch {
		case !ok:
			return 0, lie("it sent a message of the unknown kind %d", k)
		case begun && k != is:
			return 0, lie("it sent a message of kind %d in the middle of another message", k)
		case size > MaxFrame || came+int(size) > limit:
			return 0, lie("a message of kind %d is larger than %d bytes", k, limit)
		case size == 0 && (begun || kind(head[0])&more != 0):
			return 0, lie("it sent an empty frame") // the sender could repeat this endlessly
		}
		came += int(size)
		if err := hold(r, kept+came); err != nil {
			return 0, err
		}
		is = k
		frame := allocate(int(size))
		if _, err := io.ReadFull(r, frame); err != nil {
			if err == io.EOF {
				err = io.ErrUnexpectedEOF
			}
			return 0, err
		}
		if err := fn(k, frame); err != nil || kind(head[0])&more == 0 {
			return k, err
		}
	}
}

// lie returns the error for an invalid message of the other side.
func lie(what string, args ...any) error { return &Lie{fmt.Errorf(what, args...)} }

// Lie is the error for an invalid answer. The other side, or somebody on the way, has changed it.
// It does not mean that the ledger is invalid.
type Lie struct{ Err error }

func (l *Lie) Error() string { return l.Err.Error() }
func (l *Lie) Unwrap() error { return l.Err }
