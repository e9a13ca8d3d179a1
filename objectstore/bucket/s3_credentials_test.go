package bucket_test

import (
	"crypto/sha1"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/objectstore/bucket"
	"github.com/aergo-git/aergo-git/objectstore/storetest"
)

// cloud plays S3, STS, SSO, and the metadata services of a container and an instance. Each issues a key with its own name.
// An object has the key that reads it.
type cloud struct {
	url, home string
	issued    atomic.Int64
	life      atomic.Int64 // of the keys, as a time.Duration
}

func newCloud(t *testing.T) *cloud {
	c := &cloud{home: t.TempDir()}
	c.life.Store(int64(time.Hour))
	server := httptest.NewServer(c)
	t.Cleanup(server.Close)
	c.url = server.URL
	storetest.Isolate(t, c.url)
	t.Setenv("AWS_EC2_METADATA_DISABLED", "false") // Isolate has pointed it at this server
	t.Setenv("HOME", c.home)
	t.Setenv("USERPROFILE", c.home)
	return c
}

func (c *cloud) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	_, key, _ := strings.Cut(r.Header.Get("Authorization"), "Credential=")
	key, _, _ = strings.Cut(key, "/")
	end := time.Now().Add(time.Duration(c.life.Load())).UTC()
	switch at, action := r.URL.Path, r.FormValue("Action"); {
	case key == "expired":
		refuse(w, http.StatusBadRequest, "ExpiredToken")
	case strings.HasPrefix(at, "/books/") && key == "":
		refuse(w, http.StatusForbidden, "AccessDenied")
	case strings.HasPrefix(at, "/books/"), strings.HasPrefix(at, "/public/"):
		http.ServeContent(w, r, "", end, strings.NewReader(key))
	case strings.HasSuffix(r.FormValue("RoleArn"), "/admin"):
		http.Error(w, "<ErrorResponse><Error><Code>AccessDenied</Code><Message>not your role</Message></Error></ErrorResponse>", http.StatusForbidden)
	case action != "":
		fmt.Fprintf(w, `<%[1]sResponse><%[1]sResult><Credentials><AccessKeyId>role-of-%s</AccessKeyId><SecretAccessKey>s</SecretAccessKey>
<SessionToken>t</SessionToken><Expiration>%s</Expiration></Credentials></%[1]sResult></%[1]sResponse>`, action, key+r.FormValue("WebIdentityToken"), end.Format(time.RFC3339))
	case at == "/federation/credentials":
		fmt.Fprintf(w, `{"roleCredentials": {"accessKeyId": "sso", "secretAccessKey": "s", "sessionToken": "t", "expiration": %d}}`, end.UnixMilli())
	case at == "/latest/api/token", strings.HasSuffix(at, "/security-credentials/"):
		w.Header().Set("X-Aws-Ec2-Metadata-Token-Ttl-Seconds", "60")
		fmt.Fprint(w, "instance")
	case at == "/container", strings.HasSuffix(at, "/security-credentials/instance"):
		fmt.Fprintf(w, `{"Code": "Success", "AccessKeyId": "%s-%d", "SecretAccessKey": "s", "Token": "t", "Expiration": %q}`, filepath.Base(at), c.issued.Add(1), end.Format(time.RFC3339))
	default:
		http.NotFound(w, r)
	}
}

func refuse(w http.ResponseWriter, status int, code string) {
	http.Error(w, "<Error><Code>"+code+"</Code><Message>refused</Message></Error>", status)
}

func write(t *testing.T, path, text string) {
	t.Helper()
	must(t, os.MkdirAll(filepath.Dir(path), 0o700))
	must(t, os.WriteFile(path, []byte(text), 0o600))
}

func open(t *testing.T, address string) objectstore.Bucket {
	t.Helper()
	b, err := bucket.Open(address)
	must(t, err)
	return b
}

// readsAs checks which key reads a bucket of the cloud, or which problem the error names.
func readsAs(t *testing.T, b objectstore.Bucket, key, problem string) {
	t.Helper()
	got, err := b.Get(t.Context(), "key")
	if string(got) != key || (err == nil) != (problem == "") || !strings.Contains(fmt.Sprint(err), problem) || strings.Contains(fmt.Sprint(err), "top-secret") {
		t.Errorf("the key is %q, and the error %v; want %q and %q", got, err, key, problem)
	}
}

// The machine has a role, so each of the problems also shows that the chain does not fall through to it.
func TestTheChainOfCredentials(t *testing.T) {
	const role = "arn:aws:iam::123456789012:role/"
	const alice = "source_profile = alice\n[profile alice]\naws_access_key_id = alice\naws_secret_access_key = top-secret"
	const sso = "sso_session = %[1]s\nsso_account_id = 1\nsso_role_name = r\n[sso-session %[1]s]\nsso_region = us-east-1\nsso_start_url = $URL"
	for name, x := range map[string]struct{ env, profile, key, problem string }{
		"variables":             {env: "AWS_ACCESS_KEY_ID=bob AWS_SECRET_ACCESS_KEY=top-secret", key: "bob"},
		"a role":                {profile: "role_arn = " + role + "books\n" + alice, key: "role-of-alice"},
		"a refused role":        {profile: "role_arn = " + role + "admin\n" + alice, problem: "not your role"},
		"SSO":                   {profile: fmt.Sprintf(sso, "2999"), key: "sso"},
		"an expired SSO login":  {profile: fmt.Sprintf(sso, "2001"), problem: "SSO token"},
		"a web identity":        {env: "AWS_WEB_IDENTITY_TOKEN_FILE=$HOME/token AWS_ROLE_ARN=" + role + "books", key: "role-of-pod"},
		"a container":           {env: "AWS_CONTAINER_CREDENTIALS_FULL_URI=$URL/container", key: "container-1"},
		"an instance":           {key: "instance-1"},
		"a mistyped profile":    {env: "AWS_PROFILE=alcie", problem: "alcie"},
		"a process that errs":   {profile: "credential_process = echo top-secret", problem: "credential_process"},
		"an endpoint for S3":    {env: "AWS_ENDPOINT_URL=", profile: "services = own\n[services own]\ns3 =\n  endpoint_url = $URL", key: "instance-1"},
		"no credentials at all": {env: "AWS_EC2_METADATA_DISABLED=true", problem: "there are no credentials"},
	} {
		t.Run(name, func(t *testing.T) {
			if strings.Contains(x.profile, "credential_process") {
				tier.Needs(t, "sh")
			}
			c := newCloud(t)
			expand := strings.NewReplacer("$URL", c.url, "$HOME", c.home).Replace
			for variable := range strings.FieldsSeq(x.env) {
				name, value, _ := strings.Cut(variable, "=")
				t.Setenv(name, expand(value))
			}
			write(t, os.Getenv("AWS_CONFIG_FILE"), "[default]\n"+expand(x.profile)+"\n")
			write(t, c.home+"/token", "pod")
			for _, year := range []string{"2001", "2999"} {
				write(t, fmt.Sprintf("%s/.aws/sso/cache/%x.json", c.home, sha1.Sum([]byte(year))), `{"accessToken": "top-secret", "expiresAt": "`+year+`-01-01T00:00:00Z"}`)
			}
			readsAs(t, open(t, "s3://books"), x.key, x.problem)
		})
	}
}

func TestAPublicBucketNeedsNoCredentials(t *testing.T) {
	newCloud(t)
	t.Setenv("AWS_EC2_METADATA_DISABLED", "true")
	readsAs(t, open(t, "s3://public"), "", "")
}

func TestARewrittenFileIsPickedUp(t *testing.T) {
	newCloud(t)
	const text = "[default]\naws_secret_access_key = top-secret\naws_access_key_id = "
	write(t, os.Getenv("AWS_SHARED_CREDENTIALS_FILE"), text+"expired")
	b := open(t, "s3://books")
	readsAs(t, b, "", "ExpiredToken")
	write(t, os.Getenv("AWS_SHARED_CREDENTIALS_FILE"), text+"renewed")
	readsAs(t, b, "renewed", "")
}

func TestCredentialsAreKeptUntilTheyExpire(t *testing.T) {
	c := newCloud(t)
	t.Setenv("AWS_CONTAINER_CREDENTIALS_FULL_URI", c.url+"/container")
	b := open(t, "s3://books")
	life := c.life.Swap(0)
	readsAs(t, b, "container-1", "")
	c.life.Store(life)
	readsAs(t, b, "container-2", "")
	readsAs(t, b, "container-2", "")
}
