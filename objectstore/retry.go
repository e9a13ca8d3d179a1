package objectstore

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/retry"
)

// WithRetry returns a bucket that repeats failed requests with growing pauses, for 15 seconds, and ends those that make no
// progress. ErrExists from its Create may be due to an earlier attempt of the same call. It returns nil for nil.
func WithRetry(b Bucket) Bucket {
	if b == nil {
		return nil
	}
	return retrying{once: b}
}

// bucket returns the bucket for all requests of the store.
func (r *Remote) bucket() retrying { return retrying{r.Bucket, r.Patience} }

type retrying struct {
	once     Bucket
	patience time.Duration
}

// deletedTogether is how many objects one attempt deletes. S3 takes no more in one request.
const deletedTogether = 1000

// retryRead runs a request that can be repeated without harm.
func retryRead[T any](ctx context.Context, b retrying, size int64, request func(context.Context) (T, error)) (v T, err error) {
	err = retry.Policy{Patience: b.patience, Size: size, Answers: []error{ErrNotFound}}.Do(ctx, func(ctx context.Context) (err error) {
		v, err = request(ctx)
		return err
	})
	return v, err
}

// write runs a request that creates an object with data.
func (b retrying) write(ctx context.Context, data []byte, request func(context.Context) error) error {
	return retry.Policy{Patience: b.patience, Writes: true, Size: int64(len(data)), Answers: []error{ErrExists, errTaken}}.Do(ctx, request)
}

func (b retrying) Create(ctx context.Context, name string, data []byte) error {
	return b.write(ctx, data, func(ctx context.Context) error { return b.once.Create(ctx, name, data) })
}

func (b retrying) Get(ctx context.Context, name string) ([]byte, error) {
	var size int64
	if strings.HasPrefix(name, filePrefix) {
		size = targetFileBytes
	}
	return retryRead(ctx, b, size, func(ctx context.Context) ([]byte, error) { return b.once.Get(ctx, name) })
}

func (b retrying) Part(ctx context.Context, name string, offset, length int64) ([]byte, error) {
	return retryRead(ctx, b, length, func(ctx context.Context) ([]byte, error) { return b.once.Part(ctx, name, offset, length) })
}

func (b retrying) List(ctx context.Context, prefix, after string) ([]string, error) {
	return retryRead(ctx, b, 0, func(ctx context.Context) ([]string, error) { return b.once.List(ctx, prefix, after) })
}

func (b retrying) Delete(ctx context.Context, names ...string) error {
	for part := range slices.Chunk(names, deletedTogether) {
		if err := (retry.Policy{Patience: b.patience}).Do(ctx, func(ctx context.Context) error { return b.once.Delete(ctx, part...) }); err != nil {
			return err
		}
	}
	return nil
}

func (b retrying) Purge(ctx context.Context, folder string) ([]string, error) {
	p, ok := b.once.(Purger)
	if !ok {
		return nil, nil
	}
	return retryRead(ctx, b, 0, func(ctx context.Context) ([]string, error) { return p.Purge(ctx, folder) })
}
