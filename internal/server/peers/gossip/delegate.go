package gossip

import (
	"cmp"
	"time"

	"github.com/hashicorp/memberlist"
)

// delegate receives memberlist's callbacks for a List. memberlist holds its lock during them, so they must not call memberlist.
type delegate struct{ *List }

// learn stores the metadata of a node.
func (l *List) learn(n *memberlist.Node) {
	if n.Name == string(l.o.Account) {
		return
	}
	m, err := decodeMember(n.Name, n.Addr, n.Meta)
	if err != nil {
		l.warnOnce(n.Name, "a gossip message of another machine cannot be read; it may have a newer version of this program", "address", n.Address(), "error", err)
		return
	}
	l.mu.Lock()
	was := l.known[n.Name]
	l.known[n.Name] = &peer{Member: m, address: n.Address()}
	l.mu.Unlock()
	switch {
	case was == nil:
		l.o.Log.Info("a machine has joined", "machine", m.logName(), "version", m.Version)
	case !was.leftAt.IsZero():
		l.o.Log.Info("a machine is back", "machine", m.logName())
	}
	l.signal()
}

// logName returns the machine's name for the log.
func (m Member) logName() string { return cmp.Or(m.URL, string(m.Account)) }

func (l *List) signal() {
	for _, signal := range []chan struct{}{l.changed, l.unsaved} {
		select {
		case signal <- struct{}{}:
		default:
		}
	}
}

// NotifyJoin implements memberlist.EventDelegate.
func (l delegate) NotifyJoin(n *memberlist.Node) { l.learn(n) }

// NotifyUpdate implements memberlist.EventDelegate.
func (l delegate) NotifyUpdate(n *memberlist.Node) { l.learn(n) }

// NotifyLeave implements memberlist.EventDelegate.
func (l delegate) NotifyLeave(n *memberlist.Node) {
	l.mu.Lock()
	p := l.known[n.Name]
	if p != nil {
		p.leftAt = time.Now()
	}
	l.mu.Unlock()
	if p != nil {
		l.o.Log.Info("a machine is gone", "machine", p.logName())
		l.signal()
	}
}

// NotifyConflict implements memberlist.ConflictDelegate.
func (l delegate) NotifyConflict(old, other *memberlist.Node) {
	l.warnOnce(other.Address(), "a machine has moved to another address, or two machines have a copy of the same folder", "before", old.Address(), "now", other.Address())
}

// NodeMeta implements memberlist.Delegate.
func (l delegate) NodeMeta(int) []byte {
	data, _ := l.o.metadata().encode() // Join has checked it
	return data
}

// NotifyMsg implements memberlist.Delegate. Machines send each other nothing more.
func (delegate) NotifyMsg([]byte) {}

// GetBroadcasts implements memberlist.Delegate.
func (delegate) GetBroadcasts(int, int) [][]byte { return nil }

// LocalState implements memberlist.Delegate.
func (delegate) LocalState(bool) []byte { return nil }

// MergeRemoteState implements memberlist.Delegate.
func (delegate) MergeRemoteState([]byte, bool) {}
