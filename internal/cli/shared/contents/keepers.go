package contents

import (
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/peers/keepers"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// PeerLine returns the cells that show a peer.
func PeerLine(a *command.Context, p dd.Peer) []string {
	kind := "peer"
	if p.Mirror {
		kind = "mirror"
	}
	where := "outgoing connections only"
	if len(p.Addresses) > 0 {
		where = strings.Join(p.Addresses, " ")
	}
	return []string{human.Clean(p.Name), kind, a.Who(p.Account), human.Clean(where), "by " + a.Who(p.By), a.Date(time.UnixMilli(p.Since))}
}

// PeerNetwork returns the peers of the directory, as the user's key reaches them. The caller closes it.
func PeerNetwork(a *command.Context, r *repo.Repository) (*keepers.Network, error) {
	key, err := a.Reader()
	if err != nil {
		return nil, err
	}
	return keepers.NewNetwork(r, key)
}

// FetchFromKeepers gets the spread files that a fetch has not brought, and counts them in did.
func FetchFromKeepers(a *command.Context, r *repo.Repository, did *repo.Fetched) error {
	names, err := ledger.FilesElsewhere(r.Ledger(), r.Files().Lacks)
	if err != nil || len(names) == 0 {
		return err
	}
	n, err := PeerNetwork(a, r)
	if err != nil {
		return err
	}
	defer n.Close()
	lacking, err := n.Fetch(a.Ctx, names)
	if err != nil {
		return err
	}
	wanted, err := r.Ledger().WantedFiles()
	if err != nil {
		return err
	}
	did.Files += len(names) - len(lacking)
	did.NoFiles = max(len(lacking), len(wanted))
	return nil
}

// fetchSpreadFile gets a file from the peers, and reports whether it has. Their failures are no error, because the origin may have it.
func fetchSpreadFile(a *command.Context, r *repo.Repository, name objectstore.Hash) (bool, error) {
	isSpread, err := ledger.SpreadsFiles(r.Ledger())
	if err != nil || !isSpread {
		return false, err
	}
	n, err := PeerNetwork(a, r)
	if err != nil {
		return false, err
	}
	defer n.Close()
	lacking, err := n.Fetch(a.Ctx, []objectstore.Hash{name})
	return err == nil && len(lacking) == 0, err
}
