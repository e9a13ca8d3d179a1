package bucket_test

import (
	"os"
	"strings"
	"testing"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/aergo-git/aergo-git/objectstore/bucket"
	"github.com/aergo-git/aergo-git/objectstore/storetest"
)

// TestNoVersionIsLeft deletes an object from a bucket that keeps old versions. An erased value must not stay in one.
func TestNoVersionIsLeft(t *testing.T) {
	address := storetest.Engine(t)
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	client, err := minio.New(strings.TrimPrefix(os.Getenv("AWS_ENDPOINT_URL"), "http://"), &minio.Options{Creds: credentials.NewEnvAWS(), Region: "us-east-1"})
	must(err)
	must(client.EnableVersioning(t.Context(), "ledgers"))
	b, err := bucket.Open(address + "/books")
	must(err)
	must(b.Create(t.Context(), "log/1", []byte("secret")))
	must(client.RemoveObject(t.Context(), "ledgers", "books/log/1", minio.RemoveObjectOptions{}))                                    // somebody else: the version stays
	_, err = client.PutObject(t.Context(), "ledgers", "books/log/1", strings.NewReader("secret, too"), 11, minio.PutObjectOptions{}) // versitygw refuses Create there
	must(err)
	versions := func() (n int) {
		for i := range client.ListObjects(t.Context(), "ledgers", minio.ListObjectsOptions{Recursive: true, WithVersions: true}) {
			must(i.Err)
			n++
		}
		return n
	}
	if n := versions(); n < 2 {
		t.Fatalf("%d versions: the bucket keeps none", n)
	}
	must(b.Delete(t.Context(), "log/1"))
	if n := versions(); n > 0 {
		t.Errorf("%d versions are left", n)
	}
}
