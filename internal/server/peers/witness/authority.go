package witness

import (
	"bytes"
	"context"
	"crypto"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"time"

	"github.com/notaryproject/tspclient-go"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger/stamp"
)

// authority returns a time-stamp authority (RFC 3161). The client of the library is not used, because it refuses tokens with the
// original certificate attribute.
func authority(c connection, u *url.URL, roots *x509.CertPool) Witness {
	fill := func(ctx context.Context, s *stamp.Stamp) error {
		request, err := tspclient.NewRequest(tspclient.RequestOptions{Content: s.Message(), HashAlgorithm: crypto.SHA256})
		if err != nil {
			return err
		}
		response, err := askAuthority(ctx, c.client(), u, request)
		if err != nil {
			return noStamp(u.Host, err)
		}
		if err := checkResponse(request, response); err != nil {
			return fault.New(fault.InvalidStamp, "", "the response of %s is no valid stamp: %.300q", u.Host, err.Error())
		}
		s.Token = response.TimestampToken.FullBytes
		return nil
	}
	return Witness{u.Host, stamp.Stamp{Source: u.Host}, stamp.Trust{Roots: roots}, fill}
}

func askAuthority(ctx context.Context, client *http.Client, u *url.URL, request *tspclient.Request) (*tspclient.Response, error) {
	query, err := request.MarshalBinary()
	if err != nil {
		return nil, err
	}
	post, err := http.NewRequestWithContext(ctx, http.MethodPost, u.String(), bytes.NewReader(query))
	if err != nil {
		return nil, err
	}
	post.Header.Set("Content-Type", tspclient.MediaTypeTimestampQuery)

	reply, err := client.Do(post)
	if err != nil {
		return nil, err
	}
	defer reply.Body.Close()
	if reply.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("its HTTP status is %d", reply.StatusCode)
	}
	body, err := io.ReadAll(io.LimitReader(reply.Body, stamp.MaxSize))
	if err != nil {
		return nil, err
	}

	var response tspclient.Response
	if err := response.UnmarshalBinary(body); err != nil {
		return nil, fmt.Errorf("it sends no time-stamp response of at most %d bytes: %w", stamp.MaxSize, err)
	}
	return &response, nil
}

// checkResponse checks that a response grants this very request. Stamp.Verify checks the imprint and the signature.
func checkResponse(request *tspclient.Request, response *tspclient.Response) error {
	token, err := response.SignedToken()
	if err != nil {
		return err
	}
	info, err := token.Info()
	if err != nil {
		return err
	}
	if info.Nonce == nil || info.Nonce.Cmp(request.Nonce) != 0 {
		return errors.New("it does not have the nonce of the request")
	}
	if info.GenTime.Location() != time.UTC {
		return errors.New("its time is not in UTC")
	}
	return nil
}
