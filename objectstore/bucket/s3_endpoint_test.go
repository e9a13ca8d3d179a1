package bucket

import (
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"testing"

	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/credentials/ssocreds"

	"github.com/aergo-git/aergo-git/objectstore/storetest"
)

// unplugged is an HTTP client without a network. It notes the host of a request.
type unplugged struct{ host string }

func (u *unplugged) Do(r *http.Request) (*http.Response, error) {
	u.host = r.URL.Host
	return nil, errors.New("there is no network")
}

func TestTheEndpointOfAllServicesGetsTheTokens(t *testing.T) {
	const endpoint, role = "http://store.invalid", "role_arn = arn:aws:iam::123456789012:role/books\n"
	storetest.Isolate(t, "")
	t.Setenv("HOME", t.TempDir())
	t.Setenv("USERPROFILE", os.Getenv("HOME"))
	token, err := ssocreds.StandardCachedTokenFilepath("acme")
	if err := errors.Join(err, os.MkdirAll(filepath.Dir(token), 0o700), os.WriteFile(token, []byte(`{"accessToken": "t", "expiresAt": "2999-01-01T00:00:00Z"}`), 0o600)); err != nil {
		t.Fatal(err)
	}
	for _, profile := range []string{
		role + "web_identity_token_file = " + token,
		role + "source_profile = alice\n[profile alice]\naws_access_key_id = a\naws_secret_access_key = s",
		"sso_account_id = 1\nsso_role_name = r\nsso_region = us-east-1\nsso_start_url = acme",
	} {
		if err := os.WriteFile(os.Getenv("AWS_CONFIG_FILE"), []byte("[default]\n"+profile), 0o600); err != nil {
			t.Fatal(err)
		}
		client := &unplugged{}
		settings, err := config.LoadDefaultConfig(t.Context(), append(chainOptions(new(endpoint)), config.WithHTTPClient(client))...)
		if err == nil {
			_, err = settings.Credentials.Retrieve(t.Context())
		}
		if "http://"+client.host != endpoint {
			t.Errorf("%s\nasks %q: %v", profile, client.host, err)
		}
	}
}
