package sign

import "time"

const (
	// maxAgentKeys is how many keys of an agent are read; ssh itself tries six.
	maxAgentKeys = 256

	// agentDial and agentAnswer are the timeouts for an ssh-agent. It runs on this
	// machine, but may ask the user before it signs.
	agentDial   = 2 * time.Second
	agentAnswer = 2 * time.Minute

	// MaxKeys is the largest n of an m-of-n account. Each signature adds to the size of
	// every transaction.
	MaxKeys = 16

	// MaxSignatures is the largest number of signatures in a seal: twice MaxKeys, for a
	// time when accounts sign by two schemes.
	MaxSignatures = 32

	// MaxKeyBytes and MaxSignatureBytes limit a signature of any scheme. They have room
	// for a post-quantum scheme (ML-DSA-65: 1952 and 3309 bytes).
	MaxKeyBytes       = 4 << 10
	MaxSignatureBytes = 8 << 10

	// MaxSeal is the largest size of an encoded seal in bytes. A seal with MaxKeys
	// ed25519 signatures and a descriptor has 2.3 KB.
	MaxSeal = 64 << 10

	// MaxApplication is the largest length of a hardware key's application in bytes:
	// "ssh:" and a name that a user typed.
	MaxApplication = 64

	// MaxDescriptor is the largest size of an encoded descriptor: MaxKeys hardware keys
	// of 99 bytes, and some more.
	MaxDescriptor = 2 << 10

	// MaxContractName is the largest length of a contract's name in bytes.
	MaxContractName = 128

	// MaxKeyFile is the largest size of a key file; with a long comment it has 1 KB.
	MaxKeyFile = 64 << 10
)
