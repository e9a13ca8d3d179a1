package bucket_test

import (
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"testing"
)

// TestMain keeps all requests on this machine: one for any other host reaches a proxy, which ends the run.
func TestMain(m *testing.M) {
	proxy := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { log.Fatalf("a test tries to reach %s", r.Host) }))
	defer proxy.Close()
	for name, value := range map[string]string{"HTTP_PROXY": proxy.URL, "HTTPS_PROXY": proxy.URL, "NO_PROXY": "localhost", "AWS_EC2_METADATA_DISABLED": "true"} {
		_ = os.Setenv(name, value) // fails only for an invalid name
	}
	m.Run()
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
