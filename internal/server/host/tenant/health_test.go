package tenant

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/retry"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/objectstore"
	answers "github.com/aergo-git/aergo-git/sync"
)

// overwrite replaces the start of the files that match a pattern.
func overwrite(pattern string) error {
	names, err := filepath.Glob(pattern)
	if err != nil || len(names) == 0 {
		return errors.Join(err, errors.New("there is no file to damage"))
	}
	for _, name := range names {
		data, err := os.ReadFile(name)
		if err != nil {
			return err
		}
		copy(data, "these bytes are not those that were written")
		if err := os.WriteFile(name, data, 0o600); err != nil {
			return err
		}
	}
	return nil
}

func TestDamagedLedgerIsNamedAndCanBeDeleted(t *testing.T) {
	tier.Slow(t)
	damages := map[string]func(meta string) error{
		"manifest":      func(meta string) error { return overwrite(filepath.Join(meta, "db", "MANIFEST*")) },
		"table file":    func(meta string) error { return overwrite(filepath.Join(meta, "db", "*.sst")) },
		"no database":   func(meta string) error { return os.RemoveAll(filepath.Join(meta, "db")) },
		"empty folder":  os.RemoveAll,
		"bucket config": func(meta string) error { return os.WriteFile(filepath.Join(meta, "store"), []byte("{"), 0o600) },
		"list of bans":  func(meta string) error { return os.Mkdir(filepath.Join(meta, "banned"), 0o700) },
	}
	for name, damage := range damages {
		t.Run(name, func(t *testing.T) {
			h, _ := hosted(t, Quota{})
			if err := damage(filepath.Join(h.dir("acme/books"), ".aergo")); err != nil {
				t.Fatal(err)
			}
			time.Sleep(2 * time.Millisecond) // the list of bans is cached for a millisecond

			if list := h.Problems(); len(list) != 1 || list[0].Place != "acme/books" {
				t.Fatalf("the problems are %v", list)
			}
			if h.Healthy() == nil || h.Ready() != nil {
				t.Errorf("health says %v, and readiness %v", h.Healthy(), h.Ready())
			}

			if _, err := h.Delete("acme/books"); err != nil {
				t.Fatal(err)
			}
			if list := h.Problems(); len(list) != 0 || h.hasFolder("acme/books") {
				t.Errorf("after the deletion, the folder is there or the problems are %v", list)
			}
		})
	}
}

func TestLedgerWithoutFolderCanBeDeleted(t *testing.T) {
	var h *Host
	var err error
	for range 5 { // the first scan of a new host may forget the ledger before the deletion
		h, _ = hosted(t, Quota{})
		if err := os.RemoveAll(h.dir("acme/books")); err != nil {
			t.Fatal(err)
		}
		_, err = h.Delete("acme/books")
		isForgotten := errors.Is(err, answers.Denied()) && !h.isIndexed("acme/books")
		if !isForgotten {
			break
		}
	}
	if err != nil {
		t.Fatal(err)
	}
	if exists, err := h.Exists("acme/books"); exists || err != nil {
		t.Errorf("the ledger still exists: %v", err)
	}
}

// TestWhatIsNoProblem has a ledger that is relayed, copied, archived and over its quota. Examining it leaves it closed and unchanged.
func TestWhatIsNoProblem(t *testing.T) {
	h, _ := hosted(t, Quota{Bytes: 1})
	if err := h.UseProducerKey(); err != nil {
		t.Fatal(err)
	}
	if err := h.Archive("acme/books", true); err != nil {
		t.Fatal(err)
	}
	if err := os.CopyFS(h.dir("acme/copy"), os.DirFS(h.dir("acme/books"))); err != nil {
		t.Fatal(err)
	}
	before := h.filesStampOf("acme/books")

	if list := h.Problems(); len(list) != 0 {
		t.Errorf("the problems are %v", list)
	}
	if !before.equal(h.filesStampOf("acme/books")) {
		t.Error("the examination has changed the ledger's files")
	}
	h.eachLoaded(func(is *openRepo) { t.Errorf("%s is open", is.place) })
}

// fullBucket is a bucket on a full disk.
type fullBucket struct{ objectstore.Bucket }

func (fullBucket) Create(context.Context, string, []byte) error {
	return retry.Final.Mark(syscall.ENOSPC)
}

func TestLaterStartWritesNoRecord(t *testing.T) {
	root := t.TempDir()
	h := &Host{root: root, Records: FolderRecords(root), log: slog.New(slog.DiscardHandler)}
	if err := h.UseProducerKey(); err != nil {
		t.Fatal(err)
	}

	h.Key, h.Records.s.bucket = nil, fullBucket{h.Records.s.bucket}
	if err := h.UseProducerKey(); err != nil || h.Key == nil {
		t.Errorf("the host has no key on a full disk: %v", err)
	}
	if err := h.Archive("acme/books", true); !hasCode(err, fault.DiskUnwritable) {
		t.Errorf("a full disk is reported as: %v", err)
	}
}
