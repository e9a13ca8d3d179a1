package sign

import (
	"bytes"
	"crypto/ed25519"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"strings"

	"golang.org/x/crypto/ssh"
)

// PassphraseError is returned for an encrypted key file if the passphrase is missing or
// wrong.
type PassphraseError struct {
	// Wrong is true for a wrong passphrase, and false for a missing one.
	Wrong bool
}

func (e *PassphraseError) Error() string {
	if e.Wrong {
		return "the passphrase of the key file is wrong"
	}
	return "the key file is encrypted. Give its passphrase, or add the key to ssh-agent"
}

// ParsePrivateKey reads an ed25519 key from an OpenSSH private key file, as made by
// `ssh-keygen -t ed25519`. It ignores passphrase if the file is not encrypted. It fails
// with *PassphraseError if the passphrase is missing or wrong. Decrypting a file takes
// about 0.2 seconds.
func ParsePrivateKey(file, passphrase []byte) (ed25519.PrivateKey, error) {
	if len(file) > MaxKeyFile {
		return nil, fmt.Errorf("key file has %d bytes, at most %d are allowed", len(file), MaxKeyFile)
	}
	raw, err := ssh.ParseRawPrivateKey(file)
	if _, ok := errors.AsType[*ssh.PassphraseMissingError](err); ok {
		if len(passphrase) == 0 {
			return nil, &PassphraseError{}
		}
		raw, err = ssh.ParseRawPrivateKeyWithPassphrase(file, passphrase)
		if errors.Is(err, x509.IncorrectPasswordError) {
			return nil, &PassphraseError{Wrong: true}
		}
	}
	if err != nil {
		return nil, unreadable(file, err)
	}
	switch key := raw.(type) {
	case *ed25519.PrivateKey: // from an OpenSSH file
		return *key, nil
	case ed25519.PrivateKey: // from a PKCS #8 file, as written by openssl
		return key, nil
	}
	return nil, fmt.Errorf("the key file has a key of type %T, and only ed25519 keys can sign", raw)
}

// unreadable returns an error that describes a file without a readable private key.
func unreadable(file []byte, err error) error {
	block, _ := pem.Decode(file)
	switch {
	case block == nil && bytes.HasPrefix(file, []byte("ssh-")), block != nil && strings.HasSuffix(block.Type, "PUBLIC KEY"):
		return errors.New("it is a public key, and only the private key can sign")
	case block == nil:
		return errors.New("it is not a private key file, as ssh-keygen or openssl writes it")
	case block.Type == "ENCRYPTED PRIVATE KEY":
		return errors.New("it is encrypted by openssl. Convert it, then protect it again: openssl pkey -in FILE -out NEW && chmod 600 NEW && ssh-keygen -p -f NEW")
	}
	return fmt.Errorf("its key is not an ed25519 key in a form that can be read: %w", err)
}

// MarshalPrivateKey returns an OpenSSH private key file. It is encrypted unless
// passphrase is empty. The comment is a name for people.
func MarshalPrivateKey(key ed25519.PrivateKey, comment string, passphrase []byte) ([]byte, error) {
	if err := checkComment(comment); err != nil {
		return nil, err
	}
	var block *pem.Block
	var err error
	if len(passphrase) == 0 {
		block, err = ssh.MarshalPrivateKey(key, comment)
	} else {
		block, err = ssh.MarshalPrivateKeyWithPassphrase(key, comment, passphrase)
	}
	if err != nil {
		return nil, fmt.Errorf("write private key: %w", err)
	}
	return pem.EncodeToMemory(block), nil
}

// verifyRequired is the option in authorized_keys that requires a PIN or a fingerprint
// besides the touch.
const verifyRequired = "verify-required "

// MarshalPublicKey returns the line of an OpenSSH public key file, without a newline:
// "ssh-ed25519 AAAA… comment" or "sk-ssh-ed25519@openssh.com AAAA…". "verify-required "
// comes first if the key requires that.
func MarshalPublicKey(key []byte, comment string) (string, error) {
	if err := checkComment(comment); err != nil {
		return "", err
	}
	public, err := sshKey(key)
	if err != nil {
		return "", fmt.Errorf("write public key: %w", err)
	}
	line := strings.TrimSuffix(string(ssh.MarshalAuthorizedKey(public)), "\n")
	if k, err := ParseHardwareKey(key); isHardware(key) && err == nil && k.Verified {
		line = verifyRequired + line
	}
	if comment != "" {
		line += " " + comment
	}
	return line, nil
}

// ParsePublicKey reads the line of an OpenSSH public key file and returns the key and its
// comment. The key has 32 bytes or the stored form of a HardwareKey. It refuses all keys
// but ed25519, and all options but verify-required.
func ParsePublicKey(line string) (key []byte, comment string, err error) {
	if len(line) > MaxKeyFile {
		return nil, "", fmt.Errorf("public key has %d bytes, at most %d are allowed", len(line), MaxKeyFile)
	}
	line = strings.TrimSpace(line)
	line, verified := strings.CutPrefix(line, verifyRequired)
	hardware := strings.HasPrefix(line, ssh.KeyAlgoSKED25519+" ")
	switch {
	case strings.HasPrefix(line, "no-touch-required "):
		return nil, "", errors.New("a hardware key that signs without a touch is not accepted")
	case strings.ContainsAny(line, "\r\n") || !hardware && !strings.HasPrefix(line, ssh.KeyAlgoED25519+" "):
		return nil, "", errors.New("a public key is one line that begins with ssh-ed25519 or sk-ssh-ed25519@openssh.com, as in the .pub file that `ssh-keygen -t ed25519` makes")
	case verified && !hardware:
		return nil, "", errors.New("verify-required is for hardware keys, sk-ssh-ed25519@openssh.com")
	}
	public, comment, _, _, err := ssh.ParseAuthorizedKey([]byte(line))
	if err == nil {
		key, err = storedKey(public)
	}
	if err != nil {
		return nil, "", fmt.Errorf("read public key: %w", err)
	}
	if verified {
		key[ed25519.PublicKeySize] |= flagVerified
	}
	return key, comment, nil
}

// checkComment refuses a comment that would break the line of a public key file.
func checkComment(comment string) error {
	if len(comment) > 256 || strings.ContainsAny(comment, "\x00\r\n") {
		return errors.New("the comment of a key must be one line of at most 256 bytes")
	}
	return nil
}

// IsHardwareFile reports whether an OpenSSH private key file, encrypted or not, belongs
// to a hardware key. Such a file does not contain the key, only data with which the
// device finds it.
func IsHardwareFile(file []byte) bool {
	block, _ := pem.Decode(file)
	if block == nil {
		return false
	}
	// In the format openssh-key-v1 the public key comes before the encrypted part.
	return bytes.Contains(block.Bytes[:min(len(block.Bytes), 256)], []byte(ssh.KeyAlgoSKED25519))
}
