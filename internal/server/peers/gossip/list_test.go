package gossip

import (
	"bytes"
	"encoding/base64"
	"encoding/hex"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

func sorted(list []string) []string { slices.Sort(list); return list }

// play runs a story with a clock of its own.
func play(t *testing.T, story func(t *testing.T, c *cables)) {
	synctest.Test(t, func(t *testing.T) {
		t.Cleanup(func() { time.Sleep(time.Minute) }) // last: what memberlist still waits for ends
		story(t, &cables{})
	})
}

func TestFindEachOther(t *testing.T) {
	play(t, func(t *testing.T, c *cables) {
		file := key(t)
		early := c.start(t, 3, file, "10.0.0.1") // nobody is there yet
		time.Sleep(2 * time.Minute)
		if early.sees() != "" || strings.Count(early.log.String(), "cannot be reached") != 1 {
			t.Errorf("%s\n%s", early.sees(), early.log)
		}
		first := c.start(t, 1, file)
		second := c.start(t, 2, file, "10.0.0.1:7946")
		settle(t, map[*machine]string{first: "2 3", second: "1 3", early: "1 2"})
		i := slices.IndexFunc(first.Alive(), func(m Member) bool { return m.Account == second.o.Account })
		if m := first.Alive()[i]; m.URL != "https://10.0.0.2:7070" || m.Pin != second.o.Pin || m.Version != "v1.2.3-test" {
			t.Errorf("%+v", m)
		}
		<-first.Changed()
		second.Leave()
		<-first.Changed()
		settle(t, map[*machine]string{first: "3", early: "1"})
		if !strings.Contains(first.log.String(), `msg="a machine is gone" machine=https://10.0.0.2:7070`) {
			t.Error(first.log)
		}
		if k := first.Known(); len(k) != 2 || k[0].Name() != "10.0.0.2:7070" || k[0].Gone.IsZero() || !k[1].Gone.IsZero() {
			t.Errorf("after the second has left: %+v", k)
		}
		successor := c.start(t, 2, file, "10.0.0.1")
		settle(t, map[*machine]string{first: "2 3"})
		if k := first.Known(); len(k) != 2 || k[0].Account != successor.o.Account || !k[0].Gone.IsZero() {
			t.Errorf("after another has taken its address: %+v", k)
		}
	})
}

// Machines that know nobody but one that has ended for ever find each other when all have forgotten each other.
func TestPartitionHeals(t *testing.T) {
	tier.Slow(t)
	play(t, func(t *testing.T, c *cables) {
		file := key(t)
		first := c.start(t, 1, file)
		all := []*machine{c.start(t, 2, file, "10.0.0.1"), c.start(t, 3, file, "10.0.0.1"), c.start(t, 4, file, "10.0.0.1"), c.start(t, 5, file, "10.0.0.1")}
		settle(t, map[*machine]string{first: "2 3 4 5", all[0]: "1 3 4 5", all[1]: "1 2 4 5", all[2]: "1 2 3 5", all[3]: "1 2 3 4"})
		first.Leave()
		c.mu.Lock()
		c.cut = func(from, to string) bool { return (from < "10.0.0.4") != (to < "10.0.0.4") }
		c.mu.Unlock()
		settle(t, map[*machine]string{all[0]: "3", all[1]: "2", all[2]: "5", all[3]: "4"})
		time.Sleep(5 * time.Minute) // memberlist forgets the dead after 30 s
		c.mu.Lock()
		c.cut = nil
		c.mu.Unlock()
		settle(t, map[*machine]string{all[0]: "3 4 5", all[1]: "2 4 5", all[2]: "2 3 5", all[3]: "2 3 4"})
		if !strings.Contains(all[0].log.String(), `msg="a machine is back" machine=https://10.0.0.5:7070`) {
			t.Error(all[0].log)
		}
	})
}

// A machine that gets another address, as when its network comes up after it, is found there.
func TestAnotherAddress(t *testing.T) {
	play(t, func(t *testing.T, c *cables) {
		file := key(t)
		first, second := c.start(t, 1, file), c.start(t, 2, file, "10.0.0.1")
		settle(t, map[*machine]string{first: "2", second: "1"})
		c.mu.Lock()
		second.at = "10.0.0.77:7946"
		c.ports["10.0.0.2:7946"].at = second.at
		c.mu.Unlock()
		time.Sleep(time.Minute)
		settle(t, map[*machine]string{first: "2", second: "1"})
		if m := first.Alive()[0]; m.URL != "https://10.0.0.77:7070" || second.Address() != second.at {
			t.Errorf("%+v\n%s", m, second.log)
		}
	})
}

func TestKeysChangeWithoutAPause(t *testing.T) {
	tier.Slow(t)
	play(t, func(t *testing.T, c *cables) {
		file := key(t)
		all := []*machine{c.start(t, 1, file), c.start(t, 2, file, "10.0.0.1"), c.start(t, 3, file, "10.0.0.1")}
		together := map[*machine]string{all[0]: "2 3", all[1]: "1 3", all[2]: "1 2"}
		settle(t, together)
		older, newer := read(t, file), read(t, key(t))
		for _, step := range []string{older + newer, newer + older, newer} {
			for _, m := range all { // somebody goes from one to the next, and pauses
				if err := os.WriteFile(m.keys, []byte(step), 0o600); err != nil {
					t.Fatal(err)
				}
				time.Sleep(time.Minute)
			}
		}
		settle(t, together)
		for _, m := range all {
			if strings.Contains(m.log.String(), "gone") || strings.Count(m.log.String(), "keys have changed") != 3 {
				t.Errorf("%s:\n%s", m.at, m.log)
			}
		}
		stale := c.start(t, 4, file, "10.0.0.1")
		time.Sleep(2 * time.Minute)
		settle(t, together)
		if stale.sees() != "" || !strings.Contains(stale.log.String(), "another gossip key") {
			t.Error(stale.sees(), stale.log)
		}
		// A file that cannot be read changes nothing.
		if err := os.WriteFile(all[0].keys, []byte("half a l"), 0o600); err != nil {
			t.Fatal(err)
		}
		time.Sleep(2 * time.Minute)
		settle(t, together)
		if !strings.Contains(all[0].log.String(), "the old gossip keys stay in use") {
			t.Error(all[0].log)
		}
	})
}

// Whoever listens on the network learns no name, address, key or version.
func TestListenersLearnNothing(t *testing.T) {
	play(t, func(t *testing.T, c *cables) {
		file := key(t)
		first, second := c.start(t, 1, file), c.start(t, 2, file, "10.0.0.1")
		settle(t, map[*machine]string{first: "2", second: "1"})
		time.Sleep(time.Minute)
		second.Leave()
		c.mu.Lock()
		heard := c.heard.Bytes()
		c.mu.Unlock()
		if len(heard) < 10_000 {
			t.Fatalf("%d bytes: the test does not listen", len(heard))
		}
		secret, err := base64.StdEncoding.DecodeString(strings.TrimSpace(read(t, file)))
		if err != nil {
			t.Fatal(err)
		}
		// Encrypted bytes are random, and would have a shorter word by chance.
		for _, word := range [][]byte{[]byte(first.o.Account[:6]), []byte(second.o.Account[:6]), []byte("https"), []byte(":7070"), []byte("v1.2.3"), []byte("secret"), secret[:8], []byte(hex.EncodeToString(secret)), []byte(base64.StdEncoding.EncodeToString(secret)[:8])} {
			if bytes.Contains(heard, word) {
				t.Errorf("a listener reads %q", word)
			}
		}
	})
}

// read returns the line with the key.
func read(t *testing.T, file string) string {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	lines := strings.Split(strings.TrimSpace(string(text)), "\n")
	return lines[len(lines)-1] + "\n"
}

// TestManyMachines: all machines find each other, and miss a dead one within two minutes. The benchmark costs reads the figures.
func TestManyMachines(t *testing.T) {
	tier.Slow(t)
	sizes := []int{3, 30}
	if os.Getenv("AERGO_SOAK") != "" {
		sizes = append(sizes, 100)
	}
	for _, n := range sizes {
		play(t, func(t *testing.T, c *cables) {
			file, all := key(t), []*machine{}
			for i := range n {
				all = append(all, c.start(t, i+1, file, "10.0.0.1"))
			}
			// until returns the seconds until each of these machines sees only the others.
			until := func(living []*machine, most int) (seconds int) {
				for ; slices.ContainsFunc(living, func(m *machine) bool { return len(m.Alive()) != len(living)-1 }); seconds++ {
					if seconds == most {
						t.Fatalf("%d machines do not agree after %d s", len(living), most)
					}
					time.Sleep(time.Second)
				}
				return seconds
			}
			heard := func(wait time.Duration) int {
				time.Sleep(wait)
				c.mu.Lock()
				defer c.mu.Unlock()
				defer c.heard.Reset()
				return c.heard.Len()
			}
			until(all, 600)
			heard(2 * time.Minute) // the news of the joins dies down
			sent := heard(4*time.Minute) / 4 / n
			c.mu.Lock()
			c.cut = func(from, to string) bool { return from == all[n-1].at || to == all[n-1].at }
			c.mu.Unlock()
			t.Logf("%d machines: %d bytes a minute, missed after %d s", n, sent, until(all[:n-1], 120))
		})
	}
}
