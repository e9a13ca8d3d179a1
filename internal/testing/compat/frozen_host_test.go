package compat_test

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/server/auth/token"
	"github.com/aergo-git/aergo-git/internal/server/host/hostapi"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/internal/server/host/tenant"
	"github.com/aergo-git/aergo-git/internal/testing/ledgertest"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/repo"
)

// openHost opens the folder host, whose encrypted store is the folder host-store.
func (s shell) openHost() *tenant.Host {
	var settings tenant.Settings
	settings.Store.Address, settings.Store.Encrypt = s.path("host-store"), true
	h := must(tenant.Open(s.path("host"), settings, slog.New(slog.DiscardHandler)))
	check(h.UseProducerKey())
	return h
}

// checkHost reads a stored host with a team, an invitation, a token, a renamed ledger and merge requests. It starts no server, because sockets would stop virtual time.
func (s shell) checkHost() {
	h := s.openHost()
	defer func() { check(h.Close()) }()
	if h.Key == nil || !must(h.MayFound("other", must(keys.PublicKey(owner)))) {
		s.Error("the host has lost its producer key or its first admin")
	}
	tokens := must(hostapi.New(h).Tokens("acme/web", "till")) // by the old name of the ledger
	check(must(token.Match(tokens, "till", string(s.read("host.token")))).May("books", "bill"))

	once := must(keys.PublicKey(must(hosting.ParseLink(string(s.read("host.link")))).Key))
	var signed hosting.SignedInvitation
	check(json.Unmarshal(must(h.Records.Get(fmt.Sprintf("invitations/acme/%x", once))), &signed))
	if i := must(signed.Open(once, time.Time{})); i.Name != "ann" || i.Role != dd.Reader || i.Ledger() != "acme/web" {
		s.Errorf("the invitation says: %s", i.Describe())
	}
	if listed := must(h.List("acme", must(keys.PublicKey(ledgertest.Key("ben"))))); !slices.ContainsFunc(listed.Ledgers, func(l hosting.Ledger) bool { return l.Place == "acme/books" }) {
		s.Errorf("ben sees %+v", listed)
	}

	for _, name := range []string{"books", hosting.OrgName} {
		r, done, err := h.Use("acme/" + name)
		check(err)
		bundle := must(os.Create(s.path(name + ".bundle")))
		check(r.WriteBundle(s.Context(), bundle, owner, repo.BundleOptions{}))
		check(bundle.Close())
		done()
		s.ok("clone --verify full " + name + ".bundle " + name)
	}
	s.ok("-C _org identity list", "acme", "ben", "team.sales")
	s.ok("-C books request list --all", "merged", "Paid", "Farm")
	s.ok("-C books request show 1", "Thanks")
}
