package cli

import (
	"crypto/ed25519"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/cgi"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/crypto/ssh"
)

// This file serves a bare repository on loopback with Git's own server programs.

const gitPassword = "open-sesame"

type gitHost struct {
	t   testing.TB
	dir string // the bare repository
}

func newGitHost(t testing.TB) gitHost {
	h := gitHost{t: t, dir: filepath.Join(t.TempDir(), "shop.git")}
	h.git("init", "--quiet", "--bare", "--initial-branch=main")
	return h
}

// git runs a command in the bare repository.
func (h gitHost) git(args ...string) string {
	h.t.Helper()
	identity := []string{"--git-dir=" + h.dir, "-c", "user.name=host", "-c", "user.email=host@example.org"}
	output, err := exec.Command("git", append(identity, args...)...).CombinedOutput()
	if err != nil {
		h.t.Fatalf("git %s: %v\n%s", strings.Join(args, " "), err, output)
	}
	return strings.TrimSpace(string(output))
}

// writeFile writes a private file beside the repository, and returns its path.
func (h gitHost) writeFile(name, content string) string {
	path := filepath.Join(filepath.Dir(h.dir), name)
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		h.t.Fatal(err)
	}
	return path
}

// serveHTTP starts git http-backend behind a password. login is the environment of a user whose credential helper has that.
func (h gitHost) serveHTTP() (address string, login map[string]string) {
	backend := &cgi.Handler{
		Path: must(exec.LookPath("git")), Args: []string{"http-backend"},
		Env: []string{"GIT_PROJECT_ROOT=" + filepath.Dir(h.dir), "GIT_HTTP_EXPORT_ALL=1", "REMOTE_USER=team"},
	}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if _, password, _ := r.BasicAuth(); password != gitPassword {
			w.Header().Set("WWW-Authenticate", `Basic realm="git"`)
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		r.TransferEncoding = nil // package cgi refuses chunks, while the backend reads to the end
		backend.ServeHTTP(w, r)
	}))
	h.t.Cleanup(server.Close)

	helper := "[credential]\n\thelper = \"!f() { echo username=team; echo password=" + gitPassword + "; }; f\"\n"
	return server.URL + "/shop.git", map[string]string{"GIT_CONFIG_GLOBAL": h.writeFile("gitconfig", helper)}
}

// serveSSH starts an SSH server that runs git upload-pack and git receive-pack for one key. login makes OpenSSH use that.
func (h gitHost) serveSSH() (address string, login map[string]string) {
	hostKey, userKey := newSSHKey(h.t), newSSHKey(h.t)
	allowed := must(ssh.NewPublicKey(userKey.Public())).Marshal()
	config := &ssh.ServerConfig{PublicKeyCallback: func(_ ssh.ConnMetadata, key ssh.PublicKey) (*ssh.Permissions, error) {
		if string(key.Marshal()) != string(allowed) {
			return nil, errors.New("the key is unknown")
		}
		return nil, nil
	}}
	signer := must(ssh.NewSignerFromKey(hostKey))
	config.AddHostKey(signer)

	listener := must(net.Listen("tcp", "127.0.0.1:0"))
	h.t.Cleanup(func() { _ = listener.Close() })
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			go h.serveSSHConnection(conn, config)
		}
	}()

	knownHosts := h.writeFile("known_hosts", "* "+string(ssh.MarshalAuthorizedKey(signer.PublicKey())))
	identity := h.writeFile("id", string(pem.EncodeToMemory(must(ssh.MarshalPrivateKey(userKey, "")))))
	command := fmt.Sprintf("ssh -F none -i '%s' -o IdentityAgent=none -o BatchMode=yes -o 'UserKnownHostsFile=%s'", identity, knownHosts)
	return "ssh://git@" + listener.Addr().String() + "/shop.git", map[string]string{"GIT_SSH_COMMAND": command}
}

func newSSHKey(t testing.TB) ed25519.PrivateKey {
	_, key, err := ed25519.GenerateKey(nil)
	if err != nil {
		t.Fatal(err)
	}
	return key
}

func (h gitHost) serveSSHConnection(conn net.Conn, config *ssh.ServerConfig) {
	defer conn.Close()
	_, channels, requests, err := ssh.NewServerConn(conn, config)
	if err != nil {
		return // the client reports it
	}
	go ssh.DiscardRequests(requests)
	for opened := range channels {
		session, requests, err := opened.Accept()
		if err != nil {
			return
		}
		h.serveSSHSession(session, requests)
	}
}

func (h gitHost) serveSSHSession(session ssh.Channel, requests <-chan *ssh.Request) {
	defer session.Close()
	for q := range requests {
		var asked struct{ Command string }
		_ = ssh.Unmarshal(q.Payload, &asked) // other requests have no command
		service, isGit := map[string]string{"git-upload-pack '/shop.git'": "upload-pack", "git-receive-pack '/shop.git'": "receive-pack"}[asked.Command]
		if err := q.Reply(isGit, nil); err != nil || !isGit {
			continue
		}

		var status struct{ Code uint32 }
		if err := h.runService(service, session); err != nil {
			status.Code = 1
		}
		_, _ = session.SendRequest("exit-status", false, ssh.Marshal(status)) // the client may be gone
		return
	}
}

func (h gitHost) runService(service string, session ssh.Channel) error {
	cmd := exec.Command("git", service, h.dir)
	cmd.Stdout, cmd.Stderr = session, session.Stderr()
	input, err := cmd.StdinPipe()
	if err != nil {
		return err
	}
	go func() {
		_, _ = io.Copy(input, session) // the service reports input that is cut off
		_ = input.Close()
	}()
	return cmd.Run()
}
