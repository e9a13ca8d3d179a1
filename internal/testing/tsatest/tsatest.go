// Package tsatest runs openssl ts as a time-stamp authority.
package tsatest

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
)

// Name is the common name in an authority's certificate.
const Name = "Example TSA"

const config = `
[req]
distinguished_name = name
prompt = no
[name]
CN = ` + Name + `
[root]
basicConstraints = critical, CA:true
[stamping]
extendedKeyUsage = critical, timeStamping
[serving]
extendedKeyUsage = critical, serverAuth
[tsa]
serial = serial
signer_cert = stamping.pem
signer_key = stamping.key
signer_digest = sha256
ess_cert_id_alg = sha256
digests = sha256
default_policy = 1.2.3.4
accuracy = secs:1, millisecs:500
[original]
serial = serial
signer_cert = stamping.pem
signer_key = stamping.key
signer_digest = sha256
ess_cert_id_alg = sha1
digests = sha256
default_policy = 1.2.3.4
`

// Authority has its files in a folder: root.pem, and under it stamping.pem and serving.pem, each with a .key. Only the first of these
// two is for time stamps.
type Authority struct {
	Dir string

	mu sync.Mutex // guards the files of a request
}

// New makes the keys and certificates of an authority in a folder.
func New(dir string) (*Authority, error) {
	a := &Authority{Dir: dir}
	err := os.WriteFile(filepath.Join(dir, "openssl.cnf"), []byte(config), 0o600)
	const issued = "-CA root.pem -CAkey root.key"
	for _, c := range [][2]string{{"root", "-subj /CN=Root"}, {"stamping", issued}, {"serving", issued}} {
		if err == nil {
			_, err = a.OpenSSL(nil, fmt.Sprintf("req -x509 -days 1 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -extensions %s -keyout %[1]s.key -out %[1]s.pem %s", c[0], c[1]))
		}
	}
	return a, err
}

// OpenSSL runs a command in the folder, with some bytes in the file named input, and returns its output.
func (a *Authority) OpenSSL(input []byte, args string) ([]byte, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if err := os.WriteFile(filepath.Join(a.Dir, "input"), input, 0o600); err != nil {
		return nil, err
	}
	var said bytes.Buffer
	c := exec.Command("openssl", strings.Fields(args)...)
	c.Dir, c.Stderr, c.Env = a.Dir, &said, append(os.Environ(), "OPENSSL_CONF=openssl.cnf")
	out, err := c.Output()
	if err != nil {
		err = fmt.Errorf("openssl %s: %w: %s", args, err, &said)
	}
	return out, err
}

// ServeHTTP answers a request. While the folder has a file named replay, it sends that.
func (a *Authority) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	data, err := io.ReadAll(r.Body)
	if replay, none := os.ReadFile(filepath.Join(a.Dir, "replay")); none == nil {
		data = replay
	} else if err == nil {
		data, err = a.OpenSSL(data, "ts -reply -section tsa -queryfile input")
	}
	if err != nil {
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
		return
	}
	w.Header().Set("Content-Type", "application/timestamp-reply")
	_, _ = w.Write(data)
}
