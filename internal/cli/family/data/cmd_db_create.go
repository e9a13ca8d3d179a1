package data

import (
	"cmp"
	"errors"
	"io/fs"
	"net/url"
	"os"
	"path"
	"path/filepath"
	"slices"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/tracking"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/hosts"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
	"github.com/aergo-git/aergo-git/internal/cli/shared/rights"
	"github.com/aergo-git/aergo-git/internal/client"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sync"
)

type createdJSON struct {
	Ledger string `json:"ledger"`
	Dir    string `json:"dir"`
	Clone  string `json:"clone"` // the address for aergo clone
	API    string `json:"api"`
	SQL    string `json:"sql,omitempty"` // for psql, if the host has a port for it
}

// dbCreate makes a ledger and stores it on a host of many, or makes nothing.
func dbCreate(a *command.Context, c *ucli.Context) error {
	name := c.Args().First()
	place, err := hosts.LocateOnHost(a, c.String("on"))
	if !c.IsSet("on") && err != nil || filepath.Base(name) != name {
		return fault.New(fault.InvalidArgument, "aergo db create shop --on https://HOST:7070/OWNER", "db create needs a name for the ledger, and --on with the address of your folder on a host")
	}
	known, failed := places.KnownHosts(a).Get(place.Host)
	if err := cmp.Or(err, failed, a.Close()); err != nil {
		return err
	}
	if !c.IsSet("on") {
		place.Name = ""
	}
	place.Owner, place.Name, place.Ledger = cmp.Or(place.Owner, known.Home), path.Join(place.Name, name), objectstore.Hash{}
	at := place.Address()
	key, err := a.Key()
	if err != nil {
		return err
	}
	dir, err := filepath.Abs(a.Path(name))
	if err != nil {
		return err
	}
	if err := os.Mkdir(dir, 0o755); errors.Is(err, fs.ErrExist) {
		return fault.New(fault.OutputExists, "aergo -C "+human.ShellWord(name)+" push "+at.String(), "there is a folder %s already. If it has the ledger, push it", name)
	} else if err != nil {
		return fault.New(fault.FileAccess, "", "the folder of the ledger cannot be made: %w", err)
	}
	if a.Repo, err = repo.Init(dir, key, repo.Options{Threshold: 1}); err == nil {
		err = a.RecordKey(dir)
	}
	if err == nil && known.Home != "" {
		_, err = rights.PublishAt(a, a.Repo, place)
	} else if err == nil {
		to := &sync.Client{Address: at, Key: key}
		var did repo.Pushed
		did, err = a.Repo.Push(a.Ctx, key, to, nil, repo.FetchOptions{Remote: tracking.SourceOf(at.String())})
		to.Close()
		if err = errors.Join(err, did.Err()); err != nil {
			err = places.Unlisted(a, a.Repo, key, at.String(), err)
		}
	}
	if err != nil {
		return errors.Join(err, a.Close(), os.RemoveAll(dir))
	}
	if err := client.SetRemotes(a.Repo, []tracking.Remote{{Name: tracking.Origin, Address: at.String()}}); err != nil {
		return err
	}
	at.Ledger = a.Repo.Ledger().ID()
	j := createdJSON{Ledger: jsonview.ID(at.Ledger), Dir: dir, Clone: at.String()}
	if u, err := url.Parse(at.URL); err == nil {
		u.Path = "/api/v1" + u.Path
		j.API = u.String()
	}
	psql := "aergo serve --sql localhost:5432, in the folder " + name
	if j.SQL, err = newPassword(a, at, key); err == nil {
		psql = j.SQL + "  (read-only; the password is shown only now)"
	} else if !fault.Is(err, fault.PasswordNotAccepted) {
		a.LeftUndone("The ledger has no password for psql yet: %s. To try again: aergo db password", err)
	}
	a.Done("Ledger %s was created on the host, with a replica in the folder %[1]s.", name)
	a.Say("  aergo clone %s\n  API   %s\n  psql  %s", j.Clone, j.API, psql)
	joined, err := places.KnownHosts(a).Read()
	if err != nil {
		return err
	}
	if known.Home == "" && slices.ContainsFunc(joined, func(h hosting.Known) bool { return h.Home != "" }) { // it may be another address of that host
		a.Note("Your key makes its blocks, because you have not joined %s under that address. To hand that job to the host: aergo publish", place.Host.URL)
	}
	a.Next("cd %s && aergo deploy FILE.sql && aergo push", human.ShellWord(name))
	return a.Document(j)
}
