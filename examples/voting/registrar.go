package main

import (
	"context"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/keys"
	//lint:ignore SA1019 The ballots need the blind signatures of RFC 9474, and circl has no successor to them.
	"github.com/cloudflare/circl/blindsign/blindrsa"
)

// create fixes the question, the choices and the registrar's RSA key on the ledger.
func create(ctx context.Context, r *replica, id string, args []string) (string, error) {
	keyFile, rsaFile, question := args[0], args[1], args[2]
	if err := r.checkContract(); err != nil {
		return "", err
	}
	key, err := keys.Load(keyFile, nil)
	if err != nil {
		return "", err
	}
	rsaKey, err := loadRSAKey(rsaFile)
	if errors.Is(err, fs.ErrNotExist) {
		rsaKey, err = createRSAKey(rsaFile)
	}
	if err != nil {
		return "", err
	}
	choices, err := json.Marshal(args[3:])
	if err != nil {
		return "", err
	}

	call := arguments{"poll": id, "question": question, "choices": string(choices), "modulus": rsaKey.N.Bytes()}
	if err := r.send(ctx, key, "create_poll", call); err != nil {
		return "", err
	}
	p, err := r.reload(ctx, id)
	if err != nil {
		return "", err
	}
	return "Created " + p.String(), nil
}

// enrol adds the accounts in a file to the members.
func enrol(ctx context.Context, r *replica, id string, args []string) (string, error) {
	key, err := keys.Load(args[0], nil)
	if err != nil {
		return "", err
	}
	accounts, err := os.ReadFile(args[1])
	if err != nil {
		return "", err
	}
	p, err := r.load(ctx, id)
	if err != nil {
		return "", err
	}

	var calls []arguments
	for account := range strings.FieldsSeq(string(accounts)) {
		if !strings.HasPrefix(account, "ag1") {
			return "", fmt.Errorf("%s has %q, which is not an account", args[1], account)
		}
		if !p.members[account] {
			calls = append(calls, arguments{"poll": id, "account": account})
		}
	}
	if err := r.send(ctx, key, "enrol", calls...); err != nil {
		return "", err
	}
	p, err = r.reload(ctx, id)
	if err != nil {
		return "", err
	}
	return fmt.Sprintf("Members: %d.", len(p.members)), nil
}

// start signs every open request blindly, and then ends the registration.
func start(ctx context.Context, r *replica, id string, args []string) (string, error) {
	key, err := keys.Load(args[0], nil)
	if err != nil {
		return "", err
	}
	rsaKey, err := loadRSAKey(args[1])
	if err != nil {
		return "", err
	}
	duration, err := time.ParseDuration(args[2])
	if err != nil {
		return "", err
	}
	p, err := r.load(ctx, id)
	if err != nil {
		return "", err
	}
	if !p.key.Equal(rsaKey.Public()) {
		return "", fmt.Errorf("%s is not the RSA key of this poll", args[1])
	}

	signer := blindrsa.NewSigner(rsaKey)
	var responses []arguments
	for member, asked := range p.registrations {
		if asked.response != nil {
			continue
		}
		signature, err := signer.BlindSign(asked.blinded)
		if err != nil {
			return "", fmt.Errorf("signing for %s: %w", member, err)
		}
		responses = append(responses, arguments{"poll": id, "member": member, "signature": signature})
	}
	if err := r.send(ctx, key, "respond", responses...); err != nil {
		return "", err
	}

	if err := r.send(ctx, key, "start", arguments{"poll": id, "milliseconds": duration.Milliseconds()}); err != nil {
		return "", err
	}
	p, err = r.reload(ctx, id)
	if err != nil {
		return "", err
	}
	return fmt.Sprintf("Signatures issued: %d. Voting ends at %s.", len(p.registrations), p.deadline.Format(time.RFC3339)), nil
}

// closePoll records that the deadline has passed.
func closePoll(ctx context.Context, r *replica, id string, args []string) (string, error) {
	key, err := keys.Load(args[0], nil)
	if err != nil {
		return "", err
	}
	if err := r.send(ctx, key, "close", arguments{"poll": id}); err != nil {
		return "", err
	}
	return "Closed " + id + ".", nil
}

func loadRSAKey(path string) (*rsa.PrivateKey, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	block, _ := pem.Decode(text) // text after the key is a comment
	if block == nil {
		return nil, fmt.Errorf("%s is not a PEM file", path)
	}
	key, err := x509.ParsePKCS1PrivateKey(block.Bytes)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	if key.N.BitLen() != keyBits || key.E != exponent {
		return nil, fmt.Errorf("the key in %s must have %d bits and the exponent %d", path, keyBits, exponent)
	}
	return key, nil
}

// createRSAKey returns only when the key is on disk, because a poll cannot get another one.
func createRSAKey(path string) (_ *rsa.PrivateKey, err error) {
	key, err := rsa.GenerateKey(rand.Reader, keyBits)
	if err != nil {
		return nil, err
	}
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, file.Close()) }()
	if err := pem.Encode(file, &pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(key)}); err != nil {
		return nil, err
	}
	return key, file.Sync()
}
