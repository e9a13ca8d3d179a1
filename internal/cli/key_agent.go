package cli

import (
	"crypto"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/keys"
)

// agentPrefix is the prefix of a key in ssh-agent: agent:COMMENT.
const agentPrefix = "agent:"

func (a *app) agentSocket() string { return a.env("SSH_AUTH_SOCK") }

// agentKeys lists the keys in ssh-agent, or none if it is not running.
func (a *app) agentKeys() []publicKey {
	if a.disk.link != nil {
		list, _ := a.farKeys("agent", "")
		return list
	}
	if a.agentSocket() == "" {
		return nil
	}
	held, err := sign.Agent{Socket: a.agentSocket()}.Keys()
	if err != nil {
		return nil
	}
	list := slicesx.Map(held, func(k sign.AgentKey) publicKey {
		return publicKey{agentPrefix + k.Comment, "", keys.Account(k), keys.PublicLine(k, k.Comment)}
	})
	return list
}

// fromAgent returns the key for a name that begins with agent:. For other names ok is false.
func (a *app) fromAgent(name string) (key crypto.Signer, ok bool, err error) {
	which, ok := strings.CutPrefix(name, agentPrefix)
	if !ok {
		return nil, false, nil
	}
	key, err = keys.Agent(a.agentSocket(), which)
	return key, true, err
}
