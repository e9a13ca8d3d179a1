package bucket

import (
	"cmp"
	"context"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"strings"

	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
	"github.com/minio/minio-go/v7/pkg/s3utils"
	"gopkg.in/ini.v1"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/objectstore"
)

// defaultRegion is the region that other engines than Amazon's expect, and where roles are assumed if no region is set.
const defaultRegion = "us-east-1"

// openS3 finds the region and the endpoint in the same places as the AWS tools. It sends no request.
func openS3(address string) (objectstore.Bucket, error) {
	bucket, prefix, _ := strings.Cut(strings.TrimPrefix(address, "s3://"), "/")
	if err := s3utils.CheckValidBucketName(bucket); err != nil {
		return nil, fault.New(fault.InvalidFlagValue, "Write the address like s3://bucket/books.", "%q is not the address of a bucket: %w", address, err)
	}
	if prefix = strings.Trim(prefix, "/"); prefix != "" {
		prefix += "/"
	}
	region := cmp.Or(os.Getenv("AWS_REGION"), os.Getenv("AWS_DEFAULT_REGION"))
	endpoint := cmp.Or(os.Getenv("AWS_ENDPOINT_URL_S3"), os.Getenv("AWS_ENDPOINT_URL"))
	settings, err := configured()
	if err != nil && (region == "" || endpoint == "") { // without the endpoint of the file, the requests would go to Amazon
		return nil, fault.New(fault.InvalidValue, "Correct the file, or name another one in AWS_CONFIG_FILE.", "the config file of AWS cannot be read: %w", err)
	}
	region, endpoint = cmp.Or(region, settings["region"]), cmp.Or(endpoint, settings["endpoint_url"])

	s := s3{bucket: bucket, prefix: prefix, chain: &chain{}}
	o := minio.Options{Region: region, Secure: true, Creds: credentials.New(s.chain), MaxRetries: 1} // package retry has the policy
	host := "s3.amazonaws.com"
	if endpoint != "" {
		u, err := url.Parse(endpoint)
		if err != nil || u.Host == "" || strings.Trim(u.Path, "/") != "" {
			return nil, fault.New(fault.InvalidFlagValue, "For example: AWS_ENDPOINT_URL=http://localhost:9000", "the endpoint %q is not the address of an S3 server: it must have a host, and no path", endpoint)
		}
		host, o.Secure, o.BucketLookup, o.Region = u.Host, u.Scheme != "http", minio.BucketLookupPath, cmp.Or(region, defaultRegion)
	}
	if o.Transport, err = newTransport(o.Secure, cmp.Or(os.Getenv("AWS_CA_BUNDLE"), settings["ca_bundle"])); err != nil {
		return nil, err
	}
	if s.client, err = minio.New(host, &o); err != nil {
		return nil, fmt.Errorf("opening %s: %w", address, err)
	}
	return objectstore.WithRetry(s), nil
}

// configured returns the settings of the profile in the config file of AWS. There are none without the file. The parser of the
// AWS SDK would skip a broken line.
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
	if profile := cmp.Or(os.Getenv("AWS_PROFILE"), os.Getenv("AWS_DEFAULT_PROFILE")); profile != "" && profile != section {
		section = "profile " + profile
	}
	settings := file.Section(section).KeysHash()
	if settings["services"] == "" {
		return settings, nil
	}
	shared, err := config.LoadSharedConfigProfile(context.Background(), strings.TrimPrefix(section, "profile "), func(o *config.LoadSharedConfigOptions) {
		o.ConfigFiles = []string{path}
		if keys := os.Getenv("AWS_SHARED_CREDENTIALS_FILE"); keys != "" {
			o.CredentialsFiles = []string{keys}
		}
	})
	if err != nil {
		return nil, err
	}
	endpoint, _, err := shared.GetServiceBaseEndpoint(context.Background(), "S3")
	settings["endpoint_url"] = cmp.Or(endpoint, settings["endpoint_url"])
	return settings, err
}
