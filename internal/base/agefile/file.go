package agefile

import (
	"bufio"
	"bytes"
	"errors"
	"io"

	"filippo.io/age"
	"filippo.io/age/armor"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

const (
	// magic begins every age file that is not armored.
	magic = "age-encryption.org/"
	// StartSize is enough to recognize a file. The library allows 1 KiB of white space before the armor.
	StartSize = 1024 + len(armor.Header)
)

// IsEncrypted reports whether the first StartSize bytes of a file are those of an age file, binary or armored.
func IsEncrypted(start []byte) bool {
	return bytes.HasPrefix(start, []byte(magic)) || isArmored(start)
}

func isArmored(start []byte) bool {
	return bytes.HasPrefix(bytes.TrimSpace(start), []byte(armor.Header))
}

// Open returns the contents of a file, which may be armored, as age -a writes it.
func Open(file io.Reader, identity age.Identity) (io.Reader, error) {
	buffered := bufio.NewReader(file)
	start, err := buffered.Peek(StartSize)
	if err != nil && err != io.EOF {
		return nil, err
	}

	if isArmored(start) {
		return age.Decrypt(armor.NewReader(buffered), identity)
	}
	return age.Decrypt(buffered, identity)
}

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
	plain, err := Open(bytes.NewReader(file), identity)
	if err != nil {
		return nil, err
	}
	return io.ReadAll(plain)
}
