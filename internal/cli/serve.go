package cli

import (
	"cmp"
	"context"
	"crypto"
	"crypto/sha256"
	"crypto/x509"
	"encoding/base64"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/health"
	"github.com/aergo-git/aergo-git/internal/base/metadir"
	"github.com/aergo-git/aergo-git/internal/server/control"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/gitbridge"
	"github.com/aergo-git/aergo-git/internal/server/gossip"
	"github.com/aergo-git/aergo-git/internal/server/human"
	"github.com/aergo-git/aergo-git/internal/server/pgwire"
	"github.com/aergo-git/aergo-git/internal/server/webui"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sync"
)

func (a *app) serveCommand() *ucli.Command {
	return &ucli.Command{
		Name: "serve", Usage: "let others clone and fetch this ledger", Category: "trust",
		Flags: []ucli.Flag{
			&ucli.StringFlag{Name: "listen", Usage: "answer other machines at `ADDR`, such as :7070 (default), localhost:7070 or off"},
			&ucli.BoolFlag{Name: "open", Usage: "open the ledger in your browser"},
			&ucli.StringFlag{Name: "address", Usage: "others reach this server at `ADDR`: HOST:PORT, or https://HOST of a proxy"},
			&ucli.StringFlag{Name: "tls-cert", Usage: "use the certificate in `FILE`, from a known authority"},
			&ucli.StringFlag{Name: "tls-key", Usage: "`FILE` with the private key of --tls-cert"},
			&ucli.StringFlag{Name: "sql", Usage: "answer psql, dashboards and other tools for PostgreSQL at `ADDR`, such as localhost:5432"},
			&ucli.StringFlag{Name: "metrics", Usage: "show metrics for Prometheus at http://`ADDR`/metrics"},
			&ucli.StringFlag{Name: "gossip-key", Usage: "find your other machines, which have the same keys in `FILE`; the first machine makes the file"},
			&ucli.StringSliceFlag{Name: "join", Usage: "find them through the one at `HOST`; may be repeated"},
			&ucli.StringFlag{Name: "gossip", Usage: "they reach this machine at `ADDR`, such as :7946 (default)"},
			&ucli.BoolFlag{Name: "appoint", Usage: "let this machine make the blocks, so that your key can stay elsewhere"},
			&ucli.BoolFlag{Name: "revoke", Usage: "make the blocks with your key again, and end"},
			&ucli.StringFlag{Name: "root", Usage: "serve all ledgers in `DIR`, each at OWNER/NAME, and take new ones by push"},
			&ucli.BoolFlag{Name: "systemd", Usage: "print a systemd unit that runs this command, and end"},
		},
		Action: a.serve,
	}
}

// shutdownTimeout is how long a server waits for running commands before it ends.
const shutdownTimeout = 20 * time.Second

// serving is one run of aergo serve.
type serving struct {
	a       *app
	set     settings
	log     *slog.Logger
	metrics *control.Metrics
	health  *health.Board     // the problems of background work
	dir     string            // the served folder
	cert    *x509.Certificate // certificate that clients recognize by its key; nil if a known authority has signed the certificate, or a proxy has it
	web     *control.Web      // nil if the server does not listen
	at      net.Listener
	tcp     *net.TCPAddr      // the address of at
	sql     net.Listener      // for PostgreSQL's protocol; nil without --sql
	gateway *gateway.Gateway  // admits the clients of all protocols
	pages   *webui.Pages      // for browsers
	members *gossip.List      // the user's other machines; nil without --gossip-key
	git     *gitbridge.Server // answers git clone; nil if the server does not listen
	copies  *sync.Server      // answers other machines; nil if the server does not listen
	follows string            // name of the copy for which aergo follow runs; "" for aergo serve
	failed  chan error        // ends the run
	ending  context.Context   // streams end with it
}

// served is a single ledger, or a folder with many, that aergo serve serves.
type served interface {
	gateway(*serving) gateway.Options // says how to find the ledgers and to authenticate clients
	handler(*serving) http.Handler    // answers clone, fetch and push
	healthy() error
	tell(*serving) error // prints how clients connect
	run(ctx context.Context, s *serving, l *control.Link, signals <-chan os.Signal) int
	work(ctx context.Context, s *serving) // runs background work until ctx ends
	close(*app) error
}

func (a *app) serve(c *ucli.Context) error {
	if c.IsSet("root") {
		return a.serveMany(a.path(c.String("root")))
	}
	dir, err := repo.Find(a.repoDir())
	if err != nil {
		return err
	}
	set, err := readSettings(dir)
	if err != nil {
		return err
	}
	s := a.serving(dir, set)
	if c.Bool("systemd") {
		return a.unit("--repo", dir, s.set)
	}
	if c.Bool("revoke") {
		return a.dismissMachine(dir)
	}
	if c.Bool("appoint") {
		if done, err := a.appointMachine(dir); done || err != nil {
			return err
		}
	}
	return a.serveOne(dir, s)
}

// key returns the key that makes blocks unattended, or nil.
func (s *serving) key() crypto.Signer {
	key, err := s.a.reader()
	if machine, e := repo.MachineKey(s.dir); key == nil && e == nil {
		return machine // it can publish the newest heads if the owner has appointed it
	} else if err != nil { // the key is encrypted, and nobody is there to enter the passphrase
		s.log.Warn("others get only what was published before, because no key can sign for the newest heads", "error", err)
	}
	return key
}

func (a *app) serving(dir string, set settings) *serving {
	a.given(&set)
	s := &serving{a: a, dir: dir, set: set, metrics: control.NewMetrics(), log: slog.New(slog.NewTextHandler(a.Err, nil))}
	if a.JSON {
		s.log = slog.New(slog.NewJSONHandler(a.Err, nil))
	}
	s.health = &health.Board{Log: s.log}
	return s
}

// start opens the ports, then calls open, and serves until an interrupt.
func (s *serving) start(open func() (served, error)) (err error) {
	if at := s.set.Serve.SQL; at != "" {
		if s.sql, err = net.Listen("tcp", at); err != nil {
			return fault.New(fault.AddressUnusable, "aergo serve --sql localhost:5433", "the address %s cannot be used: %w", at, err)
		}
		defer func() { _ = s.sql.Close() }()
	}
	defer func() { // if another command has the ledger open, the server starts again and needs the port
		if s.at != nil {
			_ = s.at.Close()
		}
	}()
	if err := s.listen(); err != nil {
		return err
	}
	socket, err := control.Listen(filepath.Dir(metadir.Path(s.dir, "socket")))
	if err != nil {
		return err
	}
	defer func() { _ = socket.Close() }()
	what, err := open()
	if err != nil {
		return err
	}
	return s.run(what, socket)
}

// placeOf returns the last part of a ledger's URL, which is made from the name of its folder.
func placeOf(dir string) string {
	name := strings.Map(func(r rune) rune {
		if human.UnsafeInShell(r) || strings.ContainsRune("/@:=+^#", r) {
			return '-'
		}
		return r
	}, filepath.Base(dir))
	return cmp.Or(strings.TrimLeft(name, ".~-"), "ledger")
}

// listen opens the port for other machines. Call it before the ledger is opened.
func (s *serving) listen() (err error) {
	set := s.set.Serve
	if (set.Certificate == "") != (set.Key == "") {
		return fault.New(fault.InvalidArgument, "aergo serve --tls-cert FILE --tls-key FILE", "--tls-cert and --tls-key belong together")
	}
	if set.Listen == "off" {
		return nil
	}
	if s.at, err = net.Listen("tcp", set.Listen); err != nil {
		return fault.New(fault.AddressUnusable, "Choose another port: aergo serve --listen :7071. For the commands of this machine only: --listen off", "the address %s cannot be used: %w", set.Listen, err)
	}
	s.tcp = s.at.Addr().(*net.TCPAddr)
	return s.certify()
}

// certify finds the certificate for the address.
func (s *serving) certify() (err error) {
	set := s.set.Serve
	if strings.Contains(strings.TrimRight(strings.TrimPrefix(set.Address, "https://"), "/"), "/") {
		return fault.New(fault.InvalidArgument, "Give the server a host name of its own: aergo serve --address https://ledger.example.org",
			"%s cannot be the address of the server: write HOST:PORT or https://HOST, without a path", set.Address)
	}
	s.web = &control.Web{Log: s.log, Metrics: s.metrics}
	switch {
	case set.Certificate != "":
		s.web.TLS, err = control.FileCertificate(s.a.path(set.Certificate), s.a.path(set.Key))
	case s.tcp.IP.IsLoopback() || strings.HasPrefix(set.Address, "https://"): // a proxy has the certificate
	default:
		var key crypto.Signer
		if key, err = repo.MachineKey(s.dir); err == nil {
			s.cert, s.web.TLS, err = control.OwnCertificate(key)
		}
	}
	return err
}

// address returns the address for aergo clone.
func (s *serving) address(place string, ledger objectstore.Hash) string {
	return sync.Address{URL: s.url() + "/" + place, Ledger: ledger, Server: s.pin()}.String()
}

// url returns the URL of the server.
func (s *serving) url() string {
	set, at := s.set.Serve, s.tcp
	base := strings.TrimRight(set.Address, "/")
	if !strings.HasPrefix(base, "https://") {
		host, scheme := base, "https://"
		if s.web.TLS == nil {
			scheme = "http://"
		}
		if host == "" {
			host = "localhost"
			if !at.IP.IsLoopback() {
				if host, _ = os.Hostname(); host == "" || !at.IP.IsUnspecified() {
					host = at.IP.String()
				}
			}
		}
		if _, _, err := net.SplitHostPort(host); err != nil { // without a port, others reach the port at which the server listens
			host = net.JoinHostPort(strings.ToLower(strings.Trim(host, "[]")), fmt.Sprint(at.Port))
		}
		base = scheme + host
	}
	return base
}

// curl returns the end of a command line with which curl reaches the API of a ledger, without the path of the
// operation. It is empty if the server answers no other machines.
func (s *serving) curl(place string) string {
	if s.tcp == nil {
		return ""
	}
	line := s.url() + "/api/v1/" + place
	if s.cert == nil {
		return line
	}
	key := sha256.Sum256(s.cert.RawSubjectPublicKeyInfo)
	return "-k --pinnedpubkey sha256//" + base64.StdEncoding.EncodeToString(key[:]) + " " + line
}

// pin is zero if a proxy has the certificate, or a known authority vouches for it.
func (s *serving) pin() sync.Pin {
	if s.cert == nil {
		return sync.Pin{}
	}
	return sync.PinOf(s.cert)
}

// options returns the options of the sync handler.
func (s *serving) options() sync.Options {
	return sync.Options{
		Server: s.pin(),
		Named:  s.named(),
		Ending: s.ending,
		Failed: s.logFailure,
	}
}

// logFailure logs an internal error of a request.
func (s *serving) logFailure(place string, err error) {
	s.log.Error("an answer was cut", "place", place, "error", err)
}

// handshake returns the key for which the replication protocol has given a request its token, or nil.
func (s *serving) handshake(r *http.Request) ([]byte, error) { return s.copies.Key(r) }

func (s *serving) serveSQL(ctx context.Context, opts pgwire.Options) error {
	opts.Gateway = s.gateway
	key, err := repo.MachineKey(s.dir)
	if err == nil { // ed25519 gives the same signature each time
		opts.Secret, err = key.Sign(nil, []byte("aergo-git logins of unknown users"), crypto.Hash(0))
	}
	if err != nil {
		return err
	}
	if !s.sql.Addr().(*net.TCPAddr).IP.IsLoopback() {
		if s.web != nil && s.web.TLS != nil {
			opts.TLS = s.web.TLS
		} else if _, opts.TLS, err = control.OwnCertificate(key); err != nil {
			return err
		}
	}
	return pgwire.New(opts).Serve(ctx, s.sql)
}

// run answers commands and other machines until an interrupt. Then it ends the running commands.
func (s *serving) run(what served, socket *control.Socket) error {
	a := s.a
	running, stop := context.WithCancel(context.WithoutCancel(a.ctx))
	defer stop()
	ending, leave := context.WithCancel(a.ctx)
	defer leave()
	s.ending = ending
	s.failed = make(chan error, 3)
	admit := what.gateway(s)
	admit.Certificate, admit.Ending, admit.Failed = s.cert, ending.Done(), s.logFailure
	s.gateway = gateway.New(admit)
	if s.web != nil {
		s.web.Handler, s.web.Healthy = what.handler(s), s.healthOf(what)
		go func() { s.failed <- s.web.Serve(s.at) }()
	}
	if at := s.set.Serve.Metrics; at != "" {
		l, err := net.Listen("tcp", at)
		if err != nil {
			return fault.New(fault.AddressUnusable, "aergo serve --metrics localhost:7072", "the address %s cannot be used: %w", at, err)
		}
		mux := http.NewServeMux()
		mux.Handle("GET /metrics", s.metrics.Handler())
		metrics := &http.Server{Handler: mux, ReadHeaderTimeout: 10 * time.Second}
		defer func() { _ = metrics.Close() }()
		go func() { _ = metrics.Serve(l) }() // until Close
		s.log.Info("metrics", "at", "http://"+l.Addr().String()+"/metrics")
	}
	if err := s.meet(); err != nil {
		return err
	}
	if err := what.tell(s); err != nil {
		return err
	}
	working, rest := context.WithCancel(a.ctx)
	worked := make(chan struct{})
	go func() {
		defer close(worked)
		what.work(working, s)
	}()
	commands := make(chan struct{})
	go func() {
		defer close(commands)
		socket.Serve(running, build(), func(ctx context.Context, l *control.Link, signals <-chan os.Signal) int {
			began := time.Now()
			status := what.run(ctx, s, l, signals)
			s.metrics.Command(status, time.Since(began))
			return status
		})
	}()
	var err error
	select {
	case <-a.ctx.Done():
	case err = <-s.failed:
	}
	leave()
	s.log.Info("ending", "waiting for", shutdownTimeout)
	_ = socket.Close()
	s.members.Leave()
	end, cancel := context.WithTimeout(running, shutdownTimeout)
	defer cancel()
	if s.web != nil {
		s.web.Stop(end)
	}
	select {
	case <-commands:
	case <-end.Done():
		stop()
		<-commands
	}
	rest()
	<-worked
	if s.git != nil {
		err = errors.Join(err, s.git.Close())
	}
	err = errors.Join(err, what.close(a))
	s.log.Info("ended")
	return err
}

type servingJSON struct {
	Ledger string `json:"ledger,omitempty"`
	Clone  string `json:"clone,omitempty"` // the address for aergo clone
	Join   string `json:"join,omitempty"`  // the address for --join of the user's other machines
}

// tell prints what is served, and how clients connect.
func (s *serving) tell(id, what, text, place string, ledger objectstore.Hash) error {
	a, j := s.a, servingJSON{Ledger: id}
	if s.web != nil {
		j.Clone = s.address(place, ledger)
		if at, _, _ := strings.Cut(j.Clone, "#"); strings.HasPrefix(at, "https://") && dd.CheckAddress(withPort(at)) != nil {
			return fault.New(fault.InvalidArgument, "aergo serve --address HOST:PORT", "others cannot reach a server at %s", at)
		}
	}
	if s.members != nil {
		j.Join = s.members.Address()
	}
	if a.JSON {
		_ = a.emitLine(j)
		return a.Out.Flush()
	}
	a.Done(text, what)
	if j.Clone != "" {
		a.Say("  aergo clone %s", j.Clone)
	}
	if j.Clone != "" && id != "" {
		a.Say("  Others can fetch each block at once. To undo the changes of a block: aergo revert")
		if !a.cmd.Bool("open") {
			a.Say("  The same address shows the ledger in a browser. To see it in yours: aergo serve --open")
		}
	}
	if j.Join != "" {
		a.Say("  On your other machines: aergo serve --join %s --gossip-key %s", j.Join, s.set.Serve.GossipKey)
	}
	return a.Out.Flush()
}

// withPort adds the usual port to the URL of a proxy.
func withPort(url string) string {
	host, path, _ := strings.Cut(strings.TrimPrefix(url, "https://"), "/")
	if _, _, err := net.SplitHostPort(host); err != nil {
		host += ":443"
	}
	return "https://" + host + "/" + path
}
