// Package storetest checks drivers of objectstore.Bucket, and has a bucket in memory and one that fails, for tests.
//
// You need it if you write such a driver. To test an application, open a ledger in memory with package aergo, at
// github.com/aergo-git/aergo-git.
package storetest

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/aergo-git/aergo-git/objectstore"
)

// Bucket tests the behavior that every bucket must have. b must be empty.
func Bucket(t *testing.T, b objectstore.Bucket) {
	t.Helper()
	ctx := t.Context()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	large := bytes.Repeat([]byte("0123456789abcdef"), 1<<16)
	for name, data := range map[string][]byte{"log/1": []byte("one"), "log/2": {}, "log/10": large, "base/1": []byte("b")} {
		must(b.Create(ctx, name, data))
		if got, err := b.Get(ctx, name); err != nil || !bytes.Equal(got, data) {
			t.Errorf("%s has %d bytes, want %d: %v", name, len(got), len(data), err)
		}
	}
	if got, err := b.Part(ctx, "log/10", 16, 20); err != nil || string(got) != "0123456789abcdef0123" {
		t.Errorf("a part of an object: %q %v", got, err)
	}
	if _, err := b.Part(ctx, "log/1", 1, 3); err == nil || errors.Is(err, objectstore.ErrNotFound) {
		t.Errorf("a part that the object does not have: %v", err)
	}
	if _, err := b.Part(ctx, "log/3", 0, 1); !errors.Is(err, objectstore.ErrNotFound) {
		t.Errorf("a part of an absent object: %v", err)
	}
	if err := b.Create(ctx, "log/1", []byte("other")); !errors.Is(err, objectstore.ErrExists) {
		t.Errorf("created twice: %v", err)
	}
	if got, err := b.Get(ctx, "log/1"); err != nil || string(got) != "one" {
		t.Errorf("a refused Create has changed the object: %q %v", got, err)
	}
	if _, err := b.Get(ctx, "log/3"); !errors.Is(err, objectstore.ErrNotFound) {
		t.Errorf("an absent object: %v", err)
	}
	list := func(prefix, after string, want ...string) {
		t.Helper()
		if got, err := b.List(ctx, prefix, after); err != nil || !slices.Equal(got, want) {
			t.Errorf("%q after %q: %q, want %q: %v", prefix, after, got, want, err)
		}
	}
	list("log/", "", "log/1", "log/10", "log/2")
	list("log/", "log/1", "log/10", "log/2")
	list("log/", "log/0", "log/1", "log/10", "log/2")
	list("log/", "log/2")
	list("none/", "")
	must(b.Delete(ctx, "log/1", "log/3", "log/10"))
	list("log/", "", "log/2")
	must(b.Create(ctx, "log/1", []byte("again")))

	var races sync.WaitGroup
	defer races.Wait()
	for round := range 10 { // one of many writers wins
		races.Go(func() {
			name := fmt.Sprint("race/", round)
			var wins atomic.Int64
			var winner atomic.Value
			var wait sync.WaitGroup
			for i := range 20 {
				wait.Go(func() {
					data := fmt.Sprint("writer ", i)
					err := b.Create(ctx, name, []byte(data))
					for try := 0; try < 5 && err != nil && !errors.Is(err, objectstore.ErrExists); try++ { // as the store does
						err = b.Create(ctx, name, []byte(data))
					}
					if err == nil {
						wins.Add(1)
						winner.Store(data)
					} else if !errors.Is(err, objectstore.ErrExists) {
						t.Error(err)
					}
				})
			}
			wait.Wait()
			if got, err := b.Get(ctx, name); wins.Load() != 1 || err != nil || string(got) != winner.Load() {
				t.Errorf("%d writers won; %q is there: %v", wins.Load(), got, err)
			}
		})
	}
}

// Memory is a bucket in memory.
type Memory struct {
	mu      sync.Mutex
	objects map[string][]byte
}

// Create implements objectstore.Bucket.
func (m *Memory) Create(_ context.Context, name string, data []byte) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if _, there := m.objects[name]; there {
		return objectstore.ErrExists
	}
	m.set(name, data)
	return nil
}

func (m *Memory) set(name string, data []byte) {
	if m.objects == nil {
		m.objects = map[string][]byte{}
	}
	m.objects[name] = bytes.Clone(data)
}

// Set overwrites an object, as anybody with write access to the bucket could.
func (m *Memory) Set(name string, data []byte) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.set(name, data)
}

// Get implements objectstore.Bucket.
func (m *Memory) Get(_ context.Context, name string) ([]byte, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if data, there := m.objects[name]; there {
		return bytes.Clone(data), nil
	}
	return nil, objectstore.ErrNotFound
}

// Part implements objectstore.Bucket.
func (m *Memory) Part(ctx context.Context, name string, offset, length int64) ([]byte, error) {
	data, err := m.Get(ctx, name)
	if err == nil && offset+length > int64(len(data)) {
		return nil, io.ErrUnexpectedEOF
	}
	if err != nil {
		return nil, err
	}
	return data[offset:][:length], nil
}

// List implements objectstore.Bucket.
func (m *Memory) List(_ context.Context, prefix, after string) (names []string, _ error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for name := range m.objects {
		if strings.HasPrefix(name, prefix) && name > after {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names, nil
}

// Delete implements objectstore.Bucket.
func (m *Memory) Delete(_ context.Context, names ...string) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, name := range names {
		delete(m.objects, name)
	}
	return nil
}
