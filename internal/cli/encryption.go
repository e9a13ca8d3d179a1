package cli

import (
	"bufio"
	"errors"
	"io"
	"os"
	"strings"

	"filippo.io/age"
	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/agefile"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/keyring"
	"github.com/aergo-git/aergo-git/internal/server/host/backup"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/repo"
)

// recipients reads the flags of flags.Encrypt. It returns nil if they ask for no encryption.
func (a *app) recipients(c *ucli.Context) ([]string, error) {
	if c.IsSet("recipient") || !c.Bool("encrypt") {
		return keyring.Recipients(a.keyring, c.StringSlice("recipient"))
	}
	own, err := a.keyring.OwnRecipient(a.ledgerKeyName())
	if err != nil {
		return nil, err
	}
	return keyring.Recipients(a.keyring, []string{own})
}

// bundleRecipients is Recipients for the bundle at a place. If the store is encrypted, it warns of a plain bundle, and refuses one inside the store.
func (a *app) bundleRecipients(c *ucli.Context, r *repo.Repository, place string) ([]string, error) {
	store, err := r.Node(nil).BucketStatus()
	if err != nil {
		return nil, err
	}
	if store != nil && store.Encrypted && !c.IsSet("encrypt") && !c.IsSet("recipient") {
		if a.isInsideLedger(place, store.Address) {
			return nil, fault.New(fault.InvalidArgument, "Encrypt the bundle, or name another place.", "%s would be a plain bundle inside the encrypted store, because --encrypt is missing", place)
		}
		a.Note("The store of this ledger is encrypted, but a bundle is encrypted only with --encrypt.")
	}
	return a.recipients(c)
}

// sayEncrypted reminds the user of the keys, if there are any.
func (a *app) sayEncrypted(recipients []string) {
	if recipients != nil {
		a.Say("  It is encrypted for %s. Keep a copy of a private key elsewhere: without one, nobody can restore it.", human.Plural(len(recipients), "recipient"))
	}
}

// encrypting returns write with encrypted output, or write itself if there are no recipients.
func encrypting(write func(io.Writer) error, recipients []string) func(io.Writer) error {
	if recipients == nil {
		return write
	}
	return func(to io.Writer) error { return agefile.Write(to, recipients, write) }
}

// encryptedPlace is the place of an encrypted archive.
type encryptedPlace struct {
	repo.ArchivePlace
	recipients []string
	identity   age.Identity
}

func (p encryptedPlace) Create(write func(io.Writer) error) error {
	return p.ArchivePlace.Create(encrypting(write, p.recipients))
}

func (p encryptedPlace) Open() (io.ReadSeekCloser, error) {
	file, err := p.ArchivePlace.Open()
	if err != nil {
		return nil, err
	}
	return decrypt(file, p.identity)
}

// openBundleFile opens a bundle by a path of this process.
func (a *app) openBundleFile(path string) (repo.Source, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, fault.New(fault.FileAccess, "", "the bundle cannot be read: %w", err)
	}
	return a.readBundle(file)
}

// readBundle reads a bundle that may be encrypted. For the backup of a host, it returns a hostBackup.
func (a *app) readBundle(file io.ReadSeekCloser) (_ repo.Source, err error) {
	start := startOf(file)
	if strings.HasPrefix(start, agefile.Magic) {
		file, err = decrypt(file, a.decrypter())
		if err != nil {
			return nil, err
		}
		start = startOf(file)
	}
	if strings.HasPrefix(start, backup.Magic) {
		return hostBackup{io.MultiReader(strings.NewReader(start), file), file}, nil
	}
	return repo.ReadBundle(file), nil
}

// startOf reads enough of a file to tell its format.
func startOf(file io.Reader) string {
	start, _ := io.ReadAll(io.LimitReader(file, int64(max(len(agefile.Magic), len(backup.Magic))))) // reading the bundle reports the error
	return string(start)
}

// decryptedFile is the plaintext of an age file.
type decryptedFile struct {
	file     io.ReadSeekCloser
	identity age.Identity
	fileKey  []byte // kept, so that the user's key is needed only once
	plain    *bufio.Reader
}

// decrypt returns the plaintext of a bundle. It closes the file if it fails.
func decrypt(file io.ReadSeekCloser, identity age.Identity) (io.ReadSeekCloser, error) {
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
	plain, err := age.Decrypt(d.file, d)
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
