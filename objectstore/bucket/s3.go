package bucket

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
	"gopkg.in/ini.v1"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/objectstore"
)

// s3 is a bucket of an S3-compatible engine, below a prefix that is empty or ends with a slash.
type s3 struct {
	client         *minio.Client
	bucket, prefix string
}

// openS3 finds the credentials, the region and the endpoint in the same places as the AWS tools.
func openS3(address string) (objectstore.Bucket, error) {
	bucket, prefix, _ := strings.Cut(strings.TrimPrefix(address, "s3://"), "/")
	if prefix = strings.Trim(prefix, "/"); prefix != "" {
		prefix += "/"
	}
	region := cmp.Or(os.Getenv("AWS_REGION"), os.Getenv("AWS_DEFAULT_REGION"))
	endpoint := cmp.Or(os.Getenv("AWS_ENDPOINT_URL_S3"), os.Getenv("AWS_ENDPOINT_URL"))
	if region == "" || endpoint == "" {
		settings, err := configured()
		if err != nil { // without the endpoint of the file, the requests would go to Amazon
			return nil, fault.New(fault.InvalidValue, "Correct the file, or name another one in AWS_CONFIG_FILE.", "the config file of AWS cannot be read: %w", err)
		}
		region, endpoint = cmp.Or(region, settings["region"]), cmp.Or(endpoint, settings["endpoint_url"])
	}
	providers := []credentials.Provider{&credentials.EnvAWS{}, &credentials.FileAWSCredentials{}}
	o := minio.Options{Region: region, Secure: true, MaxRetries: 1} // the caller retries
	host := "s3.amazonaws.com"
	if endpoint == "" {
		providers = append(providers, &credentials.IAM{})
	} else {
		u, err := url.Parse(endpoint)
		if err != nil || u.Host == "" {
			return nil, fault.New(fault.InvalidFlagValue, "For example: AWS_ENDPOINT_URL=http://localhost:9000", "the endpoint %q is not the address of an S3 server", endpoint)
		}
		host, o.Secure, o.BucketLookup, o.Region = u.Host, u.Scheme != "http", minio.BucketLookupPath, cmp.Or(region, "us-east-1")
	}
	o.Creds = credentials.NewChainCredentials(providers)
	client, err := minio.New(host, &o)
	if err != nil {
		return nil, fmt.Errorf("opening %s: %w", address, err)
	}
	return s3{client, bucket, prefix}, nil
}

// configured returns the settings of the profile in the config file of AWS. There are none without the file.
func configured() (map[string]string, error) {
	path := os.Getenv("AWS_CONFIG_FILE")
	if path == "" {
		home, err := os.UserHomeDir()
		path = filepath.Join(home, ".aws", "config")
		if _, missing := os.Stat(path); err != nil || missing != nil { // a service may have no access to a home folder
			return nil, nil
		}
	}
	file, err := ini.LooseLoad(path)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	section := "default"
	if profile := os.Getenv("AWS_PROFILE"); profile != "" && profile != section {
		section = "profile " + profile
	}
	return file.Section(section).KeysHash(), nil
}

// Create implements objectstore.Bucket.
func (s s3) Create(ctx context.Context, name string, data []byte) error {
	o := minio.PutObjectOptions{DisableMultipart: true, ContentType: "application/octet-stream"}
	o.DisableContentSha256 = len(data) == 0 // Ceph refuses the signature of a stream without bytes
	o.SetMatchETagExcept("*")
	cut := 0 // requests without an answer: some engines close the connection of a writer that loses a race
	for pause := 5 * time.Millisecond; ; pause *= 2 {
		_, err := s.client.PutObject(ctx, s.bucket, s.prefix+name, bytes.NewReader(data), int64(len(data)), o)
		status := minio.ToErrorResponse(err).StatusCode
		switch {
		case err == nil:
			return nil
		case status == http.StatusPreconditionFailed:
			return objectstore.ErrExists // perhaps by our own earlier request; the caller can compare the bytes
		case status == 0 && cut < 3:
			cut++
		case status != http.StatusConflict: // a conflict means that another request for this name is in progress
			return s.told(err)
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return s.told(err)
		}
	}
}

// told explains an error of the engine.
func (s s3) told(err error) error {
	switch e := minio.ToErrorResponse(err); {
	case err == nil:
		return nil
	case e.Code == "NoSuchBucket":
		return fault.New(fault.NoSuchBranch, "Create it first, for example: aws s3 mb s3://"+s.bucket, "there is no bucket %s at %s", s.bucket, s.client.EndpointURL().Host)
	case e.StatusCode == http.StatusForbidden:
		return fault.New(fault.PermissionDenied, "The credentials come from AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or from the profile AWS_PROFILE in ~/.aws/credentials.",
			"the S3 server %s does not let you use the bucket %s: %w", s.client.EndpointURL().Host, s.bucket, err)
	}
	return err
}

// Get implements objectstore.Bucket.
func (s s3) Get(ctx context.Context, name string) ([]byte, error) {
	return s.get(ctx, name, minio.GetObjectOptions{})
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
	data, err := s.get(ctx, name, o)
	if err == nil && int64(len(data)) != length {
		err = fmt.Errorf("%s has no bytes %d to %d", name, offset, offset+length)
	}
	return data, err
}

func (s s3) get(ctx context.Context, name string, how minio.GetObjectOptions) ([]byte, error) {
	o, err := s.client.GetObject(ctx, s.bucket, s.prefix+name, how)
	if err != nil {
		return nil, s.told(err)
	}
	defer o.Close()
	data, err := io.ReadAll(o)
	if minio.ToErrorResponse(err).Code == "NoSuchKey" {
		return nil, objectstore.ErrNotFound
	}
	return data, s.told(err)
}

// List implements objectstore.Bucket.
func (s s3) List(ctx context.Context, prefix, after string) (names []string, err error) {
	o := minio.ListObjectsOptions{Prefix: s.prefix + prefix, Recursive: true}
	if after != "" {
		o.StartAfter = s.prefix + after
	}
	for i := range s.client.ListObjects(ctx, s.bucket, o) {
		if i.Err != nil {
			return nil, s.told(i.Err)
		}
		names = append(names, strings.TrimPrefix(i.Key, s.prefix))
	}
	return names, ctx.Err()
}

// Delete implements objectstore.Bucket. In a bucket with versions, deleting a name alone would keep the bytes.
func (s s3) Delete(ctx context.Context, names ...string) error {
	if len(names) == 0 {
		return nil
	}
	versions, err := s.client.GetBucketVersioning(ctx, s.bucket)
	switch minio.ToErrorResponse(err).StatusCode {
	case http.StatusNotImplemented, http.StatusMethodNotAllowed: // the engine has no versions
	case http.StatusForbidden:
		return fault.New(fault.PermissionDenied, "Allow s3:GetBucketVersioning. For a bucket with versions, also allow s3:ListBucketVersions and s3:DeleteObjectVersion.",
			"the S3 server %s does not say whether the bucket %s keeps old versions, so erased values could stay there: %w", s.client.EndpointURL().Host, s.bucket, err)
	default:
		if err != nil {
			return s.told(err)
		}
	}
	versioned := versions.Status != ""
	gone, common := map[string]bool{}, names[0]
	for _, name := range names {
		gone[s.prefix+name] = true
		for !strings.HasPrefix(name, common) {
			common = common[:len(common)-1]
		}
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	list, listed := make(chan minio.ObjectInfo), error(nil)
	go func() {
		defer close(list)
		send := func(i minio.ObjectInfo) {
			select {
			case list <- i:
			case <-ctx.Done():
			}
		}
		if !versioned {
			for name := range gone {
				send(minio.ObjectInfo{Key: name})
			}
			return
		}
		for i := range s.client.ListObjects(ctx, s.bucket, minio.ListObjectsOptions{Prefix: s.prefix + common, Recursive: true, WithVersions: true}) {
			if listed = errors.Join(listed, i.Err); i.Err == nil && gone[i.Key] {
				send(minio.ObjectInfo{Key: i.Key, VersionID: i.VersionID})
			}
		}
	}()
	var errs []error
	for e := range s.client.RemoveObjects(ctx, s.bucket, list, minio.RemoveObjectsOptions{}) {
		errs = append(errs, s.told(e.Err))
	}
	return errors.Join(append(errs, listed)...)
}
