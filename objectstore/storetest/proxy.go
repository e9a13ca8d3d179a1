package storetest

import (
	"bytes"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// Proxy puts a bad network in front of the engine that Engine has started, for all buckets that the test and its processes open
// from now on. It spoils a given percentage of the requests, and returns a function that counts them. Unlike Faulty, it also
// tests the driver.
func Proxy(t *testing.T, seed uint64, percent int) (spoiled func() int64) {
	t.Helper()
	engine, dice := os.Getenv("AWS_ENDPOINT_URL"), NewFaulty(nil, seed, percent)
	transport := &http.Transport{MaxIdleConnsPerHost: 32, DisableCompression: true}
	var count atomic.Int64
	var late sync.WaitGroup
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err != nil {
			panic(http.ErrAbortHandler)
		}
		method, url, host, header := r.Method, engine+r.URL.RequestURI(), r.Host, r.Header.Clone()
		send := func() (*http.Response, []byte) {
			out, err := http.NewRequest(method, url, bytes.NewReader(body))
			if err != nil {
				return nil, nil
			}
			out.Host, out.Header = host, header // the signature covers them
			answer, err := transport.RoundTrip(out)
			if err != nil {
				return nil, nil
			}
			defer answer.Body.Close()
			data, err := io.ReadAll(answer.Body)
			if err != nil {
				return nil, nil
			}
			return answer, data
		}
		fault, kind := dice.draw(7)
		_, ms := dice.draw(100)
		pause := time.Duration(ms) * time.Millisecond
		if fault {
			count.Add(1)
		} else {
			kind = -1
		}
		switch kind {
		case 0: // the engine fails
			w.WriteHeader(http.StatusServiceUnavailable)
			return
		case 1: // the answer is dropped after the write
			send()
			panic(http.ErrAbortHandler)
		case 2: // the engine writes, and reports a failure
			send()
			w.WriteHeader(http.StatusInternalServerError)
			return
		case 3: // the request arrives after the client has given up
			late.Go(func() {
				time.Sleep(pause)
				send()
			})
			panic(http.ErrAbortHandler)
		case 4: // the request is repeated, and the second answer comes back
			send()
		case 5:
			time.Sleep(pause)
		}
		answer, data := send()
		if answer == nil {
			panic(http.ErrAbortHandler)
		}
		maps.Copy(w.Header(), answer.Header)
		w.WriteHeader(answer.StatusCode)
		if kind == 6 { // the answer is cut off
			_, _ = w.Write(data[:len(data)/2])
			_ = http.NewResponseController(w).Flush()
			panic(http.ErrAbortHandler)
		}
		_, _ = w.Write(data)
	}))
	t.Cleanup(func() {
		proxy.Close()
		late.Wait()
		transport.CloseIdleConnections()
	})
	t.Setenv("AWS_ENDPOINT_URL", proxy.URL)
	return count.Load
}
