package repo_test

import (
	"crypto/ed25519"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

func TestADamagedBlockIsNoEmptyHistory(t *testing.T) {
	t.Parallel()
	r, err := repo.InMemory(ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)), repo.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	damaged, absent := objectstore.Hash{1}, objectstore.Hash{2}
	err = r.Ledger().Store().Update(func(b objectstore.Batch) error {
		return b.PutHashed(damaged, objectstore.KindBlock, []byte("other bytes"))
	})
	if err != nil {
		t.Fatal(err)
	}
	for id, fails := range map[objectstore.Hash]bool{damaged: true, absent: false} {
		rows, err := r.Query(t.Context(), "", "SELECT * FROM log() WHERE block = ?1", id.String())
		if err != nil {
			t.Fatal(err)
		}
		defer rows.Close()
		if rows.Next() || (rows.Err() != nil) != fails {
			t.Errorf("the query for block %s ends with %v", id.Short(), rows.Err())
		}
	}
}

func TestAFolderOfUnknownFormatIsNotOpened(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	r, err := repo.Init(dir, ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)), repo.Options{})
	if err == nil {
		err = r.Close()
	}
	if format := filepath.Join(dir, ".aergo", "format"); err == nil {
		err = errors.Join(os.Remove(format), os.Mkdir(format, 0o700)) // it exists, and cannot be read
	}
	if err != nil {
		t.Fatal(err)
	}
	if r, err = repo.Open(dir, repo.Options{}); err == nil {
		t.Error("it was opened", r.Close())
	}
}
