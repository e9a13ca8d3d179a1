package bucket_test

import (
	"io"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/retry"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/objectstore/bucket"
	"github.com/aergo-git/aergo-git/objectstore/storetest"
)

// A server answers a write with an error, and denies all later ones.
func TestWhatAnErrorSaysAboutAWrite(t *testing.T) {
	tier.Slow(t)
	for _, x := range []struct {
		status   int
		code     string
		requests int64
		kind     retry.Kind
	}{
		{403, "AccessDenied", 1, retry.Final},
		{400, "ExpiredToken", 1, retry.Final},
		{404, "NoSuchBucket", 1, retry.Final},
		{507, "XMinioStorageFull", 1, retry.Final},
		{400, "RequestTimeout", 2, retry.Final},
		{409, "ConditionalRequestConflict", 2, retry.Final},
		{429, "TooManyRequests", 2, retry.Final},
		{500, "InternalError", 2, retry.Unknown},
		{503, "SlowDown", 2, retry.Unknown},
		{0, "no answer", 2, retry.Unknown},
	} {
		var requests atomic.Int64
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if _, err := io.Copy(io.Discard, r.Body); err != nil || r.Header.Get("Content-MD5") == "" {
				t.Errorf("a write lacks its body or the checksum for Object Lock: %v", err)
			}
			switch {
			case requests.Add(1) > 1:
				refuse(w, http.StatusForbidden, "AccessDenied")
			case x.status == 0:
				panic(http.ErrAbortHandler)
			default:
				refuse(w, x.status, x.code)
			}
		}))
		storetest.Isolate(t, server.URL)
		t.Setenv("AWS_ACCESS_KEY_ID", "alice")
		t.Setenv("AWS_SECRET_ACCESS_KEY", "secret")
		err := open(t, "s3://books").Create(t.Context(), "log/1", []byte("one"))
		if server.Close(); fault.Of(err) == nil || requests.Load() != x.requests || retry.KindOf(err) != x.kind {
			t.Errorf("%s: %d requests end with %v, of kind %d", x.code, requests.Load(), err, retry.KindOf(err))
		}
	}
}

func TestThePathOfAnEndpointIsNotDropped(t *testing.T) {
	storetest.Isolate(t, newCloud(t).url+"/storage")
	if _, err := bucket.Open("s3://books"); !fault.Is(err, fault.InvalidFlagValue) {
		t.Error(err)
	}
}
