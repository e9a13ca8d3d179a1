package sync

import (
	"encoding/binary"
	"fmt"
	"io"

	"github.com/aergo-git/aergo-git/objectstore"
)

// packedBit is set in the first byte of a message with a packed list, which is otherwise the kind of the list.
const packedBit = 0x80

// writePackedList writes a message with a packed list. Its size is not known beforehand.
func writePackedList(w io.Writer, kind objectstore.Kind, list *objectstore.List) error {
	m := &openMessage{
		to:    w,
		frame: append(make([]byte, frameHead, frameHead+MaxFrame), byte(kind)|packedBit),
	}
	if err := list.WritePacked(m); err != nil {
		return err
	}
	return m.flush(kindList)
}

// openMessage divides a message of kindList into frames. It keeps the last frame until it is flushed.
type openMessage struct {
	to    io.Writer
	frame []byte // with room for its head
}

func (m *openMessage) Write(p []byte) (written int, _ error) {
	for written < len(p) {
		if len(m.frame) == cap(m.frame) {
			if err := m.flush(kindList | more); err != nil {
				return written, err
			}
		}
		n := min(len(p)-written, cap(m.frame)-len(m.frame))
		m.frame = append(m.frame, p[written:written+n]...)
		written += n
	}
	return written, nil
}

func (m *openMessage) flush(k kind) error {
	m.frame[0] = byte(k)
	binary.BigEndian.PutUint32(m.frame[1:], uint32(len(m.frame)-frameHead))
	_, err := m.to.Write(m.frame)
	m.frame = m.frame[:frameHead]
	return err
}

// unpack returns the list in a message. The limits of the reader count the list as if it had come unpacked.
func (r *Reader) unpack(kind objectstore.Kind, data []byte) (*objectstore.List, error) {
	list, err := objectstore.UnpackList(data, func(size int) error {
		for _, may := range r.limits {
			if err := may(max(0, size-len(data))); err != nil {
				return err
			}
		}
		return hold(r.from, r.Kept+r.size+size)
	})
	if err != nil {
		return nil, fmt.Errorf("its %s: %w", kind, err)
	}
	return list, nil
}
