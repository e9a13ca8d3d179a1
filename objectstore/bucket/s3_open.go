package bucket

import (
	"fmt"
	"strings"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
	"github.com/minio/minio-go/v7/pkg/s3utils"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/objectstore"
)

// openS3 finds the region and the endpoint in the same places as the AWS tools. It sends no request.
func openS3(address string) (objectstore.Bucket, error) {
	s, err := newS3(address)
	if err != nil {
		return nil, err
	}
	return objectstore.WithRetry(s), nil
}

func newS3(address string) (s3, error) {
	bucket, prefix, _ := strings.Cut(strings.TrimPrefix(address, "s3://"), "/")
	if err := s3utils.CheckValidBucketName(bucket); err != nil {
		return s3{}, fault.New(fault.InvalidFlagValue, "Write the address like s3://bucket/books.", "%q is not the address of a bucket: %w", address, err)
	}
	if prefix = strings.Trim(prefix, "/"); prefix != "" {
		prefix += "/"
	}

	settings, err := readSettings()
	if err != nil {
		return s3{}, err
	}
	at, err := settings.endpoint()
	if err != nil {
		return s3{}, err
	}

	s := s3{bucket: bucket, prefix: prefix, chain: &chain{}}
	o := minio.Options{
		Region: at.region, Secure: at.secure, BucketLookup: at.lookup, Creds: credentials.New(s.chain),
		MaxRetries: 1, // package retry has the policy
	}
	if o.Transport, err = newTransport(o.Secure, settings.caBundle); err != nil {
		return s3{}, err
	}
	if s.client, err = minio.New(at.host, &o); err != nil {
		return s3{}, fmt.Errorf("opening %s: %w", address, err)
	}
	s.client.SetS3EnableDualstack(settings.dualStack != off)
	s.client.SetS3TransferAccelerate(at.acceleratedHost)
	return s, nil
}
