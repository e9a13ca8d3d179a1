package repo_test

import (
	"sync"
	"testing"

	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

func TestAllWhoCreateTheMachineKeyAtOnceGetTheSame(t *testing.T) {
	dir := t.TempDir()
	accounts := make([]objectstore.Account, 16)
	var callers sync.WaitGroup
	for i := range accounts {
		callers.Go(func() {
			key, err := repo.MachineKey(dir)
			if err != nil {
				t.Error(err)
				return
			}
			accounts[i] = keys.Account(key)
		})
	}
	callers.Wait()

	for _, account := range accounts {
		if account != accounts[0] {
			t.Errorf("one caller has got the key of %s, and another that of %s", accounts[0], account)
		}
	}
}
