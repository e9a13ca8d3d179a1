package hook

import (
	"bytes"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/internal/testing/wasmtest"
)

func TestMain(m *testing.M) {
	if len(os.Args) > 1 && os.Args[1] == SandboxCommand {
		os.Exit(Sandbox(os.Args[2:], os.Stdin, os.Stdout, os.Stderr))
	}
	m.Run()
}

// A stranger's module is stopped and named.
func TestModules(t *testing.T) {
	tier.Slow(t)
	reached := false
	server := httptest.NewTLSServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { reached = true }))
	t.Cleanup(func() {
		if server.Close(); reached {
			t.Error("a module has reached this machine")
		}
	})
	byName := strings.Replace(server.URL, "127.0.0.1", "localhost", 1)
	other := httptest.NewTLSServer(server.Config.Handler)
	t.Cleanup(other.Close)
	unlisted := other.URL + "/"
	for name, c := range map[string]struct {
		module []byte
		want   string
	}{
		"calls":      {wasmtest.Print(`{"call": "a.b"}` + "\n"), `{"call": "a.b"}`},
		"reads":      {wasmtest.Echo(), `{"n":1}`},
		"exits":      {wasmtest.Exit(3), "f.wasm ended with exit status 3"},
		"loops":      {wasmtest.Loop(), "f.wasm was stopped, because it ran longer than 1s"},
		"recurses":   {wasmtest.Recurse(), "f.wasm was stopped, because it ran longer than 1s"},
		"grows":      {wasmtest.Grow(), "f.wasm was stopped, because it asked for more than 128 MB of memory"},
		"tables":     {wasmtest.Tables(), "f.wasm was stopped, because its process needed more than 1024 MB of memory or crashed"},
		"unlisted":   {wasmtest.Fetch(unlisted, ""), `f.wasm was stopped, because it asked for "` + unlisted + `", and may ask only the hosts of --fetch, by https`},
		"private":    {wasmtest.Fetch(server.URL, ""), "which is a private address"},
		"by name":    {wasmtest.Fetch(byName, ""), "which is a private address"},
		"no command": {[]byte("\x00asm\x01\x00\x00\x00"), "it is not a WASI command"},
		"a script":   {[]byte("#!/bin/sh\necho '{}'"), "f.wasm is not a WebAssembly module"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if name == "tables" && runtime.GOOS != "linux" {
				t.Skip("only Linux limits the process")
			}
			dir := t.TempDir()
			h := Hook{Name: "a", Program: []string{"f.wasm"}, Folder: dir, Seconds: 120, Fetch: []string{server.URL[len("https://"):], byName[len("https://"):]}}
			if strings.Contains(c.want, "longer") {
				h.Seconds = 1
			}
			if err := os.WriteFile(h.Module(), c.module, 0o700); err != nil {
				t.Fatal(err)
			}
			r := Runner{Dir: dir, Strangers: true, Log: slog.New(slog.DiscardHandler)}
			r.begin()
			calls, said, err := r.run(t.Context(), h, Message{ID: "1", Text: []byte(`{"n":1}`)})
			if err != nil && !strings.Contains(err.Error(), c.want) || err == nil && (len(calls) != 1 || string(calls[0]) != c.want) {
				t.Errorf("%s, %v: %s", calls, err, said)
			}
		})
	}
}

// A module gets the answer of a listed host, and no redirection leads it elsewhere.
func TestFetch(t *testing.T) {
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/moved" {
			http.Redirect(w, r, "/", http.StatusFound)
			return
		}
		body, _ := io.ReadAll(r.Body)
		_, _ = io.WriteString(w, r.Method+" "+string(body))
	}))
	defer server.Close()
	for _, c := range [][3]string{{"/", "", "GET "}, {"/", "{}", "POST {}"}, {"/moved", "", ""}} {
		file := filepath.Join(t.TempDir(), "f.wasm")
		if err := os.WriteFile(file, wasmtest.Fetch(server.URL+c[0], c[1]), 0o600); err != nil {
			t.Fatal(err)
		}
		var out bytes.Buffer
		s := &sandbox{hosts: []string{server.URL[len("https://"):]}, transport: server.Client().Transport}
		if err := s.run(t.TempDir(), []string{file}, &out, &out, &out); err != nil || out.String() != c[2] {
			t.Errorf("%v: %q, %v", c, &out, err)
		}
	}
}

func TestPrivateAddresses(t *testing.T) {
	for _, a := range strings.Fields("0.0.0.0 127.0.0.2 10.1.2.3 172.16.0.1 192.168.1.1 169.254.169.254 100.100.100.200 168.63.129.16 224.0.0.1 255.255.255.255 :: ::1 fe80::1%eth0 fd00:ec2::254 fec0::1 ::ffff:10.0.0.1 64:ff9b::a00:1 2002:a00:1::") {
		if !isPrivate(netip.MustParseAddr(a)) {
			t.Errorf("%s counts as public", a)
		}
	}
	for _, a := range strings.Fields("1.1.1.1 ::ffff:8.8.8.8 2606:4700::1111") {
		if isPrivate(netip.MustParseAddr(a)) {
			t.Errorf("%s counts as private", a)
		}
	}
}

// The hooks of strangers neither run programs of this machine nor tell its own network.
func TestStrangers(t *testing.T) {
	r := Runner{Strangers: true, Key: testKey}
	r.begin()
	if _, _, err := r.run(t.Context(), Hook{Program: []string{"true"}, Seconds: 60}, Message{}); err == nil || !strings.Contains(err.Error(), "only WebAssembly") {
		t.Errorf("a program: %v", err)
	}
	server := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	defer server.Close()
	if err := r.post(t.Context(), Hook{URL: server.URL}, Message{}); !errors.Is(err, errPrivate) {
		t.Errorf("a URL: %v", err)
	}
}
