package repo_test

import (
	"bytes"
	"errors"
	"testing"

	"github.com/aergo-git/aergo-git/aergofs"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// TestFilesThroughAMirror sends a call with its file to a server that makes no blocks. The producer gets both there.
func TestFilesThroughAMirror(t *testing.T) {
	tier.Slow(t)
	s := shared(t, 213)
	s.directs(dd.EditorGrant(accountOf("bob")))
	if err := s.put("main", "/open", []byte("open")); err != nil {
		t.Fatal(err)
	}
	mirror, _ := s.clone(keyOf("eve"), s.asks(s.serve(), keyOf("eve")), full)
	at := mirror.serveAs(nil)
	bob, _ := mirror.clone(keyOf("bob"), mirror.asks(at, keyOf("bob")), full)
	w := bob.Files().NewWriter()
	is, err := w.Write(bytes.NewReader([]byte("the paper")))
	if err = errors.Join(err, w.Flush()); err != nil {
		t.Fatal(err)
	}
	call, err := aergofs.Put(bob.Repository, "main", aergofs.File{Path: "/paper", Info: is}, aergofs.File{})
	if err != nil {
		t.Fatal(err)
	}
	bob.keeps(*call)
	if answers, _, err := bob.push(mirror.asks(at, bob.key)); err != nil || len(answers) != 1 || answers[0].Err != nil {
		t.Fatalf("%+v %v", answers, err)
	}
	did, err := s.Fetch(ctx, s.asks(at, s.key), full)
	if err != nil {
		t.Fatal(err)
	}
	for _, st := range s.requests() {
		answers, err := s.Repository.Run(ctx, s.key, st.Request)
		if err != nil || answers[0].Err != nil {
			t.Errorf("the producer cannot run the call: %+v %v, %+v", answers, err, did.Requests)
		}
	}
	if got, err := s.folder("main"); err != nil || got["/paper"] != "the paper" {
		t.Errorf("the producer has %v, %v", got, err)
	}
}
