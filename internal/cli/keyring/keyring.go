package keyring

import (
	"crypto"

	"filippo.io/age"
)

// A Keyring finds the user's keys. A name is that of a key in the key folder, a path, or agent:COMMENT.
type Keyring interface {
	// List returns the keys in the key folder, and Agent those in ssh-agent.
	List() []Key
	Agent() []Key
	// Own reads only the .pub file of a key. Known also reads a private key that needs no passphrase. Both return the zero
	// value if that fails.
	Own(name string) Key
	Known(name string) Key
	// Find returns the public part of a key, and asks for the passphrase if it must.
	Find(name string) (Key, error)
	// PublicLine returns a public key as OpenSSH writes it. given may also be an account, a .pub file, or such a line.
	PublicLine(given string) (string, error)
	// RecipientLine is PublicLine for encryption. It also takes keys that cannot sign: those of RSA and of age.
	RecipientLine(given string) (string, error)
	Open(name string) (crypto.Signer, error)
	// OwnRecipient returns the public line of a key, if the user can decrypt with it. Identity decrypts, also with a key of age-keygen.
	OwnRecipient(name string) (string, error)
	Identity(name string) age.Identity
	// SaveLogin stores the login in the address of a Git repository. WithLogin adds the stored one to an address that has none.
	SaveLogin(address string) error
	WithLogin(address string) (string, error)
}
