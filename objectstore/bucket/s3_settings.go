package bucket

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/aws/aws-sdk-go-v2/config"
	"gopkg.in/ini.v1"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// awsSettings are the settings of the AWS tools that decide where requests go.
type awsSettings struct {
	region          string
	endpointURL     string // empty if there is none, or if it is to be ignored
	caBundle        string
	addressingStyle string

	fips, dualStack, accelerate toggle
}

// toggle is a setting that is true, false or absent.
type toggle int

const (
	absent toggle = iota
	off
	on
)

// profile has the settings of a profile in the config file of AWS. Those that are indented below "s3 =" are among them.
type profile map[string]string

// readSettings reads the environment and the profile. A variable takes precedence.
func readSettings() (s awsSettings, err error) {
	p, unreadable := readProfile()
	ignoresURLs, err := p.toggle("ignore_configured_endpoint_urls", "AWS_IGNORE_CONFIGURED_ENDPOINT_URLS")
	if err != nil {
		return s, err
	}
	if ignoresURLs != on {
		s.endpointURL = cmp.Or(os.Getenv("AWS_ENDPOINT_URL_S3"), os.Getenv("AWS_ENDPOINT_URL"), p["endpoint_url"])
	}
	s.region = cmp.Or(os.Getenv("AWS_REGION"), os.Getenv("AWS_DEFAULT_REGION"), p["region"])
	if unreadable != nil && (s.region == "" || s.endpointURL == "") { // without the endpoint of the file, the requests would go to Amazon
		return s, fault.New(fault.InvalidValue, "Correct the file, or name another one in AWS_CONFIG_FILE.", "the config file of AWS cannot be read: %w", unreadable)
	}

	s.caBundle = cmp.Or(os.Getenv("AWS_CA_BUNDLE"), p["ca_bundle"])
	s.addressingStyle = p["addressing_style"]
	if s.fips, err = p.toggle("use_fips_endpoint", "AWS_USE_FIPS_ENDPOINT"); err != nil {
		return s, err
	}
	if s.dualStack, err = p.toggle("use_dualstack_endpoint", "AWS_USE_DUALSTACK_ENDPOINT"); err != nil {
		return s, err
	}
	s.accelerate, err = parseToggle("use_accelerate_endpoint", p["use_accelerate_endpoint"])
	return s, err
}

// toggle reads a variable, or else the key of the profile.
func (p profile) toggle(key, variable string) (toggle, error) {
	if value := os.Getenv(variable); value != "" {
		return parseToggle(variable, value)
	}
	return parseToggle(key, p[key])
}

func parseToggle(name, value string) (toggle, error) {
	switch strings.ToLower(value) {
	case "":
		return absent, nil
	case "false":
		return off, nil
	case "true":
		return on, nil
	}
	return absent, fault.New(fault.InvalidValue, "Write true or false.", "the AWS setting %s cannot be %q", name, value)
}

// readProfile returns the current profile, which is empty without a config file. The parser of the AWS SDK would skip a broken line.
func readProfile() (profile, error) {
	path := os.Getenv("AWS_CONFIG_FILE")
	if path == "" {
		home, err := os.UserHomeDir()
		path = filepath.Join(home, ".aws", "config")
		if _, missing := os.Stat(path); err != nil || missing != nil { // a service may have no access to a home folder
			return nil, nil
		}
	}
	file, err := ini.LoadSources(ini.LoadOptions{Loose: true, InsensitiveKeys: true}, path)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}

	name := cmp.Or(os.Getenv("AWS_PROFILE"), os.Getenv("AWS_DEFAULT_PROFILE"), "default")
	section := "profile " + name
	if name == "default" && !file.HasSection(section) {
		section = name
	}
	p := profile(file.Section(section).KeysHash())
	if p["services"] == "" {
		return p, nil
	}

	endpoint, err := serviceEndpoint(path, name)
	if err != nil {
		return nil, err
	}
	p["endpoint_url"] = cmp.Or(endpoint, p["endpoint_url"])
	return p, nil
}

// serviceEndpoint returns the endpoint for S3 in the section services of a profile, or "".
func serviceEndpoint(path, profileName string) (string, error) {
	shared, err := config.LoadSharedConfigProfile(context.Background(), profileName, func(o *config.LoadSharedConfigOptions) {
		o.ConfigFiles = []string{path}
		if keys := os.Getenv("AWS_SHARED_CREDENTIALS_FILE"); keys != "" {
			o.CredentialsFiles = []string{keys}
		}
	})
	if err != nil {
		return "", err
	}
	endpoint, _, err := shared.GetServiceBaseEndpoint(context.Background(), "S3")
	return endpoint, err
}
