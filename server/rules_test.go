package server_test

import (
	"bytes"
	"database/sql"
	"errors"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/cli"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/server"
	"github.com/aergo-git/aergo-git/sqldriver"
)

// An operator switches the branch under a running program, which stays on its own. Then the program closes its repository.
func TestSwitchRedirectsNothingAndCloseEndsTheServer(t *testing.T) {
	t.Parallel()
	dir, home, key := t.TempDir(), t.TempDir(), orExit(keys.New(nil))
	r := orExit(repo.Init(dir, key, repo.Options{}))
	defer r.Close()
	orExit(r.CreateBranch("look", "main", key, false))

	ready, ended := make(chan struct{}), make(chan error, 1)
	options := server.Options{Key: key, Listen: "localhost:0", Log: quiet, Ready: func(server.Addresses) { close(ready) }}
	go func() { ended <- server.Serve(t.Context(), r, options) }()
	select {
	case <-ready:
	case err := <-ended:
		t.Fatal(err)
	}

	switchTo := func(branch string) {
		t.Helper()
		var out bytes.Buffer
		env := func(name string) string { return map[string]string{"AERGO_KEYS": home}[name] }
		status := cli.Run(t.Context(), []string{"aergo", "-C", dir, "switch", branch}, strings.NewReader(""), &out, &out, env)
		if status != 0 {
			t.Errorf("switch %s: status %d: %s", branch, status, &out)
		}
	}
	db := sql.OpenDB(sqldriver.Connector(r, sqldriver.Options{Key: key}))
	switchTo("look")
	orExit(db.Exec("CREATE TABLE shop.item (sku TEXT PRIMARY KEY)"))
	if _, _, err := r.Ledger().Contract("main", "shop"); err != nil {
		t.Errorf("the program has left main: %v", err)
	}
	if err := db.Close(); err != nil {
		t.Fatal(err)
	}

	if err := r.Close(); err != nil {
		t.Fatal(err)
	}
	for _, err := range []error{<-ended, server.Serve(t.Context(), r, options)} {
		if !errors.Is(err, repo.ErrClosed) {
			t.Errorf("serving a closed repository: got %v, want ErrClosed", err)
		}
	}
	switchTo("main")
}
