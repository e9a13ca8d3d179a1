package clients

import (
	"bytes"
	"encoding/pem"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/keys"
)

// keyFiles has ssh-keygen and openssl fill a folder. It returns the account of each file, or the end of its refusal.
func keyFiles(t *testing.T, dir string) map[string]string {
	tier.Needs(t, "ssh-keygen")
	tier.Needs(t, "openssl")
	for _, kind := range []string{"ed25519", "rsa", "ecdsa"} {
		run(t, dir, "ssh-keygen", "-q", "-t", kind, "-N", "", "-f", kind)
	}
	run(t, dir, "ssh-keygen", "-q", "-t", "ed25519", "-N", "a passphrase", "-f", "locked")
	run(t, dir, "ssh-keygen", "-q", "-t", "rsa", "-m", "PEM", "-N", "", "-f", "pkcs1")
	for _, kind := range []string{"ed25519", "x25519", "rsa"} {
		run(t, dir, "openssl", "genpkey", "-algorithm", kind, "-out", kind+".pem")
	}
	run(t, dir, "openssl", "genpkey", "-algorithm", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-out", "ec.pem")
	run(t, dir, "openssl", "pkey", "-in", "ed25519.pem", "-aes256", "-passout", "pass:secret", "-out", "locked.pem")
	run(t, dir, "openssl", "pkey", "-in", "ed25519.pem", "-pubout", "-out", "public.pem")

	text, err := os.ReadFile(filepath.Join(dir, "ed25519"))
	check(t, err)
	block, _ := pem.Decode(text)
	const seedAt = 161
	flipped := slices.Clone(block.Bytes)
	flipped[seedAt] ^= 1
	for name, data := range map[string][]byte{
		"flipped":  flipped,
		"short":    block.Bytes[:seedAt+40],
		"hardware": bytes.ReplaceAll(block.Bytes, []byte("ssh-ed25519"), []byte("sk-ssh-ed25")),
	} {
		check(t, os.WriteFile(filepath.Join(dir, name), pem.EncodeToMemory(&pem.Block{Type: block.Type, Bytes: data}), 0o600))
	}
	check(t, os.WriteFile(filepath.Join(dir, "empty"), nil, 0o600))

	want := map[string]string{
		"rsa": "an RSA key", "rsa.pem": "an RSA key", "pkcs1": "an RSA key", "ecdsa": "an ECDSA key", "ec.pem": "an ECDSA key",
		"x25519.pem": "another algorithm", "hardware": "a hardware key", "locked": "a passphrase", "locked.pem": "a passphrase",
		"ed25519.pub": "a public key", "rsa.pub": "a public key", "public.pem": "a public key",
		"flipped": "damaged", "short": "damaged", "empty": "no key file",
	}
	for _, name := range []string{"ed25519", "ed25519.pem"} {
		key, err := keys.Load(filepath.Join(dir, name), nil)
		check(t, err)
		want[name] = string(keys.Account(key))
	}
	return want
}

func TestOnlyAnEd25519PrivateKeyIsLoaded(t *testing.T) {
	dir := t.TempDir()
	var files, endings []string
	for name, ending := range keyFiles(t, dir) {
		files, endings = append(files, filepath.Join(dir, name)), append(endings, ending)
	}

	for program := range languages {
		t.Run(program, func(t *testing.T) {
			lines := strings.Split(play(t, program, "keyfile", files...), "\n")
			for i, file := range files {
				if !strings.HasSuffix(lines[i], endings[i]) {
					t.Errorf("%s: got %q, want %q", filepath.Base(file), lines[i], endings[i])
				}
			}
		})
	}
}
