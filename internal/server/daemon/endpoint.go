package daemon

import (
	"cmp"
	"crypto"
	"crypto/sha256"
	"crypto/x509"
	"encoding/base64"
	"fmt"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/auth/tlscert"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sync"
)

// defaultListen is where a server listens if its settings name no address.
const defaultListen = ":7070"

// PlaceOf returns the last part of a ledger's URL, which is made from the name of its folder.
func PlaceOf(dir string) string {
	name := strings.Map(func(r rune) rune {
		if human.UnsafeInShell(r) || strings.ContainsRune("/@:=+^#", r) {
			return '-'
		}
		return r
	}, filepath.Base(dir))
	return cmp.Or(strings.TrimLeft(name, ".~-"), "ledger")
}

// listen opens the port for other machines. Call it before the ledger is opened.
func (s *server) listen() (err error) {
	set := s.Settings.Serve
	if (set.Certificate == "") != (set.Key == "") {
		return fault.New(fault.InvalidArgument, "aergo serve --tls-cert FILE --tls-key FILE", "--tls-cert and --tls-key must be given together")
	}
	if set.Listen == "off" {
		return nil
	}
	if s.listener, err = net.Listen("tcp", set.Listen); err != nil {
		return fault.New(fault.AddressUnusable, "Choose another port: aergo serve --listen :7071. For the commands of this machine only: --listen off", "the address %s cannot be used: %w", set.Listen, err)
	}
	s.tcp = s.listener.Addr().(*net.TCPAddr)
	if err = s.chooseCertificate(); err == nil && s.cert == nil && strings.HasPrefix(s.url(), "https://") {
		s.endorser, err = repo.MachineKey(s.dir)
	}
	return err
}

// chooseCertificate finds the certificate for the address.
func (s *server) chooseCertificate() (err error) {
	set := s.Settings.Serve
	if strings.Contains(strings.TrimRight(strings.TrimPrefix(set.Address, "https://"), "/"), "/") {
		return fault.New(fault.InvalidArgument, "Give the server a host name of its own: aergo serve --address https://ledger.example.org",
			"%s cannot be the address of the server: write HOST:PORT or https://HOST, without a path", set.Address)
	}
	s.web = &httpServer{Log: s.Log, Metrics: s.metrics}
	switch {
	case set.Certificate != "":
		s.web.TLS, err = tlscert.Load(set.Certificate, set.Key)
	case s.tcp.IP.IsLoopback() || strings.HasPrefix(set.Address, "https://"): // a proxy has the certificate
	default:
		var key crypto.Signer
		if key, err = repo.MachineKey(s.dir); err == nil {
			s.cert, s.web.TLS, err = tlscert.SelfSigned(key)
		}
	}
	return err
}

// address returns the address for aergo clone.
func (s *server) address(place string, ledger objectstore.Hash) string {
	return sync.Address{URL: s.url() + "/" + place, Ledger: ledger, Server: s.pin()}.String()
}

// url returns the URL of the server.
func (s *server) url() string {
	set, at := s.Settings.Serve, s.tcp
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
				if names := s.certifiedNames(); len(names) > 0 && !slices.Contains(names, host) {
					host = names[0]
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
// operation. It is empty if the server does not listen.
func (s *server) curl(place string) string {
	if s.tcp == nil {
		return ""
	}
	return CurlAt(s.url(), place, s.cert)
}

// CurlAt returns the arguments of curl for the API of a ledger. cert is nil unless the server has made its own certificate.
func CurlAt(url, place string, cert *x509.Certificate) string {
	line := url + "/api/v1/" + place
	if cert == nil {
		return line
	}
	key := sha256.Sum256(cert.RawSubjectPublicKeyInfo)
	return "-k --pinnedpubkey sha256//" + base64.StdEncoding.EncodeToString(key[:]) + " " + line
}

// Curl returns the value that [Target].Curl would have if the ledger in dir were served with these settings.
func Curl(dir string, set Settings) (line string, err error) {
	s := newServer(dir, Config{Settings: set})
	listen := s.Settings.Serve.Listen
	if listen == "off" {
		return "", nil
	}
	if s.tcp, err = net.ResolveTCPAddr("tcp", listen); err != nil {
		return "", fault.New(fault.InvalidArgument, "aergo config serve.listen :7070", "the server cannot listen at %s: %w", listen, err)
	}
	if s.tcp.IP == nil {
		s.tcp.IP = net.IPv6unspecified
	}
	err = s.chooseCertificate()
	return s.curl(PlaceOf(dir)), err
}

// pin is zero if a proxy has the certificate, or a known authority vouches for it.
func (s *server) pin() sync.Pin {
	if s.cert == nil {
		return sync.Pin{}
	}
	return sync.PinOf(s.cert)
}

// sqlAddress returns HOST:PORT for tools of PostgreSQL, or "".
func (s *server) sqlAddress() string {
	if s.sql == nil {
		return ""
	}
	return SQLAddress(s.sql.Addr().(*net.TCPAddr))
}

// sqlPort returns the port for tools of PostgreSQL, or 0.
func (s *server) sqlPort() int {
	if s.sql == nil {
		return 0
	}
	return s.sql.Addr().(*net.TCPAddr).Port
}

// SQLAddress returns the HOST:PORT with which tools of PostgreSQL reach a server that listens at an address.
func SQLAddress(at *net.TCPAddr) string {
	host := "localhost"
	if !at.IP.IsLoopback() {
		host, _ = os.Hostname()
	}
	return net.JoinHostPort(strings.ToLower(host), fmt.Sprint(at.Port))
}

// ownURL returns sync.Options.Named. The server has the port that it prints. It has the host name that it prints or, without --address, those
// of its certificate. A wildcard does not count, because it also stands for the servers of others.
func (s *server) ownURL() func(*url.URL) bool {
	if s.web == nil { // the server does not listen, so it has no URL
		return nil
	}
	own, err := url.Parse(s.url())
	if err != nil || own.Scheme == "http" {
		return nil
	}
	return func(at *url.URL) bool {
		names := []string{own.Hostname()}
		if s.Settings.Serve.Certificate != "" && s.Settings.Serve.Address == "" {
			names = s.certifiedNames()
		}
		return cmp.Or(at.Port(), "443") == cmp.Or(own.Port(), "443") && slices.ContainsFunc(names, func(name string) bool { return strings.EqualFold(name, at.Hostname()) })
	}
}

// certifiedNames returns the host names and IP addresses in the certificate of --tls-cert, without wildcards.
func (s *server) certifiedNames() []string {
	if s.Settings.Serve.Certificate == "" || s.web.TLS == nil {
		return nil
	}
	c, err := s.web.TLS.GetCertificate(nil)
	if err != nil {
		return nil
	}
	names := slices.DeleteFunc(slices.Clone(c.Leaf.DNSNames), func(name string) bool { return strings.HasPrefix(name, "*") })
	for _, ip := range c.Leaf.IPAddresses {
		names = append(names, ip.String())
	}
	return names
}

// WithPort adds the usual port to the URL of a proxy.
func WithPort(url string) string {
	host, path, _ := strings.Cut(strings.TrimPrefix(url, "https://"), "/")
	if _, _, err := net.SplitHostPort(host); err != nil {
		host += ":443"
	}
	return "https://" + host + "/" + path
}
