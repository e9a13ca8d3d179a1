package httpapi

import (
	"context"
	"slices"

	"github.com/danielgtaylor/huma/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/objectstore"
)

// The key of a token never leaves its server. These routes let a clone that has only the token work under that key.

// TokenKey is the public key of a token.
type TokenKey struct {
	Key []byte `json:"key" doc:"ed25519 public key (base64)"`
}

// TokenSignature is a signature by the key of a token.
type TokenSignature struct {
	Signature []byte `json:"signature" doc:"ed25519 signature (base64)"`
}

// clonePurposes are what a clone signs to write a branch and to open a merge request. With the others a token could change its own keys,
// or log in after it has expired.
var clonePurposes = []sign.Purpose{sign.PurposeTransaction, sign.PurposeBlock, sign.PurposeHead, sign.PurposeBranch}

func tokenRoutes(api huma.API) {
	addRoute(api, "GET", "/token", "token-key", "Get the public key of your token", func(_ context.Context, c *call, _ *struct{}) (TokenKey, error) {
		return TokenKey{c.client.Key}, nil
	})
	addRoute(api, "POST", "/token/signatures", "token-sign", "Let the server sign for a clone", signForClone)
}

func signForClone(_ context.Context, c *call, in *struct {
	Body struct {
		Purpose string `json:"purpose" doc:"transaction, block, head or branch" example:"transaction"`
		Hash    string `json:"hash" pattern:"^[0-9a-f]{64}$" doc:"the id to sign"`
	} `nameHint:"UnsignedHash"`
}) (none TokenSignature, err error) {
	purpose := sign.Purpose(in.Body.Purpose)
	if !c.client.Proposes {
		return none, fault.New(fault.PermissionDenied, "An admin can make a token that may: aergo token new NAME --propose", "a clone can only read with this token")
	}
	if !slices.Contains(clonePurposes, purpose) {
		return none, fault.New(fault.PermissionDenied, "Propose the change on a branch, and open a merge request: aergo request open",
			"a token signs only its own branches and merge requests, and no %q", purpose)
	}
	hash, err := objectstore.ParseHash(in.Body.Hash)
	if err != nil {
		return none, err
	}
	signature, err := sign.Sign(c.client.Signer, purpose, c.view.Ledger().ID(), hash)
	return TokenSignature{signature.Bytes}, err
}
