package pgwire

import (
	"context"
	"encoding/binary"
	"io"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/aergo-git/aergo-git/internal/base/membudget"
)

const (
	headerSize = 5 // the type of a message, and its length
	// longMessage is the size from which the buffers of a message are dropped after its answer.
	longMessage = 64 << 10
)

// refusedMessage stands for a message that was skipped, because the memory budget has no room for it.
type refusedMessage struct {
	pgproto3.FrontendMessage
	simple bool // the client waits for ReadyForQuery
	ofCopy bool
	err    error
}

// Receive reads the next message. It charges the memory for it first, since the Backend allocates the announced length at once.
func (c *session) Receive() (pgproto3.FrontendMessage, error) {
	if c.message.N > 0 { // a timeout has interrupted it
		return c.Backend.Receive()
	}
	header, err := c.in.Peek(headerSize)
	if err != nil {
		return nil, err
	}

	kind, length := header[0], int64(binary.BigEndian.Uint32(header[1:]))
	c.message.N = max(1+length, headerSize)
	if length > int64(c.maxBody)+4 { // the Backend refuses it after the header
		c.message.N = headerSize
		return c.Backend.Receive()
	}

	needed := max(c.messageMemory.Size(), int(length)*membudget.PerByte)
	refusal := c.messageMemory.Await(context.Background(), needed)
	if refusal == nil {
		return c.Backend.Receive()
	}
	if _, err := io.Copy(io.Discard, &c.message); err != nil {
		_ = c.conn.Close() // the next message cannot be found
		return nil, err
	}
	return &refusedMessage{simple: kind == 'Q' || kind == 'F', ofCopy: kind == 'd', err: refusal}, nil
}

// limitMessages makes the session read messages of at most so many bytes, with new buffers.
func (c *session) limitMessages(bytes int) {
	c.maxBody = bytes
	c.Backend = pgproto3.NewBackend(&c.message, c.out)
	c.SetMaxBodyLen(bytes)
}

// releaseMessages frees the memory of the messages that are answered.
func (c *session) releaseMessages() {
	c.ReleaseWork()
	if len(c.unread) > 0 || c.message.N > 0 {
		return
	}
	if c.messageMemory.Size() > longMessage*membudget.PerByte {
		c.limitMessages(c.maxBody)
	}
	c.messageMemory.Release()
}
