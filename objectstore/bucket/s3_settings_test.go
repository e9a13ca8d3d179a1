package bucket

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"

	"github.com/aergo-git/aergo-git/objectstore/storetest"
)

// addressOfObject returns the URL to which a request would go. Presigning with a known region sends nothing.
func addressOfObject(t *testing.T) (string, error) {
	s, err := newS3("s3://books")
	if err != nil {
		return "", err
	}
	s.chain.current.Store(identityOf(aws.Credentials{AccessKeyID: "a", SecretAccessKey: "s"}))
	u, err := s.client.PresignedGetObject(t.Context(), s.bucket, "x", time.Minute, nil)
	if err != nil {
		return "", err
	}
	u.RawQuery = ""
	return u.String(), nil
}

func TestSettingsChooseTheEndpoint(t *testing.T) {
	const (
		head    = "[default]\nregion = us-east-2\n"
		own     = "endpoint_url = http://store.invalid\n"
		usual   = "https://books.s3.dualstack.us-east-2.amazonaws.com/x"
		fips    = "https://books.s3-fips.us-east-2.amazonaws.com/x"
		ownPath = "http://store.invalid/books/x"
	)
	for _, x := range []struct{ file, variables, want, refusal string }{
		{file: head, want: usual},
		{file: head + own, want: ownPath},
		{file: "[profile default]\nRegion = us-east-2\n" + own, want: ownPath},
		{file: head + "use_fips_endpoint = true", want: fips},
		{file: head, variables: "AWS_USE_FIPS_ENDPOINT=TRUE", want: fips},
		{file: head + "use_fips_endpoint = true", variables: "AWS_USE_FIPS_ENDPOINT=false", want: usual},
		{file: head + "use_fips_endpoint = true", variables: "AWS_USE_DUALSTACK_ENDPOINT=true", want: "https://books.s3-fips.dualstack.us-east-2.amazonaws.com/x"},
		{file: head + own + "use_fips_endpoint = true", want: ownPath},
		{file: head + "use_dualstack_endpoint = false", want: "https://books.s3.us-east-2.amazonaws.com/x"},
		{file: head + own, variables: "AWS_IGNORE_CONFIGURED_ENDPOINT_URLS=true", want: usual},
		{file: head + "ignore_configured_endpoint_urls = true", variables: "AWS_ENDPOINT_URL_S3=http://store.invalid", want: usual},
		{file: head + own + "ignore_configured_endpoint_urls = true", variables: "AWS_IGNORE_CONFIGURED_ENDPOINT_URLS=false", want: ownPath},
		{file: head + own + "s3 =\n  addressing_style = virtual", want: "http://books.store.invalid/x"},
		{file: head + "s3 =\n  addressing_style = path", want: "https://s3.dualstack.us-east-2.amazonaws.com/books/x"},
		{file: head + "s3 =\n  use_accelerate_endpoint = true", want: "https://books.s3-accelerate.amazonaws.com/x"},
		{file: head + "s3 =\n  use_accelerate_endpoint = true\n  use_dualstack_endpoint = true", want: "https://books.s3-accelerate.dualstack.amazonaws.com/x"},

		{file: head, variables: "AWS_USE_FIPS_ENDPOINT=yes", refusal: "AWS_USE_FIPS_ENDPOINT cannot be"},
		{file: head + "s3 =\n  addressing_style = dns", refusal: "addressing_style cannot be"},
		{file: "[default]\nuse_fips_endpoint = true", refusal: "use_fips_endpoint needs a region"},
		{file: head + "use_fips_endpoint = true", variables: "AWS_REGION=cn-north-1", refusal: "does not work in the region"},
		{file: head + "use_fips_endpoint = true\ns3 =\n  use_accelerate_endpoint = true", refusal: "exclude each other"},
		{file: "[default", variables: "AWS_REGION=us-east-2 AWS_ENDPOINT_URL=http://store.invalid AWS_IGNORE_CONFIGURED_ENDPOINT_URLS=true", refusal: "cannot be read"},
	} {
		storetest.Isolate(t, "")
		t.Setenv("AWS_REGION", "")
		for variable := range strings.FieldsSeq(x.variables) {
			name, value, _ := strings.Cut(variable, "=")
			t.Setenv(name, value)
		}
		if err := os.WriteFile(os.Getenv("AWS_CONFIG_FILE"), []byte(x.file), 0o600); err != nil {
			t.Fatal(err)
		}

		got, err := addressOfObject(t)
		if got != x.want || err != nil && !strings.Contains(err.Error(), x.refusal) {
			t.Errorf("%s\nwith %q: got %q, %v", x.file, x.variables, got, err)
		}
	}
}
