package bucket

import (
	"cmp"
	"net/url"
	"strings"

	"github.com/minio/minio-go/v7"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// defaultRegion is the region that other engines than Amazon's expect, and where roles are assumed if no region is set.
const defaultRegion = "us-east-1"

// endpoint says where the requests for a bucket go.
type endpoint struct {
	host            string // the client replaces s3.amazonaws.com with the host of the region
	acceleratedHost string // empty without Transfer Acceleration
	region          string // empty if Amazon is to be asked for it
	secure          bool
	lookup          minio.BucketLookupType
}

// endpoint resolves the settings. As in the AWS tools, a configured URL takes precedence over the variants of Amazon's endpoint.
func (s awsSettings) endpoint() (endpoint, error) {
	lookup, err := s.bucketLookup()
	if err != nil {
		return endpoint{}, err
	}
	if s.endpointURL != "" {
		return s.configuredEndpoint(lookup)
	}
	if err := s.checkVariant(); err != nil {
		return endpoint{}, err
	}

	domain := "amazonaws.com"
	if s.fips == on {
		domain = s.region + "." + domain
	}
	if s.dualStack == on {
		domain = "dualstack." + domain
	}
	at := endpoint{host: "s3.amazonaws.com", region: s.region, secure: true, lookup: lookup}
	if s.fips == on {
		at.host = "s3-fips." + domain
	}
	if s.accelerate == on {
		at.acceleratedHost = "s3-accelerate." + domain
	}
	return at, nil
}

func (s awsSettings) bucketLookup() (minio.BucketLookupType, error) {
	switch strings.ToLower(s.addressingStyle) {
	case "path":
		return minio.BucketLookupPath, nil
	case "virtual":
		return minio.BucketLookupDNS, nil
	case "", "auto":
		if s.endpointURL != "" {
			return minio.BucketLookupPath, nil
		}
		return minio.BucketLookupAuto, nil
	}
	return 0, fault.New(fault.InvalidValue, "Write auto, path or virtual.", "the AWS setting addressing_style cannot be %q", s.addressingStyle)
}

func (s awsSettings) configuredEndpoint(lookup minio.BucketLookupType) (endpoint, error) {
	u, err := url.Parse(s.endpointURL)
	if err != nil || u.Host == "" || strings.Trim(u.Path, "/") != "" {
		return endpoint{}, fault.New(fault.InvalidFlagValue, "For example: AWS_ENDPOINT_URL=http://localhost:9000", "the endpoint %q is not the address of an S3 server: it must have a host, and no path", s.endpointURL)
	}
	return endpoint{host: u.Host, region: cmp.Or(s.region, defaultRegion), secure: u.Scheme != "http", lookup: lookup}, nil
}

// checkVariant refuses settings for which Amazon has no endpoint.
func (s awsSettings) checkVariant() error {
	const advice = "Change the setting, or name the endpoint in AWS_ENDPOINT_URL_S3."
	isInChina := strings.HasPrefix(s.region, "cn-")
	switch {
	case s.fips == on && s.region == "":
		return fault.New(fault.InvalidValue, "Set AWS_REGION to the region of the bucket.", "the AWS setting use_fips_endpoint needs a region")
	case s.fips == on && isInChina:
		return fault.New(fault.InvalidValue, advice, "the AWS setting use_fips_endpoint does not work in the region %s", s.region)
	case s.accelerate == on && isInChina:
		return fault.New(fault.InvalidValue, advice, "the AWS setting use_accelerate_endpoint does not work in the region %s", s.region)
	case s.accelerate == on && s.fips == on:
		return fault.New(fault.InvalidValue, advice, "the AWS settings use_accelerate_endpoint and use_fips_endpoint exclude each other")
	case s.accelerate == on && strings.EqualFold(s.addressingStyle, "path"):
		return fault.New(fault.InvalidValue, advice, "the AWS settings use_accelerate_endpoint and addressing_style = path exclude each other")
	}
	return nil
}
