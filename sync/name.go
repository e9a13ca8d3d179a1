package sync

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/url"
	"regexp"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// NamesPath is where a domain lists its ledgers.
const NamesPath = "/.well-known/aergo.json"

// maxNames bounds that file, in bytes.
const maxNames = 1 << 20

// Names is the content of that file. A client asks with ?name=NAME, so a server may answer with this one ledger.
type Names struct {
	Ledgers map[string]string `json:"ledgers"` // name => Address, with the ledger id
}

var domainName = regexp.MustCompile(`^(?i:localhost|[a-z0-9-]+(?:\.[a-z0-9-]+)+)(?::\d+)?(?:/[^/#?\s]+)+$`)

// IsName tells whether a text has the form DOMAIN/NAME, such as acme.example/shop.
func IsName(text string) bool { return domainName.MatchString(text) }

// Resolve asks a domain for the address of the ledger DOMAIN/NAME. A known authority must vouch for the domain; only localhost is
// asked without TLS. The address has a ledger id. The error is AG0801 if the domain does not answer, and AG0624 if it has no
// valid address under this name.
func Resolve(ctx context.Context, name string) (Address, error) {
	return resolve(ctx, http.DefaultTransport, name)
}

func resolve(ctx context.Context, via http.RoundTripper, text string) (Address, error) {
	domain, name, _ := strings.Cut(text, "/")
	at := url.URL{Scheme: "https", Host: domain, Path: NamesPath, RawQuery: url.Values{"name": {name}}.Encode()}
	if at.Hostname() == "localhost" {
		at.Scheme = "http"
	}
	client := http.Client{Transport: via, Timeout: firstWait, CheckRedirect: func(next *http.Request, before []*http.Request) error {
		if next.URL.Scheme != "https" || len(before) > 3 {
			return errors.New("it redirects too often, or away from https")
		}
		return nil
	}}
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, at.String(), nil)
	var answer *http.Response
	if err == nil {
		answer, err = client.Do(r)
	}
	if err != nil {
		return Address{}, fault.New(fault.Unreachable, "Check the name, or use the whole address that aergo serve prints.", "there is no folder %s, and the domain %s does not answer: %w", text, domain, err)
	}
	defer func() { _ = answer.Body.Close() }()
	bad := func(why string, args ...any) (Address, error) {
		return Address{}, fault.New(fault.LedgerNameUnknown, "Ask the owner of the domain for the address. A private ledger has a name only if its owner writes this file.", "%s "+why, append([]any{domain + NamesPath}, args...)...)
	}
	var names Names
	if answer.StatusCode != http.StatusOK {
		return bad("answers with status %d", answer.StatusCode)
	}
	if err := json.NewDecoder(io.LimitReader(answer.Body, maxNames)).Decode(&names); err != nil {
		return bad("is not a list of ledgers: %w", err)
	}
	address, err := ParseAddress(names.Ledgers[name])
	switch {
	case names.Ledgers[name] == "":
		return bad("names no ledger %s", name)
	case err != nil || address.Ledger.IsZero() || !strings.HasPrefix(address.URL, "https://") && at.Scheme == "https":
		return bad("has no address of the form https://HOST/NAME#LEDGERID for %s", name)
	}
	return address, nil
}
