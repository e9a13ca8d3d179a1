package bucket

import (
	"cmp"
	"crypto/x509"
	"errors"
	"io"
	"net/http"
	"os"

	"github.com/minio/minio-go/v7"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/retry"
)

// transport reports the progress of requests to package retry.
type transport struct{ *http.Transport }

// newTransport returns a transport that trusts the authorities in a PEM file, or those of this machine if none is named.
func newTransport(secure bool, authorities string) (http.RoundTripper, error) {
	t, err := minio.DefaultTransport(secure)
	if err != nil {
		return nil, err
	}
	t.ResponseHeaderTimeout = 0 // it would run while a slow line still empties the buffers
	if secure && authorities != "" {
		t.TLSClientConfig.RootCAs = x509.NewCertPool()
		if pem, err := os.ReadFile(authorities); !t.TLSClientConfig.RootCAs.AppendCertsFromPEM(pem) {
			return nil, fault.New(fault.InvalidValue, "Name a PEM file in AWS_CA_BUNDLE.", "the authorities in %s cannot be read: %w", authorities, cmp.Or(err, errors.New("it has no certificate")))
		}
	}
	return transport{t}, nil
}

// RoundTrip implements http.RoundTripper.
func (t transport) RoundTrip(r *http.Request) (*http.Response, error) {
	ctx := r.Context()
	retry.Progress(ctx)
	if r.Body != nil {
		r = r.WithContext(ctx) // a copy
		r.Body = counted{r.Body, func(n int) { retry.Sent(ctx, n) }}
	}
	response, err := t.Transport.RoundTrip(r)
	if err == nil {
		retry.Progress(ctx)
		response.Body = counted{response.Body, func(int) { retry.Progress(ctx) }}
	}
	return response, err
}

// counted is a body that reports each read.
type counted struct {
	io.ReadCloser
	moved func(bytes int)
}

func (c counted) Read(p []byte) (int, error) {
	n, err := c.ReadCloser.Read(p)
	c.moved(n)
	return n, err
}
