package simplex

import (
	"crypto/ed25519"
	"encoding/binary"
	"fmt"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

func (b Ballot) bytes() []byte {
	out := append([]byte("vote/ledger/branch"), byte(b.Kind))
	out = binary.BigEndian.AppendUint64(out, b.Epoch)
	out = binary.BigEndian.AppendUint64(out, b.Round)
	return append(out, b.Block[:]...)
}

// TestReal runs with true signatures and says what they cost.
func TestReal(t *testing.T) {
	tier.Slow(t)
	const blocks = 20
	for _, n := range []int{1, 4, 7, 21} {
		var keys []ed25519.PrivateKey
		var pub []ed25519.PublicKey
		set := Set{}
		for range n {
			p, k, _ := ed25519.GenerateKey(nil)
			keys, pub, set.Weight = append(keys, k), append(pub, p), append(set.Weight, 1)
		}
		checks := 0
		verify := func(i int, b Ballot, sig []byte) bool { checks++; return ed25519.Verify(pub[i], b.bytes(), sig) }
		var nodes []*Core
		for i := range n {
			nodes = append(nodes, New(set, i, uint64(1+i), 1000, State{Final: Certificate{Ballot: Ballot{Kind: Final, Block: ID{1}}}},
				func(b Ballot) []byte { return ed25519.Sign(keys[i], b.bytes()) }, verify))
		}
		type post struct {
			to int
			m  Message
		}
		var mail []post
		saves, finals, size, last := 0, 0, 0, Certificate{}
		var step func(i int, in Input)
		step = func(i int, in Input) {
			in.Now, in.Work = 1, true
			out := nodes[i].Step(in)
			if out.Save != nil {
				saves++
				size = 0
				for _, c := range append(out.Save.Certs, out.Save.Final) {
					size += 65 + 64*len(c.Sigs)
				}
				size += 73 * len(out.Save.Mine)
			}
			for _, m := range out.Send {
				for j := range n {
					if j != i && (m.To == -1 || m.To == j) {
						mail = append(mail, post{j, m})
					}
				}
			}
			if out.Final != nil && i == 0 {
				finals, last = finals+1, *out.Final
			}
			if p := out.Build; p != nil && finals < blocks {
				q := *p
				binary.BigEndian.PutUint64(q.Block[:], p.Round)
				q.Block[31] = 1
				step(i, Input{Built: &q})
			}
			if out.Check != nil {
				step(i, Input{Checked: out.Check})
			}
		}
		begun := time.Now()
		for i := range nodes {
			step(i, Input{})
		}
		for len(mail) > 0 {
			p := mail[0]
			mail = mail[1:]
			step(p.to, Input{Message: &p.m})
		}
		if finals < blocks || n > 1 && !last.Verify(set, verify) {
			t.Fatal(n, "nodes: only", finals)
		}
		us := func(d time.Duration) string { return fmt.Sprint(int(d.Microseconds()) / finals / n) }
		t.Logf("%2d nodes: %s us a block and node, %d signatures checked, %d saves of about %d bytes; certificate %d signatures", n, us(time.Since(begun)), checks/finals/n, saves/finals/n, size, len(last.Sigs))
	}
}
