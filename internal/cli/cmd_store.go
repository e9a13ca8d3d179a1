package cli

import (
	"cmp"
	"crypto"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"filippo.io/age"
	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/flags"
	"github.com/aergo-git/aergo-git/internal/cli/forward"
	"github.com/aergo-git/aergo-git/internal/cli/upkeepcmd"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/change"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/objectstore/bucket"
	"github.com/aergo-git/aergo-git/repo"
)

func (a *app) storeCommand() *ucli.Command {
	return &ucli.Command{
		Name: "store", Usage: "keep a ledger in a store: an S3 bucket or a shared folder", Category: "trust",
		Subcommands: []*ucli.Command{
			{Name: "check", Usage: "test whether a store handles concurrent writes safely", ArgsUsage: "ADDRESS", Action: a.storeCheck},
			{
				Name: "attach", Usage: "keep this ledger in a store from now on", ArgsUsage: "ADDRESS", Action: a.storeAttach,
				Flags: append([]ucli.Flag{&ucli.BoolFlag{Name: "behind", Usage: "acknowledge a write once it is on the local disk, and send it to the store afterwards"}}, flags.Encrypt()...),
			},
			a.upkeep().RecipientsCommand(),
			{Name: "standby", Usage: "allow another machine to take over if this one fails", ArgsUsage: "KEY", Action: a.inRepo(a.storeStandby)},
			{Name: "take", Usage: "take over the write lease: make this machine the ledger's writer", Action: a.storeTake, Flags: []ucli.Flag{flags.DecryptWith()}},
			{Name: "cache", Usage: "limit how much of the ledger is on this disk", ArgsUsage: "SIZE", Action: a.storeCache},
			{Name: "detach", Usage: "stop writing this ledger to its store", Action: a.storeDetach},
			{Name: "mend", Usage: "replace the contents of the store with this replica", Action: a.inRepo(a.storeMend)},
		},
	}
}

// storeAddress returns the address of a store as the ledger notes it: a folder becomes an absolute path.
func (a *app) storeAddress(given string) (string, error) {
	if strings.Contains(given, "://") {
		return given, nil
	}
	address, err := filepath.Abs(a.path(given))
	if err != nil {
		return "", fmt.Errorf("finding %s: %w", given, err)
	}
	return address, nil
}

// isStore tells whether a source of clone is a store, not a server or the folder of a ledger.
func (a *app) isStore(given string) bool {
	if strings.HasPrefix(given, "s3://") {
		return !upkeepcmd.IsBucketBundle(given)
	}
	info, err := os.Stat(filepath.Join(a.path(given), "base"))
	_, none := os.Stat(filepath.Join(a.path(given), ".aergo"))
	return err == nil && info.IsDir() && none != nil
}

// goodStore checks a store. It makes a folder that does not exist.
func (a *app) goodStore(address string) error {
	b, err := bucket.Open(address)
	if folder, ok := b.(bucket.Folder); ok && err == nil {
		err = os.MkdirAll(string(folder), 0o700)
	}
	if err == nil {
		err = bucket.Check(a.ctx, b)
	}
	return err
}

func (a *app) storeCheck(c *ucli.Context) error {
	address, err := a.storeAddress(c.Args().First())
	if err != nil {
		return err
	}
	if err := a.goodStore(address); err != nil {
		return err
	}
	a.Done("The store passed the test: of 20 concurrent writers of one object, exactly one succeeded. Reads, lists and deletion work. Ledgers are safe in %s.", address)
	return a.document(map[string]any{"address": address, "good": true})
}

func (a *app) storeAttach(c *ucli.Context) error {
	dir := a.repoDir()
	if forward.IsServed(dir) {
		return servedAlready()
	}
	behind := c.Bool("behind")
	recipients, err := a.upkeep().Recipients(c)
	if err != nil {
		return err
	}
	address, err := a.attach(dir, c.Args().First(), behind, recipients)
	if err != nil {
		return err
	}
	a.Done("The ledger is kept in %s, too.", address)
	a.upkeep().SayEncrypted(recipients)
	if behind {
		a.Say("  A write is acknowledged once it is on the local disk. If this machine is lost, writes not yet in the store are lost. To see the lag: aergo status")
	}
	a.Next("on another machine: aergo clone %s", human.ShellWord(address))
	return a.document(map[string]any{"address": address, "behind": behind})
}

func servedAlready() error {
	return fault.New(fault.LedgerLocked, "Stop aergo serve, run this command, and start aergo serve again.", "aergo serve has the ledger open, and this command needs exclusive access")
}

// attach checks a store and attaches it to the ledger in dir.
func (a *app) attach(dir, given string, behind bool, recipients []string) (address string, err error) {
	if address, err = a.storeAddress(given); err != nil {
		return "", err
	}
	key, err := a.key()
	if err != nil {
		return "", err
	}
	if err := a.goodStore(address); err != nil {
		return "", err
	}
	a.repo, err = repo.Attach(dir, repo.BucketConfig{Address: address, Behind: behind}, key, repo.Options{Bucket: bucket.Open, Recipients: recipients})
	return address, err
}

// cloneStore makes a copy of a ledger from its store.
func (a *app) cloneStore(c *ucli.Context) error {
	address, err := a.storeAddress(c.Args().First())
	if err != nil {
		return err
	}
	id, err := flags.Ledger(c)
	if err != nil {
		return err
	}
	key, err := a.reader()
	if err != nil {
		return err
	}
	given := cmp.Or(c.Args().Get(1), path.Base(filepath.ToSlash(address)))
	r, err := repo.Restore(a.path(given), repo.BucketConfig{Address: address}, id, repo.Options{Bucket: bucket.Open, Identities: []age.Identity{a.decrypter()}})
	if err != nil {
		return err
	}
	a.repo = r
	if key != nil {
		if err := a.recordKey(r.Dir()); err != nil {
			return err
		}
	}
	machine, err := repo.MachineKey(r.Dir())
	if err != nil {
		return err
	}
	a.Done("Ledger %s copied from %s into %s.  id %s", r.Ledger().ID().Short(), address, given, jsonview.ID(r.Ledger().ID()))
	if id.IsZero() {
		a.Say("  Ask somebody you trust for the id of the ledger, and compare it.")
	}
	a.Say("  This replica follows the machine that writes the ledger. To write here instead: aergo store take")
	if state, err := r.Ledger().DD().Head(); err != nil {
		return err
	} else if state.HasValidators() {
		a.Say("  %s", takeAdvice)
	} else if _, err := a.taker(r); err != nil {
		a.Say("  For that, this machine must be a standby. The owner must run this on the machine that writes the ledger now:")
		a.Say("  aergo store standby '%s'", keys.PublicLine(machine, ""))
	}
	return a.document(map[string]any{"ledger": jsonview.ID(r.Ledger().ID()), "dir": r.Dir(), "machine": keys.PublicLine(machine, "")})
}

// takeAdvice is for a ledger whose directory has validators.
const takeAdvice = "An admin or a validator of the directory can run aergo store take with their own key."

// taker returns the key that authorizes this machine to write: the user's key or the machine's key.
func (a *app) taker(r *repo.Repository) (key crypto.Signer, err error) {
	state, err := r.Ledger().DD().Head()
	if err != nil {
		return nil, err
	}
	may, err := state.Standbys()
	if err != nil {
		return nil, err
	}
	may = append(slices.Clone(may), state.Producer())
	if state.HasValidators() { // there is no producer, and no standby
		if may, err = state.Admins(); err != nil {
			return nil, err
		}
		may = append(may, state.Validators()...)
	}
	user, failed := a.key()
	if failed == nil {
		if as, err := r.Ledger().AccountFor(user); err == nil && slices.Contains(may, as) {
			return user, nil
		}
	}
	machine, err := repo.MachineKey(r.Dir())
	if err != nil {
		return nil, err
	}
	if slices.Contains(may, keys.Account(machine)) {
		return machine, nil
	}
	next := "Run this on the machine that writes the ledger now, or with the owner's key: aergo store standby '" + keys.PublicLine(machine, "") + "'"
	if state.HasValidators() {
		next = takeAdvice
	}
	return nil, fault.New(fault.PermissionDenied, next, "neither your key nor this machine may write the ledger to its store (its bucket in object storage)")
}

func (a *app) storeTake(c *ucli.Context) error {
	dir := a.repoDir()
	if forward.IsServed(dir) {
		return servedAlready()
	}
	r, err := repo.Open(dir, repo.Options{Bucket: bucket.Open, Identities: []age.Identity{a.decrypter()}})
	if err != nil {
		return err
	}
	a.repo = r
	at, err := r.Node(nil).BucketStatus()
	if err != nil {
		return err
	}
	if at == nil {
		return fault.New(fault.StoreInUse, "To keep the ledger in a store (a bucket in object storage): aergo store attach ADDRESS", "the ledger has no store: only this machine has it")
	}
	if fault.Is(at.Refused, fault.CannotDecrypt) {
		return at.Refused
	}
	key, err := a.taker(r)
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
		if err := a.takeOverBranch(r, b, key, as); err != nil {
			return err
		}
	}
	if err := a.addRecipients(r); err != nil {
		return err
	}
	lacks, err := r.Ledger().WantedFiles()
	if err != nil {
		return err
	}
	if len(lacks) > 0 {
		a.Say("  The contents of %s are not on this machine. To get them from another replica: aergo fetch --files SOURCE", human.Plural(len(lacks), "file"))
	}
	return a.document(map[string]any{"address": at.Address, "account": as})
}

func (a *app) storeCache(c *ucli.Context) error {
	dir := a.repoDir()
	bytes, ok := cacheSize(c.Args().First())
	if !ok {
		return fault.New(fault.InvalidArgument, "aergo store cache 50GB", "%q is not a size: write a number with MB, GB or TB, or all", c.Args().First())
	}
	if forward.IsServed(dir) {
		return servedAlready()
	}
	r, err := repo.SetCache(a.ctx, dir, bytes, repo.Options{Bucket: bucket.Open})
	if err != nil {
		return err
	}
	a.repo = r
	at, err := r.Node(nil).BucketStatus()
	if err != nil {
		return err
	}
	if bytes == 0 {
		a.Done("This disk keeps all blocks and states, as long as it has space.")
	} else {
		a.Done("This disk keeps about %s of blocks and states. The rest is read from %s.", c.Args().First(), at.Address)
	}
	return a.document(map[string]any{"cache": bytes, "cold": at.Cold})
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

func (a *app) storeDetach(c *ucli.Context) error {
	dir := a.repoDir()
	if forward.IsServed(dir) {
		return servedAlready()
	}
	away, err := repo.Detach(dir, repo.Options{Bucket: bucket.Open})
	if err != nil {
		return err
	}
	a.Done("This replica no longer writes to the store. The store keeps its data.")
	if away > 0 {
		a.Say("  The contents of %s are not on this machine. Clone the store to another folder, and then run here: aergo fetch --files FOLDER", human.Plural(away, "file"))
	}
	return a.document(map[string]any{"detached": true})
}

func (a *app) storeStandby(c *ucli.Context, r *repo.Repository) error {
	descriptor, machine, err := keys.Descriptor(c.Args().First())
	if err != nil {
		return err
	}
	state, err := r.Ledger().DD().Head()
	if err != nil {
		return err
	}
	if state.HasValidators() {
		return fault.New(fault.InvalidValue, takeAdvice, "validators make the directory, so it has no standbys")
	}
	list, err := change.Known(r.Ledger(), descriptor)
	if err != nil {
		return err
	}
	if done, err := a.changes(r, list); done || err != nil {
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
		if done, err := a.change(r, next); done || err != nil {
			return err
		}
	}
	branches, err := r.Ledger().Branches()
	if err != nil {
		return err
	}
	names := []string{}
	for _, b := range branches {
		done, err := a.addStandby(r, b, machine)
		if err != nil {
			return err
		}
		if done {
			names = append(names, b.Name)
		}
	}
	if err := a.addRecipients(r, c.Args().First()); err != nil {
		return err
	}
	a.Done("%s can take over the directory and %s.", a.Who(machine), strings.Join(names, ", "))
	a.Next("on the standby, if this machine fails: aergo store take")
	return a.document(map[string]any{"account": machine, "branches": names})
}

// addRecipients lets this machine and some keys decrypt the store, if that is encrypted.
func (a *app) addRecipients(r *repo.Repository, lines ...string) error {
	at, err := r.Node(nil).BucketStatus()
	if err != nil || at == nil || !at.Encrypted {
		return err
	}
	return r.Node(nil).ChangeRecipients(a.ctx, lines, nil)
}

func (a *app) storeMend(c *ucli.Context, r *repo.Repository) error {
	at, err := r.Node(nil).BucketStatus()
	if err != nil {
		return err
	}
	if at == nil {
		return fault.New(fault.StoreInUse, "To keep the ledger in a store (a bucket in object storage): aergo store attach ADDRESS", "the ledger has no store: only this machine has it")
	}
	if err := r.Node(nil).RepairStore(a.ctx); err != nil {
		return err
	}
	a.Done("%s now holds exactly the ledger of this replica; its earlier contents were replaced.", at.Address)
	return a.document(map[string]any{"address": at.Address})
}

// addStandby makes a machine a stand-by of a branch, if the same producer makes the directory. A branch with several
// producers needs none.
func (a *app) addStandby(r *repo.Repository, b ledger.Branch, machine objectstore.Account) (done bool, err error) {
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
	wait, err := a.change(r, next)
	return !wait, err
}
