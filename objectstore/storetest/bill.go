package storetest

import (
	"context"
	"sync/atomic"

	"github.com/aergo-git/aergo-git/objectstore"
)

// Bill is a bucket that counts the requests and bytes that a provider would charge for. No provider charges for deleting.
type Bill struct {
	objectstore.Bucket
	Writes, Reads  atomic.Int64 // requests; a list has the price of a write
	Sent, Received atomic.Int64 // bytes
}

// Requests is the number of all requests that cost something.
func (b *Bill) Requests() int64 { return b.Writes.Load() + b.Reads.Load() }

// Create implements objectstore.Bucket.
func (b *Bill) Create(ctx context.Context, name string, data []byte) error {
	b.Writes.Add(1)
	b.Sent.Add(int64(len(data)))
	return b.Bucket.Create(ctx, name, data)
}

// Get implements objectstore.Bucket.
func (b *Bill) Get(ctx context.Context, name string) ([]byte, error) {
	b.Reads.Add(1)
	data, err := b.Bucket.Get(ctx, name)
	b.Received.Add(int64(len(data)))
	return data, err
}

// Part implements objectstore.Bucket.
func (b *Bill) Part(ctx context.Context, name string, offset, length int64) ([]byte, error) {
	b.Reads.Add(1)
	data, err := b.Bucket.Part(ctx, name, offset, length)
	b.Received.Add(int64(len(data)))
	return data, err
}

// List implements objectstore.Bucket.
func (b *Bill) List(ctx context.Context, prefix, after string) ([]string, error) {
	names, err := b.Bucket.List(ctx, prefix, after)
	b.Writes.Add(1 + int64(len(names)/1000))
	return names, err
}
