package cli

import (
	"bufio"
	"context"
	"crypto"
	"encoding/json"
	"errors"
	"io"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/peterh/liner"

	"github.com/aergo-git/aergo-git/internal/base/health"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/server/control"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sync"
)

// This file is the daemon's side of a command: the verb runs here, and requests files, keys and terminal input from the client
// process through a link. See answerer for the other side.

// far has the additional state of a command that the daemon runs.
type far struct {
	repo    *repo.Repository
	failed  error        // why it is not open, or nil
	curl    string       // see serving.curl
	address string       // for aergo clone; empty on a host, or if the server does not listen
	sql     string       // see serving.sqlAddress
	follows *following   // nil on a host of many ledgers
	hooks   func()       // tells the server that a hook has changed; nil on a node
	copies  *sync.Server // see serving.copies
	folder  string       // the working folder of the command
	signals <-chan os.Signal
	taken   chan struct{} // closed when a verb reads signals itself

	problems []health.Problem // of the server, when the command began
}

// runFar runs the command line of a link against the daemon's open ledger. It is the core of a server.Runner.
func runFar(ctx context.Context, f far, l *control.Link, signals <-chan os.Signal) int {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	if f.failed == nil && len(l.Args) >= 4 && l.Args[1] == relayVerb {
		return relay(ctx, f.repo, l)
	}
	out := &farFile{link: l, n: 1}
	f.folder, f.signals, f.taken = l.Folder, signals, make(chan struct{})
	go func() {
		select {
		case <-signals:
			cancel()
		case <-f.taken:
		case <-ctx.Done():
		}
	}()
	a := &app{
		ctx: ctx, env: func(name string) string { return l.Environment[name] }, zone: zoneOf(l.Environment["TZ"]),
		stdin: &farFile{link: l, n: 0}, out: bufio.NewWriterSize(out, 32<<10), stdout: out, err: &farFile{link: l, n: 2},
		inTerminal: l.Terminals[0], outTerminal: l.Terminals[1], errTerminal: l.Terminals[2],
		disk: disk{l}, far: &f,
	}
	return a.main(l.Args)
}

// takeSignals passes the interrupts of the user to the verb, which may continue after them. The
// context ends only when the command has gone.
func (a *app) takeSignals() (ctx context.Context, signals <-chan os.Signal, done func()) {
	if a.far != nil {
		close(a.far.taken)
		return a.ctx, a.far.signals, func() {}
	}
	c := make(chan os.Signal, 1)
	signal.Notify(c, os.Interrupt, syscall.SIGTERM)
	return context.WithoutCancel(a.ctx), c, func() { signal.Stop(c) }
}

// here turns a path of the command line into an absolute path, for functions of other packages.
func (a *app) here(path string) string {
	if a.far == nil {
		return a.path(path)
	}
	return seenFrom(a.far.folder, a.path(path))
}

// zoneOf returns the time zone of the command. Its variable TZ may differ from the daemon's.
func zoneOf(tz string) *time.Location {
	zone := time.Local
	if tz == os.Getenv("TZ") {
		return zone
	}
	var err error
	if tz != "" {
		zone, err = time.LoadLocation(strings.TrimPrefix(tz, ":"))
	} else if data, e := os.ReadFile("/etc/localtime"); e == nil {
		zone, err = time.LoadLocationFromTZData("Local", data)
	}
	if err != nil || zone == nil {
		return time.UTC // as package time does
	}
	return zone
}

// farKeys asks the command for public keys. which is one of the questions that answerer.keys knows.
func (a *app) farKeys(which, name string) ([]publicKey, error) {
	var list []publicKey
	return list, a.disk.ask(control.Message{Do: "keys", Name: which, Data: []byte(name)}, &list)
}

func (a *app) farKey(which, name string) (publicKey, error) {
	list, err := a.farKeys(which, name)
	if err != nil || len(list) == 0 {
		return publicKey{}, err
	}
	return list[0], nil
}

// farSigner opens a key in the command. The private key stays there.
func (a *app) farSigner(name string) (crypto.Signer, error) {
	k, err := a.farKey("open", name)
	if err != nil {
		return nil, err
	}
	stored, _, err := sign.ParsePublicKey(k.Line)
	if err != nil {
		return nil, err
	}
	public, err := sign.PublicKey(stored)
	return &farSigner{a.disk.link, name, public}, err
}

// farSigner signs with a key of the command. It implements sign.Deputy.
type farSigner struct {
	link   *control.Link
	name   string
	public crypto.PublicKey
}

func (s *farSigner) Public() crypto.PublicKey { return s.public }

// Sign implements crypto.Signer. The command signs only if it knows the purpose.
func (s *farSigner) Sign(io.Reader, []byte, crypto.SignerOpts) ([]byte, error) {
	return nil, errors.New("a key of a command signs only for a purpose")
}

func (s *farSigner) SignFor(p sign.Purpose, ledger, hash [32]byte) ([]byte, error) {
	m, err := s.link.Ask(control.Message{Do: "sign", Name: s.name, Data: slices.Concat(ledger[:], hash[:], []byte(p))})
	return m.Data, err
}

func (s *farSigner) SignText(namespace string, text []byte) ([]byte, error) {
	m, err := s.link.Ask(control.Message{Do: "signtext", Name: s.name, Data: slices.Concat([]byte(namespace), []byte{0}, text)})
	return m.Data, err
}

// farLine edits lines on the terminal of the command.
type farLine struct{ link *control.Link }

// farLine returns nil if that terminal does not support editing.
func (a *app) farLine() lineEditor {
	if m, err := a.disk.link.Ask(control.Message{Do: "edit"}); err != nil || m.N == 0 {
		return nil
	}
	return farLine{a.disk.link}
}

// Prompt sends all words for completion, so that the command can complete them alone.
func (f farLine) Prompt(prompt string, w words) (string, error) {
	known, err := json.Marshal(w)
	if err != nil {
		return "", err
	}
	m, err := f.link.Ask(control.Message{Do: "prompt", Name: prompt, Data: known})
	if err == nil && m.N == aborted {
		err = liner.ErrPromptAborted
	}
	return string(m.Data), err
}

// aborted is the answer if the user has cancelled the input.
const aborted = 1

func (f farLine) Remember(lines []string) {
	for _, l := range lines {
		_, _ = f.link.Ask(control.Message{Do: "remember", Data: []byte(l)}) // the history is optional
	}
}

// Close does nothing: the command restores its terminal when it ends.
func (f farLine) Close() error { return nil }
