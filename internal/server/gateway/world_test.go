package gateway_test

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"encoding/pem"
	"io"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"golang.org/x/crypto/ssh"

	"github.com/aergo-git/aergo-git/internal/cli"
	"github.com/aergo-git/aergo-git/internal/server/auth/token"
)

const shop = `DIALECT 1;
CREATE TABLE item (sku TEXT PRIMARY KEY, stock INTEGER NOT NULL CHECK (stock >= 0));
CREATE ACTION add(:sku TEXT, :n INTEGER) OWNER AS BEGIN INSERT INTO item VALUES (:sku, :n); END;
CREATE ACTION sell(:sku TEXT) PUBLIC AS BEGIN UPDATE item SET stock = stock - 1 WHERE sku = :sku; END;
`

// world is a folder with a private ledger, shop. Its owner has given a till a token, which reads and writes main only.
type world struct {
	*testing.T
	dir  string
	till user
}

// user has one account's credentials in the forms that the protocols take.
type user struct {
	token.Token
	secret  string
	keyFile string
}

func newWorld(t *testing.T) *world {
	t.Parallel()
	w := &world{T: t, dir: t.TempDir()}
	w.check(os.WriteFile(w.path("shop.sql"), []byte(shop), 0o600))
	w.ok("", "init", "shop")
	w.ok("shop", "deploy", w.path("shop.sql"), "--yes")
	w.ok("shop", "call", "shop.add", "sku=tea", "n=100")
	w.ok("shop", "put", w.path("shop.sql"), "/shop.sql")
	w.ok("shop", "branch", "secret")
	w.ok("shop", "branch", "--register", "secret")
	w.ok("shop", "call", "shop.add", "sku=gold", "n=1", "--branch", "secret")
	w.till = w.newToken("shop", "till", "--call", "shop.sell", "--call", "aergofs.put")
	return w
}

func (w *world) check(err error) {
	w.Helper()
	if err != nil {
		w.Fatal(err)
	}
}

func (w *world) path(name string) string { return filepath.Join(w.dir, name) }

// file returns the path of a new file with a text.
func (w *world) file(text string) string {
	path := filepath.Join(w.TempDir(), "file.csv")
	w.check(os.WriteFile(path, []byte(text), 0o600))
	return path
}

func (w *world) env(name string) string { return map[string]string{"AERGO_KEYS": w.path("keys")}[name] }

// run runs a command in a folder, and returns its exit status and output.
func (w *world) run(ctx context.Context, folder string, args ...string) (int, string) {
	var out bytes.Buffer
	status := cli.Run(ctx, append([]string{"aergo", "-C", w.path(folder)}, args...), strings.NewReader(""), &out, &out, w.env)
	return status, out.String()
}

func (w *world) ok(folder string, args ...string) string {
	w.Helper()
	status, out := w.run(w.Context(), folder, args...)
	if status != 0 {
		w.Fatalf("aergo %v: status %d\n%s", args, status, out)
	}
	return out
}

// until repeats a command until its output contains a text.
func (w *world) until(want, folder string, args ...string) {
	w.Helper()
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(10 * time.Millisecond) {
		_, out := w.run(w.Context(), folder, args...)
		if strings.Contains(out, want) {
			return
		}
		if time.Now().After(deadline) {
			w.Fatalf("aergo %v never prints %q:\n%s", args, want, out)
		}
	}
}

func (w *world) newToken(folder, name string, flags ...string) user {
	w.Helper()
	out := w.ok(folder, append([]string{"token", "new", name}, flags...)...)
	t, err := token.Get(token.Folder(w.path(folder+"/.aergo")), name)
	w.check(err)
	return w.withKeyFile(user{Token: t, secret: regexp.MustCompile(`only now: (\S+)`).FindStringSubmatch(out)[1]})
}

func (w *world) withKeyFile(u user) user {
	block, err := ssh.MarshalPrivateKey(u.Key, "")
	w.check(err)
	u.keyFile = filepath.Join(w.TempDir(), "key")
	w.check(os.WriteFile(u.keyFile, pem.EncodeToMemory(block), 0o600))
	return u
}

// server is a running aergo serve.
type server struct {
	*world
	folder string // also the name of the ledger in its URLs
	clone  string // the address for aergo clone
	url    string
	sql    string
	log    logBuffer
}

func (w *world) serve(folder string, flags ...string) *server {
	w.Helper()
	free, err := net.Listen("tcp", "127.0.0.1:0")
	w.check(err)
	s := &server{world: w, folder: folder, sql: free.Addr().String()}
	w.check(free.Close())
	args := append([]string{"aergo", "-C", w.path(folder), "serve", "--listen", "127.0.0.1:0", "--sql", s.sql, "--json"}, flags...)
	ctx, stop := context.WithCancel(context.Background())
	printed, out := io.Pipe()
	var running sync.WaitGroup
	running.Go(func() {
		defer out.Close()
		cli.Run(ctx, args, strings.NewReader(""), out, io.MultiWriter(w.Output(), &s.log), w.env)
	})
	w.Cleanup(func() { stop(); running.Wait() })
	line, err := bufio.NewReader(printed).ReadBytes('\n')
	w.check(err)
	running.Go(func() { _, _ = io.Copy(io.Discard, printed) })
	var told struct{ Clone string }
	w.check(json.Unmarshal(line, &told))
	s.clone = told.Clone
	s.url, _, _ = strings.Cut(told.Clone, "/"+folder+"#")
	return s
}

// blocks returns the length of main's history on the server.
func (s *server) blocks() int { return strings.Count(s.ok(s.folder, "log"), "\n") }

// proxy carries connections to a server. It delays all bytes while it is paused.
type proxy struct {
	net.Listener
	paused sync.RWMutex
}

func (w *world) proxy(to string) *proxy {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	w.check(err)
	w.Cleanup(func() { _ = l.Close() })
	p := &proxy{Listener: l}
	go func() {
		for {
			client, err := l.Accept()
			if err != nil {
				return
			}
			server, err := net.Dial("tcp", to)
			if err != nil {
				_ = client.Close()
				continue
			}
			go p.carry(client, server)
			go p.carry(server, client)
		}
	}()
	return p
}

func (p *proxy) carry(to, from net.Conn) {
	defer to.Close()
	for buf := make([]byte, 32<<10); ; {
		n, err := from.Read(buf)
		p.paused.RLock()
		_, failed := to.Write(buf[:n])
		p.paused.RUnlock()
		if err != nil || failed != nil {
			return
		}
	}
}
