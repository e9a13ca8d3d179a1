package cli

import (
	"fmt"
	"io"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/sync"
)

// BenchmarkPeers measures how a block of one row spreads among real servers: the time until the last one announces it, and the bytes of HTTP that
// pass between the servers, for each of them.
//
//	go test ./internal/cli -run '^$' -bench Peers -benchtime 20x
func BenchmarkPeers(b *testing.B) {
	for _, size := range []int{6, 12, 24} {
		b.Run(fmt.Sprint(size), func(b *testing.B) { spreadBlocks(b, size) })
	}
}

func spreadBlocks(b *testing.B, size int) {
	n := newPeerNetwork(b)
	var bytes atomic.Int64
	direct := map[*networkPeer]string{}
	n.found(size, func(p *networkPeer) []string {
		direct[p] = net.JoinHostPort("127.0.0.1", must(freePort()))
		return []string{"--listen", direct[p], "--address", countingProxy(b, direct[p], &bytes)}
	})
	n.eventually(n.knowEachOther)
	announced := make(chan uint64, 100*size)
	for _, p := range n.peers {
		p.watchMain(direct[p], announced)
	}
	var branches []jsonview.Branch
	n.peers[0].decode(&branches, "branch")

	var spreading time.Duration
	rows := 0
	awaitQuiet(&bytes)
	bytes.Store(0)
	for b.Loop() {
		rows++
		began := time.Now()
		n.peers[0].must("sql", fmt.Sprintf("INSERT INTO item VALUES (%d, 'first')", rows))
		for have := 0; have < size; {
			if <-announced == branches[0].Number+uint64(rows) {
				have++
			}
		}
		spreading += time.Since(began)
		awaitQuiet(&bytes)
	}
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(float64(spreading.Milliseconds())/float64(rows), "ms-until-all")
	b.ReportMetric(float64(bytes.Load())/float64(rows*size), "bytes/peer")
}

// awaitQuiet waits until a counter has stood still for a moment.
func awaitQuiet(counter *atomic.Int64) {
	for last := int64(-1); last != counter.Load(); time.Sleep(300 * time.Millisecond) {
		last = counter.Load()
	}
}

// watchMain sends the number of each head that a server announces. The ledger has no other branch than main.
func (p *networkPeer) watchMain(address string, numbers chan<- uint64) {
	key, err := keys.Load(p.path("keys", "default"), nil)
	if err != nil {
		p.t.Fatal(err)
	}
	client := &sync.Client{Address: sync.Address{URL: "http://" + address + "/shop"}, Key: key}
	go client.Watch(p.t.Context(), func(news sync.News) { // it ends with the benchmark
		for _, head := range news.Heads {
			numbers <- head.Number
		}
	})
}

// countingProxy passes connections on to a server, and counts their bytes in both directions. It returns its own address.
func countingProxy(b *testing.B, server string, bytes *atomic.Int64) string {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() { listener.Close() })
	pass := func(to, from net.Conn) {
		defer to.Close()
		_, _ = io.Copy(countedWriter{to, bytes}, from) // either side may end the connection
	}
	go func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			upstream, err := net.Dial("tcp", server)
			if err != nil {
				client.Close()
				continue
			}
			go pass(upstream, client)
			go pass(client, upstream)
		}
	}()
	return listener.Addr().String()
}

type countedWriter struct {
	io.Writer
	bytes *atomic.Int64
}

func (w countedWriter) Write(data []byte) (int, error) {
	w.bytes.Add(int64(len(data)))
	return w.Writer.Write(data)
}
