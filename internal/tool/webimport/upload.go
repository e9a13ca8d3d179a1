package webimport

import (
	"archive/zip"
	"bytes"
	"crypto/rand"
	"io"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/membudget"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/web/webui/edit"
	"github.com/aergo-git/aergo-git/objectstore"
)

const nextForLarge = "Split it, or import it with the command: aergo import FILE"

// upload is a file that waits for its import.
type upload struct {
	name string
	data []byte

	id      string
	account objectstore.Account
	percent *atomic.Int64 // of the rows that a running import has stored
}

// readUpload reads the file of a request. If the request announces too many bytes, it reads none.
func readUpload(r *http.Request) (upload, error) {
	name := r.URL.Query().Get("name")
	if name == "" || len(name) > maxName {
		return upload{}, fault.New(fault.InvalidArgument, "Rename the file.", "the name of a file has 1 to %d bytes", maxName)
	}
	name = human.Clean(name)
	tooLarge := fault.New(fault.ImportRefused, nextForLarge, "%s is larger than %s", name, human.Size(edit.MaxImportBytes))
	if r.ContentLength > edit.MaxImportBytes {
		return upload{}, tooLarge
	}
	body := membudget.HoldFor(r.Context())
	defer body.Release()
	if err := body.Await(r.Context(), 2*bodySize(r)); err != nil { // the buffer grows by copying
		return upload{}, err
	}
	data, err := io.ReadAll(io.LimitReader(r.Body, edit.MaxImportBytes+1))
	switch {
	case err != nil:
		return upload{}, fault.New(fault.InvalidArgument, "Check your connection, and choose the file again.", "only a part of %s has arrived", name)
	case len(data) > edit.MaxImportBytes:
		return upload{}, tooLarge
	case unpackedSize(data) > maxUnpacked:
		return upload{}, fault.New(fault.ImportRefused, nextForLarge, "%s is compressed, and its contents are larger than %s", name, human.Size(maxUnpacked))
	}
	return upload{name: name, data: data}, nil
}

// bodySize returns the most bytes that the file of a request can have.
func bodySize(r *http.Request) int {
	if r.ContentLength < 0 {
		return edit.MaxImportBytes
	}
	return int(r.ContentLength)
}

// unpackedSize adds the sizes that a workbook declares, as far as they matter for maxUnpacked. Package zip never reads more than these.
func unpackedSize(data []byte) (size uint64) {
	archive, err := zip.NewReader(bytes.NewReader(data), int64(len(data)))
	if err != nil {
		return 0 // it is no workbook, or the importer will report the damage
	}
	for _, f := range archive.File {
		size += min(f.UncompressedSize64, maxUnpacked+1)
	}
	return size
}

// uploads keeps recent uploads. It is safe for concurrent use.
type uploads struct {
	mu   sync.Mutex
	list []upload // the newest first
}

// add keeps an upload for the account of a session, and returns its id.
func (all *uploads) add(s *gateway.Session, u upload) string {
	id := rand.Text()
	u.id, u.account, u.percent = id, s.Account, new(atomic.Int64)
	time.AfterFunc(uploadLife, func() { all.remove(id) })

	all.mu.Lock()
	defer all.mu.Unlock()
	all.list = slices.Insert(all.list, 0, u)
	size := 0
	for i, kept := range all.list {
		if size += len(kept.data); size > maxKeptBytes || i == maxUploads {
			all.list = slices.Delete(all.list, i, len(all.list))
			break
		}
	}
	return id
}

func (all *uploads) find(s *gateway.Session, id string) (upload, error) {
	all.mu.Lock()
	defer all.mu.Unlock()
	for _, u := range all.list {
		if u.id == id && u.account == s.Account {
			return u, nil
		}
	}
	return upload{}, fault.New(fault.NoSuchPath, "Choose the file again.", "the server no longer has the uploaded file")
}

func (all *uploads) remove(id string) {
	all.mu.Lock()
	defer all.mu.Unlock()
	all.list = slices.DeleteFunc(all.list, func(u upload) bool { return u.id == id })
}
