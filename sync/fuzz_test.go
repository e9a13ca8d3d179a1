package sync

import (
	"bufio"
	"bytes"
	"context"
	"crypto/ed25519"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"reflect"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/objectstore"
)

// FuzzReader reads what anybody may send. Every message that is read has one form only.
func FuzzReader(f *testing.F) {
	var good bytes.Buffer
	for _, m := range []struct {
		kind
		data any
	}{{kindHead, Head{Name: "main", Blocks: 1}}, {kindDirectory, struct {
		_          struct{} `cbor:",toarray"`
		Data, Seal []byte
	}{Data: []byte{1}}}, {kindRefusal, refusal{"AG0501", "no", ""}}} {
		data, err := wire.Marshal(m.data)
		if err != nil {
			f.Fatal(err)
		}
		if err := write(&good, m.kind, data); err != nil {
			f.Fatal(err)
		}
	}
	f.Add(good.Bytes())
	f.Add([]byte{byte(kindEnd), 0, 0, 0, 0})
	f.Add([]byte{byte(kindList | more), 0, 0, 0, 1, 1})
	f.Fuzz(func(t *testing.T, data []byte) {
		r := NewReader(bytes.NewReader(data))
		for range len(data) + 1 {
			m, err := r.Next()
			if err != nil {
				return
			}
			if _, ok := m.(Block); ok {
				if err := r.Lists(func(objectstore.Kind, branch.List, []byte) error { return nil }); err != nil {
					return
				}
			}
		}
		t.Error("there are more messages than bytes")
	})
}

func FuzzRequest(f *testing.F) {
	data, err := Request{Branches: []string{"eu/*"}, Blocks: []objectstore.Hash{{1}}}.encode()
	if err != nil {
		f.Fatal(err)
	}
	f.Add(data)
	f.Fuzz(func(t *testing.T, data []byte) {
		q, err := decodeRequest(data)
		if err != nil {
			return
		}
		if again, err := q.encode(); err != nil || !bytes.Equal(again, data) {
			t.Errorf("%x becomes %x %v", data, again, err)
		}
	})
}

func FuzzAddress(f *testing.F) {
	f.Add("https://host:7070/shop#" + objectstore.Hash{1}.String() + "." + Pin{2}.String())
	f.Add("http://localhost:1/a/b")
	f.Add("https://me@host:1/a")
	f.Add("https://host:1/a?b")
	f.Fuzz(func(t *testing.T, text string) {
		a, err := ParseAddress(text)
		if err != nil {
			return
		}
		if strings.ContainsAny(a.URL, "@?") {
			t.Errorf("%q has more than a host and a path", a.URL)
		}
		if again, err := ParseAddress(a.String()); err != nil || again != a {
			t.Errorf("%q is read as %+v, and %q as %+v %v", text, a, a.String(), again, err)
		}
	})
}

// TestFrames cuts a long message and a stream anywhere.
func TestFrames(t *testing.T) {
	long := bytes.Repeat([]byte("0123456789"), MaxFrame/4)
	var stream bytes.Buffer
	if err := errors.Join(write(&stream, kindList, []byte{7}, long), write(&stream, kindEnd)); err != nil {
		t.Fatal(err)
	}
	if frames := (stream.Len() - len(long) - 1) / frameHead; frames != 3+1 {
		t.Errorf("the list and the end have %d frames", frames)
	}
	from := bytes.NewReader(stream.Bytes())
	k, data, err := read(from)
	if err != nil || k != kindList || !bytes.Equal(data, append([]byte{7}, long...)) {
		t.Errorf("%d bytes of kind %d, %v", len(data), k, err)
	}
	if k, data, err := read(from); k != kindEnd || len(data) > 0 || err != nil {
		t.Errorf("the end is %d %x %v", k, data, err)
	}
	for _, at := range []int{0, 1, 4, 5, 6, MaxFrame, MaxFrame + 5, MaxFrame + 6, stream.Len() - 6} {
		if _, _, err := read(bytes.NewReader(stream.Bytes()[:at])); !errors.Is(err, io.ErrUnexpectedEOF) {
			t.Errorf("cut at %d: %v", at, err)
		}
	}
	for what, bytes := range map[string][]byte{
		"an unknown kind":         {99, 0, 0, 0, 0},
		"a huge frame":            {byte(kindList), 0xff, 0xff, 0xff, 0xff},
		"a huge message":          {byte(kindRefusal), 0, 0, 0x20, 0},
		"empty frames":            {byte(kindList | more), 0, 0, 0, 0},
		"a message in the middle": {byte(kindList | more), 0, 0, 0, 1, 1, byte(kindHead), 0, 0, 0, 1, 1},
	} {
		var lie *Lie
		if _, _, err := read(newRepeated(bytes)); !errors.As(err, &lie) {
			t.Errorf("%s: %v", what, err)
		}
	}
}

// newRepeated gives the same bytes for ever.
func newRepeated(data []byte) io.Reader {
	pipe, to := io.Pipe()
	go func() {
		for {
			if _, err := to.Write(data); err != nil {
				return
			}
		}
	}()
	return pipe
}

// TestGreeting uses greetings for what they were not made for.
func TestGreeting(t *testing.T) {
	key := ed25519.NewKeyFromSeed(make([]byte, 32))
	now := time.Date(2026, 11, 1, 12, 0, 0, 0, time.UTC)
	random := bytes.NewReader(make([]byte, 4096))
	server := Pin{1}
	for _, c := range []struct {
		what, host string
		server     Pin
		late       time.Duration
		good       bool
	}{
		{"the right one", "a:1", server, 0, true},
		{"one for another host", "b:1", server, 0, false},
		{"one for another server, which passes it on", "a:1", Pin{2}, 0, false},
		{"an old one", "a:1", server, 3 * time.Minute, false},
		{"one from tomorrow", "a:1", server, -24 * time.Hour, false},
	} {
		s := sessions{server: server, random: bytes.NewReader(bytes.Repeat([]byte{7}, 64))}
		body, err := greet(key, c.host, c.server, now, random)
		if err != nil {
			t.Fatal(err)
		}
		token, err := s.token(body, "a:1", now.Add(c.late))
		if (err == nil) != c.good || fault.Is(err, "AG0803") != (c.late != 0) {
			t.Errorf("%s: %v", c.what, err)
		}
		if !c.good {
			continue
		}
		if _, err := s.token(body, "a:1", now); err == nil {
			t.Error("a greeting counts twice")
		}
		text := hex.EncodeToString(token)
		if got, ok := s.key(text, now.Add(tokenLife)); !ok || !reflect.DeepEqual(got, []byte(key.Public().(ed25519.PublicKey))) {
			t.Errorf("the token is for %x %v", got, ok)
		}
		if _, ok := s.key(text, now.Add(2*tokenLife+time.Second)); ok {
			t.Error("a token is valid for ever")
		}
		body[len(body)-1] ^= 1
		if _, err := s.token(body, "a:1", now); err == nil {
			t.Error("a greeting with another signature is good")
		}
	}
}

// FuzzRequests reads the body of a push, and FuzzVerdict an answer to it.
func FuzzRequests(f *testing.F) {
	var good bytes.Buffer
	if err := writeRequests(&good, [][]byte{{1, 2}, {3}}); err != nil {
		f.Fatal(err)
	}
	f.Add(good.Bytes())
	f.Add([]byte{byte(kindRequest), 0, 0, 0, 0, byte(kindEnd), 0, 0, 0, 0})
	f.Fuzz(func(t *testing.T, data []byte) {
		list, err := readRequests(bytes.NewReader(data))
		if err != nil {
			return
		}
		var again bytes.Buffer
		if err := writeRequests(&again, list); err != nil {
			t.Fatal(err)
		}
		if more, err := readRequests(&again); err != nil || !reflect.DeepEqual(more, list) {
			t.Errorf("%x becomes %x %v", list, more, err)
		}
	})
}

func FuzzVerdict(f *testing.F) {
	for _, v := range []Verdict{{Word: Included, Block: objectstore.Hash{1}}, {Word: NotAdmitted, Err: fault.New("AG0501", "ask", "no")}, {Word: Waiting}} {
		var good bytes.Buffer
		if err := writeVerdict(&good, v); err != nil {
			f.Fatal(err)
		}
		f.Add(good.Bytes()[frameHead:])
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		v, err := decodeVerdict(data)
		if err != nil {
			return
		}
		var again bytes.Buffer
		if err := writeVerdict(&again, v); err != nil {
			t.Fatal(err)
		}
		if same, err := NewReader(&again).verdict(); err != nil || fmt.Sprint(same) != fmt.Sprint(v) {
			t.Errorf("%v becomes %v %v", v, same, err)
		}
	})
}

// TestLongVerdict: a reason of any length arrives, cut between letters.
func TestLongVerdict(t *testing.T) {
	var sent bytes.Buffer
	long := "a" + strings.Repeat("é", maxReason)
	if err := writeVerdict(&sent, Verdict{Word: NotAdmitted, Err: fault.New("AG0501", long, "%s", long)}); err != nil {
		t.Fatal(err)
	}
	v, err := NewReader(&sent).verdict()
	if err != nil || len(v.Err.Error()) != maxReason-1 || !strings.HasPrefix(long, v.Err.Error()) {
		t.Errorf("%v %.50v", err, v)
	}
}

// TestTooManyRequests: the server stops to read at its limits.
func TestTooManyRequests(t *testing.T) {
	for what, data := range map[string][]byte{"many": {1}, "large": make([]byte, objectstore.MaxRefValue)} {
		var frame bytes.Buffer
		if err := write(&frame, kindRequest, data); err != nil {
			t.Fatal(err)
		}
		var is *Lie
		if _, err := readRequests(newRepeated(frame.Bytes())); !errors.As(err, &is) {
			t.Errorf("%s: %v", what, err)
		}
	}
}

// FuzzParts reads a request for parts of files, and an answer to it.
func FuzzParts(f *testing.F) {
	list, err := PartsBytes([]Parts{{File: objectstore.Hash{1}, Chunks: []objectstore.Hash{{2}}}})
	if err != nil {
		f.Fatal(err)
	}
	f.Add(list)
	var answer bytes.Buffer
	if err := WriteParts(&answer, func(send func(objectstore.Kind, []byte) error) error {
		return send(objectstore.KindChunk, []byte("abc"))
	}); err != nil {
		f.Fatal(err)
	}
	f.Add(answer.Bytes())
	f.Fuzz(func(t *testing.T, data []byte) {
		if list, err := decodeParts(data); err == nil {
			if again, err := PartsBytes(list); err != nil || !bytes.Equal(again, data) {
				t.Errorf("%x becomes %x %v", data, again, err)
			}
		}
		n := 0
		if err := ReadParts(bytes.NewReader(data), func(objectstore.Kind, []byte) error { n++; return nil }); err == nil && n > len(data) {
			t.Error("there are more parts than bytes")
		}
	})
}

// TestEndlessAnswers: messages that a receiver keeps, or passes over, do not come for ever.
func TestEndlessAnswers(t *testing.T) {
	tier.Slow(t)
	next := func(r io.Reader) error {
		from := NewReader(r)
		for {
			if _, err := from.Next(); err != nil {
				return err
			}
		}
	}
	parts := func(r io.Reader) error {
		return ReadParts(r, func(objectstore.Kind, []byte) error { return nil })
	}
	empty := func(v any) []byte {
		data, err := wire.Marshal(v)
		if err != nil {
			t.Fatal(err)
		}
		return data
	}
	for _, c := range []struct {
		what string
		kind kind
		data []byte
		read func(io.Reader) error
	}{
		{"directories without blocks", kindGenesis, nil, next},
		{"empty directory blocks", kindDirectory, empty(dd.SealedBlock{}), next},
		{"empty blocks of a second chain", kindOther, empty(dd.SealedBlock{}), next},
		{"branches", kindHead, empty(Head{}), next},
		{"large branches", kindHead, empty(Head{Certificate: make([]byte, objectstore.MaxSeal)}), next},
		{"requests", kindRequest, nil, next},
		{"empty parts of files", kindPart, nil, parts},
	} {
		var frame bytes.Buffer
		if err := write(&frame, c.kind, c.data); err != nil {
			t.Fatal(err)
		}
		got := make(chan error, 1)
		go func() {
			got <- c.read(bufio.NewReaderSize(newRepeated(bytes.Repeat(frame.Bytes(), 1+(1<<20)/frame.Len())), 1<<20))
		}()
		select {
		case err := <-got:
			if is := (*Lie)(nil); !errors.As(err, &is) {
				t.Errorf("%s: %v", c.what, err)
			}
		case <-time.After(20 * time.Second):
			t.Errorf("%s come for ever", c.what)
		}
	}
}

// TestEndlessMessage: a message that never ends takes no more memory than the bytes that have come.
func TestEndlessMessage(t *testing.T) {
	from := newRepeated(append([]byte{byte(kindPart | more), 0, 1, 0, 0}, make([]byte, MaxFrame)...))
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	_, _, err := read(from)
	runtime.ReadMemStats(&after)
	took := after.TotalAlloc - before.TotalAlloc
	if is := (*Lie)(nil); !errors.As(err, &is) || took > 3*maxPart { // the race detector allocates each frame twice
		t.Errorf("%d MB took %d MB: %v", maxPart>>20, took>>20, err)
	}
}

func FuzzCondition(f *testing.F) {
	headerOf := func(t testing.TB, ctx context.Context) string {
		r := httptest.NewRequestWithContext(ctx, http.MethodPost, "/shop/v1/push", nil)
		if err := writeCondition(r); err != nil {
			t.Fatal(err)
		}
		return r.Header.Get(conditionHeader)
	}
	f.Add(headerOf(f, WithCondition(f.Context(), Condition{Heads: []PlannedHead{{Block: objectstore.Hash{1}}}, HoldMillis: 1})))
	f.Fuzz(func(t *testing.T, text string) {
		r := httptest.NewRequest(http.MethodPost, "/shop/v1/push", nil)
		r.Header.Set(conditionHeader, text)
		ctx, err := readCondition(r)
		if err != nil || strings.ContainsAny(text, "\r\n") { // no header has a line break
			return
		}
		if again := headerOf(t, ctx); again != text {
			t.Errorf("%s becomes %s", text, again)
		}
	})
}
