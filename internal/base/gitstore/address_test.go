package gitstore

import (
	"strings"
	"testing"
)

func TestAddresses(t *testing.T) {
	for text, isGit := range map[string]bool{
		"git@example.org:acme/shop":     true,
		"example.org:acme/shop.git":     true,
		"ssh://example.org/shop":        true,
		"git+https://example.org/shop":  true,
		"https://example.org/shop.git":  false, // it may be a ledger's server
		"example.org:7845/shop.git":     false,
		"shop:main":                     false,
		`C:\shop.git`:                   false,
		"ext::sh -c id.git":             false,
		"git@-oProxyCommand=id:one.git": false,
	} {
		if IsAddress(text) != isGit {
			t.Errorf("IsAddress(%q) is not %v", text, isGit)
		}
	}
}

func TestAnAddressIsNoOptionOrProgram(t *testing.T) {
	for _, address := range hostileAddresses {
		if location, err := locationOf(address); err == nil {
			t.Errorf("Git would get %q", location)
		}
	}
}

var hostileAddresses = []string{
	"--upload-pack=id", "-oProxyCommand=id:shop.git", "ext::sh -c id", "git+ext://id", "git+ext::id://x", "fd::0", "example.org:-shop.git",
	"ssh://-oProxyCommand=id/shop", "ssh://-oProxyCommand=id@example.org/shop", "https://example.org/shop\n.git",
}

func TestAnErrorHasNoLogin(t *testing.T) {
	_, err := locationOf("git+https://ana:s3cret@-example.org/shop")
	if err == nil || strings.Contains(err.Error(), "s3cret") {
		t.Errorf("the error is %v", err)
	}
}

func FuzzAddress(f *testing.F) {
	for _, address := range hostileAddresses {
		f.Add(address)
	}
	f.Add("git@example.org:shop.git")
	f.Fuzz(func(t *testing.T, address string) {
		location, err := locationOf(address)
		if err != nil {
			return
		}
		helper, _, hasHelper := strings.Cut(location, "::")
		if strings.HasPrefix(location, "-") || hasHelper && !strings.ContainsAny(helper, `/\:[`) {
			t.Errorf("Git would get %q", location)
		}
	})
}
