package stampcmd

import (
	"cmp"
	"encoding/json"
	"net/url"
	"slices"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/flags"
	"github.com/aergo-git/aergo-git/internal/cli/forward"
	"github.com/aergo-git/aergo-git/internal/server/builtin"
	"github.com/aergo-git/aergo-git/internal/server/hook"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/peers/witness"
	"github.com/aergo-git/aergo-git/ledger/stamp"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/objectstore/bucket"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

// Command returns aergo stamp.
func (e Env) Command() *ucli.Command {
	branch := &ucli.StringFlag{Name: "branch", Aliases: []string{"b"}, Usage: "use branch `B`, not the current one"}
	where := []ucli.Flag{
		&ucli.StringFlag{Name: "tsa", Usage: "ask the RFC 3161 time-stamp authority at `URL`"},
		flags.TSARoots(),
		&ucli.StringFlag{Name: "witness", Usage: "record the head in the witness ledger at `ADDRESS`"},
		branch,
	}
	return &ucli.Command{
		Name: "stamp", Usage: "let an outside witness confirm that the history exists", Category: "trust",
		Subcommands: []*ucli.Command{
			{Name: "now", Usage: "stamp the head of a branch", Flags: where, Action: e.now},
			{
				Name: "schedule", Usage: "add a hook that stamps new heads", ArgsUsage: "CRON", Action: e.InRepo(e.schedule),
				Flags: append(where, &ucli.StringFlag{Name: "name", Value: "stamp", Usage: "name the hook `N`"}),
			},
			{Name: "list", Usage: "list and verify the stamps", Flags: flags.StampTrust(), Action: e.InRepo(e.list)},
			{
				Name: "keep", Usage: "save the newest stamp, to verify later copies of the ledger against it", Action: e.InRepo(e.keep),
				Flags: append(flags.StampTrust(), branch, &ucli.StringFlag{Name: "output", Aliases: []string{"o"}, Usage: "write the stamp to `FILE`"}),
			},
			{Name: "accept", Usage: "become a witness of another ledger, and make a token for it", ArgsUsage: "LEDGER NAME", Action: e.InRepo(e.accept)},
		},
	}
}

// remote reads the flags that name a witness.
func (e Env) remote(c *ucli.Context) (at witness.Remote, err error) {
	if tsa := c.String("tsa") != ""; tsa == (c.String("witness") != "") || tsa != c.IsSet("tsa-roots") {
		return at, fault.New(fault.InvalidArgument, "aergo help stamp "+c.Command.Name, "name one witness: either --tsa URL with --tsa-roots FILE, or --witness ADDRESS")
	}
	at.URL = c.String("tsa") + c.String("witness")
	_, at.Roots, err = flags.Roots(c, e.ReadText)
	return at, err
}

func (e Env) now(c *ucli.Context) error {
	at, err := e.remote(c)
	if err != nil {
		return err
	}
	r, err := e.Current()
	if err != nil {
		return err
	}
	if at.Roots == "" && !strings.Contains(at.URL, "://") {
		return e.stampInFolder(c, r, at.URL)
	}
	w, err := at.Open(nil)
	if err != nil {
		return err
	}
	return e.stamp(c, r, w)
}

func (e Env) stampInFolder(c *ucli.Context, r *repo.Repository, given string) error {
	key, err1 := e.Key()
	dir, err2 := repo.Find(e.Absolute(given))
	switch err := cmp.Or(err1, err2); {
	case err != nil:
		return err
	case dir == r.Dir():
		return witness.ErrOwnWitness
	case forward.IsServed(dir):
		return fault.New(fault.InvalidArgument, "To get one, run there: aergo stamp accept LEDGER NAME", "a server has %s open, so --witness needs its address", given)
	}
	other, err := repo.Open(dir, repo.Options{Bucket: bucket.Open})
	if err != nil {
		return err
	}
	return cmp.Or(e.stamp(c, r, witness.Local(other, key)), other.Close())
}

func (e Env) stamp(c *ucli.Context, r *repo.Repository, w witness.Witness) error {
	key, err := e.Key()
	if err != nil {
		return err
	}
	on, err := e.prepareBranch(c, r)
	if err != nil {
		return err
	}
	taken, err := witness.Take(e.Ctx, r, key, on, w)
	if err != nil {
		return err
	}
	var stored repo.Result
	if taken.New {
		call, err := witness.Store(on, taken.Stamp)
		if err != nil {
			return err
		}
		if stored, err = e.Run(r, call); err != nil {
			return err
		}
	}
	e.Done("%s.", sentence(r.Ledger(), taken.Finding))
	waiting := taken.New && stored.Block.IsZero()
	if !taken.New {
		e.Say("  Nothing but stamps has happened since, so no new one was made.")
	} else if waiting {
		e.Next("aergo push, because the stamp is only in this replica")
	}
	return e.Document(struct {
		witness.Taken
		Waiting bool `json:"waiting,omitempty"`
	}{taken, waiting})
}

// prepareBranch gives the branch of the command its contract for stamps, and returns its name.
func (e Env) prepareBranch(c *ucli.Context, r *repo.Repository) (string, error) {
	b, err := witness.Branch(r.Ledger(), c.String("branch"))
	if err != nil {
		return "", err
	}
	return b.Name, e.deploy(r, witness.Stamps(b.Name))
}

// deploy returns when the ledger has a contract. A deploy that only waits here may still lose to that of a colleague.
func (e Env) deploy(r *repo.Repository, d repo.Deploy) error {
	deployed, err := witness.Deployed(r.Ledger(), d)
	if deployed || err != nil {
		return err
	}
	waiting, err := request.Kept(r.Ledger())
	var res repo.Result
	deploysIt := func(st request.Status) bool {
		return st.Ready && st.Branch == d.Branch && builtin.Same(st.Source(), d.Source)
	}
	if err == nil && !slices.ContainsFunc(waiting, deploysIt) {
		res, err = e.Run(r, d)
	}
	if err == nil && res.Block.IsZero() {
		err = fault.New(fault.NotProducer, "aergo push, and then run this command again.", "the contract %s must be in a block first, and its deploy waits here for the producer of %s", d.Contract, d.Branch)
	}
	return err
}

func (e Env) schedule(c *ucli.Context, r *repo.Repository) error {
	at, err1 := e.remote(c)
	w, err2 := at.Open(nil)
	stored, err3 := json.Marshal(at)
	if err := cmp.Or(err1, err2, err3); err != nil {
		return err
	}
	if _, err := hook.ParseSchedule(c.Args().First()); err != nil {
		return fault.New(fault.InvalidArgument, `For each full hour, write "0 * * * *".`, "%w", err)
	}
	on, err := e.prepareBranch(c, r)
	if err != nil {
		return err
	}
	h := hook.Hook{Name: c.String("name"), On: c.Args().First(), Branch: on, Program: []string{"A stamp by " + w.Name}, Witness: stored}
	return e.AddHook(r, h, []string{witness.StoreAction})
}

func (e Env) keep(c *ucli.Context, r *repo.Repository) error {
	trust, err1 := flags.Trust(c, e.ReadText)
	key, err2 := e.Reader()
	if err := cmp.Or(err1, err2); err != nil {
		return err
	}
	file, kept, err := witness.Keep(e.Ctx, r, key, c.String("branch"), trust)
	if err != nil {
		return err
	}
	out, done, err := e.WriteBinary(file, "aergo stamp keep -o FILE", "a stamp", "the stamp")
	if done || err != nil {
		return err
	}
	e.Done("%s written. %s.", out, sentence(r.Ledger(), kept))
	e.Next("in a later copy of the ledger: aergo verify --stamp %s", human.ShellWord(out))
	return e.Document(kept)
}

func (e Env) accept(c *ucli.Context, r *repo.Repository) error {
	l, name := r.Ledger(), c.Args().Get(1)
	of, err := objectstore.ParseHash(c.Args().First())
	if err != nil {
		return fault.New(fault.InvalidArgument, "In the other ledger: aergo status --json", "%q is not the id of a ledger, which has 64 digits", c.Args().First())
	} else if of == l.ID() {
		return witness.ErrOwnWitness
	}
	key, err := e.Key()
	if err != nil {
		return err
	}
	me, err1 := l.AccountFor(key)
	address, err2 := e.Address()
	at, err3 := url.Parse(cmp.Or(address, "https://HOST/PATH#"+l.ID().String()))
	if err := cmp.Or(err1, err2, err3, witness.MayWitness(l, me)); err != nil {
		return err
	}
	if err := e.deploy(r, witness.Records()); err != nil {
		return err
	}
	reporter, secret, err := e.AddToken(name, stamp.WitnessBranch, witness.RecordAction)
	if err != nil || secret == "" {
		return err
	}
	admitted, err := e.Run(r, witness.Admit(of, reporter))
	if err != nil {
		return err
	}
	at.User = url.UserPassword(name, secret)
	e.Done("Token %s can record the heads of ledger %s, and read %s. Its secret is shown only now.", name, of.Short(), stamp.WitnessBranch)
	e.Say("  In that ledger: aergo stamp now --witness %s", at)
	if admitted.Block.IsZero() {
		e.Next("aergo push")
	} else if address == "" {
		e.Next("aergo serve, which prints what follows the @")
	}
	return e.Document(map[string]any{"name": name, "account": reporter, "secret": secret, "address": at.String()})
}
