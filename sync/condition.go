package sync

import (
	"context"
	"encoding/base64"
	"net/http"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore"
)

// conditionHeader has the Condition of a push, as CBOR in base64.
const conditionHeader = "Aergo-Condition"

// A Condition names the heads on which the requests of a push were planned. If the server makes the blocks of such a branch, and its head has
// moved, the push fails with AG0605, and none of its requests run. The server then holds the branch for the sender's next push, so that a
// busy branch cannot outrun every plan. A push without requests only gives that turn up.
//
// Validators and servers that only relay cannot hold a branch, see ChecksOnArrival.
type Condition struct {
	Sender objectstore.Hash `cbor:"1,keyasint"` // random, and the same for all tries of one exchange
	Heads  []PlannedHead    `cbor:"2,keyasint,omitempty"`
	// HoldMillis is how long the sender needs to fetch, plan and push again.
	HoldMillis uint32 `cbor:"3,keyasint,omitempty"`
	// ChecksOnArrival asks a server that cannot hold a branch to compare its head all the same. Other work may still run first.
	ChecksOnArrival bool `cbor:"4,keyasint,omitempty"`
}

// A PlannedHead is the block that a plan has taken for the head of a branch.
type PlannedHead struct {
	Branch objectstore.Hash `cbor:"1,keyasint"`
	Block  objectstore.Hash `cbor:"2,keyasint"`
}

type conditionKey struct{}

// WithCondition returns a context with which [Client.Push] sends a condition. The server passes it to its [Judge] in the same way.
func WithCondition(ctx context.Context, c Condition) context.Context {
	return context.WithValue(ctx, conditionKey{}, c)
}

// ConditionOf returns the condition of a context.
func ConditionOf(ctx context.Context) (c Condition, has bool) {
	c, has = ctx.Value(conditionKey{}).(Condition)
	return c, has
}

// writeCondition adds the condition of its context to the header of a push.
func writeCondition(r *http.Request) error {
	c, has := ConditionOf(r.Context())
	if !has || !strings.HasSuffix(r.URL.Path, "/v1/push") {
		return nil
	}
	data, err := wire.Marshal(c)
	if err != nil {
		return err
	}
	r.Header.Set(conditionHeader, base64.StdEncoding.EncodeToString(data))
	return nil
}

// readCondition returns the context of a request, with the condition in its header.
func readCondition(r *http.Request) (context.Context, error) {
	text := r.Header.Get(conditionHeader)
	if text == "" {
		return r.Context(), nil
	}
	if len(text) > maxCondition {
		return nil, lie("it has more than %d bytes", maxCondition)
	}
	data, err := base64.StdEncoding.Strict().DecodeString(text)
	if err != nil {
		return nil, err
	}

	var c Condition
	if err := wire.Unmarshal(data, &c); err != nil {
		return nil, err
	}
	return WithCondition(r.Context(), c), nil
}
