package keyring

import (
	"crypto"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/keys"
)

// AgentPrefix is the prefix of a key in ssh-agent: agent:COMMENT.
const AgentPrefix = "agent:"

func (f *Local) agentSocket() string { return f.Env("SSH_AUTH_SOCK") }

// Agent lists the keys in ssh-agent, or none if it is not running.
func (f *Local) Agent() []Key {
	if f.agentSocket() == "" {
		return nil
	}
	held, err := sign.Agent{Socket: f.agentSocket()}.Keys()
	if err != nil {
		return nil
	}
	list := slicesx.Map(held, func(k sign.AgentKey) Key {
		return Key{AgentPrefix + k.Comment, "", keys.Account(k), keys.PublicLine(k, k.Comment)}
	})
	return list
}

// fromAgent returns the key for a name that begins with agent:, or for a .pub file whose private key is in the agent. For other
// names ok is false.
func (f *Local) fromAgent(name string) (key crypto.Signer, ok bool, err error) {
	which, ok := strings.CutPrefix(name, AgentPrefix)
	if !ok {
		key = f.agentKeyOf(name)
		return key, key != nil, nil
	}
	key, err = keys.Agent(f.agentSocket(), which)
	return key, true, err
}

// agentKeyOf returns the agent's key for a .pub file, or nil.
func (f *Local) agentKeyOf(name string) crypto.Signer {
	if !strings.HasSuffix(name, ".pub") || f.agentSocket() == "" {
		return nil
	}
	path, err := f.File(name)
	if err != nil {
		return nil
	}
	public, err := ReadPublic(strings.TrimSuffix(path, ".pub"))
	if err != nil {
		return nil
	}
	key, err := keys.Agent(f.agentSocket(), public.Line)
	if err != nil {
		return nil
	}
	return key
}
