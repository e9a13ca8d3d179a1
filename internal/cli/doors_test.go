package cli

import (
	"crypto/tls"
	"crypto/x509"
	"net"
	"testing"

	"github.com/aergo-git/aergo-git/internal/server"
)

// A server without a pin takes greetings only for its own names.
func TestNamesOfAServer(t *testing.T) {
	certified := &tls.Config{GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) {
		return &tls.Certificate{Leaf: &x509.Certificate{DNSNames: []string{"*.example.org"}}}, nil
	}}
	for _, c := range []struct {
		address, certificate string
		own, other           string
	}{
		{"https://books.example.org", "", "Books.example.org", "localhost"},
		{"", "chain.pem", "books.example.org", "evil.example"},
		{"books.example.org:7070", "chain.pem", "books.example.org", "evil.example.org"},
	} {
		s := &serving{tcp: &net.TCPAddr{IP: net.IPv6loopback, Port: 7070}, web: &server.Web{}}
		s.set.Serve.Address, s.set.Serve.Certificate = c.address, c.certificate
		if c.certificate != "" {
			s.web.TLS = certified
		}
		if named := s.options().Named; !named(c.own) || named(c.other) {
			t.Errorf("%+v", c)
		}
	}
}
