// Package webdav serves the files of a ledger to browsers and file managers: HTTP with ranges, and WebDAV.
//
//	/-/files/LEDGER/deals/acme.pdf                 the file on the current branch
//	/-/files/LEDGER/deals/acme.pdf?at=51d7a0e1…    at a revision; with a whole block id the response stays the same for ever
//
// A client sees only the branches that it may read. A token can write if it may call aergofs.put and aergofs.remove: the server
// signs for it, as it does for other calls.
package webdav

import (
	"cmp"
	"encoding/json"
	"errors"
	"html"
	"io"
	"net/http"
	"net/url"
	"os"
	"path"
	"slices"
	"strings"
	gosync "sync"
	"time"

	"golang.org/x/net/webdav"

	"github.com/aergo-git/aergo-git/aergofs"
	"github.com/aergo-git/aergo-git/files"
	"github.com/aergo-git/aergo-git/internal/base/fairshare"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/memo"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
	"github.com/aergo-git/aergo-git/sync"
)

// Prefix begins the paths that a Server answers.
const Prefix = "/-/files/"

const (
	// maxXML is the largest request without a file, in bytes.
	maxXML = 64 << 10
	// maxLockTime is how long a lock lasts at most. Clients renew it.
	maxLockTime = 10 * time.Minute
	// maxLocks is how many locks an account holds in a ledger, and maxOwner how many bytes describe the owner of each.
	maxLocks = 1000
	maxOwner = 1000
	// maxConditions is the longest If header, in bytes. Each of its lists can cost a lookup.
	maxConditions = 16 << 10
	// maxFolders is how many folders without files a server remembers of a ledger.
	maxFolders = 1000
	// maxPath is the longest path that the contract of files takes, in bytes.
	maxPath = 900
	// ioTimeout is how long a client may take for each part of a file.
	ioTimeout = time.Minute
)

// Server answers below Prefix.
type Server struct {
	gateway      *gateway.Gateway
	authenticate func(*http.Request) (gateway.Client, error)

	mu     gosync.Mutex
	states map[objectstore.Hash]*ledgerState // by ledger
}

// NewServer returns a server for the ledgers of a gateway. authenticate replaces the gateway's function, so that browsers
// can read with their cookie.
func NewServer(g *gateway.Gateway, authenticate func(*http.Request) (gateway.Client, error)) *Server {
	return &Server{gateway: g, authenticate: authenticate, states: map[objectstore.Hash]*ledgerState{}}
}

// ledgerState is what the clients of a ledger share, and what the ledger does not keep. It lasts as long as the server runs.
type ledgerState struct {
	locks        lockTable
	shallowTimes memo.Map[objectstore.Hash, int64] // by head; see modified

	mu      gosync.Mutex
	folders []string // which are there also without a file, each with / at its end
}

func (s *Server) stateOf(ledger objectstore.Hash) *ledgerState {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.states[ledger] == nil {
		s.states[ledger] = &ledgerState{}
	}
	return s.states[ledger]
}

// below returns the paths of a folder and of those in it, from there on. With forget, they are there no longer.
func (d *ledgerState) below(folder string, forget bool) (list []string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.folders = slices.DeleteFunc(d.folders, func(name string) bool {
		rest, in := strings.CutPrefix(name, strings.TrimRight(folder, "/")+"/")
		if in {
			list = append(list, rest)
		}
		return in && forget
	})
	return list
}

// addFolder remembers a folder.
func (d *ledgerState) addFolder(folder string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if name := strings.TrimRight(clean(folder), "/") + "/"; !slices.Contains(d.folders, name) {
		d.folders = append(d.folders[max(0, len(d.folders)+1-maxFolders):], name)
	}
}

// ServeHTTP implements http.Handler.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	slot, err := s.gateway.Acquire(r.Context(), fairshare.Sender(r))
	if err != nil {
		return // the client has left
	}
	defer slot.Release()
	w = deadlineWriter{w, http.NewResponseController(w)}
	client, err := s.authenticate(r)
	var session *gateway.Session
	var rest string
	if err == nil {
		session, rest, err = s.gateway.OpenFor(gateway.Readers, client, strings.TrimPrefix(r.URL.EscapedPath(), Prefix))
	}
	if err == nil {
		defer session.Close()
		session.Slot = slot
		err = s.serve(w, r, session, rest)
	}
	if err != nil && r.Context().Err() == nil {
		s.refuse(w, r, client, err)
	}
}

// Announce answers OPTIONS for the root of a server, where Windows asks whether it speaks WebDAV.
func Announce(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Allow", "OPTIONS, GET, HEAD")
	w.Header().Set("DAV", "1, 2")
	w.Header().Set("MS-Author-Via", "DAV")
}

// statusError is a refusal whose status RFC 4918 prescribes.
type statusError int

func (s statusError) Error() string { return http.StatusText(int(s)) }

// refuse answers with an error.
func (s *Server) refuse(w http.ResponseWriter, r *http.Request, client gateway.Client, err error) {
	if status, ok := errors.AsType[statusError](err); ok {
		http.Error(w, status.Error(), int(status))
		return
	}
	refusal := s.gateway.Refuse(r.URL.Path, client, err).Challenge(client)
	switch refusal.Status {
	case http.StatusBadRequest, http.StatusConflict, http.StatusUnprocessableEntity: // RFC 4918 gives these other meanings
		refusal.Status = http.StatusForbidden
	}
	refusal.SetHeaders(w.Header())
	if r.Method == http.MethodPost { // by a program that uses the API
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(refusal.Status)
		_ = json.NewEncoder(w).Encode(jsonview.Problem(refusal.Fault)) // fails only if the client has disconnected
		return
	}
	http.Error(w, refusal.Fault.Error()+"\n"+refusal.Fault.Next, refusal.Status)
}

// serve answers a request for a file or folder of a ledger. rest is the escaped path in the ledger.
func (s *Server) serve(w http.ResponseWriter, r *http.Request, session *gateway.Session, rest string) error {
	t := &tree{Session: session, desk: s.stateOf(session.Repository.Ledger().ID()), at: r.URL.Query().Get("at")}
	client := session.Client
	name, err := url.PathUnescape(rest)
	if err != nil {
		return sync.Denied()
	}
	head := w.Header()
	head.Set("X-Content-Type-Options", "nosniff")
	head.Set("Cache-Control", "private, no-cache")
	keeper := "public"
	if client.Key != nil { // what somebody may read is not for a CDN, nor for other sites that they visit
		keeper = "private"
		head.Set("Cross-Origin-Resource-Policy", "same-origin")
	}
	text := r.URL.Query().Get("file")
	if _, err := objectstore.ParseHash(t.at); err == nil || text != "" {
		head.Set("Cache-Control", keeper+", max-age=31536000, immutable")
	}
	if text != "" {
		f, ok := sqlcontract.ParseFile(text)
		if ok {
			ok, err = t.View.Node(nil).Names(f.Name)
		}
		if err != nil || !ok {
			return cmp.Or[error](err, fault.New(fault.NoSuchPath, "", "there is no such file"))
		}
		return t.send(w, r, f)
	}
	if client.Key != nil && !onlyReads(r) {
		state, err := t.Repository.Ledger().DD().Head()
		if err != nil {
			return err
		}
		if reads, err := state.OnlyReads(t.Account); err != nil || reads {
			return cmp.Or[error](err, fault.New(fault.PermissionDenied, "Ask the owner for the role writer.", "you may not write here: your account lacks the right to change files on this branch"))
		}
	}
	if r.Method == http.MethodPost {
		if client.Key == nil || r.Header.Get("Authorization") == "" { // the cookie of a browser only reads
			return fault.New(fault.PermissionDenied, "Upload the file with the form of an action, or send a token with the request.", "a cookie is not enough to store a file: the browser's login alone does not authorize uploads")
		}
		r.Body = deadlineReader{r.Body, http.NewResponseController(w)}
		return t.store(w, r)
	}
	if err := t.checkFolders(); err != nil {
		return err
	}
	if path.Ext(name) != ".pdf" { // sandbox untrusted pages, so they cannot act as the reader; browsers show no PDF in a sandbox
		head.Set("Content-Security-Policy", "sandbox")
	}
	switch r.Method {
	case http.MethodGet, http.MethodHead:
		if is, err := t.Stat(r.Context(), name); errors.Is(err, os.ErrNotExist) {
			return fault.New(fault.NoSuchPath, "", "there is no file %s", name)
		} else if err != nil {
			return err
		} else if is.IsDir() {
			return t.list(w, r, clean(name))
		} else if _, err := aergofs.Open(t.View, is.(info).File); err != nil {
			return err
		}
	case "OPTIONS", "PROPFIND":
		if r.Header.Get("Depth") == "infinity" || r.Method == "PROPFIND" && r.Header.Get("Depth") == "" {
			return fault.New(fault.InvalidArgument, "Ask for one folder at a time.", "the server lists only one level of folders at a time")
		}
	default:
		if client.Signer == nil {
			return fault.New(fault.PermissionDenied, "Ask the person who runs the server for a token: aergo token new NAME --call aergofs.put --call aergofs.remove", "only a token can write files here")
		}
		if err := t.may("put"); err != nil && t.may("remove") != nil { // a lock makes no call, but keeps the writers out
			return err
		}
	}
	if r.Method == http.MethodPut {
		r.Body = deadlineReader{r.Body, http.NewResponseController(w)}
	} else {
		r.Body = http.MaxBytesReader(w, r.Body, maxXML)
	}
	t.prefix = strings.TrimSuffix(strings.TrimSuffix(r.URL.Path, name), "/")
	if onlyReads(r) {
		s.delegate(w, r, t)
		return nil
	}
	return s.write(w, r, t, clean(name))
}

// checkFolders refuses a client from whom read rules hide files, because locks, times and empty folders would betray them.
func (t *tree) checkFolders() error {
	access, err := t.View.Ledger().Access()
	if err == nil && access.Restricts(ledger.FilesContract) {
		return access.Refuse("open the folders of this ledger")
	}
	return err
}

func onlyReads(r *http.Request) bool {
	return slices.Contains([]string{http.MethodGet, http.MethodHead, http.MethodOptions, "PROPFIND"}, r.Method)
}

// delegate lets package webdav answer a request whose conditions and locks were checked. It reports whether the request succeeded.
func (s *Server) delegate(w http.ResponseWriter, r *http.Request, t *tree) bool {
	r.Header.Del("If")
	r.Header.Del("If-Modified-Since") // two versions can share a second, and an undo turns the time back
	r.Header.Set("Overwrite", cmp.Or(strings.ToUpper(r.Header.Get("Overwrite")), "T"))
	h := webdav.Handler{Prefix: t.prefix, FileSystem: t, LockSystem: webdav.NewMemLS()} // it requires one; see lockTable
	held := &heldError{ResponseWriter: w}
	var cause error
	h.Logger = func(_ *http.Request, err error) { cause = err }
	h.ServeHTTP(held, r)
	if held.status == 0 {
		if fault.IsLocalFailure(cause) {
			s.gateway.Failed(r.URL.Path, cause)
		}
		return true
	}
	message := webdav.StatusText(held.status)
	if fault.Shown(cause) != nil {
		refusal := s.gateway.Refuse(r.URL.Path, t.Client, cause)
		if refusal.Status >= http.StatusTooManyRequests { // package webdav blames the client for every error of a write
			held.status = refusal.Status
			refusal.SetHeaders(w.Header())
		}
		message = refusal.Fault.Error() + "\n" + refusal.Fault.Next
	}
	http.Error(w, message, held.status)
	return false
}

// heldError holds back an error response of package webdav, which reports the cause only afterwards.
type heldError struct {
	http.ResponseWriter
	status int // 0: there was no error
}

func (h *heldError) WriteHeader(status int) {
	if status >= http.StatusBadRequest {
		h.status = status
		return
	}
	h.ResponseWriter.WriteHeader(status)
}

func (h *heldError) Write(data []byte) (int, error) {
	if h.status != 0 {
		return len(data), nil
	}
	return h.ResponseWriter.Write(data)
}

// store stores an uploaded file, and answers with the argument value that passes the file to a call.
func (t *tree) store(w http.ResponseWriter, r *http.Request) error {
	is := t.Files().NewWriter()
	f, err := is.Write(quotaReader{r.Body, t.Upload})
	if err == nil {
		err = is.Flush()
	}
	if err == nil {
		err = t.Node(nil).NoteFile(t.Account, f.Name)
	}
	if err != nil {
		return err
	}
	value := sqlcontract.File{Size: f.Size, Name: f.Name, Type: strings.ToLower(r.URL.Query().Get("type"))}
	if _, ok := sqlcontract.ParseFile(value.String()); !ok {
		value.Type = ""
	}
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(map[string]string{"file": value.String()}) // fails only if the client has disconnected
	return nil
}

// quotaReader counts uploaded bytes. reserve fails if they exceed the quota; it may be nil.
type quotaReader struct {
	io.Reader
	reserve func(bytes int) error
}

func (c quotaReader) Read(p []byte) (int, error) {
	n, err := c.Reader.Read(p)
	if c.reserve != nil && n > 0 {
		err = cmp.Or(c.reserve(n), err)
	}
	return n, err
}

// send answers with the contents of a file in a table. The contents at this URL never change.
func (t *tree) send(w http.ResponseWriter, r *http.Request, f sqlcontract.File) error {
	if r.Method != http.MethodGet && r.Method != http.MethodHead {
		return fault.New(fault.InvalidArgument, "To change the file, call the contract's action that writes the row.", "this file is a cell of a table, so WebDAV cannot change it")
	}
	in, err := aergofs.Open(t.View, aergofs.File{Path: "the file", Info: files.Info{Name: f.Name, Size: f.Size}})
	if err != nil {
		return err
	}
	head, name := w.Header(), "file."+f.Type
	head.Set("ETag", `"`+f.Name.String()+`"`)
	head.Set("Content-Disposition", `inline; filename="`+name+`"`)
	if f.Type != "pdf" {
		head.Set("Content-Security-Policy", "sandbox")
	}
	http.ServeContent(w, r, name, time.Time{}, io.NewSectionReader(in, 0, in.Size))
	return nil
}

// list writes a page with the files of a folder.
func (t *tree) list(w http.ResponseWriter, r *http.Request, name string) error {
	list, folders, err := aergofs.Folder(r.Context(), t.View, t.at, name)
	if err != nil {
		return err
	}
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	at := ""
	if t.at != "" {
		at = "?at=" + url.QueryEscape(t.at)
	}
	base := strings.TrimRight(r.URL.EscapedPath(), "/") + "/"
	var page strings.Builder
	page.WriteString("<!doctype html><meta name=viewport content=\"width=device-width\"><title>" + html.EscapeString(name) + "</title><ul>\n")
	link := func(text string) {
		page.WriteString("<li><a href=\"" + html.EscapeString(base+url.PathEscape(strings.TrimSuffix(text, "/"))+at) + "\">" + html.EscapeString(text) + "</a>\n")
	}
	for _, f := range folders {
		link(f + "/")
	}
	for _, f := range list {
		link(path.Base(f.Path))
	}
	page.WriteString("</ul>\n")
	_, _ = w.Write([]byte(page.String())) // fails only if the client has disconnected
	return nil
}

// deadlineWriter renews the write deadline for each part of a file.
type deadlineWriter struct {
	http.ResponseWriter
	conn *http.ResponseController
}

func (p deadlineWriter) Write(data []byte) (int, error) {
	_ = p.conn.SetWriteDeadline(time.Now().Add(ioTimeout)) // a test recorder supports no deadlines
	return p.ResponseWriter.Write(data)
}

// WriteHeader forbids caching an error, because rights and locally available files can change.
func (p deadlineWriter) WriteHeader(status int) {
	if status >= http.StatusBadRequest {
		p.Header().Set("Cache-Control", "no-store")
	}
	p.ResponseWriter.WriteHeader(status)
}

// deadlineReader is a file that a client sends.
type deadlineReader struct {
	io.ReadCloser
	conn *http.ResponseController
}

func (b deadlineReader) Read(p []byte) (int, error) {
	_ = b.conn.SetReadDeadline(time.Now().Add(ioTimeout))
	return b.ReadCloser.Read(p)
}

// Unwrap is for http.ResponseController.
func (p deadlineWriter) Unwrap() http.ResponseWriter { return p.ResponseWriter }
