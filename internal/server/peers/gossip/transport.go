package gossip

import (
	"context"
	"fmt"
	"log"
	"net"
	"strconv"
	"time"

	"github.com/hashicorp/memberlist"

	"github.com/aergo-git/aergo-git/internal/base/fairshare"
	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// udpTCPTransport is the real network transport: UDP and TCP on one port.
type udpTCPTransport struct {
	*memberlist.NetTransport
	configuredIP net.IP   // the configured address of this machine, or nil
	join         []string // addresses of others
	advertisedIP net.IP   // the last answer of FinalAdvertiseAddr
	places       fairshare.Pool
	streams      chan net.Conn
	done         chan struct{}
}

// open opens the port at listen, which is HOST:PORT or :PORT. HOST is how others reach this machine. If HOST belongs to a device
// that forwards packets, such as a router, open listens on all local addresses.
func open(listen string, join []string, chatter *log.Logger) (memberlist.NodeAwareTransport, error) {
	host, service, err := net.SplitHostPort(listen)
	port, e := strconv.ParseUint(service, 10, 16)
	if err != nil || e != nil {
		return nil, fault.New(fault.InvalidArgument, "aergo serve --gossip HOST:7946", "%q is not an address with a port", listen)
	}
	s := &udpTCPTransport{join: join, places: fairshare.Pool{Limit: maxStreams}, streams: make(chan net.Conn), done: make(chan struct{})}
	bind := "0.0.0.0"
	if host != "" {
		at, err := net.ResolveIPAddr("ip", host)
		if err != nil {
			return nil, fault.New(fault.AddressUnusable, "aergo serve --gossip HOST:7946", "the address %s cannot be used: %w", listen, err)
		}
		if !at.IP.IsUnspecified() { // 0.0.0.0 says where to listen, and means nothing to others
			s.configuredIP = at.IP
		}
		if at.IP.IsLoopback() || isLocalAddress(at.IP) {
			bind = at.IP.String()
		}
	}
	for try := 0; try == 0 || err != nil && port == 0 && try < 10; try++ { // the system chooses a port for TCP, which may be taken for UDP
		s.NetTransport, err = memberlist.NewNetTransport(&memberlist.NetTransportConfig{BindAddrs: []string{bind}, BindPort: int(port), Logger: chatter})
	}
	if err != nil {
		return nil, fault.New(fault.AddressUnusable, "Choose another port: aergo serve --gossip :7947", "the address %s cannot be used: %w", listen, err)
	}
	go s.admit()
	return s, nil
}

// isLocalAddress tells whether an address belongs to this machine.
func isLocalAddress(ip net.IP) bool {
	list, _ := net.InterfaceAddrs()
	for _, a := range list {
		if n, ok := a.(*net.IPNet); ok && n.IP.Equal(ip) {
			return true
		}
	}
	return false
}

// FinalAdvertiseAddr implements memberlist.Transport. It returns the address at which others reach this machine: the local
// address of the route to them, or else that of an interface. Without a network it returns the loopback address.
func (s *udpTCPTransport) FinalAdvertiseAddr(string, int) (net.IP, int, error) {
	port := s.GetAutoBindPort()
	if s.configuredIP != nil {
		return s.configuredIP, port, nil
	}
	if s.advertisedIP != nil && !s.advertisedIP.IsLoopback() && isLocalAddress(s.advertisedIP) {
		return s.advertisedIP, port, nil
	}
	for _, to := range append(s.join[:len(s.join):len(s.join)], "192.0.2.1:9") { // last: default route; nothing is sent
		c, err := net.DialTimeout("udp", to, probeTimeout)
		if err != nil {
			continue
		}
		ip := c.LocalAddr().(*net.UDPAddr).IP
		_ = c.Close()
		if !ip.IsLoopback() {
			s.advertisedIP = ip
			return ip, port, nil
		}
	}
	addresses, err := runningAddresses()
	if err != nil {
		return nil, 0, err
	}
	s.advertisedIP = reachableAmong(addresses)
	return s.advertisedIP, port, nil
}

// runningAddresses returns the addresses of the interfaces that have a link. An idle bridge, such as that of Docker, has none.
func runningAddresses() (all []net.Addr, err error) {
	interfaces, err := net.Interfaces()
	if err != nil {
		return nil, err
	}
	for _, each := range interfaces {
		if each.Flags&net.FlagRunning == 0 {
			continue
		}
		addresses, err := each.Addrs()
		if err != nil {
			return nil, err
		}
		all = append(all, addresses...)
	}
	return all, nil
}

// reachableAmong returns an address that other machines can dial, of IPv4 if there is one. Otherwise it returns the loopback address.
func reachableAmong(addresses []net.Addr) net.IP {
	found := net.IPv4(127, 0, 0, 1)
	for _, address := range addresses {
		network, isIP := address.(*net.IPNet)
		switch {
		case !isIP || !network.IP.IsGlobalUnicast(): // which includes private networks
		case network.IP.To4() != nil:
			return network.IP
		case found.IsLoopback():
			found = network.IP
		}
	}
	return found
}

// StreamCh implements memberlist.Transport.
func (s *udpTCPTransport) StreamCh() <-chan net.Conn { return s.streams }

// admit passes on the connections of others that are within the limits.
func (s *udpTCPTransport) admit() {
	for {
		select {
		case c := <-s.NetTransport.StreamCh():
			leave, ok := s.places.Acquire(c.RemoteAddr().String())
			if !ok {
				_ = c.Close()
				continue
			}
			select {
			case s.streams <- &stream{c, maxStream, leave}:
			case <-s.done:
				_ = c.Close()
				return
			}
		case <-s.done:
			return
		}
	}
}

// Shutdown implements memberlist.Transport.
func (s *udpTCPTransport) Shutdown() error {
	err := s.NetTransport.Shutdown() // it may wait for admit
	close(s.done)
	return err
}

// stream is a connection that somebody else opened.
type stream struct {
	net.Conn
	left  int // bytes that the peer may still send
	leave func()
}

// Read implements io.Reader.
func (s *stream) Read(p []byte) (int, error) {
	if s.left <= 0 {
		return 0, fmt.Errorf("%s sends too much data", s.RemoteAddr())
	}
	n, err := s.Conn.Read(p[:min(len(p), s.left)])
	s.left -= n
	return n, err
}

// Close implements io.Closer.
func (s *stream) Close() error {
	defer s.leave()
	return s.Conn.Close()
}

// resolve returns the addresses of a HOST:PORT or HOST.
func resolve(ctx context.Context, at string) (list []string, err error) {
	host, port, err := net.SplitHostPort(at)
	if err != nil {
		host, port = at, DefaultPort
	}
	if net.ParseIP(host) != nil {
		return []string{net.JoinHostPort(host, port)}, nil
	}
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	ips, err := net.DefaultResolver.LookupHost(ctx, host)
	for _, ip := range ips {
		list = append(list, net.JoinHostPort(ip, port))
	}
	return list, err
}
