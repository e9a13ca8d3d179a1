package gitbridge

import (
	"bufio"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"slices"
	"strconv"
	"strings"
	gosync "sync"
	"time"

	"github.com/go-git/go-git/v5/plumbing/format/pktline"

	"github.com/aergo-git/aergo-git/internal/base/fairshare"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/sync"
)

const (
	// maxRequest is the longest request, in bytes. Git names about 50 bytes for each commit that it has.
	maxRequest = 8 << 20
	// ioTimeout is how long a client may take to send its request, and to read each part of the response.
	ioTimeout = 2 * time.Minute
	// maxPrefixes is how many ref prefixes a client may send. A client that sends more gets all refs, as from Git's own server.
	maxPrefixes = 1000
)

// Server answers git clone and git fetch, by protocol version 2 (https://git-scm.com/docs/protocol-v2), and versions 0 and 1
// for older clients.
type Server struct {
	gateway *gateway.Gateway

	mu   gosync.Mutex
	kept map[string]func() error // functions that close the projections kept open by keep
}

// NewServer returns a server for the ledgers of a gateway.
func NewServer(g *gateway.Gateway) *Server {
	return &Server{gateway: g, kept: map[string]func() error{}}
}

// Is tells whether a request comes from Git. The path is not enough: info/refs is also the page of a table refs in a contract
// info.
func Is(r *http.Request) bool {
	_, service, ok := placeOf(r.URL.EscapedPath())
	return ok && (service != "/info/refs" || r.URL.Query().Has("service"))
}

// placeOf splits the path of a request into the ledger's place and the Git service.
func placeOf(path string) (place, service string, ok bool) {
	for _, service := range []string{"/info/refs", "/git-upload-pack", "/git-receive-pack"} {
		if place, ok := strings.CutSuffix(path, service); ok {
			return strings.TrimSuffix(strings.Trim(place, "/"), ".git"), service, true
		}
	}
	return "", "", false
}

// Close closes the projections that were kept open.
func (s *Server) Close() (err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for dir, done := range s.kept {
		err = errors.Join(err, done())
		delete(s.kept, dir)
	}
	return err
}

// keep leaves the projection of a ledger open for the next request, except on a host, which closes idle ledgers.
func (s *Server) keep(l gateway.Ledger) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if l.Done != nil || s.kept[l.Dir()] != nil {
		return nil
	}
	g, done, err := Use(l.Repository)
	if err == nil {
		s.kept[l.Dir()] = done
		context.AfterFunc(g.objects.alive, func() { _ = s.Close() }) // the disk has failed: the next request opens the projection anew
	}
	return err
}

// Sign signs the tags of a ledger's heads, at most once a minute for each branch, so that other replicas get them although no Git
// client asks here. It does nothing until Git has been used with this replica, because a tag needs the commits of all blocks.
func (s *Server) Sign(ctx context.Context, l gateway.Ledger) (err error) {
	if _, err := os.Stat(l.Node(nil).GitDir()); err != nil || l.Producer == nil {
		return nil
	}
	key, err := keys.PublicKey(l.Producer)
	if err != nil {
		return err
	}
	what, err := l.Node(l.Producer).Readable(key)
	if err != nil {
		return err
	}
	if err := s.keep(l); err != nil {
		return err
	}
	g, done, err := Use(l.Repository)
	if err != nil {
		return err
	}
	_, err = g.refs(ctx, l.Repository, what.Heads, l.Producer)
	return errors.Join(err, done())
}

// ServeHTTP implements http.Handler.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	place, service, _ := placeOf(r.URL.EscapedPath())
	w.Header().Set("Cache-Control", "no-store")
	asked := r.URL.Query().Get("service")
	if service == "/git-receive-pack" || asked == "git-receive-pack" {
		writeError(w, asked, errors.New("a ledger does not accept Git commits. To call an action: aergo call. To send blocks: aergo push"))
		return
	}
	slot, err := s.gateway.Acquire(r.Context(), fairshare.Sender(r))
	if err != nil {
		return // the client has left
	}
	defer slot.Release()
	client, err := s.gateway.Authenticate(r)
	if err == nil {
		err = s.serve(w, r, client, place, service)
	}
	if err == nil || r.Context().Err() != nil {
		return
	}
	refusal := s.gateway.Refuse(place, client, err).Challenge(client)
	if refusal.Status == http.StatusUnauthorized {
		refusal.SetHeaders(w.Header())
		http.Error(w, refusal.Fault.Error(), refusal.Status)
		return
	}
	writeError(w, asked, refusal.Fault)
}

// writeError sends an error with status 200, because Git does not show the body of a response with another status.
func writeError(w http.ResponseWriter, service string, err error) {
	if service != "" {
		w.Header().Set("Content-Type", "application/x-"+service+"-advertisement")
	}
	_ = pktline.NewEncoder(w).Encodef("ERR %s\n", err)
}

func (s *Server) serve(w http.ResponseWriter, r *http.Request, client gateway.Client, place, service string) (err error) {
	session, rest, err := s.gateway.Open(client, place+"/")
	if err != nil {
		return err
	}
	defer session.Close()
	if strings.Trim(rest, "/") != "" { // it is the path of a page
		return sync.Denied()
	}
	l := session.Ledger
	what, err := l.Node(l.Producer).Readable(client.Key)
	if err != nil {
		return err
	}
	g, done, err := Use(l.Repository)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, done()) }()
	if err := s.keep(l); err != nil {
		return err
	}
	refs, err := g.refs(r.Context(), l.Repository, what.Heads, l.Producer)
	if err != nil {
		return err
	}
	conn := http.NewResponseController(w)
	out := bufio.NewWriterSize(deadlineWriter{w, conn}, 64<<10)
	second := slices.Contains(strings.Split(r.Header.Get("Git-Protocol"), ":"), "version=2")
	if service == "/info/refs" {
		w.Header().Set("Content-Type", "application/x-git-upload-pack-advertisement")
		if second {
			err = advertise(out)
		} else {
			err = advertiseRefs(out, refs)
		}
		return errors.Join(err, out.Flush())
	}
	w.Header().Set("Content-Type", "application/x-git-upload-pack-result")
	_ = conn.SetReadDeadline(time.Now().Add(ioTimeout)) // a test recorder supports no deadlines
	body := http.MaxBytesReader(w, r.Body, maxRequest)
	if r.Header.Get("Content-Encoding") == "gzip" {
		plain, err := gzip.NewReader(body)
		if err != nil {
			return fault.New(fault.InvalidArgument, "", "the request is not valid: %w", err)
		}
		body = http.MaxBytesReader(w, plain, maxRequest)
	}
	q, err := readRequest(body, second)
	if err != nil {
		return fault.New(fault.InvalidArgument, "", "the request is not valid: %w", err)
	}
	_ = conn.SetReadDeadline(time.Time{}) // an expired deadline would abort the response
	if q.command == "ls-refs" {
		err = q.listRefs(out, refs)
	} else {
		err = g.fetch(r.Context(), out, q, refs)
	}
	return errors.Join(err, out.Flush())
}

// deadlineWriter renews the write deadline on each write, so a response may take hours as long as the client keeps reading.
type deadlineWriter struct {
	io.Writer
	conn *http.ResponseController
}

// Write implements io.Writer.
func (p deadlineWriter) Write(b []byte) (int, error) {
	_ = p.conn.SetWriteDeadline(time.Now().Add(ioTimeout))
	return p.Writer.Write(b)
}

const agent = "agent=aergo-git"

// advertise sends the capabilities of protocol version 2.
func advertise(w io.Writer) error {
	e := pktline.NewEncoder(w)
	return errors.Join(e.EncodeString("version 2\n", agent+"\n", "ls-refs=unborn\n", "fetch=shallow filter wait-for-done\n", "object-format=sha1\n"), e.Flush())
}

// advertiseRefs begins a response of version 0.
func advertiseRefs(w io.Writer, refs []ref) error {
	e := pktline.NewEncoder(w)
	if err := errors.Join(e.EncodeString("# service=git-upload-pack\n"), e.Flush()); err != nil {
		return err
	}
	can := " multi_ack_detailed side-band-64k thin-pack ofs-delta shallow deepen-since deepen-not deepen-relative no-progress include-tag allow-reachable-sha1-in-want filter object-format=sha1 " + agent
	if len(refs) > 0 && refs[0].to != "" {
		can += " symref=HEAD:" + refs[0].to
	}
	if len(refs) == 0 {
		return errors.Join(e.Encodef("%s capabilities^{}\x00%s\n", ID{}, can), e.Flush())
	}
	for i, f := range refs {
		if i == 0 {
			can = "\x00" + can
		}
		if err := e.Encodef("%s %s%s\n", f.id, f.name, can); err != nil {
			return err
		}
		can = ""
		if f.id != f.commit {
			if err := e.Encodef("%s %s^{}\n", f.commit, f.name); err != nil {
				return err
			}
		}
	}
	return e.Flush()
}

// request is a parsed Git request.
type request struct {
	v2         bool // version 2
	multiAck   bool // an older client wants an ACK for each common commit
	command    string
	want, have []ID
	shallow    []ID // commits whose parents the client lacks
	deepening
	filter     filter
	done       bool
	thin       bool // the client accepts a thin pack
	quiet      bool // the client shows no progress
	wait       bool // the client says when it is done
	prefixes   []string
	peel, refs bool
}

func readRequest(body io.Reader, second bool) (q request, err error) {
	q.v2, q.command = second, "fetch"
	for {
		line, err := readLine(body)
		if err == io.EOF {
			return q, nil
		}
		if err != nil {
			return q, err
		}
		word, rest, _ := strings.Cut(line, " ")
		var id ID
		switch word {
		case "want", "have", "shallow":
			var can string // capabilities, in version 0
			rest, can, _ = strings.Cut(rest, " ")
			q.multiAck = q.multiAck || strings.Contains(can, "multi_ack_detailed")
			q.quiet = q.quiet || strings.Contains(can, "no-progress")
			q.relative = q.relative || strings.Contains(can, "deepen-relative")
			q.thin = q.thin || strings.Contains(can, "thin-pack")
			if id, err = parseID(rest); err != nil {
				return q, err
			}
		}
		switch word {
		case "want":
			q.want = append(q.want, id)
		case "have":
			q.have = append(q.have, id)
		case "shallow":
			q.shallow = append(q.shallow, id)
		case "deepen":
			if q.depth, err = strconv.Atoi(rest); err != nil || q.depth < 1 {
				return q, fmt.Errorf("a history cannot have the depth %q", rest)
			}
		case "deepen-relative":
			q.relative = true
		case "deepen-since":
			seconds, err := strconv.ParseInt(rest, 10, 64)
			if err != nil {
				return q, fmt.Errorf("a history cannot begin at %q", rest)
			}
			q.since = time.Unix(seconds, 0)
		case "deepen-not":
			if q.exclude = append(q.exclude, rest); len(q.exclude) > maxPrefixes {
				return q, fmt.Errorf("it excludes more than %d refs", maxPrefixes)
			}
		case "filter":
			if q.filter, err = parseFilter(rest); err != nil {
				return q, err
			}
		case "thin-pack":
			q.thin = true
		case "no-progress":
			q.quiet = true
		case "done":
			q.done = true
		case "wait-for-done":
			q.wait = true
		case "ref-prefix":
			if len(q.prefixes) <= maxPrefixes {
				q.prefixes = append(q.prefixes, rest)
			}
		case "peel":
			q.peel = true
		case "symrefs":
			q.refs = true
		default:
			if command, ok := strings.CutPrefix(line, "command="); ok {
				q.command = command
			}
		}
	}
}

// readLine reads a pkt-line (https://git-scm.com/docs/protocol-common). It returns "" for a flush or delimiter packet.
func readLine(from io.Reader) (string, error) {
	var head [4]byte
	if _, err := io.ReadFull(from, head[:]); err != nil {
		return "", err
	}
	size, err := strconv.ParseUint(string(head[:]), 16, 16)
	if err != nil {
		return "", err
	}
	if size <= uint64(len(head)) {
		return "", nil
	}
	line := make([]byte, size-uint64(len(head)))
	if _, err := io.ReadFull(from, line); err != nil {
		return "", fmt.Errorf("a line is cut off: %w", err)
	}
	return strings.TrimSuffix(string(line), "\n"), nil
}

func (q request) listRefs(w io.Writer, refs []ref) error {
	e := pktline.NewEncoder(w)
	some := len(q.prefixes) > 0 && len(q.prefixes) <= maxPrefixes
	for _, f := range refs {
		if some && !slices.ContainsFunc(q.prefixes, func(p string) bool { return strings.HasPrefix(f.name, p) }) {
			continue
		}
		line := f.id.String() + " " + f.name
		if q.refs && f.to != "" {
			line += " symref-target:" + f.to
		}
		if q.peel && f.id != f.commit {
			line += " peeled:" + f.commit.String()
		}
		if err := e.EncodeString(line + "\n"); err != nil {
			return err
		}
	}
	return e.Flush()
}

// sidebandWriter writes to a sideband channel: 1 for the pack, 2 for messages to the user.
type sidebandWriter struct {
	e    *pktline.Encoder
	band byte
}

// maxBand is the largest packet of a channel, in bytes.
const maxBand = pktline.MaxPayloadSize - 1

func (b sidebandWriter) Write(p []byte) (n int, err error) {
	for n < len(p) {
		part := p[n:min(len(p), n+maxBand)]
		if err := b.e.Encode(append([]byte{b.band}, part...)); err != nil {
			return n, err
		}
		n += len(part)
	}
	return n, nil
}

// fetch answers a fetch request.
func (g *Projection) fetch(ctx context.Context, w io.Writer, q request, refs []ref) error {
	e := pktline.NewEncoder(w)
	p, err := g.plan(ctx, q, refs)
	if err != nil {
		if fault.Of(err) == nil {
			return err
		}
		return e.Encodef("ERR %s\n", err)
	}
	if q.v2 {
		if !q.done {
			lines := []string{"acknowledgments\n"}
			for _, id := range p.common {
				lines = append(lines, "ACK "+id.String()+"\n")
			}
			if len(p.common) == 0 {
				lines = append(lines, "NAK\n")
			}
			if p.ready && !q.wait {
				lines = append(lines, "ready\n")
			}
			if err := e.EncodeString(lines...); err != nil {
				return err
			}
			if !p.ready || q.wait {
				return e.Flush()
			}
			if _, err := io.WriteString(w, "0001"); err != nil { // another section follows
				return err
			}
		}
		if q.deepens() {
			if err := errors.Join(e.EncodeString("shallow-info\n"), p.boundary(e)); err != nil {
				return err
			}
			if _, err := io.WriteString(w, "0001"); err != nil {
				return err
			}
		}
		if err := e.EncodeString("packfile\n"); err != nil {
			return err
		}
	} else {
		if q.deepens() {
			if err := p.boundary(e); err != nil {
				return err
			}
			if err := e.Flush(); err != nil || !q.done && len(q.have) == 0 { // the client asks for this first
				return err
			}
		}
		var lines []string
		if q.multiAck {
			for _, id := range p.common {
				lines = append(lines, "ACK "+id.String()+" common\n")
			}
			if p.ready && !q.done {
				lines = append(lines, "ACK "+p.common[0].String()+" ready\n")
			}
		}
		if len(p.common) > 0 && (q.done || !q.multiAck) {
			lines = append(lines, "ACK "+p.common[0].String()+"\n")
		} else {
			lines = append(lines, "NAK\n")
		}
		if err := e.EncodeString(lines...); err != nil || !q.done {
			return err
		}
	}
	list, err := g.objectsOf(ctx, p)
	if err != nil {
		return err
	}
	if !q.quiet {
		fmt.Fprintf(sidebandWriter{e, 2}, "%d commits, %d objects\n", len(p.commits), len(list))
	}
	pack := bufio.NewWriterSize(sidebandWriter{e, 1}, maxBand)
	if _, err := g.writePack(ctx, pack, list, q.thin, nil); err != nil {
		return err
	}
	if err := pack.Flush(); err != nil {
		return err
	}
	return e.Flush()
}

// boundary tells which commits lose or get back their parents.
func (p plan) boundary(e *pktline.Encoder) error {
	for _, id := range p.shallow {
		if err := e.Encodef("shallow %s\n", id); err != nil {
			return err
		}
	}
	for _, id := range p.deeper {
		if err := e.Encodef("unshallow %s\n", id); err != nil {
			return err
		}
	}
	return nil
}
