// Package fairshare divides limited resources among clients, so that no client can shut the others out.
package fairshare

import (
	"net"
	"net/http"
	"net/netip"
	"strings"
)

// Share returns how much of a resource one client may hold: half of the amount that the other clients do not use. has is this
// client's usage, and total the usage of all clients.
func Share[N int | int64](has, total, limit N) N { return (limit - (total - has) + 1) / 2 }

// Client returns the client name for a network address. All addresses of an IPv6 /64 network count as one client.
func Client(address string) string {
	if host, _, err := net.SplitHostPort(address); err == nil {
		address = host
	}
	ip, err := netip.ParseAddr(address)
	if err != nil {
		return address
	}
	if ip = ip.Unmap().WithZone(""); ip.Is6() {
		if net, err := ip.Prefix(64); err == nil {
			return net.String()
		}
	}
	return ip.String()
}

// Sender returns the client name for a request. A proxy on this machine passes the client's address in a header.
func Sender(r *http.Request) string {
	host, _, _ := net.SplitHostPort(r.RemoteAddr)
	if ip := net.ParseIP(host); ip != nil && ip.IsLoopback() {
		behind := strings.Join(r.Header.Values("X-Forwarded-For"), ",")
		if at := strings.TrimSpace(behind[strings.LastIndexByte(behind, ',')+1:]); at != "" {
			host = at
		}
	}
	return Client(host)
}
