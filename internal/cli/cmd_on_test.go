package cli

import (
	"bufio"
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/internal/cli/shared/serving"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// receiver is somebody's program, with all its faults.
type receiver struct {
	mu      sync.Mutex
	name    string // the endpoint
	key     ed25519.PublicKey
	got     []string // the blocks of all attempts
	trouble func(n int, w http.ResponseWriter)
}

func (r *receiver) ServeHTTP(w http.ResponseWriter, q *http.Request) {
	r.mu.Lock()
	defer r.mu.Unlock()
	body, err := io.ReadAll(q.Body)
	var block struct{ Block string }
	if err != nil || json.Unmarshal(body, &block) != nil || block.Block != q.Header.Get("webhook-id") {
		http.Error(w, "no block", 400)
		return
	}
	signature, err := base64.StdEncoding.DecodeString(strings.TrimPrefix(q.Header.Get("webhook-signature"), "v2a,"))
	signed := sha256.Sum256([]byte(r.name + "." + block.Block + "." + q.Header.Get("webhook-timestamp") + "." + string(body)))
	if err != nil || !ed25519.Verify(r.key, signed[:], signature) {
		http.Error(w, "not signed", 400)
		return
	}
	r.got = append(r.got, block.Block)
	r.trouble(len(r.got), w)
}

// blocks returns what has arrived, in order. A message that came several times in a row counts once.
func (r *receiver) blocks() []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Compact(slices.Clone(r.got))
}

// TestWebhookThroughKills plays a receiver that loses answers and fails, and a server that is killed meanwhile.
func TestWebhookThroughKills(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	home := t.TempDir()
	command := func(args ...string) *exec.Cmd {
		c := exec.Command("aergo", append([]string{"-C", home}, args...)...)
		c.Env = append(os.Environ(), "AERGO_KEYS="+filepath.Join(home, "keys"), "AERGO_KEY=")
		return c
	}
	aergo := func(args ...string) []byte {
		t.Helper()
		out, err := command(args...).CombinedOutput()
		if err != nil {
			t.Fatalf("%v: %v\n%s", args, err, out)
		}
		return out
	}
	aergo("init")
	if err := os.CopyFS(filepath.Join(home, "source"), os.DirFS("../tool/templates")); err != nil {
		t.Fatal(err)
	}
	aergo("deploy", "source/shop.sql", "--yes")

	to := &receiver{trouble: func(n int, w http.ResponseWriter) {
		switch n {
		case 1, 5: // the answer is lost
			panic(http.ErrAbortHandler)
		case 2:
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	}}
	web := httptest.NewServer(to)
	defer web.Close()
	var set serving.HookJSON
	if err := json.Unmarshal(aergo("on", "block", web.URL, "--json"), &set); err != nil {
		t.Fatal(err)
	}
	to.name = set.ID
	to.key, _ = base64.StdEncoding.DecodeString(strings.TrimPrefix(set.Key, "whpk_"))

	calls := 0
	for life := 1; life <= 3; life++ {
		serve := command("serve", "--listen", "off")
		out, err := serve.StdoutPipe()
		if err == nil {
			err = serve.Start()
		}
		if err != nil {
			t.Fatal(err)
		}
		if line, err := bufio.NewReader(out).ReadString('\n'); err != nil {
			t.Fatal(line, err)
		}
		for range 3 {
			calls++
			aergo("call", "shop.add_item", "price=1", fmt.Sprint("sku=", calls))
		}
		for len(to.blocks()) < 3*life-1 || life == 3 && len(to.blocks()) < calls { // the last one may be on its way
			time.Sleep(10 * time.Millisecond)
		}
		if err := serve.Process.Kill(); err != nil {
			t.Fatal(err)
		}
		_ = serve.Wait()
	}

	var want []string
	for line := range strings.Lines(string(aergo("log", "--json", "-n", fmt.Sprint(calls)))) {
		var block struct{ Block string }
		if err := json.Unmarshal([]byte(line), &block); err != nil {
			t.Fatal(err)
		}
		want = append(want, block.Block)
	}
	slices.Reverse(want)
	if got := to.blocks(); !slices.Equal(got, want) {
		t.Errorf("the receiver got\n%s\nthe ledger has\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}
