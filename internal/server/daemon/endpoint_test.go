package daemon

import (
	"crypto/tls"
	"crypto/x509"
	"net"
	"net/url"
	"testing"
)

// A server takes no login that was meant for its neighbour: on another port, or under the same wildcard.
func TestOwnNames(t *testing.T) {
	leaf := &x509.Certificate{DNSNames: []string{"books.example", "*.example"}, IPAddresses: []net.IP{net.IPv4(192, 0, 2, 1)}}
	config := &tls.Config{GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return &tls.Certificate{Leaf: leaf}, nil }}
	for address, hosts := range map[string]map[string]bool{
		"":                     {"books.example:7070": true, "192.0.2.1:7070": true, "books.example:7071": false, "books.example": false, "evil.example:7070": false},
		"https://shop.example": {"SHOP.example": true, "shop.example:443": true, "shop.example:7070": false, "books.example": false},
	} {
		s := &server{web: &httpServer{TLS: config}, tcp: &net.TCPAddr{IP: net.IPv4zero, Port: 7070}}
		s.Settings.Serve.Certificate, s.Settings.Serve.Address = "fullchain.pem", address
		for host, own := range hosts {
			if s.ownURL()(&url.URL{Host: host}) != own {
				t.Errorf("--address %q: %s is its own: %v", address, host, !own)
			}
		}
	}
}
