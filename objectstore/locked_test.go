package objectstore_test

import (
	"errors"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/aergo-git/aergo-git/objectstore/bucket"
	"github.com/aergo-git/aergo-git/objectstore/storetest"
)

// TestObjectLock keeps a store in a bucket that retains each object for a day.
func TestObjectLock(t *testing.T) {
	storetest.Engine(t)
	ctx, st := t.Context(), story{1}
	admin, err := minio.New(strings.TrimPrefix(os.Getenv("AWS_ENDPOINT_URL"), "http://"), &minio.Options{Creds: credentials.NewEnvAWS(), Region: "us-east-1"})
	must(t, err)
	must(t, admin.MakeBucket(ctx, "vault", minio.MakeBucketOptions{ObjectLocking: true}))
	must(t, admin.SetObjectLockConfig(ctx, "vault", new(minio.Governance), new(uint(1)), new(minio.Days)))
	b, err := bucket.Open("s3://vault/books")
	must(t, err)
	must(t, bucket.Check(ctx, b))
	one, err := attach(vfs.NewMem(), machine("one", b))
	must(t, err)
	defer one.Close()
	must(t, errors.Join(st.commit(one, 0), one.Compact(ctx), st.commit(one, 1), one.Failed()))

	const entry = "/log/0000000000000002"
	locked, err := one.PurgeDeleted(ctx)
	if err != nil || !slices.Contains(locked, "the test's bucket"+entry) {
		t.Fatalf("locked are %q: %v", locked, err)
	}

	// The lock of one entry ends.
	versions := admin.ListObjectsIter(ctx, "vault", minio.ListObjectsOptions{Prefix: "books" + entry, WithVersions: true})
	for v := range versions {
		if !v.IsDeleteMarker {
			must(t, admin.PutObjectRetention(ctx, "vault", v.Key, minio.PutObjectRetentionOptions{GovernanceBypass: true, VersionID: v.VersionID}))
		}
	}
	if left, err := one.PurgeDeleted(ctx); err != nil || len(left) != len(locked)-1 || len(slices.Collect(versions)) > 0 {
		t.Errorf("of %q, %q are still locked: %v", locked, left, err)
	}

	two, err := openFar(vfs.NewMem(), machine("two", b))
	must(t, err)
	must(t, errors.Join(st.check(two, 2, 2), two.Take([]byte("by alice")), st.commit(two, 2), two.Close()))
}
