package bucket_test

import (
	"context"
	"os"
	"sync"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/objectstore/bucket"
	"github.com/aergo-git/aergo-git/objectstore/storetest"
)

func TestFolder(t *testing.T) { storetest.Bucket(t, bucket.Folder(t.TempDir())) }
func TestMemory(t *testing.T) { storetest.Bucket(t, &storetest.Memory{}) }

func TestS3(t *testing.T) {
	b, err := bucket.Open(storetest.Engine(t) + "/suite")
	if err != nil {
		t.Fatal(err)
	}
	storetest.Bucket(t, b)
	if err := bucket.Check(t.Context(), b); err != nil {
		t.Error(err)
	}
}

// liar says that it compares, and overwrites.
type liar struct {
	*storetest.Memory
	mu sync.Mutex
	n  int
}

func (l *liar) Create(_ context.Context, name string, data []byte) error {
	l.Set(name, data)
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.n++; l.n%3 == 0 {
		return objectstore.ErrExists
	}
	return nil
}

func TestCheckFindsLiars(t *testing.T) {
	if err := bucket.Check(t.Context(), &storetest.Memory{}); err != nil {
		t.Error(err)
	}
	if err := bucket.Check(t.Context(), &liar{Memory: &storetest.Memory{}}); !fault.Is(err, "AG0913") {
		t.Errorf("a bucket that overwrites passes: %v", err)
	}
}

// A config file that cannot be parsed may name another server than Amazon's. Opening sends no request.
func TestABrokenConfigFileIsRefused(t *testing.T) {
	path := t.TempDir() + "/config"
	t.Setenv("AWS_CONFIG_FILE", path)
	for _, name := range []string{"AWS_ENDPOINT_URL", "AWS_ENDPOINT_URL_S3", "AWS_PROFILE"} {
		t.Setenv(name, "")
	}
	for _, x := range []struct {
		section string
		refused bool
	}{{"[default", true}, {"[default]", false}} {
		if err := os.WriteFile(path, []byte(x.section+"\nendpoint_url = http://localhost:9000\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := bucket.Open("s3://books/shop"); x.refused && !fault.Is(err, "AG0102") || !x.refused && err != nil {
			t.Errorf("with %s: %v", x.section, err)
		}
	}
}
