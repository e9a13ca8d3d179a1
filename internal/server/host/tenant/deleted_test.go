package tenant

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

const books = "acme/books"

// keeping returns a host that keeps deleted ledgers for a day.
func keeping(t *testing.T) *Host {
	t.Helper()
	h, _ := hosted(t, Quota{})
	set := h.settings
	set.Deleted.KeepDays = new(1)
	h.Set(set)
	return h
}

func usedBytes(h *Host) int64 {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.usageOf(books).bytes
}

func TestDeletedLedgerCountsUntilItExpires(t *testing.T) {
	h := keeping(t)
	deleted, err := h.Delete(books)
	if err != nil {
		t.Fatal(err)
	}

	if err := h.scanDeleted(deleted.Until.Add(-time.Second)); err != nil {
		t.Fatal(err)
	}
	if usedBytes(h) == 0 || len(h.deletedOf([]string{"acme"})) != 1 {
		t.Fatalf("before its time is over, the ledger counts %d bytes, and the host keeps %v", usedBytes(h), h.keptLedgers())
	}

	if err := h.scanDeleted(deleted.Until); err != nil {
		t.Fatal(err)
	}
	left, err := os.ReadDir(filepath.Join(h.root, deletedFolder))
	if err != nil || len(left) > 0 || usedBytes(h) != 0 {
		t.Errorf("after its time, the host has %v and counts %d bytes: %v", left, usedBytes(h), err)
	}
	if err := h.Restore(books); !fault.Is(err, fault.PermissionDenied) {
		t.Errorf("restoring a purged ledger: %v", err)
	}
}

func TestDamagedLedgerCanBeDeleted(t *testing.T) {
	for name, remove := range map[string]func(*Host) error{
		"kept":   func(h *Host) error { _, err := h.Delete(books); return err },
		"purged": func(h *Host) error { return h.Purge(books) },
	} {
		t.Run(name, func(t *testing.T) {
			h := keeping(t)
			manifests, err := filepath.Glob(filepath.Join(h.dir(books), ".aergo", "db", "MANIFEST*"))
			if err != nil {
				t.Fatal(err)
			}
			for _, file := range manifests {
				if err := os.WriteFile(file, []byte("damaged"), 0o600); err != nil {
					t.Fatal(err)
				}
			}
			if _, _, err := h.Use(books); err == nil {
				t.Fatal("the ledger is not damaged")
			}

			if err := remove(h); err != nil {
				t.Fatal(err)
			}
			if !h.isEmpty(books) {
				t.Error("the place is still taken")
			}
		})
	}
}

func TestRetentionNeedsAHostWithoutAStore(t *testing.T) {
	set := Settings{Deleted: Retention{KeepDays: new(30)}}
	set.Store.Address = "s3://bucket/ledgers"
	if err := set.Check(); !fault.Is(err, fault.InvalidValue) {
		t.Errorf("keep-days with a store: %v", err)
	}
}
