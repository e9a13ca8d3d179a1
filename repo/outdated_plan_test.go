package repo_test

import (
	"testing"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/repo"
)

func TestValidatorsRefuseAnOutdatedRevocation(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	virtually(t, func(t *testing.T) {
		k := newConsortium(t, "acme", "bolt", "cargo", "dock")
		bolt := k.machines["bolt"]
		revocationAtHead := func() repo.Change {
			last := dd.Last{Branch: bolt.mainBranch().ID, Block: bolt.head("main").Head}
			return repo.Change{Change: dd.RevokeKey{Account: accountOf("mallory"), Last: []dd.Last{last}}}
		}
		run := func(c repo.Change) error {
			answers, err := bolt.Repository.Run(ctx, k.owner.key, bolt.askedBy(k.owner.key, c))
			k.expect("", err)
			return answers[0].Err
		}

		k.expect("", k.change("bolt", writerOfMain("mallory")))
		outdated := revocationAtHead()
		_, err := bolt.Call(ctx, keyOf("mallory"), sells(1))
		k.expect("", err)

		k.expect("AG0605", run(outdated))
		k.expect("", run(revocationAtHead()))

		_, err = bolt.Call(ctx, k.owner.key, sells(1))
		k.expect("", err)
		_, err = bolt.Verify(ctx, audit.Options{})
		k.expect("", err)
	})
}
