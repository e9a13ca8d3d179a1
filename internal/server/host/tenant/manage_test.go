package tenant

import (
	"context"
	"io/fs"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/objectstore"
)

// undeletable is a bucket that refuses to delete one object.
type undeletable struct {
	objectstore.Bucket
	name string
}

func (b undeletable) Delete(ctx context.Context, names ...string) error {
	if slices.Contains(names, b.name) {
		return fs.ErrPermission
	}
	return b.Bucket.Delete(ctx, names...)
}

func TestFolderStaysIfTheStoreKeepsItsPlace(t *testing.T) {
	tier.Slow(t)
	f := newFleet(t, t.TempDir(), 1)
	f.must(pushes(t, ledger(t), f.at(0)))
	failing := undeletable{f.hosts[0].store.bucket, placesPrefix + "acme/books"}
	h := &Host{root: t.TempDir(), store: &store{bucket: failing}}
	f.must(os.MkdirAll(h.dir("acme/books"), 0o700))

	err := h.moveLedger("acme/books", "acme/accounts", entry{})
	if err == nil || !strings.Contains(err.Error(), fs.ErrPermission.Error()) {
		t.Errorf("the move does not report the store's refusal: %v", err)
	}
	if _, err := os.Stat(h.dir("acme/books")); err != nil {
		t.Errorf("the folder has moved after the failure: %v", err)
	}
}
