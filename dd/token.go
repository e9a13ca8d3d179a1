package dd

import (
	"iter"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

// SetToken stores the settings of an access token for the servers that accept it, or deletes them. The directory only carries them:
// the rights of a token are those of its account. It needs engine 2, and the right Admin on everything.
type SetToken struct {
	Name string `cbor:"1,keyasint"` // of an identity
	// Settings are encrypted for the servers. Empty settings delete the token.
	Settings []byte `cbor:"2,keyasint,omitempty"`
}

// maxTokens is how many tokens the directory holds. A server decrypts them all after a change.
const maxTokens = 100

func (SetToken) kind() OperationKind { return KindToken }

func (c SetToken) records(s State, op Operation) ([]record, error) {
	if err := s.needsEngine2("a token for several servers"); err != nil {
		return nil, err
	}
	if err := Decide(s, Question{Account: op.Account, Right: RightAdmin, Name: "*"}); err != nil {
		return nil, err
	}
	if _, known, err := s.Identity(c.Name); err != nil {
		return nil, err
	} else if !known {
		return nil, fault.New(fault.InvalidValue, "", "no identity has the name %q of the token", c.Name)
	}
	key := []any{"token", c.Name}
	exists, err := s.hasRecord(key)
	if err != nil {
		return nil, err
	}
	if len(c.Settings) == 0 {
		if !exists {
			return nil, fault.New(fault.NoChange, "", "the directory has no token %s", c.Name)
		}
		return []record{{key, nil}}, nil
	}
	tokens, err := s.Tokens()
	if !exists && len(tokens) >= maxTokens {
		return nil, fault.New(fault.InvalidValue, "Revoke the tokens that nobody uses: aergo token", "the directory holds at most %d tokens", maxTokens)
	}
	return []record{{key, c}}, err
}

func (c SetToken) text() string {
	if len(c.Settings) == 0 {
		return "delete token " + c.Name
	}
	return "set token " + c.Name
}

// Tokens returns the tokens in the directory, by name.
func (s State) Tokens() ([]SetToken, error) { return all[SetToken](s, "token") }

// TokenMessage is the message of the grants with which a token or hook gets its roles.
const TokenMessage = "token"

// TokenAccounts returns the accounts that have ever got a role as a token, sorted. blocks is as for GrantMessages.
func TokenAccounts(blocks iter.Seq2[Block, error]) ([]object.Account, error) {
	messages, err := GrantMessages(blocks)
	if err != nil {
		return nil, err
	}
	var accounts []object.Account
	for grant, message := range messages {
		if message == TokenMessage {
			accounts = append(accounts, grant.Account)
		}
	}
	slices.Sort(accounts)
	return slices.Compact(accounts), nil
}
