package repo_test

import (
	"fmt"
	"os"
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// TestSeveralProducersDeployAModule deploys a module that is larger than any call. The other producers get it with the block.
func TestSeveralProducersDeployAModule(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	_, _, machines := gatherLate(t, repo.Options{}, func(*story) {}, "acme", "bolt", "cargo", "dock")
	code := append(sure(os.ReadFile("../internal/engine/function/testdata/sample.wasm")), 0, 0x80, 0x80, 0x50) // a custom section
	code = append(code, make([]byte, 0x50<<14)...)
	source, modules, err := sqlcontract.PinModules("post", `DIALECT 1;
		CREATE FUNCTION fare(:kg INTEGER, :km INTEGER) RETURNS INTEGER LANGUAGE WASM AS 'sample.wasm';
		CREATE ACTION quote(:kg INTEGER) PUBLIC RETURNS (price INTEGER) AS BEGIN RETURN fare(:kg, 100); END;`, func(string) ([]byte, error) { return code, nil })
	if err != nil {
		t.Fatal(err)
	}
	sure(machines["acme"].Deploy(ctx, keyOf("acme"), "", "post", source, repo.DeployOptions{Modules: modules}))
	if got := sure(machines["acme"].Call(ctx, keyOf("acme"), repo.Call{Contract: "post", Action: "quote", Args: args{"kg": 12}})); fmt.Sprint(got.Receipt.Rows) != "[[620]]" {
		t.Errorf("%+v", got)
	}
}
