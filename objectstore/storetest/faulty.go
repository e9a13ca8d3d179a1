package storetest

import (
	"bytes"
	"context"
	"errors"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/aergo-git/aergo-git/objectstore"
)

// Faulty is a bucket behind a bad network. A given percentage of requests fail: some before they have an effect, some after it,
// some take effect after the error was returned, and some are sent twice.
type Faulty struct {
	objectstore.Bucket
	Percent int

	mu  sync.Mutex
	rng *rand.Rand
}

// NewFaulty returns a bucket whose faults depend on a seed, and on the order of the requests.
func NewFaulty(b objectstore.Bucket, seed uint64, percent int) *Faulty {
	return &Faulty{Bucket: b, Percent: percent, rng: rand.New(rand.NewPCG(seed, 7))}
}

var errNetwork = errors.New("the network failed, says the test")

func (f *Faulty) draw(n int) (fault bool, kind int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.rng.IntN(100) < f.Percent, f.rng.IntN(n)
}

// Create implements objectstore.Bucket.
func (f *Faulty) Create(ctx context.Context, name string, data []byte) error {
	fault, kind := f.draw(4)
	if !fault {
		return f.Bucket.Create(ctx, name, data)
	}
	switch kind {
	case 0: // the request is lost
	case 1: // the answer is lost
		_ = f.Bucket.Create(ctx, name, data)
	case 2: // the request arrives late
		_, ms := f.draw(30)
		late := bytes.Clone(data)
		time.AfterFunc(time.Duration(ms)*time.Millisecond, func() { _ = f.Bucket.Create(context.Background(), name, late) })
	default: // the request arrives twice, and the second answer comes back
		_ = f.Bucket.Create(ctx, name, data)
		return f.Bucket.Create(ctx, name, data)
	}
	return errNetwork
}

// Get implements objectstore.Bucket.
func (f *Faulty) Get(ctx context.Context, name string) ([]byte, error) {
	if fault, _ := f.draw(1); fault {
		return nil, errNetwork
	}
	return f.Bucket.Get(ctx, name)
}

// Part implements objectstore.Bucket.
func (f *Faulty) Part(ctx context.Context, name string, offset, length int64) ([]byte, error) {
	if fault, _ := f.draw(1); fault {
		return nil, errNetwork
	}
	return f.Bucket.Part(ctx, name, offset, length)
}

// List implements objectstore.Bucket.
func (f *Faulty) List(ctx context.Context, prefix, after string) ([]string, error) {
	if fault, _ := f.draw(1); fault {
		return nil, errNetwork
	}
	return f.Bucket.List(ctx, prefix, after)
}
