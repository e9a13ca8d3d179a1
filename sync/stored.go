package sync

import (
	"bytes"
	"context"
	"errors"
	"io"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/objectstore"
)

// A place that runs no program, such as a Git repository, stores the messages of an answer in separate files. Its reader joins those that
// it lacks. Each file ends as an answer does, so NewReader reads it.

// WriteDirectories writes the file with the directories, the archives and the producers of a ledger.
func WriteDirectories(ctx context.Context, to io.Writer, what Readable) error {
	only := Readable{Store: what.Store, Directories: what.Directories, Archives: what.Archives, Producers: what.Producers}
	return Send(ctx, to, only, Request{})
}

// WriteBlock writes the file of a block: all that a reader needs who has its ancestors.
func WriteBlock(ctx context.Context, to io.Writer, what Readable, id objectstore.Hash) error {
	b, err := what.History.Read(id)
	if err != nil {
		return err
	}
	s := newSender(ctx, to, what, Request{})
	if err := s.blockOf(b, id); err != nil {
		return err
	}
	return write(to, kindEnd)
}

// Stored is a ledger in such files. They need not be trusted.
type Stored struct {
	Directories []byte
	Heads       []Head
	// Block opens the file of a block, or fails with objectstore.ErrNotFound.
	Block func(id objectstore.Hash) (io.Reader, error)
}

// Answer returns the blocks that a request lacks. It has whole blocks, unless the request asks for headers only.
func (s Stored) Answer(ctx context.Context, q Request) Answer {
	return answerIn(piped(func(to io.Writer) error { return s.send(ctx, to, q) }))
}

func (s Stored) send(ctx context.Context, to io.Writer, q Request) error {
	producers, err := copyMessages(to, bytes.NewReader(s.Directories))
	if err != nil {
		return err
	}
	out := newSender(ctx, to, Readable{}, q)
	history := branch.NewHistory(storedHeaders(s), nil)
	for _, h := range Wanted(s.Heads, q) {
		ids, err := history.Offer(h.Block, out.known)
		if err != nil && !errors.Is(err, objectstore.ErrNotFound) { // without its blocks, the reader refuses this branch alone
			return err
		}
		h.Blocks = uint64(len(ids))
		if err := out.put(kindHead, h); err != nil {
			return err
		}
		for _, id := range ids {
			if err := s.sendBlock(out, id, q.Shallow != nil && q.Shallow.Headers); err != nil {
				return err
			}
		}
	}
	return write(to, kindEnd, producers)
}

func (s Stored) sendBlock(out *sender, id objectstore.Hash, isOnlyHeader bool) error {
	if isOnlyHeader {
		b, err := s.Header(id)
		if err != nil {
			return err
		}
		b.Part = OnlyHeader
		return out.put(kindBlock, b)
	}
	file, err := s.Block(id)
	if err != nil {
		return err
	}
	_, err = copyMessages(out.to, file)
	return err
}

// copyMessages copies a file without its last message, and returns the payload of that.
func copyMessages(to io.Writer, file io.Reader) (end []byte, err error) {
	for {
		k, data, err := read(file)
		if errors.Is(err, io.ErrUnexpectedEOF) {
			return nil, lie("a stored file is cut off")
		}
		if err != nil || k == kindEnd {
			return data, err
		}
		if err := write(to, k, data); err != nil {
			return nil, err
		}
	}
}

// Header returns the message of a block, without its lists. It has the descriptor of the branch, unless a block before it in the file has.
func (s Stored) Header(id objectstore.Hash) (Block, error) {
	file, err := s.Block(id)
	if err != nil {
		return Block{}, err
	}
	from := NewReader(file)
	for {
		next, err := from.Next()
		if err != nil && err != io.EOF {
			return Block{}, err
		}
		b, isBlock := next.(Block)
		if !isBlock {
			return Block{}, lie("the file of block %s has another one", id.Short())
		}
		if b.Is.ID == id {
			return b, nil
		}
		if _, err := from.SkipLists(); err != nil {
			return Block{}, err
		}
	}
}

// storedHeaders is an objectstore.Store that has only the headers of stored blocks.
type storedHeaders Stored

func (s storedHeaders) Get(id objectstore.Hash) (objectstore.Kind, []byte, error) {
	b, err := Stored(s).Header(id)
	return objectstore.KindBlock, b.Header, err
}

func (s storedHeaders) Has(id objectstore.Hash) (bool, error) {
	_, err := s.Block(id)
	if errors.Is(err, objectstore.ErrNotFound) {
		return false, nil
	}
	return err == nil, err
}

func (s storedHeaders) Seal(id objectstore.Hash) ([]byte, error) {
	b, err := Stored(s).Header(id)
	return b.Seal, err
}

func (storedHeaders) Prefix(string, int) ([]objectstore.Hash, error) { return nil, nil }
