package sync

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"io"

	"github.com/aergo-git/aergo-git/dd"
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
	left := 0
	for _, p := range payload {
		left += len(p)
	}
	for first := true; first || left > 0; first = false {
		size := min(left, MaxFrame)
		left -= size
		var head [frameHead]byte
		head[0] = byte(k)
		if left > 0 {
			head[0] |= byte(more)
		}
		binary.BigEndian.PutUint32(head[1:], uint32(size))
		if _, err := w.Write(head[:]); err != nil {
			return err
		}
		for size > 0 {
			part := payload[0]
			if len(part) > size {
				part = part[:size]
			}
			if _, err := w.Write(part); err != nil {
				return err
			}
			size -= len(part)
			if payload[0] = payload[0][len(part):]; len(payload[0]) == 0 {
				payload = payload[1:]
			}
		}
	}
	return nil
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
	var is kind
	var data []byte
	var full [][]byte // the bytes before data; one growing slice would be copied again and again
	came := 0
	for begun := false; ; begun = true {
		var head [frameHead]byte
		if _, err := io.ReadFull(r, head[:]); err != nil {
			if err == io.EOF { // a stream ends with kindEnd
				err = io.ErrUnexpectedEOF
			}
			return 0, nil, err
		}
		k, size := kind(head[0])&^more, binary.BigEndian.Uint32(head[1:])
		limit, ok := limits[k]
		switch {
		case !ok:
			return 0, nil, lie("it sent a message of the unknown kind %d", k)
		case begun && k != is:
			return 0, nil, lie("it sent a message of kind %d in the middle of another message", k)
		case size > MaxFrame || came+int(size) > limit:
			return 0, nil, lie("a message of kind %d is larger than %d bytes", k, limit)
		case size == 0 && (begun || kind(head[0])&more != 0):
			return 0, nil, lie("it sent an empty frame") // the sender could repeat this endlessly
		}
		came += int(size)
		if err := hold(r, kept+came); err != nil {
			return 0, nil, err
		}
		if len(data) >= MaxFrame {
			full, data = append(full, data), nil
		}
		is = k
		at := len(data)
		data = append(data, make([]byte, size)...)
		if _, err := io.ReadFull(r, data[at:]); err != nil {
			if err == io.EOF {
				err = io.ErrUnexpectedEOF
			}
			return 0, nil, err
		}
		if kind(head[0])&more == 0 {
			if full != nil {
				data = bytes.Join(append(full, data), nil)
			}
			return is, data, nil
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
