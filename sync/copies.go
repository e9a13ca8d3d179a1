package sync

import (
	"context"
	"net/http"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/objectstore"
)

// keeper is a Repository that proves its copies of files. This package only carries the challenge and the response.
type keeper interface {
	// ProveCopies responds to a challenge. It reads the files through from, which has only those that the client may read.
	ProveCopies(ctx context.Context, from Files, challenge []byte) ([]byte, error)
}

// The response is a part of the kind KindFile. While the server reads files, it sends fillers, which are parts of the kind KindChunk.
const (
	fillerEvery = time.Second
	fillerSize  = 4 << 10 // enough for the pace of a transfer
)

// ChallengeCopies sends a challenge for files that the server keeps, and returns its response. It verifies nothing. A server that proves
// no copies refuses with AG0501.
func (c *Client) ChallengeCopies(ctx context.Context, challenge []byte) (response []byte, err error) {
	answer, err := c.ask(ctx, "copies", bytesOf(challenge), pace{left: frameWait, pause: frameWait})
	if err != nil {
		return nil, err
	}
	defer answer.Close()

	err = ReadParts(answer.from, func(kind objectstore.Kind, data []byte) error {
		if response != nil {
			return lie("it sent more after its proofs of copies")
		}
		if kind == objectstore.KindFile {
			response = data
		}
		return nil
	})
	return response, err
}

// copies is the endpoint of ChallengeCopies.
func (h *Server) copies(w http.ResponseWriter, a *asked) {
	files, err := a.repository.Files(a.key, false)
	if !h.may(w, a, err) {
		return
	}
	repository, isKeeper := a.repository.(keeper)
	challenge, err := readBody(w, a.Request, a.conn, maxParts)
	if err != nil || !isKeeper {
		h.refuse(w, http.StatusNotFound, denied)
		return
	}

	response, err := repository.ProveCopies(a.Context(), &fillingFiles{Files: files, to: w, conn: a.conn, sent: time.Now()}, challenge)
	if why := fault.Public(err); why != nil {
		h.completes(a, refuse(w, why))
		return
	}
	if err == nil {
		err = writePart(w, objectstore.KindFile, response)
	}
	if err == nil {
		err = write(w, kindEnd)
	}
	h.completes(a, err)
}

// fillingFiles keeps a connection alive while its files are read.
type fillingFiles struct {
	Files
	to   http.ResponseWriter
	conn *http.ResponseController
	sent time.Time
}

func (f *fillingFiles) Read(file, chunk objectstore.Hash) (objectstore.Kind, []byte, error) {
	if time.Since(f.sent) >= fillerEvery {
		if err := writePart(f.to, objectstore.KindChunk, make([]byte, fillerSize)); err != nil {
			return 0, nil, err
		}
		if err := f.conn.Flush(); err != nil {
			return 0, nil, err
		}
		f.sent = time.Now()
	}
	return f.Files.Read(file, chunk)
}
