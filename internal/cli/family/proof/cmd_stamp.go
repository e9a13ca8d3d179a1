package proof

import (
	"cmp"
	"encoding/json"
	"net/url"
	"slices"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/flags"
	"github.com/aergo-git/aergo-git/internal/cli/forward"
	"github.com/aergo-git/aergo-git/internal/cli/shared/hosts"
	"github.com/aergo-git/aergo-git/internal/cli/shared/sending"
	"github.com/aergo-git/aergo-git/internal/cli/shared/serving"
	"github.com/aergo-git/aergo-git/internal/server/auth/token"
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

func StampCommand(a *command.Context) *cmdline.Command {
	branch := &ucli.StringFlag{Name: "branch", Aliases: []string{"b"}, Usage: "use branch `B`, not the current one"}
	where := []ucli.Flag{
		&ucli.StringFlag{Name: "tsa", Usage: "ask the RFC 3161 time-stamp authority at `URL`"},
		flags.TSARoots(),
		&ucli.StringFlag{Name: "witness", Usage: "record the head in the witness ledger at `ADDRESS`"},
		branch,
	}
	return &cmdline.Command{
		Name: "stamp", Usage: "let an outside witness confirm that the history exists", Category: "trust",
		Subcommands: []*cmdline.Command{
			{
				Name: "now", Usage: "stamp the head of a branch", Flags: where, Action: a.Action(stampNow),
				Rights: func(c *ucli.Context) forward.Rights {
					isFolder := c.String("witness") != "" && !strings.Contains(c.String("witness"), "://")
					return forward.Rights{LogsIn: isFolder, OtherLedgers: isFolder}
				},
				Description: `The witness is an authority (--tsa and --tsa-roots) or another ledger (--witness): a folder, or the
address that aergo stamp accept prints there. It sees only ids and a block number. The stamp is
verified, and stored in the contract stamps on the branch.`,
			},
			{
				Name: "schedule", Usage: "add a hook that stamps new heads", ArgsUsage: "CRON", Action: a.InRepo(scheduleStamps),
				Flags: append(where, &ucli.StringFlag{Name: "name", Value: "stamp", Usage: "name the hook `N`"}),
				Description: `CRON is a schedule such as "0 * * * *". A running server then stamps the head if more than stamps has
happened. aergo on lists and removes the hook, and aergo status shows failures.`,
			},
			{Name: "list", Usage: "list and verify the stamps", Flags: flags.StampTrust(), Action: a.InRepo(listStamps)},
			{
				Name: "keep", Usage: "save the newest stamp, to verify later copies of the ledger against it", Action: a.InRepo(keepStamp),
				Flags: append(flags.StampTrust(), branch, &ucli.StringFlag{Name: "output", Aliases: []string{"o"}, Usage: "write the stamp to `FILE`"}),
			},
			{Name: "accept", Usage: "become a witness of another ledger, and make a token for it", ArgsUsage: "LEDGER NAME", Action: a.InRepo(acceptStamps)},
		},
	}
}

// stampRemote reads the flags that name a witness.
func stampRemote(a *command.Context, c *ucli.Context) (at witness.Remote, err error) {
	if tsa := c.String("tsa") != ""; tsa == (c.String("witness") != "") || tsa != c.IsSet("tsa-roots") {
		return at, fault.New(fault.InvalidArgument, "aergo help stamp "+c.Command.Name, "name one witness: either --tsa URL with --tsa-roots FILE, or --witness ADDRESS")
	}
	at.URL = c.String("tsa") + c.String("witness")
	_, at.Roots, err = flags.Roots(c, a.ReadText)
	return at, err
}

func stampNow(a *command.Context, c *ucli.Context) error {
	at, err := stampRemote(a, c)
	if err != nil {
		return err
	}
	r, err := sending.OpenCurrent(a)
	if err != nil {
		return err
	}
	if at.Roots == "" && !strings.Contains(at.URL, "://") {
		return stampInFolder(a, c, r, at.URL)
	}
	w, err := at.Open(nil)
	if err != nil {
		return err
	}
	return makeStamp(a, c, r, w)
}

func stampInFolder(a *command.Context, c *ucli.Context, r *repo.Repository, given string) error {
	key, err1 := a.Key()
	dir, err2 := repo.Find(a.AbsolutePath(given))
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
	return cmp.Or(makeStamp(a, c, r, witness.Local(other, key)), other.Close())
}

func makeStamp(a *command.Context, c *ucli.Context, r *repo.Repository, w witness.Witness) error {
	key, err := a.Key()
	if err != nil {
		return err
	}
	on, err := prepareBranch(a, c, r)
	if err != nil {
		return err
	}
	taken, err := witness.Take(a.Ctx, r, key, on, w)
	if err != nil {
		return err
	}
	var stored repo.Result
	if taken.New {
		call, err := witness.Store(on, taken.Stamp)
		if err != nil {
			return err
		}
		if stored, err = runQuietly(a, r, call); err != nil {
			return err
		}
	}
	a.Done("%s.", stampSentence(r.Ledger(), taken.Finding))
	waiting := taken.New && stored.Block.IsZero()
	if !taken.New {
		a.Say("  Nothing but stamps has happened since, so no new one was made.")
	} else if waiting {
		a.Next("aergo push, because the stamp is only in this replica")
	}
	return a.Document(struct {
		witness.Taken
		Waiting bool `json:"waiting,omitempty"`
	}{taken, waiting})
}

// prepareBranch gives the branch of the command its contract for stamps, and returns its name.
func prepareBranch(a *command.Context, c *ucli.Context, r *repo.Repository) (string, error) {
	b, err := witness.Branch(r.Ledger(), c.String("branch"))
	if err != nil {
		return "", err
	}
	return b.Name, deployForStamps(a, r, witness.Stamps(b.Name))
}

// deployForStamps returns when the ledger has a contract. A deploy that only waits here may still lose to that of a colleague.
func deployForStamps(a *command.Context, r *repo.Repository, d repo.Deploy) error {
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
		res, err = runQuietly(a, r, d)
	}
	if err == nil && res.Block.IsZero() {
		err = fault.New(fault.NotProducer, "aergo push, and then run this command again.", "the contract %s must be in a block first, and its deploy waits here for the producer of %s", d.Contract, d.Branch)
	}
	return err
}

func scheduleStamps(a *command.Context, c *ucli.Context, r *repo.Repository) error {
	at, err1 := stampRemote(a, c)
	w, err2 := at.Open(nil)
	stored, err3 := json.Marshal(at)
	if err := cmp.Or(err1, err2, err3); err != nil {
		return err
	}
	if _, err := hook.ParseSchedule(c.Args().First()); err != nil {
		return fault.New(fault.InvalidArgument, `For each full hour, write "0 * * * *".`, "%w", err)
	}
	on, err := prepareBranch(a, c, r)
	if err != nil {
		return err
	}
	h := hook.Hook{Name: c.String("name"), On: c.Args().First(), Branch: on, Program: []string{"A stamp by " + w.Name}, Witness: stored}
	return serving.AddHook(a, r, h, []string{witness.StoreAction})
}

func keepStamp(a *command.Context, c *ucli.Context, r *repo.Repository) error {
	trust, err1 := flags.Trust(c, a.ReadText)
	key, err2 := a.Reader()
	if err := cmp.Or(err1, err2); err != nil {
		return err
	}
	file, kept, err := witness.Keep(a.Ctx, r, key, c.String("branch"), trust)
	if err != nil {
		return err
	}
	out, done, err := a.WriteBinary(file, "aergo stamp keep -o FILE", "a stamp", "the stamp")
	if done || err != nil {
		return err
	}
	a.Done("%s written. %s.", out, stampSentence(r.Ledger(), kept))
	a.Next("in a later copy of the ledger: aergo verify --stamp %s", human.ShellWord(out))
	return a.Document(kept)
}

func acceptStamps(a *command.Context, c *ucli.Context, r *repo.Repository) error {
	l, name := r.Ledger(), c.Args().Get(1)
	of, err := objectstore.ParseHash(c.Args().First())
	if err != nil {
		return fault.New(fault.InvalidArgument, "In the other ledger: aergo status --json", "%q is not the id of a ledger, which has 64 digits", c.Args().First())
	} else if of == l.ID() {
		return witness.ErrOwnWitness
	}
	key, err := a.Key()
	if err != nil {
		return err
	}
	me, err1 := l.AccountFor(key)
	address, err2 := cloneAddress(a)
	at, err3 := url.Parse(cmp.Or(address, "https://HOST/PATH#"+l.ID().String()))
	if err := cmp.Or(err1, err2, err3, witness.MayWitness(l, me)); err != nil {
		return err
	}
	if err := deployForStamps(a, r, witness.Records()); err != nil {
		return err
	}
	reporter, secret, err := addToken(a, name, stamp.WitnessBranch, witness.RecordAction)
	if err != nil || secret == "" {
		return err
	}
	admitted, err := runQuietly(a, r, witness.Admit(of, reporter))
	if err != nil {
		return err
	}
	at.User = url.UserPassword(name, secret)
	a.Done("Token %s can record the heads of ledger %s, and read %s. Its secret is shown only now.", name, of.Short(), stamp.WitnessBranch)
	a.Say("  In that ledger: aergo stamp now --witness %s", at)
	if admitted.Block.IsZero() {
		a.Next("aergo push")
	} else if address == "" {
		a.Next("aergo serve, which prints what follows the @")
	}
	return a.Document(map[string]any{"name": name, "account": reporter, "secret": secret, "address": at.String()})
}

// runQuietly runs a call or a deploy, or lets it wait for its producer.
func runQuietly(a *command.Context, r *repo.Repository, what repo.RequestBody) (res repo.Result, err error) {
	key, err := a.Key()
	if err != nil {
		return res, err
	}
	r = sending.Sending(a, r)
	switch what := what.(type) {
	case repo.Call:
		res, err = r.Call(a.Ctx, key, what)
	case repo.Deploy:
		res, err = r.Deploy(a.Ctx, key, what.Branch, what.Contract, what.Source)
	}
	return res, err
}

// addToken makes a token for one action, or gives such a token a new secret.
func addToken(a *command.Context, name, branch, action string) (account objectstore.Account, secret string, err error) {
	err = serving.WithTokens(a, func(a *command.Context, _ *ucli.Context, r *repo.Repository, store token.Store) error {
		t, err := token.Make(store, name)
		if err != nil {
			return err
		}
		if (t.Hash != nil || len(t.Calls) > 0) && !slices.Equal(t.Calls, []string{action}) {
			return fault.New(fault.AlreadyExists, "Choose another name.", "there is a token %s already", name)
		}
		if done, err := serving.AdmitToken(a, r, t, branch, true); done || err != nil {
			return err
		}
		if _, err := token.Allow(store, name, []string{action}); err != nil {
			return err
		}
		account = t.Account()
		if secret, err = token.Issue(store, name); err == nil {
			_, err = serving.PublishTokens(a, r, store)
		}
		return err
	})(a.Flags)
	return account, secret, err
}

// cloneAddress returns the address from which others clone this ledger, or "" if that is unknown.
func cloneAddress(a *command.Context) (string, error) {
	switch {
	case hosts.Direct(a):
		return hosts.HostedOrigin(a)
	case a.Forwarded != nil:
		return a.Forwarded.CloneAddress, nil
	}
	return "", nil
}
