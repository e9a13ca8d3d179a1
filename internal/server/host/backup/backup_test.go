package backup

import (
	"bytes"
	"crypto"
	"errors"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/host/tenant"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// newHost returns a stopped host with the ledgers acme/a and acme/b, and the key of their owner.
func newHost(t *testing.T) (tenant.Folder, crypto.Signer) {
	f := tenant.Folder{Root: t.TempDir()}
	key, err := keys.New(nil)
	check(t, err)
	check(t, tenant.MarkFolder(f.Root))
	for _, place := range []string{"acme/a", "acme/b"} {
		r, err := repo.Init(f.Dir(place), key, repo.Options{})
		check(t, err)
		check(t, r.Close())
	}
	return f, key
}

func write(t *testing.T, f tenant.Folder) ([]byte, Report) {
	var out bytes.Buffer
	report, err := Write(t.Context(), &out, f)
	check(t, err)
	return out.Bytes(), report
}

func restore(t *testing.T, data []byte, dir string) (Report, error) {
	return Restore(t.Context(), bytes.NewReader(data), dir, func(r *repo.Repository) error {
		_, err := r.Verify(t.Context(), audit.Options{})
		return err
	})
}

func failedPlaces(report Report) (places []string) {
	for _, l := range report.Ledgers {
		if l.Err != nil {
			places = append(places, l.Place)
		}
	}
	return places
}

func TestRestoreHasWhatNoBundleHas(t *testing.T) {
	f, key := newHost(t)
	kept := []string{".aergo/records/of/acme/a/token", ".aergo/unknown", "acme/a/.aergo/banned", "acme/a/module.wasm"}
	for _, name := range append(kept, "notes.txt", "acme/a/.aergo/git/cache") {
		check(t, os.MkdirAll(filepath.Dir(f.Dir(name)), 0o700))
		check(t, os.WriteFile(f.Dir(name), []byte(name), 0o644))
	}
	var file objectstore.Hash
	check(t, f.Use("acme/a", repo.Options{}, func(r *repo.Repository) error {
		w := r.Files().NewWriter()
		info, err := w.Write(strings.NewReader("a stored file"))
		check(t, err)
		check(t, w.Flush())
		file = info.Name
		return r.Ledger().Store().Update(func(b objectstore.Batch) error { return b.SetRef("local", nil, []byte("fact")) })
	}))

	data, report := write(t, f)
	if !slices.Equal(report.Omitted, []string{f.Dir("notes.txt")}) {
		t.Errorf("omitted: %v", report.Omitted)
	}
	restored := tenant.Folder{Root: filepath.Join(t.TempDir(), "new")}
	report, err := restore(t, data, restored.Root)
	if err != nil || len(report.Ledgers) != 2 || failedPlaces(report) != nil {
		t.Fatal(report, err)
	}

	for _, name := range kept {
		if got, err := os.ReadFile(restored.Dir(name)); string(got) != name {
			t.Errorf("%s has %q, %v", name, got, err)
		}
	}
	check(t, restored.Use("acme/a", repo.Options{}, func(r *repo.Repository) error {
		if value, err := r.Ledger().Store().Ref("local"); string(value) != "fact" {
			t.Errorf("the local ref has %q, %v", value, err)
		}
		if r.Node(nil).CannotSign(keys.Account(key)) == nil {
			t.Error("the restored ledger would make blocks")
		}
		_, err := r.Files().Open(file)
		return err
	}))
}

func TestDamagedLedgerStopsNoOther(t *testing.T) {
	f, _ := newHost(t)
	tables, err := filepath.Glob(f.Dir("acme/a/.aergo/db/*.sst"))
	check(t, err)
	for _, table := range tables {
		check(t, os.WriteFile(table, []byte("damaged"), 0o600))
	}

	data, written := write(t, f)
	restored := tenant.Folder{Root: t.TempDir()}
	read, err := restore(t, data, restored.Root)
	check(t, err)
	for _, report := range []Report{written, read} {
		if got := failedPlaces(report); !slices.Equal(got, []string{"acme/a"}) {
			t.Errorf("failed: %v", got)
		}
	}
	if places, err := restored.Places(); !slices.Equal(places, []string{"acme/b"}) {
		t.Errorf("restored: %v, %v", places, err)
	}
}

// writerFunc lets a test act in the middle of a backup.
type writerFunc func([]byte) (int, error)

func (f writerFunc) Write(p []byte) (int, error) { return f(p) }

func TestRenameWaitsForBackup(t *testing.T) {
	f, _ := newHost(t)
	h, err := tenant.Open(f.Root, tenant.Settings{}, slog.New(slog.DiscardHandler))
	check(t, err)
	defer h.Close()
	<-h.Examined()

	var renamed chan error
	report, err := Write(t.Context(), writerFunc(func(p []byte) (int, error) {
		if renamed == nil {
			renamed = make(chan error, 1)
			go func() { renamed <- h.Rename("acme/b", "acme/c") }()
			h.Problems() // a scan does not wait
		}
		return len(p), nil
	}), h.Folder())
	if err != nil || len(report.Ledgers) != 2 || failedPlaces(report) != nil {
		t.Fatal(report, err)
	}
	check(t, <-renamed)
}

// forge returns a backup with a right checksum, and any records after its start.
func forge(t *testing.T, fill func(w *recordWriter)) []byte {
	var out bytes.Buffer
	w, err := newRecordWriter(&out)
	check(t, err)
	check(t, w.writeJSON(kindStart, start{}))
	check(t, w.writeJSON(kindFolder, pathRecord{Path: metaFolder}))
	fill(w)
	check(t, w.finish())
	return out.Bytes()
}

func TestBadBackupLeavesNothing(t *testing.T) {
	f, _ := newHost(t)
	good, _ := write(t, f)
	flipped := bytes.Clone(good)
	flipped[len(flipped)/2] ^= 1
	bad := map[string][]byte{
		"only the first line": good[:len(firstLine)], "half": good[:len(good)/2], "without its last byte": good[:len(good)-1],
		"flipped bit": flipped, "with a tail": append(bytes.Clone(good), "tail"...),
		"huge record":    forge(t, func(w *recordWriter) { w.writeBytes([]byte("F\xff\xff\xff\xff")) }),
		"unknown record": forge(t, func(w *recordWriter) { check(t, w.write('?')) }),
		"wrong checksum": forge(t, func(w *recordWriter) { w.checksum.Reset() }),
	}
	for _, path := range []string{"../out", "/out", ".aergo/../../out", "out", ".aergo/INDEX", ".aergo/no/folder", metaFolder} {
		bad["host file "+path] = forge(t, func(w *recordWriter) { check(t, w.writeJSON(kindFile, pathRecord{Path: path})) })
	}
	for _, path := range []string{"../out", "a/b/c", ".aergo/index", ".aergo/deleted/../ledger"} {
		bad["ledger "+path] = forge(t, func(w *recordWriter) {
			check(t, w.writeJSON(kindLedger, ledgerStart{Path: path}))
			check(t, w.writeJSON(kindLedgerEnd, ledgerEnd{}))
		})
	}
	inLedger := func(fill func(w *recordWriter) error) []byte {
		return forge(t, func(w *recordWriter) {
			check(t, w.writeJSON(kindLedger, ledgerStart{Path: "a/b"}))
			check(t, w.writeJSON(kindFolder, pathRecord{Path: metaFolder}))
			check(t, fill(w))
			check(t, w.writeJSON(kindLedgerEnd, ledgerEnd{}))
		})
	}
	for _, path := range []string{"../../../out", ".aergo/work", ".aergo/store", ".aergo/Db."} {
		bad["ledger file "+path] = inLedger(func(w *recordWriter) error { return w.writeJSON(kindFile, pathRecord{Path: path}) })
	}
	bad["key beyond its record"] = inLedger(func(w *recordWriter) error { return w.write(kindEntry, []byte("\xff\xffo")) })
	bad["key of a folder"] = inLedger(func(w *recordWriter) error { return w.WriteEntry(objectstore.Entry{Key: []byte("q1")}) })

	for name, data := range bad {
		above := t.TempDir()
		if _, err := restore(t, data, filepath.Join(above, "host")); !fault.Is(err, fault.VerificationFailed) {
			t.Errorf("%s: %v", name, err)
		}
		if left, err := os.ReadDir(above); len(left) > 0 || err != nil {
			t.Errorf("%s leaves %v, %v", name, left, err)
		}
	}
}

func TestInvalidLedgerIsSetAside(t *testing.T) {
	f, _ := newHost(t)
	data := forge(t, func(w *recordWriter) {
		check(t, w.writeJSON(kindLedger, ledgerStart{Path: "acme/a"}))
		check(t, f.Use("acme/a", repo.Options{ReadOnly: true}, func(r *repo.Repository) error {
			return r.Ledger().Store().Snapshot(func(e objectstore.Entry) error {
				if isSeal := e.Key[0] == 'o' && len(e.Key) == 2+objectstore.HashSize; isSeal {
					e.Value = bytes.Clone(e.Value)
					e.Value[len(e.Value)-1] ^= 1
				}
				return w.WriteEntry(e)
			})
		}))
		check(t, w.writeJSON(kindLedgerEnd, ledgerEnd{}))
	})

	dir := t.TempDir()
	report, err := restore(t, data, dir)
	if err != nil || report.Ledgers[0].Err == nil || report.Ledgers[0].Aside == "" {
		t.Fatal(report, err)
	}
	if _, err := os.Stat(filepath.Join(dir, "acme", "a")); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("the host would serve it: %v", err)
	}
}

// readerFunc lets a test act in the middle of a restore.
type readerFunc func([]byte) (int, error)

func (f readerFunc) Read(p []byte) (int, error) { return f(p) }

func TestNoHostStartsDuringRestore(t *testing.T) {
	f, _ := newHost(t)
	data, _ := write(t, f)
	dir := t.TempDir()
	check(t, os.MkdirAll(filepath.Join(dir, tenant.RestoringFolder, "host", "left-by-a-kill"), 0o700))

	var starting, second error
	pause := readerFunc(func([]byte) (int, error) {
		starting = tenant.CheckRestored(dir)
		_, second = restore(t, data, dir)
		return 0, io.EOF
	})
	_, err := Restore(t.Context(), io.MultiReader(pause, bytes.NewReader(data)), dir, func(*repo.Repository) error { return nil })
	check(t, err)
	if starting == nil || !fault.Is(second, fault.LedgerLocked) {
		t.Errorf("a host: %v; a second restore: %v", starting, second)
	}

	check(t, tenant.CheckRestored(dir))
	if _, err := restore(t, data, dir); !fault.Is(err, fault.AlreadyExists) {
		t.Errorf("into a host: %v", err)
	}
}
