package states_test

import (
	"crypto/ed25519"
	"testing"

	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/repo"
)

func TestShedFreesOnlyWhatIsStored(t *testing.T) {
	must := func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	r, err := repo.Init(t.TempDir(), key, repo.Options{})
	must(r, err)
	defer r.Close()
	must(r.Deploy(t.Context(), key, "", "notes", notes))
	must(r.Call(t.Context(), key, repo.Call{Contract: "notes", Action: "fill", Args: map[string]any{"n": int64(300)}}))
	s := r.Ledger().States()
	before := heldBytes(s)
	if s.Shed(); heldBytes(s) != before {
		t.Errorf("of %d bytes that are not stored, %d are left", before, heldBytes(s))
	}
	must(nil, s.Save())
	must(audit.Verify(t.Context(), r.Ledger(), audit.Options{}))
	before = heldBytes(s)
	if s.Shed(); heldBytes(s) >= before/2 {
		t.Errorf("of %d bytes after a verification, %d are left", before, heldBytes(s))
	}
}
