package daemon

import (
	"crypto"
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/aergo-git/aergo-git/internal/base/metadir"
	"github.com/aergo-git/aergo-git/internal/server/auth/sso"
	"github.com/aergo-git/aergo-git/repo"
)

// openSSO sets up the company login that .aergo/login.toml configures. It returns nil without that file. A server that does not
// listen on the network accepts no logins, but still checks the earlier ones.
func (s *server) openSSO(r *repo.Repository, producer crypto.Signer) (*sso.Provider, error) {
	path := metadir.Path(s.dir, "login.toml")
	if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	o := sso.Options{Dir: metadir.Path(s.dir, ""), Repository: r, Producer: producer, Log: s.Log}
	if s.web != nil {
		o.URL = s.url()
	}
	if err := readConfig(path, "docs/how-to/share-rights.md has an example.", &o.Config); err != nil {
		return nil, err
	}
	if o.Secret != "" && !filepath.IsAbs(o.Secret) {
		o.Secret = metadir.Path(s.dir, o.Secret)
	}
	var err error
	if o.Registrar, err = repo.RegistrarKey(s.dir); err != nil {
		return nil, err
	}
	return sso.Open(o)
}
