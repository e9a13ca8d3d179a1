package main

import (
	"crypto"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"math/big"
	"strings"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/keys"
	//lint:ignore SA1019 The ballots need the blind signatures of RFC 9474, and circl has no successor to them.
	"github.com/cloudflare/circl/blindsign/blindrsa"
)

// must panics on the error of a step that only prepares a test.
func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func expectError(t *testing.T, err error, want string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got the error %v, want %q", err, want)
	}
}

func keyOf(name string) crypto.Signer {
	seed := sha256.Sum256([]byte(name))
	return ed25519.NewKeyFromSeed(seed[:])
}

func accountOf(key crypto.Signer) string { return string(keys.Account(key)) }

// These records could come only from a faulty contract or a dishonest registrar.
func TestTallyRefusesInvalidRecords(t *testing.T) {
	rsaKey := must(rsa.GenerateKey(rand.Reader, keyBits))
	var voter string
	honestPoll := func() *poll {
		p := &poll{ledger: "club", id: "roof", key: &rsaKey.PublicKey, deadline: time.Now(), choices: []string{"no", "yes"}}
		c := must(deriveCredential(p, keyOf("secret")))
		p.members = map[string]bool{"ann": true}
		p.registrations = map[string]registration{"ann": {c.blinded, must(blindrsa.NewSigner(rsaKey).BlindSign(c.blinded))}}
		voter = accountOf(c.voter)
		p.ballots = map[string]ballot{voter: {"yes", c.prefix, must(c.ballot(p, "yes"))["signature"].([]byte)}}
		return p
	}
	if votes := must(honestPoll().tally()); votes["yes"] != 1 {
		t.Fatalf("the honest poll has the votes %v", votes)
	}

	for _, c := range []struct {
		want   string
		damage func(p *poll)
	}{
		{"is not a member", func(p *poll) { p.members = nil }},
		{"has not asked", func(p *poll) { p.registrations["ann"] = registration{response: p.registrations["ann"].response} }},
		{"has not given ann a valid signature", func(p *poll) { p.registrations["ann"].response[9] ^= 1 }},
		{"has not given ann a valid signature", func(p *poll) { p.registrations["ann"] = registration{blinded: p.registrations["ann"].blinded} }},
		{"voting has not started", func(p *poll) { p.deadline = time.Time{} }},
		{"2 ballots for 1 issued", func(p *poll) { p.ballots["mallory"] = p.ballots[voter] }},
		{"signature of the ballot", func(p *poll) { p.ballots = map[string]ballot{"mallory": p.ballots[voter]} }},
		{"signature of the ballot", func(p *poll) { p.ballots[voter].signature[9] ^= 1 }},
		{"signature of the ballot", func(p *poll) { p.ledger = "another" }},
		{"signature of the ballot", func(p *poll) { p.id = "another" }},
		{"unknown choice", func(p *poll) { p.choices = []string{"no"} }},
	} {
		p := honestPoll()
		c.damage(p)
		_, err := p.tally()
		expectError(t, err, c.want)
	}
}

// A member may update this program between registering and voting, so no library may change the credential of a secret.
func TestTheCredentialOfASecretIsFixed(t *testing.T) {
	modulus := new(big.Int).Lsh(big.NewInt(1), keyBits)
	modulus.Sub(modulus, big.NewInt(1557))
	p := &poll{ledger: "club", id: "roof", key: &rsa.PublicKey{N: modulus, E: exponent}}
	c := must(deriveCredential(p, keyOf("secret")))
	digest := sha256.Sum256(c.blinded)
	if got := hex.EncodeToString(digest[:]); got != "e788b7fd05d6a506cbb02b9342d6f31dc5711734d2dae4215b05c4f775f8694a" {
		t.Errorf("the blinded message has the hash %s", got)
	}

	p.id = "garden"
	if other := must(deriveCredential(p, keyOf("secret"))); accountOf(other.voter) == accountOf(c.voter) {
		t.Error("one account votes in two polls")
	}
}

func TestASmallFactorMarksNoRequest(t *testing.T) {
	three := big.NewInt(3)
	modulus := new(big.Int).Exp(three, big.NewInt(1292), nil) // 2,048 bits
	p := &poll{key: &rsa.PublicKey{N: modulus, E: exponent}}
	for i := range 30 {
		c, err := deriveCredential(p, keyOf(fmt.Sprint(i)))
		if err == nil && new(big.Int).Mod(new(big.Int).SetBytes(c.blinded), three).Sign() == 0 {
			t.Fatalf("the request of secret %d shows that its ballot is a multiple of 3", i)
		}
	}
}
