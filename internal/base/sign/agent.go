package sign

import (
	"bytes"
	"crypto"
	"crypto/ed25519"
	"errors"
	"fmt"
	"io"
	"net"
	"time"

	"golang.org/x/crypto/ssh"
	"golang.org/x/crypto/ssh/agent"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// Agent is a running ssh-agent, which keeps private keys and signs with them. A plain key
// signs by scheme 1. For a hardware key, the agent asks the device. Each call opens its
// own connection, so an Agent is safe for concurrent use.
type Agent struct {
	Socket string // path of the socket, as in SSH_AUTH_SOCK
}

// AgentKey is a plain or hardware ed25519 key in an agent. It implements crypto.Signer.
type AgentKey struct {
	Comment string
	agent   Agent
	key     []byte // stored form
}

func (a Agent) connect(use func(agent.ExtendedAgent) error) error {
	conn, err := net.DialTimeout("unix", a.Socket, agentDial)
	if err != nil {
		return fault.New(fault.AgentNotRunning, "Start an ssh-agent: eval $(ssh-agent)", "ssh-agent: %w", err)
	}
	defer func() { _ = conn.Close() }() // the client has closed it if the agent went away
	// An agent may ask the user before it signs.
	err = conn.SetDeadline(time.Now().Add(agentAnswer))
	if err == nil {
		err = use(agent.NewClient(conn))
	}
	if err != nil {
		return fmt.Errorf("ssh-agent: %w", err)
	}
	return nil
}

// Keys lists the agent's ed25519 keys, in the agent's order.
func (a Agent) Keys() (list []AgentKey, err error) {
	err = a.connect(func(client agent.ExtendedAgent) error {
		keys, err := client.List()
		for i := 0; i < len(keys) && i < maxAgentKeys; i++ {
			pub, comment, err := ParsePublicKey(keys[i].String())
			if err == nil {
				list = append(list, AgentKey{Comment: comment, agent: a, key: pub})
			}
		}
		return err
	})
	return list, err
}

// Public implements crypto.Signer.
func (k AgentKey) Public() crypto.PublicKey {
	public, err := PublicKey(k.key)
	if err != nil {
		return nil // unreachable: Keys returns only valid keys
	}
	return public
}

// Verified returns the hardware key in the form for accounts that require a PIN or a
// fingerprint; ok is false for a plain key. The agent does not know which form an account
// has.
func (k AgentKey) Verified() (verified AgentKey, ok bool) {
	h, err := ParseHardwareKey(k.key)
	h.Verified = true
	k.key = h.Bytes()
	return k, err == nil
}

// Sign implements crypto.Signer for a message that is not hashed yet. For a hardware key,
// flags and counter follow the signature. It fails with AG0519 if the agent does not
// sign, and with AG0518 if the answer is not a signature. The function Sign checks that
// the signature is by this key.
func (k AgentKey) Sign(_ io.Reader, message []byte, opts crypto.SignerOpts) (signature []byte, err error) {
	if opts != nil && opts.HashFunc() != 0 {
		return nil, errors.New("ssh-agent: an ed25519 key signs a message, not its hash")
	}
	key, err := sshKey(k.key)
	if err != nil {
		return nil, fmt.Errorf("ssh-agent: %w", err)
	}
	tail := 0
	if isHardware(k.key) {
		tail = hardwareTail
	}
	err = k.agent.connect(func(client agent.ExtendedAgent) error {
		s, err := client.Sign(key, message)
		if err != nil {
			return fault.New(fault.AgentRefused, "Check that the agent runs and has the key: ssh-add -l. Add the key with ssh-add FILE and run this again.", "the agent did not sign with key %s: %w", Fingerprint(k.key), err)
		}
		if s.Format != key.Type() || len(s.Blob) != ed25519.SignatureSize || len(s.Rest) != tail {
			return badAnswer("the agent answered with %d bytes of type %.80q, which is not a signature by key %s", len(s.Blob)+len(s.Rest), s.Format, Fingerprint(k.key))
		}
		signature = append(bytes.Clone(s.Blob), s.Rest...)
		return nil
	})
	return signature, err
}

// Fingerprint returns the key's fingerprint in OpenSSH: SHA256:…
func Fingerprint(key []byte) string {
	public, err := sshKey(key)
	if err != nil {
		return ""
	}
	return ssh.FingerprintSHA256(public)
}
