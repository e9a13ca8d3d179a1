package cli

import (
	"encoding/hex"
	"encoding/json"
	"net/http/httptest"
	"os"
	"path/filepath"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/aergo-git/aergo-git/internal/server/hook"
	"github.com/aergo-git/aergo-git/internal/testing/tsatest"
	"github.com/aergo-git/aergo-git/ledger/stamp"
)

// startAuthority runs openssl ts on loopback, with its files in the folder NAME and its URL in $NAME: authority NAME
func startAuthority(ts *testscript.TestScript, _ bool, args []string) {
	ts.Check(os.Mkdir(ts.MkAbs(args[0]), 0o700))
	a, err := tsatest.New(ts.MkAbs(args[0]))
	ts.Check(err)
	server := httptest.NewServer(a)
	ts.Defer(server.Close)
	ts.Setenv(args[0], server.URL)
}

// lastStamp writes the files message and token for the last stamp that aergo stamp list --json has printed. $FALSE becomes a stamp
// of another block with its number.
func lastStamp(ts *testscript.TestScript, _ bool, _ []string) {
	var list []struct {
		stamp.Head
		Message string
		Token   []byte
	}
	ts.Check(json.Unmarshal([]byte(ts.ReadFile("stdout")), &list))
	last := list[len(list)-1]
	ts.Check(os.WriteFile(ts.MkAbs("message"), []byte(last.Message), 0o600))
	ts.Check(os.WriteFile(ts.MkAbs("token"), last.Token, 0o600))
	last.Block[0]++
	data, err := stamp.Stamp{Head: last.Head, Token: last.Token}.Encode()
	ts.Check(err)
	ts.Setenv("FALSE", "0x"+hex.EncodeToString(data))
}

// overdue makes a new hourly hook three hours old, so that its next start runs it three times: overdue LEDGER HOOK
func overdue(ts *testscript.TestScript, _ bool, args []string) {
	dir := filepath.Join(ts.MkAbs(args[0]), ".aergo")
	h, err := hook.Get(dir, args[1])
	ts.Check(err)
	ts.Check(hook.Remove(dir, h.Name))
	h.After = time.Now().UTC().Add(-3 * time.Hour).Format("2006-01-02T15:04Z")
	_, err = hook.Set(dir, h)
	ts.Check(err)
}
