package gossip

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/memberlist"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// Options say who this machine is, and how it finds others.
type Options struct {
	// Member is this machine. Its URL may lack the host, as in https://:7070. Then others take the address at which they
	// reach this machine.
	Member
	Listen  string   // :PORT, or HOST:PORT if others reach this machine as HOST. Empty: :7946
	Join    []string // HOST or HOST:PORT of machines that know the others. None: this machine waits for them
	KeyFile string   // as MakeKeys writes it. It is read again when it has changed
	// MembersFile remembers the other machines across restarts. It may be empty.
	MembersFile string
	Log         *slog.Logger

	// Network is used instead of UDP and TCP, in tests. When the machine's address changes, it is called again.
	Network func() (memberlist.NodeAwareTransport, error)
}

// List is this machine's view of the other members. A nil List is empty.
type List struct {
	o       Options
	ring    *memberlist.Keyring
	changed chan struct{}
	unsaved chan struct{} // has a value if the members have changed since they were written to Options.MembersFile
	stop    context.CancelFunc
	stopped chan struct{} // closed when watch has ended

	// Only Join and watch use these, and Leave afterwards.
	net memberlist.NodeAwareTransport
	m   *memberlist.Memberlist // nil while the port cannot be opened at a new address

	mu     sync.Mutex
	self   string           // the address at which others reach this machine
	known  map[string]*peer // by account
	trying map[string]bool  // addresses with a connection attempt in progress
	warned map[string]bool  // warnings that were already logged
}

// peer is another machine that is alive, or that left less than forgetAfter ago.
type peer struct {
	Member
	address string    // its gossip address
	leftAt  time.Time // zero while it is alive
}

// Join opens the port, and looks for the other machines until Leave. It is no error if none answers: the List keeps trying.
func Join(o Options) (*List, error) {
	keys, err := readKeys(o.KeyFile)
	if err != nil {
		return nil, err
	}
	ring, err := memberlist.NewKeyring(keys, keys[0])
	if err != nil {
		return nil, err
	}
	o.URL = withoutWildcard(o.URL)
	said, err := o.metadata().encode()
	if err == nil {
		_, err = decodeMember(string(o.Account), net.IPv4(127, 0, 0, 1), said)
	}
	if err != nil {
		return nil, fault.New(fault.InvalidArgument, "aergo serve --address HOST:PORT", "other machines cannot learn the address of this one: %w", err)
	}
	o.Join = slices.Clone(o.Join)
	for i, at := range o.Join {
		if _, _, err := net.SplitHostPort(at); err != nil {
			o.Join[i] = net.JoinHostPort(strings.Trim(at, "[]"), DefaultPort)
		}
	}
	if o.Network == nil {
		chatter := slog.NewLogLogger(o.Log.Handler(), slog.LevelDebug)
		o.Network = func() (memberlist.NodeAwareTransport, error) {
			return open(cmp.Or(o.Listen, ":"+DefaultPort), o.Join, chatter)
		}
	}
	l := &List{
		o: o, ring: ring, changed: make(chan struct{}, 1), unsaved: make(chan struct{}, 1), stopped: make(chan struct{}),
		known: map[string]*peer{}, trying: map[string]bool{}, warned: map[string]bool{},
	}
	if err := l.recall(); err != nil {
		o.Log.Warn("the machines that this server has known are forgotten", "error", err)
	}
	if err := l.start(); err != nil {
		return nil, err
	}
	ctx, stop := context.WithCancel(context.Background())
	l.stop = stop
	go l.watch(ctx)
	return l, nil
}

func (o Options) metadata() metadata { return metadata{URL: o.URL, Pin: o.Pin, Version: o.Version} }

// start begins to answer others.
func (l *List) start() error {
	network, err := l.o.Network()
	if err != nil {
		return err
	}
	self, err := addressOf(network)
	c := memberlist.DefaultLANConfig()
	c.Name = string(l.o.Account)
	c.Transport, c.Keyring = network, l.ring
	c.ProbeInterval, c.ProbeTimeout = probeEvery, probeTimeout
	c.DeadNodeReclaimTime = time.Second // a machine may come back with another address
	c.Delegate, c.Events, c.Conflict = delegate{l}, delegate{l}, delegate{l}
	c.Logger = slog.NewLogLogger(l.o.Log.Handler(), slog.LevelDebug)
	var m *memberlist.Memberlist
	if err == nil {
		m, err = memberlist.Create(c)
	}
	if err != nil {
		_ = network.Shutdown()
		return fault.New(fault.AddressUnusable, "aergo serve --gossip HOST:7946", "the server cannot listen for your other machines: %w", err)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.net, l.m, l.self = network, m, self
	return nil
}

// addressOf returns the address at which others reach this machine.
func addressOf(network memberlist.Transport) (string, error) {
	ip, port, err := network.FinalAdvertiseAddr("", 0)
	return net.JoinHostPort(ip.String(), strconv.Itoa(port)), err
}

// watch tries again what failed, and reads the keys again, until ctx ends.
func (l *List) watch(ctx context.Context) {
	defer close(l.stopped)
	again := time.NewTicker(retryInterval)
	defer again.Stop()
	l.retry(ctx)
	for {
		select {
		case <-ctx.Done():
			l.remember()
			return
		case <-l.unsaved:
			l.remember()
		case <-again.C:
			l.rekey()
			l.followAddress()
			l.retry(ctx)
		}
	}
}

// rekey takes over the keys of the file.
func (l *List) rekey() {
	keys, err := readKeys(l.o.KeyFile)
	changed := false
	if err == nil {
		changed, err = install(l.ring, keys)
	}
	if err != nil {
		l.warnOnce("keys", "the old gossip keys stay in use", "error", err)
		return
	}
	l.forget("keys")
	if changed {
		l.o.Log.Info("the gossip keys have changed", "keys", len(keys))
	}
}

// followAddress restarts memberlist when this machine's address has changed, because memberlist cannot change its own address.
func (l *List) followAddress() {
	if l.m != nil {
		if at, err := addressOf(l.net); err != nil || at == l.Address() {
			return
		}
		_ = l.m.Shutdown()
		l.m = nil
		l.mu.Lock()
		for _, p := range l.known { // they come back when they answer
			if p.leftAt.IsZero() {
				p.leftAt = time.Now()
			}
		}
		l.mu.Unlock()
		l.signal()
	}
	if err := l.start(); err != nil {
		l.warnOnce("address", "this machine has another address, and cannot answer others there yet", "error", err)
		return
	}
	l.forget("address")
	l.o.Log.Info("this machine has another address", "address", l.Address())
}

// retry looks for the machines to join, and for those that have gone.
func (l *List) retry(ctx context.Context) {
	if l.m == nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	begin := func(at string, named bool) {
		if !l.trying[at] {
			l.trying[at] = true
			go l.tryJoin(ctx, l.m, at, named)
		}
	}
	for _, at := range l.o.Join {
		begin(at, true)
	}
	for account, p := range l.known {
		switch {
		case p.leftAt.IsZero():
		case time.Since(p.leftAt) > forgetAfter:
			delete(l.known, account)
		case !slices.Contains(l.o.Join, p.address):
			begin(p.address, false)
		}
	}
}

// tryJoin exchanges member lists with one machine, unless that machine is known to be alive.
func (l *List) tryJoin(ctx context.Context, m *memberlist.Memberlist, at string, named bool) {
	defer func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		delete(l.trying, at)
	}()
	list, err := resolve(ctx, at)
	for _, address := range list {
		if l.isAlive(address) {
			return
		}
	}
	if err == nil {
		if _, err = m.Join(list); err != nil {
			err = cmp.Or(errors.Unwrap(err), err) // only the first error: the whole list has many lines
		}
	}
	switch {
	case err == nil:
		l.forget(at)
	case !named || ctx.Err() != nil:
	case strings.Contains(err.Error(), "no installed keys"): // the text of memberlist, from here or from there
		l.warnOnce(at, "a machine has another gossip key: copy the file of the keys from there", "machine", at)
	default:
		l.warnOnce(at, "a machine cannot be reached; this server keeps retrying", "machine", at, "error", err)
	}
}

// isAlive tells whether a live machine, including this one, has the address.
func (l *List) isAlive(address string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if address == l.self {
		return true
	}
	for _, p := range l.known {
		if p.address == address && p.leftAt.IsZero() {
			return true
		}
	}
	return false
}

// warnOnce logs a warning about a lasting condition, only the first time.
func (l *List) warnOnce(about, text string, args ...any) {
	l.mu.Lock()
	told := l.warned[about]
	l.warned[about] = true
	l.mu.Unlock()
	if !told {
		l.o.Log.Warn(text, args...)
	}
}

func (l *List) forget(about string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.warned, about)
}

// Address returns where others reach this machine: HOST:PORT for their Options.Join.
func (l *List) Address() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.self
}

// Alive returns the other machines that answer, by account.
func (l *List) Alive() (list []Member) {
	if l == nil {
		return nil
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, p := range l.known {
		if p.leftAt.IsZero() {
			list = append(list, p.Member)
		}
	}
	slices.SortFunc(list, func(a, b Member) int { return cmp.Compare(a.Account, b.Account) })
	return list
}

// Known is a machine that is alive, or was so within about a week.
type Known struct {
	Member
	Gone time.Time // when it left or stopped answering; zero while it is alive
}

// Known returns the other machines by name. It leaves out one that is gone if a later one has taken its URL.
func (l *List) Known() (list []Known) {
	if l == nil {
		return nil
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	peers := slices.Collect(maps.Values(l.known))
	for _, p := range peers {
		replaces := func(q *peer) bool { return q.Name() == p.Name() && (q.leftAt.IsZero() || q.leftAt.After(p.leftAt)) }
		if p.leftAt.IsZero() || !slices.ContainsFunc(peers, replaces) {
			list = append(list, Known{p.Member, p.leftAt})
		}
	}
	slices.SortFunc(list, func(a, b Known) int { return cmp.Compare(a.Name(), b.Name()) })
	return list
}

// Changed gets a value after Alive has changed. It is for one reader.
func (l *List) Changed() <-chan struct{} {
	if l == nil {
		return nil
	}
	return l.changed
}

// Leave tells the others that this machine is leaving, and closes the port. Further calls do nothing.
func (l *List) Leave() {
	if l == nil {
		return
	}
	l.stop()
	<-l.stopped
	if l.m == nil {
		return
	}
	if err := l.m.Leave(leaveTimeout); err != nil {
		l.o.Log.Debug("the other machines may notice late that this server has stopped", "error", err)
	}
	_ = l.m.Shutdown()
	l.m = nil
}
