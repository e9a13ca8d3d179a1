package cli

import (
	"path/filepath"
	"strconv"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/aergo-git/aergo-git/internal/testing/oldledger"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/repo"
)

// oldLedger makes an empty ledger of an earlier release, which is not the team's: oldledger DIR ENGINE [KEY]
func oldLedger(ts *testscript.TestScript, _ bool, args []string) {
	engine, err := strconv.ParseUint(args[1], 10, 64)
	ts.Check(err)
	name := "default"
	if len(args) > 2 {
		name = args[2]
	}
	key, err := keys.LoadOrCreate(filepath.Join(ts.Getenv("AERGO_KEYS"), name))
	ts.Check(err)

	r, err := oldledger.Init(ts.MkAbs(args[0]), key, engine, repo.Options{})
	ts.Check(err)
	ts.Check(r.Close())
}
