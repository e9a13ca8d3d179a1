package sync

import (
	"bufio"
	"context"
	"errors"
	"io"
	"net/http"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore"
)

// Parts lists parts of a file: chunks, and perhaps the file's own object, which is its only chunk or its list of chunks.
type Parts struct {
	_      struct{} `cbor:",toarray"`
	File   objectstore.Hash
	Chunks []objectstore.Hash
}

// Files has the files that the holder of a key can read and write. Package repo implements it.
type Files interface {
	// Read returns the file's own object or one of its chunks. It fails with objectstore.ErrNotFound if
	// the part is missing or the client may not read the file.
	Read(file, chunk objectstore.Hash) (objectstore.Kind, []byte, error)
	// Lacks returns the listed parts that the client has to send. For an empty list, it returns the
	// missing parts of files on the branches that the client can read.
	Lacks(list []Parts) ([]Parts, error)
	// Write stores an uploaded part, and Flush makes all written parts durable.
	Write(kind objectstore.Kind, data []byte) error
	Flush() error
}

// PartsBytes encodes a request for RelayFiles.
func PartsBytes(list []Parts) ([]byte, error) { return wire.Marshal(list) }

func decodeParts(data []byte) (list []Parts, err error) {
	if err := wire.UnmarshalLimit(data, &list, maxParts); err != nil {
		return nil, &Lie{err}
	}
	return list, nil
}

func writePart(w io.Writer, kind objectstore.Kind, data []byte) error {
	return write(w, kindPart, []byte{byte(kind)}, data)
}

// ReadParts calls fn with each part of a stream. A part that the sender does not have is left out.
func ReadParts(r io.Reader, fn func(kind objectstore.Kind, data []byte) error) error {
	for {
		k, data, err := read(r)
		if err != nil {
			return err
		}
		switch {
		case k == kindEnd:
			return nil
		case k == kindRefusal:
			var f refusal
			if err := decode(data, &f); err != nil {
				return err
			}
			return f.asFault()
		case k != kindPart:
			return lie("it sent something else than parts of files")
		case len(data) == 0:
			return lie("it sent an empty part of a file") // the sender could repeat this endlessly
		}
		if err := fn(objectstore.Kind(data[0]), data[1:]); err != nil {
			return err
		}
	}
}

// SendParts answers a request for parts of files.
func SendParts(ctx context.Context, to io.Writer, from Files, list []Parts) error {
	for _, p := range list {
		for _, id := range p.Chunks {
			if err := ctx.Err(); err != nil {
				return err
			}
			kind, data, err := from.Read(p.File, id)
			if errors.Is(err, objectstore.ErrNotFound) {
				continue
			}
			if err == nil {
				err = writePart(to, kind, data)
			}
			if err != nil {
				return err
			}
		}
	}
	return write(to, kindEnd)
}

// WriteParts writes the parts that the function each yields, at the end of a bundle or as an upload.
func WriteParts(to io.Writer, each func(send func(kind objectstore.Kind, data []byte) error) error) error {
	if err := each(func(kind objectstore.Kind, data []byte) error { return writePart(to, kind, data) }); err != nil {
		return err
	}
	return write(to, kindEnd)
}

// BundleParts calls fn with the parts of files in a bundle. An old bundle has none.
func BundleParts(from io.Reader, fn func(kind objectstore.Kind, data []byte) error) error {
	buffered := bufio.NewReaderSize(from, 1<<20)
	if _, err := ReadBundle(buffered); err != nil {
		return err
	}
	for k := kind(0); k != kindEnd; {
		var err error
		if k, _, err = read(buffered); err != nil {
			return err
		}
	}
	if _, err := buffered.Peek(1); err == io.EOF {
		return nil
	}
	return ReadParts(buffered, fn)
}

// Files asks for parts of files, and calls fn for each received part. It verifies nothing.
func (c *Client) Files(ctx context.Context, list []Parts, fn func(kind objectstore.Kind, data []byte) error) error {
	return c.askParts(ctx, "files", list, fn)
}

// askParts sends a list of parts to a door of the server, and calls fn for each part of the answer.
func (c *Client) askParts(ctx context.Context, door string, list []Parts, fn func(kind objectstore.Kind, data []byte) error) error {
	body, err := PartsBytes(list)
	if err != nil {
		return err
	}
	answer, err := c.ask(ctx, door, bytesOf(body), pace{left: frameWait, pause: frameWait})
	if err != nil {
		return err
	}
	defer answer.Close()
	return ReadParts(answer.from, fn)
}

// FilesLacking returns the listed parts that the server needs. For an empty list, it returns the missing
// parts of the files that the server's blocks name.
func (c *Client) FilesLacking(ctx context.Context, list []Parts) ([]Parts, error) {
	var lacks []byte
	err := c.askParts(ctx, "lacks", list, func(_ objectstore.Kind, data []byte) error {
		if lacks != nil {
			return lie("it sent several lists of missing parts")
		}
		lacks = data
		return nil
	})
	if err != nil {
		return nil, err
	}
	return decodeParts(lacks)
}

// GiveFiles uploads the parts that the function each yields. It calls each again if the token has expired.
func (c *Client) GiveFiles(ctx context.Context, each func(send func(kind objectstore.Kind, data []byte) error) error) error {
	open := func() io.ReadCloser { return piped(func(to io.Writer) error { return WriteParts(to, each) }) }
	answer, err := c.ask(ctx, "upload", body{open, -1}, pace{left: judgeWait, pause: judgeWait})
	if err != nil {
		return err
	}
	defer answer.Close()
	return ReadParts(answer.from, func(objectstore.Kind, []byte) error { return lie("it sent parts of files") })
}

// fileDoors returns the handler for the endpoints files, lacks and upload.
func (h *Server) fileDoors(what string) func(http.ResponseWriter, *asked) {
	return func(w http.ResponseWriter, a *asked) {
		files, err := a.repository.Files(a.key, what == "upload")
		if !h.may(w, a, err) {
			return
		}
		if what == "upload" {
			h.upload(w, a, files)
			return
		}
		body, err := readBody(w, a.Request, a.conn, maxParts)
		if err != nil {
			h.refuse(w, http.StatusNotFound, denied)
			return
		}
		list, err := decodeParts(body)
		if err != nil {
			h.refuse(w, http.StatusBadRequest, fault.New(fault.ProtocolViolation, "", "the request cannot be read"))
			return
		}
		if what == "files" {
			h.completes(a, SendParts(a.Context(), w, files, list))
			return
		}
		lacks, err := files.Lacks(list)
		if err == nil {
			body, err = PartsBytes(lacks)
		}
		if err == nil {
			err = writePart(w, objectstore.KindFile, body)
		}
		if err == nil {
			err = write(w, kindEnd)
		}
		h.completes(a, err)
	}
}

func (h *Server) upload(w http.ResponseWriter, a *asked, to Files) {
	from := a.stream()
	defer from.close()
	err := errors.Join(ReadParts(from, to.Write), to.Flush()) // keep the parts that arrived before an error
	if fault.IsLocalFailure(err) || fault.Local(err) {
		h.fails(w, a, err)
		return
	}
	if err != nil {
		why := fault.Of(err)
		if why == nil {
			why = fault.New(fault.ProtocolViolation, "Try again. What has arrived is stored.", "the files did not arrive completely, or are not valid")
		}
		h.refuse(w, http.StatusBadRequest, why)
		return
	}
	a.ends(from)
	h.completes(a, write(w, kindEnd))
}
