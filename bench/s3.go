package main

import (
	"bytes"
	"encoding/xml"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httputil"
	"path"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/aergo-git/aergo-git/internal/tool/sim"
)

// countingS3 is a bucket in memory that counts what hosts ask of it. It speaks as much of S3 as these hosts need.
type countingS3 struct {
	mu      sync.Mutex
	folders map[string]map[string][]byte // by the part of the name up to its last slash, then by the whole name
	used    sim.Cost
}

func (s *countingS3) folder(name string) map[string][]byte {
	dir, _ := path.Split(name)
	if s.folders[dir] == nil {
		s.folders[dir] = map[string][]byte{}
	}
	return s.folders[dir]
}

func (s *countingS3) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var body io.Reader = r.Body
	if strings.HasPrefix(r.Header.Get("X-Amz-Content-Sha256"), "STREAMING") {
		body = httputil.NewChunkedReader(body)
	}
	data, err := io.ReadAll(body)
	_, name, _ := strings.Cut(r.URL.Path[1:], "/")
	s.mu.Lock()
	defer s.mu.Unlock()
	old, there := s.folder(name)[name]
	w.Header().Set("ETag", `"1"`)
	switch q := r.URL.Query(); {
	case err != nil:
		w.WriteHeader(http.StatusBadRequest)
	case q.Has("versioning"):
		s.used[sim.Reads]++
		fmt.Fprint(w, "<VersioningConfiguration/>")
	case q.Has("delete"):
		var list struct{ Object []struct{ Key string } }
		_ = xml.Unmarshal(data, &list) // then nothing is deleted
		for _, o := range list.Object {
			delete(s.folder(o.Key), o.Key)
		}
		fmt.Fprint(w, "<DeleteResult/>")
	case q.Has("list-type"):
		prefix, after := q.Get("prefix"), q.Get("start-after")
		names := slices.Sorted(maps.Keys(s.folder(prefix)))
		names = slices.DeleteFunc(names, func(name string) bool { return name <= after || !strings.HasPrefix(name, prefix) })
		s.used[sim.Writes] += float64(1 + len(names)/1000)
		fmt.Fprint(w, "<ListBucketResult>")
		for _, name := range names {
			fmt.Fprintf(w, "<Contents><Key>%s</Key></Contents>", name)
		}
		fmt.Fprint(w, "</ListBucketResult>")
	case r.Method == http.MethodPut:
		s.used[sim.Writes]++
		s.used[sim.Stored] += float64(len(data))
		if there {
			w.WriteHeader(http.StatusPreconditionFailed)
		} else {
			s.folder(name)[name] = data
		}
	case there:
		s.used[sim.Reads]++
		if strings.HasPrefix(name, "places/") { // a host reads this object once for each opening
			s.used[sim.Wakings]++
		}
		http.ServeContent(w, r, "", time.Now(), bytes.NewReader(old))
	default:
		s.used[sim.Reads]++
		http.Error(w, "<Error><Code>NoSuchKey</Code></Error>", http.StatusNotFound)
	}
}

// multiply copies the ledgers at the places seed/0 and seed/1 to n places, in turn. That is quicker than a push for each.
func (s *countingS3) multiply(n int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	seeds := map[string][]byte{}
	for _, folder := range s.folders {
		maps.Copy(seeds, folder)
	}
	for name, data := range seeds {
		for i := range n {
			if to := strings.Replace(name, fmt.Sprint("seed/", i%2), place(i), 1); to != name {
				s.folder(to)[to] = data
			}
		}
	}
}
