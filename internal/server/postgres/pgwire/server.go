package pgwire

import (
	"bytes"
	"cmp"
	"context"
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

	"github.com/aergo-git/aergo-git/internal/base/activity"
	"github.com/aergo-git/aergo-git/internal/base/membudget"
	"github.com/aergo-git/aergo-git/internal/server/auth/token"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgclient"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgsession"
)

// User is an account that can log in.
type User = pgclient.User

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
	// Sessions is the limit for all users together. 0 selects the default.
	Sessions int

	// TLS is required of all clients, unless it is nil or TLSOptional is set. Both are for a server that answers this machine alone.
	TLS         *tls.Config
	TLSOptional bool
	Log         *slog.Logger
}

// Hosted is one session's use of a ledger on a host, which need not exist. One goroutine calls its methods.
type Hosted interface {
	Name() string
	User(name string) (User, bool, error)
	Open() (gateway.Ledger, error) // after the login
}

const (
	acceptPause       = 50 * time.Millisecond
	loginTimeout      = 10 * time.Second // from the connection to the end of the login
	idlePortalTimeout = 10 * time.Minute // until a client asks for more rows of an open query
	readTimeout       = 30 * time.Second // for a client to read the next rows
	discardTimeout    = 5 * time.Second  // for the rest of a message that is too long
	maxLogin          = 10_000           // bytes of a message before the login
	maxMessage        = 33 << 20         // with the longest value in hexadecimal digits
)

// Server answers clients. Its methods may be called by several goroutines.
type Server struct {
	Options

	connections *connections
	shared      pgsession.Shared
	oversized   pgclient.Oversized

	mu       sync.Mutex
	sessions map[uint32]*session // by process id, which is what cancels a query
}

// New returns a Server.
func New(o Options) *Server {
	if o.TLS != nil {
		o.TLS = o.TLS.Clone()
		o.TLS.NextProtos = []string{"postgresql"}
	}
	return &Server{Options: o, sessions: map[uint32]*session{}, connections: newConnections(cmp.Or(o.Sessions, defaultSessions)), oversized: pgclient.NewOversized()}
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
	ctx, end := context.WithCancel(ctx)
	defer end()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	_ = conn.SetDeadline(time.Now().Add(loginTimeout))
	c := s.newSession(conn)
	leave, ok := s.connections.sockets.Acquire(c.address)
	if !ok {
		return c.refuseSocket()
	}
	defer leave()
	c.Activity = s.Gateway.Activity.Open(activity.Info{Protocol: activity.SQL, From: c.address}, c.Interrupt, end)
	c.Process = uint32(c.Activity.Info().ID)
	defer c.Activity.Close()
	ctx = activity.With(ctx, c.Activity)
	c.messageMemory, c.portalMemory = membudget.HoldFor(ctx), membudget.HoldFor(ctx)
	start, err := c.begin()
	if start == nil || err != nil {
		return err
	}
	return s.serveUser(ctx, end, c, start)
}

// serveUser logs a client in, and serves it until it leaves or ctx ends. end ends ctx.
func (s *Server) serveUser(ctx context.Context, end func(), c *session, start *pgproto3.StartupMessage) error {
	user, database := start.Parameters["user"], start.Parameters["database"]
	place := "" // one ledger has the same users in all its databases
	var hosted Hosted
	if s.Host != nil {
		revision := ""
		if place = database; strings.Count(database, "/") > 1 { // OWNER/NAME/REVISION
			parts := strings.SplitN(database, "/", 3)
			place, revision = parts[0]+"/"+parts[1], parts[2]
		}
		hosted = s.Host(place)
		c.LedgerName, c.findUser, database = hosted.Name(), hosted.User, cmp.Or(revision, hosted.Name())
	}
	if err := c.login(place, user); err != nil {
		return err
	}
	c.Activity.Update(func(i *activity.Info) {
		i.User, i.Application = user, activity.Shorten(start.Parameters["application_name"])
	})
	leave, err := c.acquireSession(place)
	if err != nil {
		return err
	}
	defer leave()
	c.limitMessages(maxMessage)
	l := s.Ledger
	if hosted != nil {
		l, err = hosted.Open()
		defer l.Done()
		go endOn(ctx, l.Closing, end)
	}
	if err == nil {
		err = c.open(l, database)
	}
	if err == nil {
		defer c.Close()
		err = c.work(ctx, func() error { return c.applyStartup(start.Parameters) })
	}
	if err == nil {
		err = c.noteLocation(l)
	}
	if err != nil {
		defer c.Activity.Login(user, activity.Refused) // with the code of the error
		return c.endWith(err)
	}
	c.Activity.Login(user, activity.Accepted)
	s.register(c)
	defer s.unregister(c)
	return c.run(ctx)
}

// endOn calls end when a channel is closed before ctx ends.
func endOn(ctx context.Context, signal <-chan struct{}, end func()) {
	select {
	case <-signal:
		end()
	case <-ctx.Done():
	}
}

// refuse ends a connection with an error.
func (c *session) refuse(state, what, next string) error {
	return c.endWith(pgclient.NewError(state, what, next))
}

// login asks for the password by SCRAM-SHA-256 (RFC 7677), so that it never crosses the network.
func (c *session) login(place, name string) error {
	user, known, err := c.findUser(name)
	if err != nil {
		c.Activity.Login("", activity.Failed)
		c.Log.Error("the tokens cannot be read", "error", err)
		return err
	}
	if !known {
		user.Login = c.server.mockLogin(place + "\x00" + name) // real users of two ledgers have different salts, too
		name = ""                                              // it may be a password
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
			c.Activity.Login(name, activity.Refused)
			return c.refuse("28P01", "the name or the password is wrong", "The user is the name of a token, and the password its secret: aergo token new NAME")
		case talk.Done():
			c.Send(&pgproto3.AuthenticationSASLFinal{Data: []byte(reply)})
		default:
			c.Send(&pgproto3.AuthenticationSASLContinue{Data: []byte(reply)})
		}
	}
	c.Name, c.User = name, user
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
	user, known, err := c.findUser(c.Name)
	if err != nil {
		return err
	}
	if !known || !bytes.Equal(user.Login.StoredKey, c.User.Login.StoredKey) {
		return c.refuse("28000", "the token "+c.Name+" is no longer valid", "Connect again with its new secret. If it was revoked, make a token with another name: aergo token new NAME")
	}
	c.User = user
	if err := c.Renew(); err != nil {
		return c.endWith(err)
	}
	return nil
}

func (s *Server) register(c *session) {
	s.mu.Lock()
	defer s.mu.Unlock()
	_, _ = rand.Read(c.key[:])
	s.sessions[c.Process] = c
}

func (s *Server) unregister(c *session) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.sessions, c.Process)
}

// cancelOther ends the running query of the session with this secret.
func (s *Server) cancelOther(process uint32, secret []byte) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if c := s.sessions[process]; c != nil && subtle.ConstantTimeCompare(secret, c.key[:]) == 1 {
		c.Interrupt()
	}
}
