package bucket

import (
	"cmp"
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	awsretry "github.com/aws/aws-sdk-go-v2/aws/retry"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/credentials/ec2rolecreds"
	"github.com/aws/aws-sdk-go-v2/credentials/ssocreds"
	"github.com/aws/aws-sdk-go-v2/credentials/stscreds"
	"github.com/aws/aws-sdk-go-v2/service/sso"
	"github.com/aws/aws-sdk-go-v2/service/ssooidc"
	"github.com/aws/aws-sdk-go-v2/service/sts"
	"github.com/minio/minio-go/v7/pkg/credentials"
	"golang.org/x/sync/singleflight"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/retry"
)

const (
	// renewAhead is how long before their end credentials are renewed. An instance's new ones are ready by then.
	renewAhead = 5 * time.Minute
	// lookupTimeout bounds one pass through the chain. It is less than retry.Patience, so that the error names the source.
	lookupTimeout = 14 * time.Second

	credentialsAdvice = "Check the credentials and their rights. They come from the same places as those of the AWS tools: AWS_ACCESS_KEY_ID, the profile AWS_PROFILE, or the role of this container or machine."
)

// chain has the credentials that the standard chain of the AWS SDK finds. It is safe for concurrent use.
type chain struct {
	current atomic.Pointer[identity]
	lookups singleflight.Group
}

// identity is the result of one pass through the chain.
type identity struct {
	aws.Credentials
	renewAt   time.Time // if they can expire
	anonymous error     // why there are no credentials, or nil
}

// get returns valid credentials. Near their end it renews them in the background.
func (c *chain) get(ctx context.Context) (*identity, error) {
	id := c.current.Load()
	if id == nil || id.Expired() {
		return c.renew(ctx)
	}
	if id.CanExpire && time.Now().After(id.renewAt) && c.current.CompareAndSwap(id, identityOf(id.Credentials)) {
		c.start() // a lasting failure shows when they have expired
	}
	return id, nil
}

// renew goes through the chain again. It also reads the files again, which another program may have rewritten.
func (c *chain) renew(ctx context.Context) (*identity, error) {
	select {
	case result := <-c.start():
		return c.current.Load(), result.Err
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// start begins a pass through the chain, unless one is running.
func (c *chain) start() <-chan singleflight.Result {
	return c.lookups.DoChan("", func() (any, error) {
		id, err := lookUp()
		if old := c.current.Load(); err == nil && id.anonymous != nil && old != nil && old.anonymous == nil {
			err = id.anonymous
		}
		if err != nil {
			return nil, noCredentials(err)
		}
		c.current.Store(id)
		return nil, nil
	})
}

func identityOf(c aws.Credentials) *identity {
	return &identity{Credentials: c, renewAt: c.Expires.Add(-min(renewAhead, time.Until(c.Expires)/2))}
}

// lookUp asks the first source that is configured, and no other. If none is, and the machine has no role, requests are anonymous:
// a bucket may be public.
func lookUp() (*identity, error) {
	ctx, cancel := context.WithTimeout(context.Background(), lookupTimeout)
	defer cancel()
	settings, err := config.LoadDefaultConfig(ctx, chainOptions(nil)...)
	if err == nil && settings.BaseEndpoint != nil {
		settings, err = config.LoadDefaultConfig(ctx, chainOptions(settings.BaseEndpoint)...)
	}
	if err != nil {
		return nil, err
	}
	found, err := settings.Credentials.Retrieve(ctx)
	if err != nil && aws.IsCredentialsProvider(settings.Credentials, (*ec2rolecreds.Provider)(nil)) {
		return &identity{anonymous: err}, nil
	}
	return identityOf(found), err
}

// chainOptions returns the options of the SDK. endpoint is for STS and SSO, unless they have their own. The SDK builds their
// clients before it reads AWS_ENDPOINT_URL, and would send Amazon a token that is meant for another server.
func chainOptions(endpoint *string) []func(*config.LoadOptions) error {
	redirect := func(c *sts.Client) *sts.Client {
		return sts.New(c.Options(), func(o *sts.Options) { o.BaseEndpoint = cmp.Or(o.BaseEndpoint, endpoint) })
	}
	return []func(*config.LoadOptions) error{
		config.WithDefaultRegion(defaultRegion),
		config.WithRetryer(func() aws.Retryer { return aws.NopRetryer{} }),
		config.WithAssumeRoleCredentialOptions(func(o *stscreds.AssumeRoleOptions) {
			if c, ok := o.Client.(*sts.Client); ok {
				o.Client = redirect(c)
			}
		}),
		config.WithWebIdentityRoleCredentialOptions(func(o *stscreds.WebIdentityRoleOptions) {
			if c, ok := o.Client.(*sts.Client); ok {
				o.Client = redirect(c)
			}
		}),
		config.WithSSOProviderOptions(func(o *ssocreds.Options) {
			if c, ok := o.Client.(*sso.Client); ok {
				o.Client = sso.New(c.Options(), func(o *sso.Options) { o.BaseEndpoint = cmp.Or(o.BaseEndpoint, endpoint) })
			}
		}),
		config.WithSSOTokenProviderOptions(func(o *ssocreds.SSOTokenProviderOptions) {
			if c, ok := o.Client.(*ssooidc.Client); ok {
				o.Client = ssooidc.New(c.Options(), func(o *ssooidc.Options) { o.BaseEndpoint = cmp.Or(o.BaseEndpoint, endpoint) })
			}
		}),
	}
}

// noCredentials explains an error of the chain.
func noCredentials(err error) error {
	kind := retry.Final
	if awsretry.IsErrorRetryables(awsretry.DefaultRetryables).IsErrorRetryable(err).Bool() {
		kind = retry.Passing
	}
	if strings.Contains(err.Error(), "parse failed of process output") { // it quotes the output, with the secret
		err = errors.New("the output of credential_process is not valid")
	}
	return kind.Mark(fault.New(fault.PermissionDenied, credentialsAdvice, "there are no credentials for S3: %v", err))
}

// Retrieve implements credentials.Provider. Each request has called get before.
func (c *chain) Retrieve() (credentials.Value, error) {
	id := c.current.Load()
	if id.anonymous != nil {
		return credentials.Value{SignerType: credentials.SignatureAnonymous}, nil
	}
	return credentials.Value{AccessKeyID: id.AccessKeyID, SecretAccessKey: id.SecretAccessKey, SessionToken: id.SessionToken, SignerType: credentials.SignatureV4}, nil
}

// RetrieveWithCredContext implements credentials.Provider.
func (c *chain) RetrieveWithCredContext(*credentials.CredContext) (credentials.Value, error) {
	return c.Retrieve()
}

// IsExpired implements credentials.Provider. It keeps the client from having a cache of its own.
func (c *chain) IsExpired() bool { return true }
