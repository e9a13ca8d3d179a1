package bucket

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"slices"

	"github.com/minio/minio-go/v7"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/retry"
	"github.com/aergo-git/aergo-git/objectstore"
)

// send runs a request with valid credentials, and explains its error. If the server rejects the credentials and the chain has
// others by now, it tries those. lost is the kind of a failure after which the server may have carried out the request.
func (s s3) send(ctx context.Context, lost retry.Kind, request func() error) error {
	id, err := s.chain.get(ctx)
	if err != nil {
		return err
	}
	if err = request(); denied(err) {
		renewed, failed := s.chain.renew(ctx)
		if failed != nil {
			return failed
		}
		if renewed.Credentials != id.Credentials {
			id, err = renewed, request()
		}
	}
	switch e := responseOf(err); {
	case err == nil:
		return nil
	case e.Code == minio.NoSuchKey:
		return objectstore.ErrNotFound
	case e.StatusCode == http.StatusPreconditionFailed:
		return objectstore.ErrExists
	case denied(err) && id.anonymous != nil:
		return noCredentials(id.anonymous)
	}
	return kindOf(err, lost).Mark(s.explain(err))
}

// responseOf returns the server's response in an error. It is zero if none came.
func responseOf(err error) minio.ErrorResponse {
	e, _ := errors.AsType[minio.ErrorResponse](err)
	return e
}

// denied reports whether an error is about the credentials or their rights.
func denied(err error) bool {
	e := responseOf(err)
	return e.StatusCode == http.StatusForbidden || e.StatusCode == http.StatusUnauthorized ||
		slices.Contains([]string{minio.AccessDenied, "ExpiredToken", "InvalidToken", "InvalidTokenId", "TokenRefreshRequired"}, e.Code)
}

// passingCodes are the errors that pass although their status is 400, or although they concern one object of a deletion.
var passingCodes = []string{"RequestTimeout", "IncompleteBody", "BadDigest", "SlowDown", "Throttling", "ThrottlingException", "RequestLimitExceeded", "InternalError", "ServiceUnavailable"}

func kindOf(err error, lost retry.Kind) retry.Kind {
	e := responseOf(err)
	network, _ := errors.AsType[*net.OpError](err)
	_, untrusted := errors.AsType[*tls.CertificateVerificationError](err)
	switch status := e.StatusCode; {
	case untrusted, errors.Is(err, http.ErrSchemeMismatch), status == http.StatusNotImplemented, status == http.StatusInsufficientStorage:
		return retry.Final
	case network != nil && network.Op == "dial":
		return retry.Passing
	case status == 0 && e.Code == "", status >= 500: // a proxy can answer 503 after the engine has written
		return lost
	case status == http.StatusConflict, // another request for this name is in progress
		status == http.StatusRequestTimeout, status == http.StatusTooManyRequests, slices.Contains(passingCodes, e.Code):
		return retry.Passing
	}
	return retry.Final
}

// explain words an error for people.
func (s s3) explain(err error) error {
	e, host := responseOf(err), s.client.EndpointURL().Host
	if e.Code != "" && e.Code != e.Message {
		err = fmt.Errorf("%w (%s)", err, e.Code)
	}
	switch {
	case fault.Of(err) != nil:
		return err
	case e.Code == minio.NoSuchBucket:
		return fault.New(fault.NoSuchBranch, "Create it first, for example: aws s3 mb s3://"+s.bucket, "there is no bucket %s at %s", s.bucket, host)
	case denied(err):
		return fault.New(fault.PermissionDenied, credentialsAdvice, "the S3 server %s does not let you use the bucket %s: %w", host, s.bucket, err)
	case e.StatusCode == http.StatusNotImplemented:
		return unsafeStore("the S3 server %s lacks a feature that ledgers need: %w", host, err)
	}
	return fault.New(fault.StoreUnreachable, "Check the S3 server, the network, and the endpoint and region in your AWS settings.", "a request to the S3 server %s has failed: %w", host, err)
}
