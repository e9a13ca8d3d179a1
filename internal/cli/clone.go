package cli

import (
	"cmp"
	"crypto"
	"errors"
	"fmt"
	"math"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/atomicfile"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/health"
	"github.com/aergo-git/aergo-git/internal/cli/keyring"
	"github.com/aergo-git/aergo-git/internal/server/daemon"
	"github.com/aergo-git/aergo-git/internal/server/human"
	"github.com/aergo-git/aergo-git/internal/server/jsonview"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sync"
)

// quickExecute is how many transactions a clone executes again, which takes about ten seconds.
const quickExecute = 50_000

func fetchFlags() []ucli.Flag {
	return []ucli.Flag{
		&ucli.StringSliceFlag{Name: "branch", Aliases: []string{"b"}, Usage: "only branch `B`, or all under eu/*"},
		&ucli.StringFlag{Name: "verify", Usage: "how to verify: headers, `state` or full"},
		&ucli.IntFlag{Name: "depth", Usage: "only the transactions of the newest `N` blocks"},
		&ucli.BoolFlag{Name: "state-only", Usage: "only the rows as they are now, without the transactions before"},
		&ucli.StringFlag{Name: "contract", Usage: "only the rows of contract `NAME` as they are now"},
		&ucli.BoolFlag{Name: "no-files", Usage: "leave out the bytes of files, now and later; aergo get then gets single files"},
	}
}

func (a *app) cloneCommand() *ucli.Command {
	return &ucli.Command{
		Name: "clone", Usage: "copy a ledger from another machine, a folder or a file", ArgsUsage: "SOURCE [DIR]", Category: "start",
		Flags: append(fetchFlags(), &ucli.StringFlag{Name: "ledger", Usage: "the ledger must have the id `ID`"}), Action: a.clone,
	}
}

func (a *app) fetchCommand() *ucli.Command {
	return &ucli.Command{
		Name: "fetch", Usage: "take what is new in another copy of the ledger", ArgsUsage: "[SOURCE]", Category: "work",
		Flags: append(fetchFlags(), &ucli.BoolFlag{Name: "unshallow", Usage: "also the transactions that --depth left out"},
			&ucli.BoolFlag{Name: "files", Usage: "also the files that --no-files left out"}), Action: a.fetch,
	}
}

func fetchOptions(c *ucli.Context, execute int) (o repo.FetchOptions, err error) {
	switch how := c.String("verify"); how {
	case "":
		o.Execute = execute
	case "full":
		o.Execute = math.MaxInt
	case "state":
	case "headers":
		o.Headers = true
	default:
		return o, fault.New(fault.InvalidFlagValue, "--verify full", "--verify is headers, state or full, not %q", how)
	}
	o.Branches, o.Contract, o.Unshallow, o.Depth = c.StringSlice("branch"), c.String("contract"), c.Bool("unshallow"), c.Int("depth")
	if o.Depth < 0 || o.Depth == 0 && c.IsSet("depth") {
		return o, fault.New(fault.InvalidFlagValue, "--depth 10", "--depth must be 1 or more")
	}
	if o.NoFiles, o.AllFiles = c.Bool("no-files"), c.Bool("files"); o.NoFiles && o.AllFiles {
		return o, fault.New(fault.InvalidArgument, "aergo help fetch", "--files and --no-files cannot be used together")
	}
	ways := 0
	for _, is := range []bool{o.Depth > 0, c.Bool("state-only"), o.Contract != "", o.Headers, o.Unshallow} {
		if is {
			ways++
		}
	}
	if ways > 1 {
		return o, fault.New(fault.InvalidArgument, "aergo help clone", "give only one of --depth, --state-only, --contract, --verify headers and --unshallow")
	}
	if c.Bool("state-only") || o.Contract != "" {
		o.Depth = repo.StateOnly
	}
	return o, nil
}

// noFetchFlags refuses the flags of fetchFlags where they would have no effect.
func noFetchFlags(c *ucli.Context, why string) error {
	for _, f := range fetchFlags() {
		if name := f.Names()[0]; c.IsSet(name) {
			return fault.New(fault.InvalidArgument, "Run the command without --"+name+".", "--%s has no effect here: %s", name, why)
		}
	}
	return nil
}

// source opens the source of a copy. It also returns the address to store: an absolute path, or the
// address of a server.
func (a *app) source(given string, key crypto.Signer) (from repo.Source, address string, ledger objectstore.Hash, err error) {
	given = strings.TrimPrefix(given, "file://")
	if strings.Contains(given, "://") {
		at, err := sync.ParseAddress(given)
		return &sync.Client{Address: at, Key: key}, at.String(), at.Ledger, err
	}
	if address, err = filepath.Abs(a.absolutePath(given)); err != nil {
		return nil, "", ledger, fmt.Errorf("finding %s: %w", given, err)
	}
	if info, e := a.disk.Stat(a.path(given)); e == nil && !info.IsDir() { // a file of the command line
		var path string
		var done func()
		if path, done, err = a.disk.Borrow(a.path(given)); err == nil {
			defer done()
			from, err = repo.OpenBundle(path)
		}
	} else if info, e := os.Stat(address); e == nil && !info.IsDir() { // a file that is stored as a remote
		from, err = repo.OpenBundle(address)
	} else {
		from, err = a.folder(address, key)
	}
	return from, address, ledger, err
}

// reader returns the key for reading a ledger, or nil if the user has no key. Only public ledgers can be read without a key.
func (a *app) reader() (crypto.Signer, error) {
	key, err := a.key()
	if fault.Is(err, fault.NoSuchKey) && a.cmd.String("key") == "" {
		return nil, nil
	}
	return key, err
}

func (a *app) clone(c *ucli.Context) error {
	if a.isStore(c.Args().First()) {
		if err := noFetchFlags(c, "a clone of a store is always complete"); err != nil {
			return err
		}
		return a.cloneStore(c)
	}
	o, err := fetchOptions(c, quickExecute)
	if err != nil {
		return err
	}
	key, err := a.reader()
	if err != nil {
		return err
	}
	id, err := givenLedger(c)
	if err != nil {
		return err
	}
	source, given, remember := c.Args().First(), c.Args().Get(1), func() error { return nil }
	if a.isName(source) {
		var at sync.Address
		if at, remember, err = a.named(source, id); err != nil {
			return err
		}
		source, given = at.String(), cmp.Or(given, path.Base(source))
	}
	from, address, ledger, err := a.source(source, key)
	if err != nil {
		return a.stranger(key, dd.Reader, err)
	}
	defer from.Close()
	if !id.IsZero() {
		if !ledger.IsZero() && ledger != id {
			return fault.New(fault.VerificationFailed, "Compare the ledger id with one that you got in another way.", "this is the address of ledger %s, not %s", ledger, id)
		}
		ledger = id
	}
	if given == "" {
		at, _, _ := strings.Cut(address, "#")
		if given = strings.TrimSuffix(path.Base(filepath.ToSlash(at)), ".bundle"); a.disk.Same(a.path(given), at) || given == "." || given == "/" {
			return fault.New(fault.InvalidArgument, "aergo clone SOURCE DIR", "the clone needs a folder of its own")
		}
	}
	if is, err := serves(a.path(given)); err != nil {
		return err
	} else if is {
		return fault.New(fault.AlreadyExists, "To take what is new there: aergo -C "+human.ShellWord(given)+" fetch", "there is a ledger in %s already", given)
	}
	bar := a.Progress("blocks", -1)
	o.Progress = func(_ string, done, total int) { bar.Set(done, total) }
	var filesEnd func()
	o.FileProgress, filesEnd = a.filesComing()
	defer filesEnd()
	r, did, err := repo.Clone(a.ctx, a.path(given), ledger, from, o, repo.Options{})
	bar.End()
	if err != nil {
		return a.stranger(key, dd.Reader, err)
	}
	a.repo = r
	if err := errors.Join(a.setRemotes([]daemon.Remote{{Name: defaultRemote, Address: address}}), remember()); err != nil {
		return err
	}
	if key != nil {
		if err := a.recordKey(r.Dir()); err != nil {
			return err
		}
	}
	a.sayFetched(did)
	if a.failRefused(did) {
		a.Note("The clone in %s is incomplete. To try the missing branches again: aergo -C %s fetch", given, human.ShellWord(given))
	}
	if a.JSON || did.Err() != nil {
		return a.document(jsonview.FetchedOf(r.Ledger().ID(), did))
	}
	executed := human.Plural(did.Transactions, "transaction")
	if did.Executed > 0 {
		executed += fmt.Sprintf(", %d of them re-executed", did.Executed)
	}
	a.Done("Ledger %s cloned into %s: %s, %s.  id %s", r.Ledger().ID().Short(), given, human.Plural(did.Blocks, "block"), executed, jsonview.ID(r.Ledger().ID()))
	if err := a.sayShallow(); err != nil {
		return err
	}
	if ledger.IsZero() {
		a.Say("  Ask somebody you trust for the id of the ledger, and compare it.")
	}
	a.Next("cd %s && aergo status", human.ShellWord(given))
	return nil
}

// sayShallow says what a shallow copy lacks.
func (a *app) sayShallow() error {
	s, err := a.repo.Ledger().Shallow()
	if err == nil && s != nil {
		a.Say("  %s: aergo fetch --unshallow", shallowText(s))
	}
	return err
}

// shallowText says what a shallow copy lacks. The caller appends the command that gets the rest.
func shallowText(s *ledger.Shallow) string {
	text := fmt.Sprintf("Of block #%d and all before it, only the headers are here", s.Newest)
	switch {
	case s.Contract != "":
		text += fmt.Sprintf(", and of the rows only those of contract %s", human.Clean(s.Contract))
	case s.NoState:
		text += ", and no rows"
	}
	return text + ". To get the rest"
}

// stranger adds to an access error the command with which the owner grants the role.
func (a *app) stranger(key crypto.Signer, role dd.Role, err error) error {
	if !fault.Is(err, fault.PermissionDenied) {
		return err
	}
	if key == nil && keyring.Choices(a.keyring) != "" {
		return fault.New(fault.PermissionDenied, "To read a private ledger, name one of your keys: "+keyring.Choices(a.keyring), "%w", err)
	}
	if key == nil {
		return fault.New(fault.PermissionDenied, "To read a private ledger you need a key: aergo key new default. Then run this command again.", "%w", err)
	}
	return fault.New(fault.PermissionDenied, "If the ledger exists, send this command to its owner, who can let you in:\naergo grant "+string(role)+" --to "+string(keys.Account(key))+" --branch main\n"+
		"To list you under a name, the owner also runs: aergo identity add NAME "+human.ShellWord(strings.TrimSpace(keys.PublicLine(key, ""))), "%w", err)
}

// recordKey stores the name of the key that the repository uses.
func (a *app) recordKey(dir string) error {
	name := a.chosenKey()
	path, err := a.keyFiles().File(name)
	if err != nil {
		return err
	}
	if folder, err := a.keyFiles().Folder(); !strings.HasPrefix(name, keyring.AgentPrefix) && (err != nil || path != filepath.Join(folder, name)) { // the key is a file outside of the key folder
		if name, err = filepath.Abs(path); err != nil {
			return fmt.Errorf("finding the key %s: %w", name, err)
		}
	}
	if err := atomicfile.Replace(recordedKey(dir), []byte(name+"\n"), 0o644); err != nil {
		return fmt.Errorf("recording the key's name: %w", err)
	}
	return nil
}

func (a *app) fetch(c *ucli.Context) error {
	did, err := a.fetched(c)
	if err != nil {
		return err
	}
	if err := a.document(jsonview.FetchedOf(a.repo.Ledger().ID(), did)); err != nil || a.status != 0 {
		return err
	}
	if c.Bool("files") && did.NoFiles > 0 {
		return fault.New(fault.FileIncomplete, "Fetch them from another copy: aergo fetch --files SOURCE", "the source did not send the bytes of %s", human.Plural(did.NoFiles, "file"))
	}
	switch {
	case c.Bool("unshallow"):
		if s, err := a.repo.Ledger().Shallow(); err != nil {
			return err
		} else if s != nil && !c.IsSet("branch") {
			return fault.New(branch.ShallowCode, "Fetch from a whole copy: aergo fetch --unshallow SOURCE", "this copy is still shallow: the source did not send the transactions of block #%d", s.Newest)
		} else if s != nil {
			a.Done("%s arrived.", human.Plural(did.Blocks, "block"))
			return a.sayShallow()
		}
		a.Done("This copy is complete now: %s arrived.", human.Plural(did.Blocks, "block"))
	case did.Blocks+did.Shallow == 0:
		a.sayNoBlocks(did)
	}
	return nil
}

// fetched fetches and prints the branches that moved. If one could not move, it sets the exit
// status.
func (a *app) fetched(c *ucli.Context) (did repo.Fetched, err error) {
	r, err := a.open()
	if err != nil {
		return did, err
	}
	o, err := fetchOptions(c, 0)
	if err != nil {
		return did, err
	}
	key, err := a.reader()
	if err != nil {
		return did, err
	}
	given, err := a.remoteOr(c.Args().First())
	if err != nil {
		return did, err
	}
	from, _, _, err := a.source(given, key)
	if err != nil {
		return did, err
	}
	defer from.Close()
	bar := a.Progress("blocks", -1)
	o.Progress = func(_ string, done, total int) { bar.Set(done, total) }
	var filesEnd func()
	o.FileProgress, filesEnd = a.filesComing()
	defer filesEnd()
	did, err = r.Fetch(a.ctx, from, o)
	for n := 0; n < 3 && errors.As(err, new(*objectstore.ConflictError)); n++ { // aergo follow has stored the same blocks
		did, err = r.Fetch(a.ctx, from, o)
	}
	bar.End()
	a.sayFetched(did)
	a.failRefused(did)
	if err == nil && did.Blocks > 0 && !a.JSON && !a.sends() {
		err = a.sayRan(r)
	}
	return did, err
}

// failRefused sets the exit status if a branch could not move, and reports whether that is so. sayFetched prints the reasons.
func (a *app) failRefused(did repo.Fetched) bool {
	err := did.Err()
	if err != nil {
		a.status = exitStatus(err)
	}
	return err != nil
}

// sayRan prints the results of the user's waiting requests that have run, and deletes these requests.
func (a *app) sayRan(r *repo.Repository) error {
	kept, err := request.Kept(r.Ledger())
	if len(kept) == 0 || err != nil {
		return err
	}
	own := a.account()
	for _, st := range kept {
		if !st.Ran() || st.Account != own || st.Request.Kind == request.Approval {
			continue
		}
		answers := []repo.Answer{{Waiting: true}}
		if err := r.Node(nil).Carried(a.ctx, []request.Request{st.Request}, answers); err != nil {
			return err
		}
		a.answer(answers[0], false)
		if err := r.Drop(st.ID); err != nil {
			return err
		}
	}
	return nil
}

func (a *app) pullCommand() *ucli.Command {
	return &ucli.Command{
		Name: "pull", Usage: "fetch, and merge what is new into your own branch", ArgsUsage: "[SOURCE]", Category: "work",
		Flags: fetchFlags(), Action: a.pull,
	}
}

func (a *app) pull(c *ucli.Context) error {
	if r, err := a.open(); err != nil {
		return err
	} else if len(r.Ledger().Origins()) > 0 {
		if err := noFetchFlags(c, "a private branch is always copied from the head of its origin"); err != nil {
			return err
		}
		return a.pullOrigin(c)
	}
	did, err := a.fetched(c)
	if err != nil {
		return err
	}
	l := a.repo.Ledger()
	if a.status != 0 {
		return a.document(jsonview.FetchedOf(l.ID(), did))
	}
	here, err := l.Branch("")
	if err != nil {
		return err
	}
	up, err := upstream(l, here)
	if err != nil {
		return err
	}
	if up.ID != here.ID && here.Creator == a.account() {
		return a.mergeFrom(a.repo, string(up.Name), repo.MergeOptions{Into: here.Name})
	}
	if did.Blocks+did.Shallow == 0 {
		a.sayNoBlocks(did)
	}
	return a.document(jsonview.FetchedOf(l.ID(), did))
}

// upstream is the branch on which a branch began: main itself for main.
func upstream(l *ledger.Ledger, b ledger.Branch) (branch.Record, error) {
	from, err := l.History().Read(b.From)
	if err != nil {
		return branch.Record{}, err
	}
	return l.BranchByID(from.Branch)
}

// behindText says how many blocks the upstream of b has gained since the last merge into b; "" if none.
func (a *app) behindText(r *repo.Repository, b ledger.Branch) (string, error) {
	l := r.Ledger()
	up, err := upstream(l, b)
	if err != nil || up.ID == b.ID {
		return "", nil //nolint:nilerr // it began in another ledger, or the branch is deleted
	}
	there, err := l.Branch(string(up.Name))
	if err != nil {
		return "", nil //nolint:nilerr // deleted
	}
	bases, err := l.History().MergeBases(there.Head, b.Head)
	if err != nil || len(bases) == 0 || bases[0] == there.Head {
		return "", err
	}
	base, err := l.History().Read(bases[0])
	if err != nil {
		return "", err
	}
	return fmt.Sprintf("%s has %s more: aergo merge %s", up.Name, human.Plural(int(there.Number-uint64(base.Number)), "block"), up.Name), nil
}

// sayNoBlocks prints the result of a fetch that brought no blocks. sayFetched has already printed the requests.
func (a *app) sayNoBlocks(did repo.Fetched) {
	switch {
	case did.Directory.Block != did.Directory.Before:
		a.Done("No new blocks. The directory has changed: aergo dd log")
	case slices.ContainsFunc(did.Branches, func(b repo.FetchedBranch) bool { return b.Head != b.Before }): // a head moved to a known block
	case did.Requests+did.Files == 0 && did.Stale == nil:
		a.Done("Nothing new.")
	}
}

// sayFetched prints the branches that moved, and those that could not.
func (a *app) sayFetched(did repo.Fetched) {
	var lines [][]string
	for _, b := range did.Branches {
		switch {
		case b.Refused != nil:
		case b.New:
			lines = append(lines, []string{"  " + human.Clean(b.Name), "new", b.Head.Short(), human.Plural(b.Blocks, "block")})
		case b.Head != b.Before && b.Blocks+did.Shallow == 0:
			lines = append(lines, []string{"  " + human.Clean(b.Name), b.Before.Short(), b.Head.Short(), "moved to a block that was here already"})
		case b.Head != b.Before:
			lines = append(lines, []string{"  " + human.Clean(b.Name), b.Before.Short(), b.Head.Short(), human.Plural(b.Blocks, "block")})
		}
	}
	a.Columns(lines)
	a.notExecuted(did.Report)
	if f := fault.Shown(did.Stale); f != nil { // also with --quiet and --json, as in warnOfStore
		if what := human.WithoutPasswords(did.Stale.Error()); a.JSON {
			a.writeJSON(a.Err, map[string]any{"problems": []health.Problem{{Task: "fetching", Code: f.ID, What: what, Next: f.Next}}})
		} else {
			fmt.Fprintf(a.Err, "! %s\n  %s\n", human.Clean(what), f.Next)
		}
	}
	if did.Files > 0 {
		a.Say("  %s", human.Plural(did.Files, "file"))
	}
	if did.NoFiles > 0 {
		a.Say("  The bytes of %s are not in this copy. To get them: aergo fetch --files", human.Plural(did.NoFiles, "file"))
	}
	for _, b := range did.Branches {
		if b.Left != nil {
			a.sayLeft(b)
		}
	}
	if did.Requests > 0 {
		a.Say("  %s for you to run: aergo submit", human.Plural(did.Requests, "request"))
	}
	for _, b := range did.Branches {
		if b.Refused == nil || a.JSON {
			continue
		}
		code, next := "", ""
		if f := fault.Shown(b.Refused); f != nil {
			code, next = f.ID+" ", f.Next
		}
		fmt.Fprintf(a.Err, "✗ %sbranch %s did not move: %s\n", code, human.Clean(b.Name), human.CleanLines(b.Refused.Error())) // also with --quiet
		if next != "" {
			a.Note("  %s", human.CleanLines(next))
		}
	}
}
