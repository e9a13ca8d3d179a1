package sync

import (
	"bufio"
	"context"
	"crypto"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/activity"
	"github.com/aergo-git/aergo-git/internal/base/fairshare"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/membudget"
	"github.com/aergo-git/aergo-git/objectstore"
)

// Repository is a copy of a ledger from which others fetch. Package repo implements it:
// repo.Node.
type Repository interface {
	// Readable returns the part of the ledger that a key can read now. A nil key means an anonymous
	// client. If the key can read nothing, Readable fails with a denial (AG05…).
	Readable(key []byte) (Readable, error)
	// Judge returns the function that runs the requests that a key pushes. It fails with a denial if the key has no role.
	Judge(key []byte) (Judge, error)
	// Take returns the function that stores the blocks which the holder of a key pushes. It fails like
	// Judge.
	Take(key []byte) (Take, error)
	// Hear takes a consensus message from a key. It fails with a denial unless the key produces a branch
	// together with this server.
	Hear(key []byte, message []byte) error
	// Files returns the files that a key can read; if writes is set, it also allows uploads. It fails like Readable or Judge.
	Files(key []byte, writes bool) (Files, error)
	// Moved returns a channel that is closed when the ledger has changed. It asks for no permission.
	Moved() <-chan struct{}
}

// Options say what a Handler serves.
type Options struct {
	// Find returns the repository for a place, the path of its URL without the slashes at both
	// ends, such as "shop". If there is none for the holder of a key, it returns any repository and false. Then the answer
	// takes as long as for an unreadable ledger, so nobody can tell the two cases apart.
	Find func(place string, key []byte) (r Repository, found bool)
	// Done is called with the result of Find when the answer is complete. It may be nil.
	Done func(r Repository)
	// Server is the pin of the server's certificate. It is zero if a proxy has the certificate, or
	// if a known authority has signed it.
	Server Pin

	// TokenKey returns the key of the access token whose name and secret a request has. If it is nil, such a request is anonymous.
	TokenKey func(r *http.Request) ([]byte, error)

	// Named tells whether a host and port are this server's own. Without a pin, only the name keeps another server from passing a
	// client's greeting on to this one. nil: the server has the names of localhost, with any port.
	Named func(at *url.URL) bool
	// Signer is the key by which peers know a server without a pin. It confirms the server's names to them. It may be nil.
	Signer crypto.Signer

	Now    func() time.Time // nil: the machine's clock
	Random io.Reader        // nil: crypto/rand
	// Secret seals the tokens, so that all servers with the same secret accept them. nil: only this server knows its tokens.
	Secret []byte
	// Ending ends when the server stops, so that clients who watch a ledger can go. nil: never.
	Ending context.Context
	// Failed is called if an answer was cut off by an error of this machine or of the connection.
	// The error matches context.Canceled if the client has disconnected. It may be nil.
	Failed func(place string, err error)
}

// Handler answers the requests of clients:
//
//	POST /v1/session        a signed greeting gives a token
//	POST /v1/endorse        the server's key confirms its host name
//	POST /PLACE/v1/fetch    what the client lacks of a ledger
//	POST /PLACE/v1/push     requests for the producer, each of which gets a verdict
//	POST /PLACE/v1/blocks   blocks of branches that the client produces
//	POST /PLACE/v1/council  a message from another producer of a branch
//	POST /PLACE/v1/files    parts of files
//	POST /PLACE/v1/lacks    which parts of files the server needs
//	POST /PLACE/v1/upload   parts of files that the client sends
//	POST /PLACE/v1/copies   proofs that the server has files
//	POST /PLACE/v1/watch    what a ledger has, and each change of that
//	POST /PLACE/v1/handovers  proofs of the changes of a branch's validators
//
// It keeps no state but its tokens. Mount it at the root of an HTTPS server.
func Handler(o Options) *Server {
	if o.Now == nil {
		o.Now = time.Now
	}
	if o.Random == nil {
		o.Random = rand.Reader
	}
	if o.Named == nil {
		o.Named = func(at *url.URL) bool { return isLocal(at.Hostname()) }
	}
	if o.Done == nil {
		o.Done = func(Repository) {}
	}
	if o.Failed == nil {
		o.Failed = func(string, error) {}
	}
	return &Server{Options: o, sessions: sessions{server: o.Server, random: o.Random, secret: o.Secret}, answers: crowd{most: maxAnswers}, watchers: crowd{most: maxWatchers}, room: fairshare.Pool{Limit: maxHeld}}
}

// Server is the handler that [Handler] returns.
type Server struct {
	Options
	sessions sessions
	answers  crowd // answers in progress
	watchers crowd
	room     fairshare.Pool // for the bytes of unfinished requests

	followers followers
}

// Busy is the error for a client that may read a ledger, but has asked for too much. It can retry after After.
type Busy struct {
	Why   error // AG0804
	After time.Duration
}

func (b *Busy) Error() string { return b.Why.Error() }
func (b *Busy) Unwrap() error { return b.Why }

// Denied returns the error for a ledger that does not exist or that the client may not read.
func Denied() error { return denied }

// denied is the answer both if a ledger does not exist and if the client cannot read it.
var denied = fault.NoSuchLedger()

// answerType is the media type of all answers.
const answerType = "application/octet-stream"

func (h *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Content-Type", answerType)
	w.Header().Set("X-Accel-Buffering", "no") // nginx would hold back news and verdicts
	w.Header().Set("Cache-Control", "no-store")
	w.Header().Set(listsHeader, packedLists)
	w = &patient{w, http.NewResponseController(w), pace{left: frameWait, pause: frameWait}, activity.From(r.Context())}
	conn := http.NewResponseController(w)
	place, fetch := strings.CutSuffix(r.URL.Path, "/v1/fetch")
	to, push := strings.CutSuffix(r.URL.Path, "/v1/push")
	of, blocks := strings.CutSuffix(r.URL.Path, "/v1/blocks")
	at, watch := strings.CutSuffix(r.URL.Path, "/v1/watch")
	with, council := strings.CutSuffix(r.URL.Path, "/v1/council")
	keeper, copies := strings.CutSuffix(r.URL.Path, "/v1/copies")
	from, handovers := strings.CutSuffix(r.URL.Path, "/v1/handovers")
	switch {
	case r.Method != http.MethodPost:
		h.refuse(w, http.StatusNotFound, denied)
	case r.URL.Path == "/v1/session":
		h.session(w, r)
	case r.URL.Path == "/v1/endorse":
		h.endorse(w, r)
	case fetch:
		h.answer(w, r, conn, strings.Trim(place, "/"), &h.answers, h.fetch)
	case push:
		h.answer(w, r, conn, strings.Trim(to, "/"), &h.answers, h.push)
	case blocks:
		h.answer(w, r, conn, strings.Trim(of, "/"), &h.answers, h.blocks)
	case handovers:
		h.answer(w, r, conn, strings.Trim(from, "/"), &h.answers, h.handovers)
	case council:
		h.answer(w, r, conn, strings.Trim(with, "/"), &h.answers, h.hear)
	case copies:
		h.answer(w, r, conn, strings.Trim(keeper, "/"), &h.answers, h.copies)
	case watch && r.URL.Query().Get("alive") != "":
		h.followers.heartbeat(r.URL.Query().Get("alive"), h.Now())
		deadlines(conn)(firstWait) // package http reads the rest of the request first
		_ = write(w, kindEnd)      // the client sends the next heartbeat anyway
	case watch:
		h.answer(w, r, conn, strings.Trim(at, "/"), &h.watchers, h.watch)
	default:
		for _, what := range []string{"files", "lacks", "upload"} {
			if place, ok := strings.CutSuffix(r.URL.Path, "/v1/"+what); ok {
				h.answer(w, r, conn, strings.Trim(place, "/"), &h.answers, h.fileDoors(what))
				return
			}
		}
		h.refuse(w, http.StatusNotFound, denied)
	}
}

func (h *Server) refuse(w http.ResponseWriter, status int, why *fault.Error) {
	if p, is := w.(*patient); is {
		p.session.Fail(why)
	}
	deadlines(http.NewResponseController(w))(firstWait) // package http reads the rest of the request first
	w.WriteHeader(status)
	_ = refuse(w, why) // the client may have disconnected
}

// readBody reads the request of a client.
func readBody(w http.ResponseWriter, r *http.Request, conn *http.ResponseController, most int64) ([]byte, error) {
	return io.ReadAll(&paced{http.MaxBytesReader(w, r.Body, most), pace{left: firstWait, pause: firstWait}, deadlines(conn), endless(conn)})
}

// deadlines sets the deadline of the next read, and of writes, because the read may first send "100
// Continue". endless clears the read deadline, which would otherwise end an HTTP/1.1 connection during
// the answer. Both ignore errors: a test recorder has no deadlines.
func deadlines(conn *http.ResponseController) func(time.Duration) {
	return func(left time.Duration) {
		at := time.Now().Add(left)
		_, _ = conn.SetReadDeadline(at), conn.SetWriteDeadline(at)
	}
}

func endless(conn *http.ResponseController) func() {
	return func() { _ = conn.SetReadDeadline(time.Time{}) }
}

func (h *Server) session(w http.ResponseWriter, r *http.Request) {
	token, err := h.Greeted(w, r)
	if err != nil {
		h.refuse(w, http.StatusForbidden, fault.Of(err))
		return
	}
	_, _ = w.Write(token)
}

// Greeted reads a client's signed greeting, and returns a new token for its key. It fails with AG0803 if
// the greeting is invalid.
func (h *Server) Greeted(w http.ResponseWriter, r *http.Request) ([]byte, error) {
	session := activity.From(r.Context())
	token, err := h.readGreeting(w, r)
	if key, ok := h.sessions.key(hex.EncodeToString(token), h.Now()); ok && err == nil {
		session.Proved(key)
	}
	session.Login("", activity.OutcomeOf(err))
	return token, err
}

func (h *Server) readGreeting(w http.ResponseWriter, r *http.Request) ([]byte, error) {
	if h.Server == (Pin{}) && !h.Named(&url.URL{Host: r.Host}) { // the sender writes this header
		return nil, fault.New(fault.Unauthenticated, "Use the address that aergo serve prints. Behind a proxy or another port, or with a wildcard certificate, the server needs: aergo serve --address https://HOST", "this server does not have the name %q, which the client used to reach it", r.Host)
	}
	body, err := readBody(w, r, http.NewResponseController(w), maxGreeting)
	if err == nil {
		body, err = h.sessions.token(body, r.Host, h.Now())
	}
	if err != nil && !fault.Is(err, fault.Unauthenticated) && !fault.Is(err, fault.NewerFormat) { // keep the more specific errors
		err = fault.New(fault.Unauthenticated, "Use the address that aergo serve prints.", "your key signed a handshake that is not valid for this server")
	}
	return body, err
}

// asked is a request for a ledger. If found is false, there is no such ledger, and repository is
// any other one.
type asked struct {
	*http.Request
	h          *Server
	conn       *http.ResponseController
	key        []byte // of the client; nil: anonymous
	from, who  string // the client's address, and its key or else its address
	place      string
	repository Repository
	found      bool
}

// open finds the ledger.
func (a *asked) open() bool {
	a.repository, a.found = a.h.Find(a.place, a.key)
	a.expectLedger()
	return a.repository != nil
}

// close releases the repository.
func (a *asked) close() {
	if a.repository != nil {
		a.h.Done(a.repository)
		a.repository = nil
	}
}

// stream is the body of a request that may be long. The caller has to close it.
func (a *asked) stream() *incoming {
	return &incoming{Reader: bufio.NewReaderSize(&paced{a.Body, pace{left: frameWait, pause: frameWait}, deadlines(a.conn), endless(a.conn)}, MaxFrame), h: a.h, from: fairshare.Sender(a.Request),
		budget: membudget.HoldFor(a.Context())}
}

// Key returns the key whose holder has sent a request with a token of this server, or nil if the request
// has no token. It fails with AG0803 if the token is not valid any more.
func (h *Server) Key(r *http.Request) ([]byte, error) {
	token, ok := strings.CutPrefix(r.Header.Get("Authorization"), "Bearer ")
	if !ok {
		return nil, nil
	}
	key, ok := h.sessions.key(token, h.Now())
	if !ok {
		return nil, fault.New(fault.Unauthenticated, "Connect again.", "the session has expired on the ledger's server")
	}
	activity.From(r.Context()).Proved(key)
	return key, nil
}

// clientKey is Key for the replication protocol, which also accepts access tokens.
func (h *Server) clientKey(r *http.Request) ([]byte, error) {
	if _, _, hasToken := r.BasicAuth(); hasToken && h.TokenKey != nil {
		return h.TokenKey(r)
	}
	return h.Key(r)
}

// incoming is a stream whose messages share the memory of the server.
type incoming struct {
	*bufio.Reader
	h    *Server
	from string // address
	held int

	budget membudget.Hold
}

func (i *incoming) hold(bytes int) error {
	if bytes <= freeHeld {
		bytes = 0
	}
	more := bytes - i.held
	if more == 0 {
		return nil
	}
	if err := i.budget.Resize(bytes * membudget.PerByte); err != nil {
		return err
	}
	if !i.h.room.Hold(i.from, more) {
		return fault.New(fault.TooManyRequests, "Try again in a moment.", "the server has too little free memory for your request")
	}
	i.held = bytes
	return nil
}

func (i *incoming) close() {
	_ = i.hold(0) // releasing memory cannot fail
	i.budget.Release()
}

// ends expects the end of a stream. If more data or no EOF arrives, it lets the deadline expire, which closes the connection.
func (a *asked) ends(from *incoming) {
	if _, err := from.ReadByte(); err != io.EOF {
		deadlines(a.conn)(0)
	}
}

// answer finds the client's key and the ledger, and calls do.
func (h *Server) answer(w http.ResponseWriter, r *http.Request, conn *http.ResponseController, place string, room *crowd, do func(http.ResponseWriter, *asked)) {
	if isOfOldRelease(r.Header) {
		h.refuse(w, http.StatusBadRequest, errOldClient)
		return
	}

	r = readPeer(r)
	from := fairshare.Sender(r)
	who := "nobody at " + from
	key, err := h.clientKey(r)
	if err != nil {
		h.refuse(w, http.StatusUnauthorized, fault.Of(err))
		return
	}
	if key != nil {
		who = hex.EncodeToString(key)
	}
	most := maxStreams
	switch {
	case key == nil:
	case room == &h.watchers:
		most = maxWatches
	default:
		most += h.watchers.count(who)
	}
	if !room.begin(who, from, most) {
		h.refuse(w, http.StatusTooManyRequests, fault.New(fault.TooManyRequests, "Try again when some of your requests are finished.", "you have too many requests running on this server"))
		return
	}
	defer room.end(who, from)
	a := &asked{Request: r, h: h, conn: conn, key: key, from: from, who: who, place: place}
	if !a.open() {
		h.refuse(w, http.StatusNotFound, denied)
		return
	}
	defer a.close()
	do(w, a)
}

// may refuses a client if err is a denial or the ledger does not exist. It returns whether the
// client may continue.
func (h *Server) may(w http.ResponseWriter, a *asked, err error) bool {
	if busy := (*Busy)(nil); errors.As(err, &busy) {
		w.Header().Set("Retry-After", strconv.Itoa(int(busy.After/time.Second)+1))
		h.refuse(w, http.StatusTooManyRequests, fault.Of(busy))
		return false
	}
	if fault.Is(err, fault.Restricted) && a.found { // such a client knows that the ledger exists
		h.refuse(w, http.StatusForbidden, fault.Of(err))
		return false
	}
	if (err != nil && fault.Of(err) == nil || fault.Is(err, fault.Archived)) && a.found {
		h.fails(w, a, err)
		return false
	}
	if err != nil || !a.found {
		h.refuse(w, http.StatusNotFound, denied)
		return false
	}
	return true
}

// fails tells a client why its request failed. Only the log gets the details of an error of this machine.
func (h *Server) fails(w http.ResponseWriter, a *asked, err error) {
	if fault.IsOverBudget(err) {
		h.refuse(w, http.StatusServiceUnavailable, fault.Public(err))
		return
	}
	if f := fault.Public(err); f != nil {
		h.refuse(w, http.StatusBadRequest, f)
		return
	}
	h.reportFailure(a, err)
	if a.Context().Err() != nil {
		h.refuse(w, http.StatusServiceUnavailable, fault.New(fault.Unreachable, "Try again.", "the request was cancelled"))
		return
	}
	h.refuse(w, http.StatusInternalServerError, fault.New(fault.Unreachable, "Try again later.", "the server has a problem with its disk or memory"))
}

// reportFailure calls Failed. It adds the cancellation of the request to the error, which may only speak of a broken pipe.
func (h *Server) reportFailure(a *asked, err error) {
	if cancelled := a.Context().Err(); cancelled != nil && !errors.Is(err, cancelled) {
		err = fmt.Errorf("%w: %w", cancelled, err)
	}
	h.Failed(a.place, err)
}

func (h *Server) fetch(w http.ResponseWriter, a *asked) {
	body, err := readBody(w, a.Request, a.conn, maxRequest)
	if err != nil {
		h.refuse(w, http.StatusNotFound, denied)
		return
	}
	what, err := a.readable()
	if !h.may(w, a, err) {
		return
	}
	q, bad := decodeRequest(body)
	if fault.Is(bad, fault.NewerFormat) { // the client can ask again in version 1
		h.fails(w, a, bad)
		return
	}
	if bad != nil || !q.Ledger.IsZero() && q.Ledger != what.Directories[0].Ledger() {
		h.refuse(w, http.StatusNotFound, denied)
		return
	}
	if err := a.tellLocation(w); err != nil {
		h.fails(w, a, err)
		return
	}
	if !a.wantsNamings(what.Namings) {
		what.Namings = nil
	}
	q.takesPacked = true
	_ = a.conn.Flush() // send the HTTP header now, because reading a long history takes time
	err = Send(a.Context(), w, what, q)
	if err == nil {
		err = h.followers.has(a, func() (Readable, error) { return what, nil }, func(h Head) bool { return q.wants(h.Name) })
	}
	h.completes(a, err)
}

// hear reads a message of another producer.
func (h *Server) hear(w http.ResponseWriter, a *asked) {
	if !h.may(w, a, a.repository.Hear(a.key, nil)) {
		return
	}
	message, err := readBody(w, a.Request, a.conn, MaxSpoken)
	if err == nil {
		err = a.repository.Hear(a.key, message)
	}
	if err != nil {
		h.refuse(w, http.StatusBadRequest, fault.New(fault.ProtocolViolation, "Try again.", "the message did not arrive completely, or cannot be read"))
		return
	}
	h.completes(a, write(w, kindEnd))
}

// push reads requests only if the client has a role.
func (h *Server) push(w http.ResponseWriter, a *asked) {
	judge, err := a.repository.Judge(a.key)
	if !h.may(w, a, err) {
		return
	}
	from := a.stream()
	defer from.close()
	list, err := readRequests(from)
	if fault.Is(err, fault.TooManyRequests) {
		h.refuse(w, http.StatusTooManyRequests, fault.Of(err))
		return
	}
	if fault.IsOverBudget(err) {
		h.fails(w, a, err)
		return
	}
	if err != nil {
		h.refuse(w, http.StatusBadRequest, fault.New(fault.ProtocolViolation, "Try again.", "the requests did not arrive completely"))
		return
	}
	a.ends(from)
	ctx, err := readCondition(a.Request)
	if err != nil {
		h.refuse(w, http.StatusBadRequest, fault.New(fault.ProtocolViolation, "", "the condition of the push is not valid: %v", err))
		return
	}
	err = judge(ctx, list, func(verdicts []Verdict) error {
		for _, v := range verdicts {
			activity.From(a.Context()).Fail(v.Err)
			if err := writeVerdict(w, v); err != nil {
				return err
			}
		}
		_ = a.conn.Flush() // without a flush the verdicts only arrive later
		return nil
	})
	failsCondition := fault.Is(err, fault.StaleBranch) || fault.Is(err, fault.LockTimeout)
	if failsCondition || fault.Is(err, fault.Fenced) || fault.Is(err, fault.RestoredFolder) || fault.IsOverBudget(err) { // in place of the next verdict
		err = refuse(w, fault.Public(err))
	} else if err == nil {
		err = write(w, kindEnd)
	}
	h.completes(a, err)
}

// blocks reads blocks only if the client has a role.
func (h *Server) blocks(w http.ResponseWriter, a *asked) {
	take, err := a.repository.Take(a.key)
	if !h.may(w, a, err) {
		return
	}
	from := a.stream()
	defer from.close()
	pushed := NewReader(from)
	pushed.takesPacked = true
	verdicts, err := take(a.Context(), pushed)
	if err != nil {
		h.fails(w, a, err)
		return
	}
	a.ends(from)
	sent := map[objectstore.Hash]bool{}
	for _, v := range verdicts {
		activity.From(a.Context()).Fail(v.Err)
		sent[v.Block] = true
		if err = writeVerdict(w, v); err != nil {
			break
		}
	}
	if err == nil {
		err = h.followers.has(a, a.readable, func(h Head) bool { return sent[h.Block] })
	}
	if err == nil {
		err = write(w, kindEnd)
	}
	h.completes(a, err)
}

// completes ends an answer so that the client notices if it was cut off.
func (h *Server) completes(a *asked, err error) {
	if err != nil {
		h.reportFailure(a, err)
		panic(http.ErrAbortHandler)
	}
}

// crowd counts concurrent requests, by key and by address.
type crowd struct {
	most int

	mu  sync.Mutex
	all int
	by  map[string]int
}

// count returns the number of a client's requests.
func (c *crowd) count(who string) int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.by[who]
}

// begin refuses more than most requests to a client, and more than its share to an address: anybody can make many keys.
func (c *crowd) begin(who, from string, most int) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.by[who] >= most || c.by[from] >= fairshare.Share(c.by[from], c.all, c.most) {
		return false
	}
	if c.by == nil {
		c.by = map[string]int{}
	}
	c.all++
	c.by[who]++
	c.by[from]++
	return true
}

func (c *crowd) end(who, from string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.all--
	for _, name := range []string{who, from} {
		if c.by[name]--; c.by[name] == 0 {
			delete(c.by, name)
		}
	}
}

// patient limits the time that a client may take to read an answer. Time between two writes does not count.
type patient struct {
	http.ResponseWriter
	conn *http.ResponseController
	pace
	session *activity.Session // of the request
}

func (p *patient) Write(data []byte) (int, error) {
	began := p.begins()
	n, err := p.ResponseWriter.Write(data)
	p.moved(time.Since(began), n)
	return n, err
}

// FlushError is for http.ResponseController.
func (p *patient) FlushError() error {
	began := p.begins()
	err := p.conn.Flush()
	p.moved(time.Since(began), 0)
	return err
}

func (p *patient) begins() time.Time {
	now := time.Now()
	_ = p.conn.SetWriteDeadline(now.Add(p.left))
	return now
}

// Unwrap is for http.ResponseController.
func (p *patient) Unwrap() http.ResponseWriter { return p.ResponseWriter }
