package hook

import (
	"errors"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"syscall"
)

// publicOnly connects only to addresses of the internet. It judges the address that it dials, so a name that resolves to a private
// address does not help. It uses no proxy, because a proxy would dial for it.
var publicOnly = &http.Transport{
	DialContext: (&net.Dialer{Control: func(_, address string, _ syscall.RawConn) error {
		if to, err := netip.ParseAddrPort(address); err != nil || isPrivate(to.Addr()) {
			return errPrivate
		}
		return nil
	}}).DialContext,
	IdleConnTimeout:        postTimeout,
	MaxResponseHeaderBytes: 64 << 10,
}

var errPrivate = errors.New("a private address")

// reservedRanges are the ranges that package netip calls global, but that lead into a provider's network or through a translator.
var reservedRanges = []string{"0.0.0.0/8", "100.64.0.0/10", "168.63.129.16/32", "192.0.0.0/24", "198.18.0.0/15", "240.0.0.0/4", "::/3", "2001::/32", "2002::/16", "c000::/2"}

// isPrivate tells whether an address is not on the internet, or belongs to this machine.
func isPrivate(a netip.Addr) bool {
	a = a.Unmap().WithZone("")
	own, err := net.InterfaceAddrs()
	return err != nil || !a.IsGlobalUnicast() || a.IsPrivate() ||
		slices.ContainsFunc(reservedRanges, func(p string) bool { return netip.MustParsePrefix(p).Contains(a) }) ||
		slices.ContainsFunc(own, func(o net.Addr) bool { n, ok := o.(*net.IPNet); return ok && n.IP.Equal(a.AsSlice()) })
}
