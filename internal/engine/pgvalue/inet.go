package pgvalue

import (
	"net/netip"
	"strings"
)

func inetFunctions() []definition {
	contains := func(outer, inner, longer int) body {
		return func(c *call) any {
			network, part := c.inet(outer), c.inet(inner)
			return network.Bits()+longer <= part.Bits() && network.Contains(part.Addr())
		}
	}
	return []definition{
		function("host", func(c *call) any { return c.inet(0).Addr().String() }),
		function("masklen", func(c *call) any { return c.inet(0).Bits() }),
		function("family", func(c *call) any { return 4 + 2*bit(c.inet(0).Addr().Is6()) }),
		routine("inet_within", "<<(inet,*)", contains(1, 0, 1)),
		routine("inet_within_or_equal", "<<=", contains(1, 0, 0)),
		routine("inet_contains", ">>(inet,*)", contains(0, 1, 1)),
		routine("inet_contains_or_equal", ">>=", contains(0, 1, 0)),
	}
}

func (c *call) inet(i int) netip.Prefix {
	p, err := parseInet(c.text(i))
	c.check(err)
	return p
}

// abbreviatedInet matches the forms of IPv4 that only PostgreSQL reads: with fewer than four parts, or with leading zeros.
var abbreviatedInet = lazyRegexp(`^(\d+(\.\d+){0,2}\.?/\d+|([\d.]*[./])?0\d[\d./]*|[\d.]+\.)$`)

func parseInet(text string) (netip.Prefix, error) {
	p, err := netip.ParsePrefix(text)
	if a, invalid := netip.ParseAddr(text); invalid == nil && a.Zone() == "" {
		p, err = netip.PrefixFrom(a, a.BitLen()), nil
	}
	// PostgreSQL writes an address with 96 leading zeros in the form of IPv4.
	if written := p.Addr().String(); abbreviatedInet().MatchString(text) || strings.HasPrefix(written, "::") && strings.Count(written, ":") == 3 && !p.Addr().Is4In6() {
		return p, Unsupported("the address %s", quoted(text))
	} else if err != nil {
		return p, Inet.invalid(text)
	}
	return p, nil
}

func formatInet(p netip.Prefix) string {
	if p.IsSingleIP() {
		return p.Addr().String()
	}
	return p.String()
}

// appendInetKey orders by the family, the network, its length and the host.
func appendInetKey(key []byte, p netip.Prefix) []byte {
	key = append(append(key, byte(p.Addr().BitLen())), p.Masked().Addr().AsSlice()...)
	return append(append(key, byte(p.Bits())), p.Addr().AsSlice()...)
}

// inetFamily is the first byte of the binary format.
func inetFamily(a netip.Addr) int64 { return 2 + bit(a.Is6()) }

func sendInet(cell string) ([]byte, error) {
	p, err := parseInet(cell)
	address := p.Addr().AsSlice()
	return append(appendInts(nil, 1, inetFamily(p.Addr()), int64(p.Bits()), 0, int64(len(address))), address...), err
}

func (m *message) inet() (any, error) {
	family, bits, _, size := m.int(1), uint8(m.int(1)), m.int(1), m.int(1)
	address, _ := netip.AddrFromSlice(m.take(int(size)))
	if p := netip.PrefixFrom(address, int(bits)); p.IsValid() && family == inetFamily(address) {
		return Inet.parse(p.String())
	}
	return nil, invalidBinary()
}
