package cli

import (
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// cable carries the connections of one machine to another one, and can be cut.
type cable struct {
	net.Listener
	to     func() string // the present address of the other machine
	gate   [2]sync.RWMutex
	broken atomic.Int32 // how it is cut, as in cuts; 0: it is whole
	delay  atomic.Int64 // of each piece that it carries, in nanoseconds

	mu    sync.Mutex
	conns map[net.Conn]bool
}

// cuts are the ways to cut a cable. Bytes of a silent cable arrive when it is whole again, as if they were sent once more.
var cuts = []string{"whole", "silent", "silent on the way there", "silent on the way back", "loud"}

func newCable(t *testing.T, to func() string) *cable {
	l, err := net.Listen("tcp", "localhost:0")
	if err != nil {
		t.Fatal(err)
	}
	w := &cable{Listener: l, to: to, conns: map[net.Conn]bool{}}
	t.Cleanup(func() {
		w.cut(0)
		_ = l.Close()
		w.reset()
	})
	go func() {
		for {
			from, err := l.Accept()
			if err != nil {
				return
			}
			go w.carry(from)
		}
	}()
	return w
}

func (w *cable) carry(from net.Conn) {
	defer from.Close()
	to, err := net.Dial("tcp", w.to())
	if err != nil || w.broken.Load() == 4 {
		return
	}
	defer to.Close()
	w.mu.Lock()
	w.conns[from], w.conns[to] = true, true
	w.mu.Unlock()
	var both sync.WaitGroup
	for way, ends := range [][2]net.Conn{{from, to}, {to, from}} {
		both.Go(func() {
			defer ends[1].Close()
			defer ends[0].Close()
			for buf := make([]byte, 32<<10); ; {
				n, err := ends[0].Read(buf)
				time.Sleep(time.Duration(w.delay.Load()))
				w.gate[way].RLock()
				//lint:ignore SA2001 it only waits until the cable is whole
				w.gate[way].RUnlock()
				if _, e := ends[1].Write(buf[:n]); err != nil || e != nil {
					return
				}
			}
		})
	}
	both.Wait()
	w.mu.Lock()
	delete(w.conns, from)
	delete(w.conns, to)
	w.mu.Unlock()
}

// reset ends all connections.
func (w *cable) reset() {
	w.mu.Lock()
	defer w.mu.Unlock()
	for c := range w.conns {
		_ = c.Close()
	}
}

// cut changes how the cable is cut. Only one goroutine may call it.
func (w *cable) cut(how int32) {
	was := w.broken.Swap(how)
	for way := range w.gate {
		silent := func(how int32) bool { return how == 1 || how == int32(2+way) }
		switch {
		case silent(how) && !silent(was):
			w.gate[way].Lock()
		case !silent(how) && silent(was):
			w.gate[way].Unlock()
		}
	}
	if how == 4 {
		w.reset()
	}
}
