package places

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"os"

	"filippo.io/age"
	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/agefile"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/keyring"
	"github.com/aergo-git/aergo-git/internal/server/host/backup"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/repo"
)

// Recipients reads the flags of flags.Encrypt. It returns nil if they ask for no encryption.
func Recipients(a *command.Context, c *ucli.Context) ([]string, error) {
	if c.IsSet("recipient") || !c.Bool("encrypt") {
		return keyring.Recipients(a.Keyring, c.StringSlice("recipient"))
	}
	own, err := a.Keyring.OwnRecipient(a.LedgerKeyName())
	if err != nil {
		return nil, err
	}
	return keyring.Recipients(a.Keyring, []string{own})
}

// BundleRecipients is Recipients for a bundle. If the store of the ledger is encrypted, a plain bundle needs --encrypt=false.
func BundleRecipients(a *command.Context, c *ucli.Context, r *repo.Repository) ([]string, error) {
	store, err := r.Node(nil).BucketStatus()
	if err != nil {
		return nil, err
	}
	if store != nil && store.Encrypted && !c.IsSet("encrypt") && !c.IsSet("recipient") {
		return nil, fault.New(fault.WouldDisclose, "Add --encrypt. If the bundle is meant to be plain, add --encrypt=false.",
			"the store of this ledger is encrypted, but anybody could read the bundle")
	}
	return Recipients(a, c)
}

// SayEncrypted reminds the user of the keys, if there are any.
func SayEncrypted(a *command.Context, recipients []string) {
	if recipients != nil {
		a.Say("  It is encrypted for %s. Keep a copy of a private key elsewhere: without one, nobody can restore it.", human.Plural(len(recipients), "recipient"))
	}
}

// Encrypting returns write with encrypted output, or write itself if there are no recipients.
func Encrypting(write func(io.Writer) error, recipients []string) func(io.Writer) error {
	if recipients == nil {
		return write
	}
	return func(to io.Writer) error { return agefile.Write(to, recipients, write) }
}

// EncryptedPlace is the place of an encrypted archive.
type EncryptedPlace struct {
	repo.ArchivePlace
	Recipients []string
	Identity   age.Identity
}

func (p EncryptedPlace) Create(write func(io.Writer) error) error {
	return p.ArchivePlace.Create(Encrypting(write, p.Recipients))
}

func (p EncryptedPlace) Open() (io.ReadSeekCloser, error) {
	file, err := p.ArchivePlace.Open()
	if err != nil {
		return nil, err
	}
	return Decrypt(file, p.Identity)
}

// openBundleFile opens a bundle by a path of this process.
func openBundleFile(a *command.Context, path string) (repo.Source, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, fault.New(fault.FileAccess, "", "the bundle cannot be read: %w", err)
	}
	return readBundle(a, file)
}

// readBundle reads a bundle that may be encrypted. For the backup of a host, it returns a HostBackup.
func readBundle(a *command.Context, file io.ReadSeekCloser) (_ repo.Source, err error) {
	start := startOf(file)
	if agefile.IsEncrypted(start) {
		file, err = Decrypt(file, a.Decrypter())
		if err != nil {
			return nil, err
		}
		start = startOf(file)
	}
	if bytes.HasPrefix(start, []byte(backup.Magic)) {
		return HostBackup{io.MultiReader(bytes.NewReader(start), file), file}, nil
	}
	return repo.ReadBundle(file), nil
}

// startOf reads enough of a file to tell its format.
func startOf(file io.Reader) []byte {
	start, _ := io.ReadAll(io.LimitReader(file, int64(max(agefile.StartSize, len(backup.Magic))))) // reading the bundle reports the error
	return start
}

// decryptedFile is the plaintext of an age file.
type decryptedFile struct {
	file     io.ReadSeekCloser
	identity age.Identity
	fileKey  []byte // kept, so that the user's key is needed only once
	plain    *bufio.Reader
}

// Decrypt returns the plaintext of a bundle. It closes the file if it fails.
func Decrypt(file io.ReadSeekCloser, identity age.Identity) (io.ReadSeekCloser, error) {
	d := &decryptedFile{file: file, identity: identity}
	if _, err := d.Seek(0, io.SeekStart); err != nil {
		_ = file.Close() // it was only read
		return nil, err
	}
	return d, nil
}

// Unwrap implements age.Identity.
func (d *decryptedFile) Unwrap(stanzas []*age.Stanza) (_ []byte, err error) {
	if d.fileKey == nil {
		d.fileKey, err = d.identity.Unwrap(stanzas)
	}
	return d.fileKey, err
}

// Seek can only go back to the start.
func (d *decryptedFile) Seek(offset int64, whence int) (int64, error) {
	if offset != 0 || whence != io.SeekStart {
		return 0, errors.ErrUnsupported
	}
	if _, err := d.file.Seek(0, io.SeekStart); err != nil {
		return 0, fault.New(fault.FileAccess, "", "the bundle cannot be read: %w", err)
	}
	plain, err := agefile.Open(d.file, d)
	if err == nil {
		d.plain = bufio.NewReader(plain)
		_, err = d.plain.Peek(1) // otherwise damage at the start would read as "not a bundle"
	}
	return 0, decryptionError(err)
}

func (d *decryptedFile) Read(p []byte) (int, error) {
	n, err := d.plain.Read(p)
	if err == io.EOF {
		return n, err
	}
	return n, decryptionError(err)
}

func (d *decryptedFile) Close() error { return d.file.Close() }

func decryptionError(err error) error {
	switch {
	case agefile.IsWrongKey(err):
		return fault.New(fault.CannotDecrypt, "Name the key of a recipient: --decrypt-with KEY", "the bundle is encrypted for other keys than yours")
	case err == nil || fault.Of(err) != nil:
		return err
	}
	return fault.New(fault.Unreachable, "Copy the file again, or ask for a new one.", "the encrypted bundle is damaged or cut off: %v", err)
}
