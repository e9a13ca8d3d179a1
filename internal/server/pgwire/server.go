package pgwire

import (
	"bytes"
	"cmp"
	"context"
	"crypto"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"crypto/subtle"
	"crypto/tls"
	"encoding/base32"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"runtime/debug"
	"strings"
	"sync"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"
	"github.com/xdg-go/scram"

	"github.com/aergo-git/aergo-git/internal/base/fairshare"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/token"
	"github.com/aergo-git/aergo-git/keys"
)

// User is an account that can log in.
type User struct {
	Login token.Login
	Key   crypto.Signer                       // signs the user's writes
	May   func(contract, action string) error // returns an error if the user may not call the action
}

func (u User) client() (gateway.Client, error) {
	public, err := keys.PublicKey(u.Key)
	return gateway.Client{Key: public, Signer: u.Key, May: u.May}, err
}

// Options configure a Server.
type Options struct {
	Gateway *gateway.Gateway
	Ledger  gateway.Ledger
	Name    string // of the ledger: the database of its main branch
	// User finds a user. The client is not told whether the name or the password was wrong.
	User func(name string) (User, bool, error)
	// Host is set if the server has many ledgers. Then it replaces Ledger, Name and User for the database that a client names.
	Host func(database string) Hosted
	// Secret is the seed of the fake logins for unknown users. It must be the same after a restart, as the real logins are.
	Secret []byte

	// TLS is nil if a server answers this machine alone.
	TLS *tls.Config
	Log *slog.Logger
}

// Hosted is one session's use of a ledger on a host, which need not exist. One goroutine calls its methods.
type Hosted interface {
	Name() string
	User(name string) (User, bool, error)
	Open() (gateway.Ledger, error) // after the login
}

const (
	maxSessions       = 200 // of all users
	acceptPause       = 50 * time.Millisecond
	loginTimeout      = 10 * time.Second // from the connection to the end of the login
	statementTimeout  = 30 * time.Second // for a query to produce its next row, and for a client to read the rows
	idlePortalTimeout = 10 * time.Minute // until a client asks for more rows of an open query
	maxLogin          = 10_000           // bytes of a message before the login
	maxMessage        = 33 << 20         // with the longest value in hexadecimal digits
	maxStatement      = 1 << 20
	maxPrepared       = 8 << 20 // bytes of all prepared statements of a session
	maxOpenPortals    = 32      // queries with unread rows of a session
)

// Server answers clients. Its methods may be called by several goroutines.
type Server struct {
	Options

	connections fairshare.Pool

	mu       sync.Mutex
	sessions map[uint32]*session // by process id, which is what cancels a query
	last     uint32
}

// New returns a Server.
func New(o Options) *Server {
	if o.TLS != nil {
		o.TLS = o.TLS.Clone()
		o.TLS.NextProtos = []string{"postgresql"}
	}
	return &Server{Options: o, sessions: map[uint32]*session{}, connections: fairshare.Pool{Limit: maxSessions}}
}

// Serve answers the clients of a listener until ctx ends.
func (s *Server) Serve(ctx context.Context, l net.Listener) error {
	defer context.AfterFunc(ctx, func() { _ = l.Close() })()
	var all sync.WaitGroup
	defer all.Wait()
	for {
		conn, err := l.Accept()
		if ctx.Err() != nil {
			return nil
		}
		if errors.Is(err, net.ErrClosed) {
			return err
		}
		if err != nil { // a temporary error, such as too many open files
			s.Log.Warn("an SQL connection was not accepted", "error", err)
			time.Sleep(acceptPause)
			continue
		}
		all.Go(func() {
			if err := s.serveConn(ctx, conn); err != nil && ctx.Err() == nil {
				s.Log.Debug("an SQL connection ended", "from", conn.RemoteAddr().String(), "error", err)
			}
		})
	}
}

// serveConn serves one client. A panic ends only this session.
func (s *Server) serveConn(ctx context.Context, conn net.Conn) (err error) {
	defer func() {
		if p := recover(); p != nil {
			s.Log.Error("an SQL session ended because of a bug: please report it", "panic", p, "stack", string(debug.Stack()))
		}
		_ = conn.Close()
	}()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	_ = conn.SetDeadline(time.Now().Add(loginTimeout))
	c := &session{Server: s, Options: s.Options, prepared: map[string]*statement{}, portals: map[string]*portal{}, cursors: map[string]*result{}}
	c.attach(conn)
	leave, ok := s.connections.Acquire(conn.RemoteAddr().String())
	if !ok {
		return c.refuse("53300", "too many connections", "Close some, or try again later.")
	}
	defer leave()
	start, err := c.begin()
	if start == nil || err != nil {
		return err
	}
	user, database := start.Parameters["user"], start.Parameters["database"]
	place := "" // one ledger has the same users in all its databases
	if s.Host != nil {
		revision := ""
		if place = database; strings.Count(database, "/") > 1 { // OWNER/NAME/REVISION
			parts := strings.SplitN(database, "/", 3)
			place, revision = parts[0]+"/"+parts[1], parts[2]
		}
		c.hosted = s.Host(place)
		c.Name, c.User, database = c.hosted.Name(), c.hosted.User, cmp.Or(revision, c.hosted.Name())
	}
	if err := c.login(place, user); err != nil {
		return err
	}
	c.SetMaxBodyLen(maxMessage)
	if c.hosted != nil {
		c.Ledger, err = c.hosted.Open()
		defer c.Ledger.Done()
		defer closeOn(c.Ledger.Closing, conn)()
	}
	if err == nil {
		err = c.open(database, user)
	}
	if err == nil {
		err = c.cancelable(ctx, func() error { return c.applyStartup(start.Parameters) })
	}
	if err != nil {
		c.fail(err)
		return errors.Join(err, c.Flush())
	}
	s.register(c)
	defer s.unregister(c)
	defer c.sql.Close()
	defer c.close()
	_ = conn.SetDeadline(time.Time{})
	return c.run(ctx)
}

// closeOn closes a connection when a channel is closed, until stop is called.
func closeOn(signal <-chan struct{}, conn net.Conn) (stop func()) {
	stopped := make(chan struct{})
	go func() {
		select {
		case <-signal:
			_ = conn.Close() // the session ends at its next read
		case <-stopped:
		}
	}()
	return func() { close(stopped) }
}

// begin reads the first messages, and goes over to TLS. It returns nil after a request to cancel.
func (c *session) begin() (*pgproto3.StartupMessage, error) {
	secure := false
	for {
		m, err := c.ReceiveStartupMessage()
		if err != nil {
			return nil, err
		}
		switch m := m.(type) {
		case *pgproto3.SSLRequest:
			if c.TLS == nil || secure {
				_, err = c.conn.Write([]byte("N"))
				break
			}
			if _, err = c.conn.Write([]byte("S")); err != nil {
				return nil, err
			}
			c.attach(tls.Server(c.conn, c.TLS))
			secure = true
		case *pgproto3.GSSEncRequest:
			_, err = c.conn.Write([]byte("N"))
		case *pgproto3.CancelRequest:
			c.cancelOther(m.ProcessID, m.SecretKey)
			return nil, nil
		case *pgproto3.StartupMessage:
			if c.TLS != nil && !secure {
				return nil, c.refuse("28000", "this server requires TLS", "Connect with sslmode=require.")
			}
			return m, nil
		}
		if err != nil {
			return nil, err
		}
	}
}

// refuse ends a connection with an error.
func (c *session) refuse(state, what, next string) error {
	c.Send(&pgproto3.ErrorResponse{Severity: "FATAL", SeverityUnlocalized: "FATAL", Code: state, Message: what, Hint: next})
	return errors.Join(errors.New(what), c.Flush())
}

// login asks for the password by SCRAM-SHA-256 (RFC 7677), so that it never crosses the network.
func (c *session) login(place, name string) error {
	user, known, err := c.User(name)
	if err != nil {
		return err
	}
	if !known {
		user.Login = c.mockLogin(place + "\x00" + name) // real users of two ledgers have different salts, too
	}
	server, err := scram.SHA256.NewServer(func(string) (scram.StoredCredentials, error) { return user.Login, nil })
	if err != nil {
		return err
	}
	talk := server.NewConversation()
	c.Send(&pgproto3.AuthenticationSASL{AuthMechanisms: []string{"SCRAM-SHA-256"}})
	for phase := uint32(pgproto3.AuthTypeSASL); !talk.Done(); phase = pgproto3.AuthTypeSASLContinue {
		if err := c.Flush(); err != nil {
			return err
		}
		if err := c.SetAuthType(phase); err != nil {
			return err
		}
		m, err := c.Receive()
		if err != nil {
			return err
		}
		said := ""
		switch m := m.(type) {
		case *pgproto3.SASLInitialResponse:
			said = string(m.Data)
		case *pgproto3.SASLResponse:
			said = string(m.Data)
		default:
			return fmt.Errorf("the client sent a %T instead of the login", m)
		}
		reply, err := talk.Step(said)
		switch {
		case err != nil || talk.Done() && !(talk.Valid() && known):
			return c.refuse("28P01", "the name or the password is wrong", "The user is the name of a token, and the password its secret: aergo token new NAME")
		case talk.Done():
			c.Send(&pgproto3.AuthenticationSASLFinal{Data: []byte(reply)})
		default:
			c.Send(&pgproto3.AuthenticationSASLContinue{Data: []byte(reply)})
		}
	}
	c.name, c.user = name, user
	return nil
}

// mockLogin returns a fake login for an unknown user. It is the same each time, like a real one.
func (s *Server) mockLogin(name string) token.Login {
	of := func(what string) []byte {
		sum := hmac.New(sha256.New, s.Secret)
		_, _ = io.WriteString(sum, what+name)
		return sum.Sum(nil)
	}
	salt := base32.StdEncoding.EncodeToString(of("salt"))[:len(rand.Text())]
	return token.Login{KeyFactors: scram.KeyFactors{Salt: salt, Iters: token.Iterations}, StoredKey: of("stored"), ServerKey: of("server")}
}

// admit checks that the user still has access. The token or the role may have been revoked, or the account banned, since the last statement.
func (c *session) admit() error {
	user, known, err := c.User(c.name)
	if err != nil {
		return err
	}
	if !known || !bytes.Equal(user.Login.StoredKey, c.user.Login.StoredKey) {
		return c.refuse("28000", "the token "+c.name+" is no longer valid", "Connect again with its new secret. If it was revoked, make a token with another name: aergo token new NAME")
	}
	c.user = user
	client, err := user.client()
	if err == nil {
		err = c.gate.Renew(client)
	}
	if err != nil {
		c.fail(err)
		return errors.Join(err, c.Flush())
	}
	return nil
}

// inSlot runs fn when the client's address has a free slot.
func (c *session) inSlot(ctx context.Context, fn func() error) (err error) {
	if c.gate.Slot, err = c.Gateway.Acquire(ctx, fairshare.Client(c.conn.RemoteAddr().String())); err != nil {
		return err
	}
	defer c.gate.Slot.Release()
	return fn()
}

// open admits the user, and finds the revision that a database name stands for.
func (c *session) open(database, user string) error {
	client, err := c.user.client()
	if err != nil {
		return err
	}
	if c.gate, err = gateway.Attach(c.Ledger, client); err != nil {
		return err
	}
	c.Repository, c.account, c.view = c.gate.Repository, c.gate.Account, c.gate.View
	if database == user { // what clients send if nobody has named one
		database = c.Name
	}
	c.database = database
	if database == c.Name {
		database = ""
	}
	id, err := c.view.Ledger().Resolve(database)
	if err != nil {
		return err
	}
	if rec, err := c.view.Ledger().Record(database); err == nil {
		c.branch = string(rec.Name)
	} else { // the past, or a tag
		c.branch, c.past = id.String(), true
	}
	return nil
}

func (s *Server) register(c *session) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for s.last++; s.sessions[s.last] != nil; s.last++ {
	}
	c.process = s.last
	_, _ = rand.Read(c.key[:])
	s.sessions[c.process] = c
}

func (s *Server) unregister(c *session) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.sessions, c.process)
}

// cancelOther ends the running query of the session with this secret.
func (s *Server) cancelOther(process uint32, secret []byte) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if c := s.sessions[process]; c != nil && subtle.ConstantTimeCompare(secret, c.key[:]) == 1 {
		c.interrupt()
	}
}
