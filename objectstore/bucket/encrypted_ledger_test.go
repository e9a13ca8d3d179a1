package bucket_test

import (
	"bytes"
	"crypto/rand"
	"io"
	"slices"
	"strings"
	"testing"

	"filippo.io/age"
	"github.com/klauspost/compress/zstd"

	"github.com/aergo-git/aergo-git/internal/base/agefile"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/objectstore/bucket"
	"github.com/aergo-git/aergo-git/objectstore/storetest"
	"github.com/aergo-git/aergo-git/repo"
)

const vault = `DIALECT 2;
CREATE TABLE secret (id INTEGER PRIMARY KEY, value BLOB NOT NULL);
CREATE ACTION keep(:id INTEGER, :value BLOB, :unused BLOB) PUBLIC AS
BEGIN
  INSERT INTO secret VALUES (:id, :value);
END;`

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func valueOf[T any](value T, err error) T {
	check(err)
	return value
}

func random(size int) []byte {
	data := make([]byte, size)
	rand.Read(data)
	return data
}

// TestTheProviderFindsNoPlantedValue searches an S3 server. The same search finds every value in a bucket that is not encrypted.
func TestTheProviderFindsNoPlantedValue(t *testing.T) {
	server, ctx, key := storetest.Engine(t), t.Context(), valueOf(keys.New(nil))
	planted := map[string][]byte{"an old row": random(600 << 10), "a new row": random(64), "an argument": random(64), "a file": random(300 << 10)}
	keep := func(r *repo.Repository, id int, row string) {
		valueOf(r.Call(ctx, key, repo.Call{Contract: "vault", Action: "keep", Args: map[string]any{"id": id, "value": planted[row], "unused": planted["an argument"]}}))
	}
	for name, recipients := range map[string][]string{"plain": nil, "encrypted": {keys.PublicLine(key, "")}} {
		at := repo.BucketConfig{Address: server + "/" + name}
		r := valueOf(repo.Init(t.TempDir(), key, repo.Options{}))
		id := r.Ledger().ID()
		planted["the ledger id"] = id[:]
		valueOf(r.Deploy(ctx, key, "", "vault", vault))
		keep(r, 1, "an old row")
		check(r.Close())
		r = valueOf(repo.Attach(r.Dir(), at, key, repo.Options{Bucket: bucket.Open, Recipients: recipients}))
		keep(r, 2, "a new row")
		files := r.Files().NewWriter()
		file := valueOf(files.Write(bytes.NewReader(planted["a file"])))
		check(files.Flush())
		check(r.Close())

		seen := everythingIn(t, valueOf(bucket.Open(at.Address)))
		for what, value := range planted {
			if found := bytes.Contains(seen, value[8:24]); found != (recipients == nil) {
				t.Errorf("%s bucket: found %s: %v", name, what, found)
			}
		}

		at.Cache = 1 // so that the replica reads by ranges
		r = valueOf(repo.Restore(t.TempDir(), at, id, repo.Options{Bucket: bucket.Open, Identities: []age.Identity{valueOf(agefile.IdentityOf(key))}}))
		if status := valueOf(r.Node(nil).BucketStatus()); status.Cold == 0 || status.Encrypted != (recipients != nil) {
			t.Errorf("%s bucket: %+v", name, status)
		}
		rows := valueOf(r.Query(ctx, "", "SELECT value FROM vault.secret ORDER BY id"))
		for _, row := range []string{"an old row", "a new row"} {
			var value []byte
			if !rows.Next() || rows.Scan(&value) != nil || !bytes.Equal(value, planted[row]) {
				t.Errorf("%s bucket: the replica lacks %s", name, row)
			}
		}
		rows.Close()
		if !bytes.Equal(valueOf(io.ReadAll(io.NewSectionReader(valueOf(r.Files().Open(file.Name)), 0, file.Size))), planted["a file"]) {
			t.Errorf("%s bucket: the replica lacks the file", name)
		}
		check(r.Close())
	}
}

// everythingIn returns the names and contents of all objects, and whatever in them can be decompressed.
func everythingIn(t *testing.T, b objectstore.Bucket) (seen []byte) {
	names := valueOf(b.List(t.Context(), "", ""))
	for _, folder := range []string{"base/", "blob/", "file/", "log/"} {
		if !slices.ContainsFunc(names, func(name string) bool { return strings.HasPrefix(name, folder) }) {
			t.Errorf("nothing is in %s", folder)
		}
	}
	decoder := valueOf(zstd.NewReader(nil))
	defer decoder.Close()
	for _, name := range names {
		object := valueOf(b.Get(t.Context(), name))
		seen = slices.Concat(seen, []byte(name), object)
		if frame := bytes.Index(object, []byte("\x28\xb5\x2f\xfd")); frame >= 0 {
			plain, _ := decoder.DecodeAll(object[frame:], nil) // as far as it goes
			seen = append(seen, plain...)
		}
	}
	return seen
}
