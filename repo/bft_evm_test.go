package repo_test

import (
	"testing"

	"github.com/aergo-git/aergo-git/internal/engine/evm"
	"github.com/aergo-git/aergo-git/internal/testing/evmtest"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/repo"
)

func tokenSource() string {
	return "DIALECT 1; LANGUAGE EVM '" + evmtest.Hash() + "' AS ''; CREATE ACTION c() CONSTRUCTOR AS BEGIN EVM (x'00'); END;"
}

// TestProducersWithoutTheEVMGoOn: a merge that no producer can run keeps no later merge and no call from running.
func TestProducersWithoutTheEVMGoOn(t *testing.T) {
	tier.Slow(t)
	virtually(t, func(t *testing.T) {
		t.Setenv("AERGO_EVM", t.TempDir())
		sure(evmtest.Install(evm.Dir()))
		s, c, machines := gather(t, repo.Options{}, "acme", "bolt", "cargo", "dock")
		acme := machines["acme"]
		acme.works(s, "eu", "main", 10)
		sure(acme.Deploy(ctx, s.key, "eu", "token", tokenSource()))
		acme.works(s, "us", "main", 20)
		asked := sure(acme.Ask(ctx, s.key, repo.Merge{Source: "eu", MergeOptions: repo.MergeOptions{Into: "main", Disclose: true}}, ""))

		t.Setenv("AERGO_EVM", t.TempDir())
		sure(acme.Keep(asked.Request))
		if res, err := acme.Merge(ctx, s.key, "us", repo.MergeOptions{Into: "main", Disclose: true}); err != nil || res.Included != 1 {
			t.Fatalf("the later merge: %+v, %v", res, err)
		}
		sure(machines["bolt"].Call(ctx, keyOf("bolt"), sells(5)))
		c.stands(machines, "75")
	})
}

// TestAServerTakesNoPushThatItCannotExecute: one Solidity call must not keep the other calls of a block from being checked.
func TestAServerTakesNoPushThatItCannotExecute(t *testing.T) {
	installed := t.TempDir()
	t.Setenv("AERGO_EVM", installed)
	sure(evmtest.Install(installed))
	s := begin(t, repo.Options{})
	server, _ := s.clone(s.key, s.asks(s.serve(), s.key), full)
	to := s.asks(server.serveAs(keyOf("acme")), s.key)
	s.deploy("", "token", tokenSource())

	t.Setenv("AERGO_EVM", t.TempDir())
	if _, did, err := s.push(to, "main"); server.head("main").Head == s.head("main").Head {
		t.Fatalf("the server has taken the block: %+v, %v", did, err)
	}
	t.Setenv("AERGO_EVM", installed)
	if _, did, err := s.push(to, "main"); server.head("main").Head != s.head("main").Head {
		t.Fatalf("with the module: %+v, %v", did, err)
	}
}
