package agefile

import (
	"bytes"
	"errors"
	"io"

	"filippo.io/age"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// Magic begins every age file.
const Magic = "age-encryption.org/"

// IsWrongKey reports whether decryption has failed because the key is not among the recipients.
func IsWrongKey(err error) bool { return errors.Is(err, age.ErrIncorrectIdentity) }

// Write encrypts the output of write.
func Write(to io.Writer, recipients []string, write func(io.Writer) error) (err error) {
	if len(recipients) > maxRecipients {
		return fault.New(fault.InvalidValue, "Name fewer recipients.", "there are %d recipients, and the limit is %d", len(recipients), maxRecipients)
	}
	parsed := make([]age.Recipient, len(recipients))
	for i, line := range recipients {
		if parsed[i], err = parseRecipient(line); err != nil {
			return err
		}
	}
	encrypter, err := age.Encrypt(to, parsed...)
	if err != nil {
		return err
	}
	if err := write(encrypter); err != nil {
		return err
	}
	return encrypter.Close()
}

// Encrypt is Write in memory. It fails only if the recipients are invalid.
func Encrypt(data []byte, recipients []string) ([]byte, error) {
	var file bytes.Buffer
	err := Write(&file, recipients, func(w io.Writer) error {
		_, err := w.Write(data)
		return err
	})
	if err != nil && fault.Of(err) == nil {
		return nil, fault.New(fault.InvalidValue, "Name other recipients.", "nothing can be encrypted for these keys together: %w", err)
	}
	return file.Bytes(), err
}

// Decrypt returns the contents of a file in memory.
func Decrypt(file []byte, identity age.Identity) ([]byte, error) {
	plain, err := age.Decrypt(bytes.NewReader(file), identity)
	if err != nil {
		return nil, err
	}
	return io.ReadAll(plain)
}
