package server

import (
	"slices"
	"strconv"
	"strings"

	"filippo.io/age"
	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/flags"
	"github.com/aergo-git/aergo-git/internal/cli/forward"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
	"github.com/aergo-git/aergo-git/internal/cli/shared/rights"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/change"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/objectstore/bucket"
	"github.com/aergo-git/aergo-git/repo"
)

func StoreCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "store", Usage: "keep a ledger in a store: an S3 bucket or a shared folder", Category: "trust",
		Subcommands: []*cmdline.Command{
			{
				Name: "check", Usage: "test whether a store handles concurrent writes safely", ArgsUsage: "ADDRESS", Action: a.Action(storeCheck),
				RunsLocally: cmdline.Always,
				Description: `Tests whether a store (an S3 bucket or shared folder) is safe for ledgers: 20 writers race to create
one object, and exactly one must succeed. Reads, ranges, lists and deletion are tested, too.

ADDRESS is s3://BUCKET/NAME for an S3-compatible service, or a folder. Settings come from the
standard AWS files and variables, such as AWS_PROFILE and AWS_ENDPOINT_URL. Credentials are never
stored in the ledger.`,
			},
			{
				Name: "attach", Usage: "keep this ledger in a store from now on", ArgsUsage: "ADDRESS", Action: a.Action(storeAttach),
				Flags:       append([]ucli.Flag{&ucli.BoolFlag{Name: "behind", Usage: "acknowledge a write once it is on the local disk, and send it to the store afterwards"}}, flags.Encrypt()...),
				RunsLocally: cmdline.Always,
				Description: `After you attach a store (an S3 bucket or shared folder), a write is acknowledged only when the
store has it. --behind uploads afterwards, which is faster, but losing this machine then loses the
last writes. aergo status shows the lag.

To move the ledger to another machine, run aergo clone there with the address of the ledger's store
(its bucket). Then run aergo store take, which makes that machine the only writer.

With --encrypt, the provider of the store sees only the sizes and times of writes. Your key and this
machine's key can decrypt the store; aergo store recipients changes that list.`,
			},
			storeRecipientsCommand(a),
			{
				Name: "standby", Usage: "allow another machine to take over if this one fails", ArgsUsage: "KEY", Action: a.InRepo(storeStandby),
				Description: `Lets another machine take over the ledger with its own key if this machine is lost. Run the command
on the machine that writes the ledger. KEY is the other machine's public key, which aergo clone
ADDRESS prints there.`,
			},
			{
				Name: "take", Usage: "take over the write lease: make this machine the ledger's writer", Action: a.Action(storeTake), Flags: []ucli.Flag{flags.DecryptWith(), rights.AbandonBlocksFlag()},
				RunsLocally: cmdline.Always,
				Description: `Makes this machine the only writer of the ledger's store (its bucket), for a failover or a move. The
previous writer's next write is refused, even if it is still running. No write that reached the
store is lost.`,
			},
			{
				Name: "cache", Usage: "limit how much of the ledger is on this disk", ArgsUsage: "SIZE", Action: a.Action(storeCache),
				RunsLocally: cmdline.Always,
				Description: `Limits the ledger's local disk use to SIZE, in MB, GB or TB; "all" downloads everything. Older
blocks and row snapshots are evicted from the disk, and read from the store (the ledger's bucket) on
demand. Eviction also happens when the disk is nearly full. Current rows always stay local.`,
			},
			{
				Name: "detach", Usage: "stop writing this ledger to its store", Action: a.Action(storeDetach),
				Flags:       []ucli.Flag{&ucli.BoolFlag{Name: "no-files", Usage: "do not download the contents of files that only the store has"}},
				RunsLocally: cmdline.Always,
				Description: `Downloads any data that is only in the store (the ledger's bucket), including the contents of files,
and stops writing there. The ledger stays in the store, and other machines can continue it.`,
			},
			{
				Name: "mend", Usage: "replace the contents of the store with this replica", Action: a.InRepo(storeMend),
				Description: `Repairs a damaged object (error AG0912) in the store, the S3 bucket or shared folder that holds the
ledger. Run it on the machine that writes the store. If that machine is lost, first run aergo store
take on another replica.`,
			},
		},
	}
}

func storeCheck(a *command.Context, c *ucli.Context) error {
	address, err := places.StoreAddress(a, c.Args().First())
	if err != nil {
		return err
	}
	if err := places.GoodStore(a, address); err != nil {
		return err
	}
	a.Done("The store passed the test: of 20 concurrent writers of one object, exactly one succeeded. Reads, lists and deletion work. Ledgers are safe in %s.", address)
	return a.Document(map[string]any{"address": address, "good": true})
}

func storeAttach(a *command.Context, c *ucli.Context) error {
	dir := a.RepoDir()
	if forward.IsServed(dir) {
		return servedAlready()
	}
	behind := c.Bool("behind")
	recipients, err := places.Recipients(a, c)
	if err != nil {
		return err
	}
	address, err := places.Attach(a, dir, c.Args().First(), behind, recipients)
	if err != nil {
		return err
	}
	if err := places.CheckCopyHasFiles(a, "The store"); err != nil {
		return err
	}
	a.Done("The ledger is kept in %s, too.", address)
	places.SayEncrypted(a, recipients)
	if behind {
		a.SayNote("  A write is acknowledged once it is on the local disk. If this machine is lost, writes not yet in the store are lost. To see the lag: aergo status")
	}
	a.Next("on another machine: aergo clone %s", human.ShellWord(address))
	return a.Document(map[string]any{"address": address, "behind": behind})
}

func servedAlready() error {
	return fault.New(fault.LedgerLocked, "Stop aergo serve, run this command, and start aergo serve again.", "aergo serve has the ledger open, and this command needs exclusive access")
}

func storeTake(a *command.Context, c *ucli.Context) error {
	dir := a.RepoDir()
	if forward.IsServed(dir) {
		return servedAlready()
	}
	r, err := repo.Open(dir, repo.Options{Bucket: bucket.Open, Identities: []age.Identity{a.Decrypter()}})
	if err != nil {
		return err
	}
	a.Repo = r
	at, err := r.Node(nil).BucketStatus()
	if err != nil {
		return err
	}
	if at == nil {
		return repo.ErrNoStore
	}
	if fault.Is(at.Refused, fault.CannotDecrypt) {
		return at.Refused
	}
	key, err := places.Taker(a, r)
	if err != nil {
		return err
	}
	if err := r.Node(key).TakeStore(); err != nil {
		return err
	}
	a.Done("This machine writes the ledger in %s now. Writes from other machines are refused.", at.Address)
	as, err := r.Ledger().AccountFor(key)
	if err != nil {
		return err
	}
	branches, err := r.Ledger().Branches()
	if err != nil {
		return err
	}
	for _, b := range branches { // the previous machine made their blocks with its own key
		if b.Protection == nil || !slices.Contains(b.Protection.Standbys, as) {
			continue
		}
		if err := rights.TakeOverBranch(a, r, b, key, as); err != nil {
			return err
		}
	}
	if err := addRecipients(a, r); err != nil {
		return err
	}
	lacks, err := r.Ledger().WantedFiles()
	if err != nil {
		return err
	}
	if len(lacks) > 0 {
		a.SayNote("  The contents of %s are not on this machine. To get them from another replica: aergo fetch --files SOURCE", human.Plural(len(lacks), "file"))
	}
	return a.Document(map[string]any{"address": at.Address, "account": as})
}

func storeCache(a *command.Context, c *ucli.Context) error {
	dir := a.RepoDir()
	bytes, ok := cacheSize(c.Args().First())
	if !ok {
		return fault.New(fault.InvalidArgument, "aergo store cache 50GB", "%q is not a size: write a number with MB, GB or TB, or all", c.Args().First())
	}
	if forward.IsServed(dir) {
		return servedAlready()
	}
	r, err := repo.SetCache(a.Ctx, dir, bytes, repo.Options{Bucket: bucket.Open})
	if err != nil {
		return err
	}
	a.Repo = r
	at, err := r.Node(nil).BucketStatus()
	if err != nil {
		return err
	}
	if bytes == 0 {
		a.Done("This disk keeps all blocks and states, as long as it has space.")
	} else {
		a.Done("This disk keeps about %s of blocks and states. The rest is read from %s.", c.Args().First(), at.Address)
	}
	return a.Document(map[string]any{"cache": bytes, "cold": at.Cold})
}

// cacheSize reads the argument of aergo store cache. It returns zero for all.
func cacheSize(text string) (bytes int64, ok bool) {
	for unit, shift := range map[string]int{"MB": 20, "GB": 30, "TB": 40} {
		if number, ok := strings.CutSuffix(strings.ToUpper(text), unit); ok {
			n, err := strconv.ParseUint(strings.TrimSpace(number), 10, 22)
			return int64(n) << shift, err == nil && n > 0
		}
	}
	return 0, text == "all"
}

func storeDetach(a *command.Context, c *ucli.Context) error {
	dir := a.RepoDir()
	if forward.IsServed(dir) {
		return servedAlready()
	}
	if err := repo.Detach(dir, !c.Bool("no-files"), repo.Options{Bucket: bucket.Open}); err != nil {
		return err
	}
	a.Done("This replica no longer writes to the store. The store keeps its data.")
	return a.Document(map[string]any{"detached": true})
}

func storeStandby(a *command.Context, c *ucli.Context, r *repo.Repository) error {
	descriptor, machine, err := keys.Descriptor(c.Args().First())
	if err != nil {
		return err
	}
	state, err := r.Ledger().DD().Head()
	if err != nil {
		return err
	}
	if state.HasValidators() {
		return fault.New(fault.InvalidValue, places.TakeAdvice, "validators make the directory, so it has no standbys")
	}
	list, err := change.Known(r.Ledger(), descriptor)
	if err != nil {
		return err
	}
	if done, err := rights.Changes(a, r, list); done || err != nil {
		return err
	}
	standbys, err := state.Standbys()
	if err != nil {
		return err
	}
	if !slices.Contains(standbys, machine) {
		next, err := change.DirectoryProducer(r.Ledger(), state.Producer(), append(slices.Clone(standbys), machine), "")
		if err != nil {
			return err
		}
		if done, err := rights.Change(a, r, next); done || err != nil {
			return err
		}
	}
	branches, err := r.Ledger().Branches()
	if err != nil {
		return err
	}
	names := []string{}
	for _, b := range branches {
		done, err := addStandby(a, r, b, machine)
		if err != nil {
			return err
		}
		if done {
			names = append(names, b.Name)
		}
	}
	if err := addRecipients(a, r, c.Args().First()); err != nil {
		return err
	}
	a.Done("%s can take over the directory and %s.", a.Who(machine), strings.Join(names, ", "))
	a.Next("on the standby, if this machine fails: aergo store take")
	return a.Document(map[string]any{"account": machine, "branches": names})
}

// addRecipients lets this machine and some keys decrypt the store, if that is encrypted.
func addRecipients(a *command.Context, r *repo.Repository, lines ...string) error {
	at, err := r.Node(nil).BucketStatus()
	if err != nil || at == nil || !at.Encrypted {
		return err
	}
	return r.Node(nil).ChangeRecipients(a.Ctx, lines, nil)
}

func storeMend(a *command.Context, c *ucli.Context, r *repo.Repository) error {
	at, err := r.Node(nil).BucketStatus()
	if err != nil {
		return err
	}
	if at == nil {
		return repo.ErrNoStore
	}
	if err := r.Node(nil).RepairStore(a.Ctx); err != nil {
		return err
	}
	a.Done("%s now holds exactly the ledger of this replica; its earlier contents were replaced.", at.Address)
	return a.Document(map[string]any{"address": at.Address})
}

// addStandby makes a machine a stand-by of a branch, if the same producer makes the directory. A branch with several
// producers needs none.
func addStandby(a *command.Context, r *repo.Repository, b ledger.Branch, machine objectstore.Account) (done bool, err error) {
	state, err := r.Ledger().DD().Head()
	if err != nil || b.Scratch {
		return false, err
	}
	p := ledger.Protection{}
	if b.Protection != nil {
		p = *b.Protection
	}
	if len(p.Council) > 0 || p.Producer != "" && p.Producer != state.Producer() {
		return false, nil
	}
	if slices.Contains(p.Standbys, machine) {
		return true, nil
	}
	p.Producer, p.Policy, p.Standbys = "", "", append(slices.Clone(p.Standbys), machine)
	next, err := change.Protection(r.Ledger(), b.Name, p)
	if err != nil {
		return false, err
	}
	wait, err := rights.Change(a, r, next)
	return !wait, err
}
