package bucket

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"math"
	"strings"

	"github.com/minio/minio-go/v7"

	"github.com/aergo-git/aergo-git/internal/base/retry"
)

// s3 is a bucket of an S3-compatible engine, below a prefix that is empty or ends with a slash. Each method makes one attempt.
type s3 struct {
	client         *minio.Client
	chain          *chain
	bucket, prefix string
}

// Create implements objectstore.Bucket.
func (s s3) Create(ctx context.Context, name string, data []byte) error {
	o := minio.PutObjectOptions{DisableMultipart: true, ContentType: "application/octet-stream"}
	o.SendContentMd5 = true                 // a bucket with Object Lock requires it
	o.DisableContentSha256 = len(data) == 0 // Ceph refuses the signature of a stream without bytes
	o.SetMatchETagExcept("*")
	return s.send(ctx, retry.Unknown, func() error {
		_, err := s.client.PutObject(ctx, s.bucket, s.prefix+name, bytes.NewReader(data), int64(len(data)), o)
		return err
	})
}

// Get implements objectstore.Bucket.
func (s s3) Get(ctx context.Context, name string) ([]byte, error) {
	return s.get(ctx, name, minio.GetObjectOptions{}, math.MaxInt64)
}

// Part implements objectstore.Bucket.
func (s s3) Part(ctx context.Context, name string, offset, length int64) ([]byte, error) {
	var o minio.GetObjectOptions
	if length == 0 {
		return nil, nil
	}
	if err := o.SetRange(offset, offset+length-1); err != nil {
		return nil, err
	}
	data, err := s.get(ctx, name, o, length+1)
	if err == nil && int64(len(data)) != length {
		err = retry.Final.Mark(fmt.Errorf("the server does not send exactly the bytes %d to %d of %s", offset, offset+length, name))
	}
	return data, err
}

func (s s3) get(ctx context.Context, name string, how minio.GetObjectOptions, limit int64) (data []byte, err error) {
	err = s.send(ctx, retry.Passing, func() error {
		body, _, _, err := minio.Core{Client: s.client}.GetObject(ctx, s.bucket, s.prefix+name, how)
		if err != nil {
			return err
		}
		defer body.Close()
		data, err = io.ReadAll(io.LimitReader(body, limit))
		return err
	})
	return data, err
}

// List implements objectstore.Bucket.
func (s s3) List(ctx context.Context, prefix, after string) (names []string, err error) {
	o := minio.ListObjectsOptions{Prefix: s.prefix + prefix, Recursive: true}
	if after != "" {
		o.StartAfter = s.prefix + after
	}
	if strings.HasPrefix(prefix, checkPrefix) { // so that Check sees several pages without a thousand objects
		o.MaxKeys = 3
	}
	err = s.send(ctx, retry.Passing, func() error {
		names = nil
		return s.each(ctx, o, func(i minio.ObjectInfo) { names = append(names, strings.TrimPrefix(i.Key, s.prefix)) })
	})
	if err != nil {
		return nil, err
	}
	return names, nil
}

// each visits the objects or versions of a listing.
func (s s3) each(ctx context.Context, o minio.ListObjectsOptions, visit func(minio.ObjectInfo)) error {
	for i := range s.client.ListObjectsIter(ctx, s.bucket, o) {
		if i.Err != nil {
			return i.Err
		}
		visit(i)
	}
	return ctx.Err() // the listing then ends early without an error
}
