package cli

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/atomicfile"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/metadir"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/cli/contractcmd"
	"github.com/aergo-git/aergo-git/internal/cli/flags"
	"github.com/aergo-git/aergo-git/internal/cli/forward"
	"github.com/aergo-git/aergo-git/internal/cli/proofcmd"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/tool/bridge"
	"github.com/aergo-git/aergo-git/ledger/proof"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/objectstore/bucket"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
	"github.com/aergo-git/aergo-git/sync"
)

// The ledger knows whom a link trusts. Where the other ledger is, only this machine knows: .aergo/links/NAME has the file
// address and, for a server, a copy of the linked branch.

// linkAdvice has the next step after a refusal by a link.
var linkAdvice = map[string]string{
	fault.NoLink:                "The owner of this ledger can add a link: aergo link add NAME SOURCE",
	fault.LinkFrozen:            "The owner of this ledger decides whether to trust the other ledger again: aergo link add NAME SOURCE",
	fault.LinkBlockNotPublished: "If the other ledger has new producers, the owner of this one must agree: aergo link add NAME SOURCE",
	fault.LinkVersionChanged:    "The owner of this ledger must review the new version of the contract, and accept it: aergo link add NAME SOURCE",
	fault.LinkDailyLimit:        "Try again tomorrow. aergo link shows the limit.",
}

func (a *app) linkCommand() *ucli.Command {
	return &ucli.Command{
		Name: "link", Usage: "accept proven rows from other ledgers", ArgsUsage: "[list]", Category: "trust", Action: a.inRepo(a.linkList),
		Subcommands: []*ucli.Command{
			{Name: "list", Usage: "list the links, and whom they trust", Action: a.inRepo(a.linkList)},
			{
				Name: "add", Usage: "add a link, or accept changes of the linked ledger", ArgsUsage: "NAME SOURCE", Action: a.inRepo(a.linkAdd),
				Flags: []ucli.Flag{
					&ucli.StringFlag{Name: "branch", Aliases: []string{"b"}, Usage: "accept rows from branch `B` of the other ledger (default: main)"},
					&ucli.StringSliceFlag{Name: "contract", Usage: "accept only the tables of contract `NAME`; may be repeated"},
					&ucli.StringSliceFlag{Name: "limit", Usage: "for `TABLE[.COLUMN]=N`, accept at most N rows a day, or a daily sum of N in the column; may be repeated"},
					&ucli.StringFlag{Name: "ledger", Usage: "the ledger must have the id `ID`"},
				},
			},
			{Name: "relay", Usage: "advance pending coin transfers between linked ledgers", ArgsUsage: "[PROOF…]", Action: a.inRepo(a.linkRelay)},
		},
	}
}

func (a *app) linkList(_ *ucli.Context, r *repo.Repository) error {
	here := bridge.Side{Repository: r}
	links, err := here.Links(a.ctx)
	if err != nil {
		return err
	}
	for _, l := range links {
		coins, err := here.Coins(l)
		if err != nil {
			return err
		}
		a.Say("%s  ledger %s", l.Name, l.Ledger)
		signers := slicesx.Map(l.Signers, func(s string) objectstore.Account { return objectstore.Account(human.Clean(s)) })
		lines := append([][]string{{"  trusts", a.signersText(signers, int(l.Quorum))}}, pinLines(l.Pins, coins)...)
		if l.Frozen != "" {
			lines = append(lines, []string{"  frozen", human.Clean(l.Frozen)})
		}
		a.Columns(lines)
	}
	if len(links) == 0 {
		a.Say("This branch has no link to another ledger.")
		a.Next("aergo link add NAME SOURCE")
	}
	return a.document(append([]bridge.Link{}, links...))
}

func (a *app) signersText(signers []objectstore.Account, needed int) string {
	all := strings.Join(slicesx.Map(signers, a.WhoFull), ", ")
	if needed == 0 {
		return all + ", who is the only producer, and could prove rows that no call wrote"
	}
	return fmt.Sprintf("any %d of %s", needed, all)
}

// pinLines describes pins. The amounts of the contracts in coins are shown in whole coins.
func pinLines(pins []sqlcontract.Pin, coins []string) [][]string {
	return slicesx.Map(pins, func(p sqlcontract.Pin) []string {
		text := fmt.Sprintf("%s.%s, as written by version %d (code %.7s)", p.Contract, p.Table, p.Version, p.Code)
		switch {
		case p.ADay == nil:
		case p.Counts == "amount" && slices.Contains(coins, p.Contract):
			text += "; at most " + coinsText(*p.ADay) + " coins a day"
		default:
			text += fmt.Sprintf("; at most %d %s a day", *p.ADay, cmp.Or(p.Counts, "rows"))
		}
		return []string{"  accepts", human.Clean(text)}
	})
}

func (a *app) linkAdd(c *ucli.Context, r *repo.Repository) error {
	name := c.Args().First()
	if !contractcmd.ValidName.MatchString(name) {
		return fault.New(fault.InvalidArgument, "aergo link add home SOURCE", "%q cannot be the name of a link: use lower-case letters, digits and _, and begin with a letter", name)
	}
	links, err := bridge.Side{Repository: r}.Links(a.ctx)
	if err != nil {
		return err
	}
	old, known := linkNamed(links, name)
	key, err := a.key()
	if err != nil {
		return err
	}
	account, err := r.Ledger().AccountFor(key)
	if err != nil {
		return err
	}
	decides := a.request != nil || account == r.Ledger().Owner()
	if !known && !decides {
		return fault.New(fault.CallerNotAllowed, "Ask its owner to run this command. If the owner is an account of several keys: aergo request --as OWNER link add …", "only the owner of a ledger can add links to other ledgers")
	}
	want, err := flags.Ledger(c)
	if err != nil {
		return err
	}
	offers, address, err := a.offers(r, name, old, want)
	if err != nil {
		return err
	}
	if !decides && address != "" {
		a.Done("%s is at %s. Only the owner of this ledger can change whom the link trusts.", name, human.Clean(address))
		return errors.Join(a.keepAddress(r, name, address), a.document(old))
	}
	pins, err := a.pinsOf(offers, old, address == "")
	if err != nil {
		return err
	}
	args, err := offers[0].Link(name, old.Term+1, pins)
	if err != nil {
		return err
	}
	a.sayTrust(name, offers, pins, old)
	call := repo.Call{Contract: sqlcontract.LinkContract, Action: "add", Args: args}
	if a.request != nil {
		if err := a.ask(r, call); err != nil {
			return err
		}
		return a.keepAddress(r, name, address)
	}
	if err := a.confirm("Trust these accounts?", "aergo "+strings.Join(slicesx.Map(a.args[1:], human.ShellWord), " ")+" --yes"); err != nil {
		return err
	}
	res, done, err := a.runCall(r, key, call)
	if err != nil {
		return a.callFailed("aergo_link.add", res, err)
	}
	if !done {
		a.Done("Link %s is active  term %d  %s", name, old.Term+1, ranIn(res))
	}
	return a.keepAddress(r, name, address)
}

func linkNamed(links []bridge.Link, name string) (bridge.Link, bool) {
	if i := slices.IndexFunc(links, func(l bridge.Link) bool { return l.Name == name }); i >= 0 {
		return links[i], true
	}
	return bridge.Link{}, false
}

// offers returns a proof for each contract that a link is to count, and the address of the ledger. A proof file has no address.
func (a *app) offers(r *repo.Repository, name string, old bridge.Link, want objectstore.Hash) (list []proof.Parts, address string, err error) {
	given, only, on := a.cmd.Args().Get(1), a.cmd.StringSlice("contract"), a.cmd.String("branch")
	if info, e := a.disk.Stat(a.path(given)); e == nil && !info.IsDir() {
		p, err := a.splitProof(given, proof.Split)
		if err != nil {
			return nil, "", err
		}
		if on = cmp.Or(on, "main"); p.Branch != on && p.BranchID.String() != old.Branch {
			return nil, "", fault.New(fault.InvalidArgument, "To link to that branch: --branch "+human.ShellWord(p.Branch), "the proof is about branch %s, not %s", p.Branch, on)
		}
		list = []proof.Parts{p}
	} else {
		if address = given; !strings.Contains(given, "://") {
			if address, err = filepath.Abs(a.absolutePath(given)); err != nil {
				return nil, "", err
			}
		}
		if old.Name == "" { // an earlier attempt may have left the copy of another ledger
			if err := os.RemoveAll(linkFolder(r, name)); err != nil {
				return nil, "", err
			}
		} else if len(only) == 0 {
			only = slicesx.Map(old.Pins, func(p sqlcontract.Pin) string { return p.Contract })
		}
		there, done, err := a.reach(r, name, address, old, on)
		if err != nil {
			return nil, "", err
		}
		defer done()
		if list, err = there.Offers(a.ctx, only); err != nil {
			return nil, "", err
		}
		if len(list) > 0 && list[0].Branch != there.Branch {
			return nil, "", fault.New(fault.InvalidValue, "Link to main, or to a protected branch.", "branch %s is not registered, so its producer could rebase it, which would replace blocks that the link relies on", there.Branch)
		}
	}
	list = slices.DeleteFunc(list, func(p proof.Parts) bool {
		return !slices.ContainsFunc(p.InForce.Tables, func(t *sqlcontract.Table) bool { return t.AppendOnly })
	})
	switch {
	case len(list) == 0:
		err = fault.New(fault.NoSuchTable, "Its owner declares one: CREATE TABLE … (…) APPEND ONLY;", "the other ledger has no APPEND ONLY table, and rows of other tables could be changed after they are proven")
	case !want.IsZero() && list[0].Ledger != want:
		err = fault.New(fault.VerificationFailed, "Compare the ledger id with one that you got from a source you trust.", "this is ledger %s, not %s, the ledger that you asked for", list[0].Ledger, want)
	}
	return list, address, err
}

func (a *app) splitProof(file string, split func([]byte, *objectstore.Hash) (proof.Parts, error)) (proof.Parts, error) {
	data, err := a.readText(file, proofcmd.MaxFile)
	if err != nil {
		return proof.Parts{}, err
	}
	return split([]byte(data), nil)
}

// pinsOf returns the pins of a new term. Limits stay unless --limit sets them. With keep, there is one offer, and the other contracts of the link stay.
func (a *app) pinsOf(offers []proof.Parts, old bridge.Link, keep bool) (pins []sqlcontract.Pin, err error) {
	for _, p := range offers {
		list, err := p.InForce.Pins(p.Version)
		if err != nil {
			return nil, err
		}
		for _, pin := range list {
			was, _ := old.Pin(pin.Contract, pin.Table)
			pin.Counts, pin.ADay = was.Counts, was.ADay
			pins = append(pins, pin)
		}
	}
	for _, pin := range old.Pins {
		if keep && pin.Contract != offers[0].Contract {
			pins = append(pins, pin)
		}
	}
	for _, limit := range a.cmd.StringSlice("limit") {
		what, text, _ := strings.Cut(limit, "=")
		contract, table, _ := strings.Cut(what, ".")
		table, column, _ := strings.Cut(table, ".")
		n, err := strconv.ParseInt(text, 10, 64)
		if slices.Contains(coinsOf(offers), contract) && column == "amount" {
			n, err = parseCoins(text)
		}
		i := slices.IndexFunc(pins, func(p sqlcontract.Pin) bool {
			return p.Contract == contract && p.Table == table && (column == "" || slices.Contains(strings.Split(p.Columns, ","), column+" INTEGER"))
		})
		if i < 0 || err != nil || n < 0 {
			return nil, fault.New(fault.InvalidFlagValue, "--limit coin.sent.amount=500 · --limit notes.delivery=20", "--limit takes an APPEND ONLY table or one of its INTEGER columns, and a number, not %q", limit)
		}
		pins[i].Counts, pins[i].ADay = column, &n
	}
	return pins, nil
}

func coinsOf(offers []proof.Parts) (names []string) {
	for _, p := range offers {
		if p.IsCoin {
			names = append(names, p.Contract)
		}
	}
	return names
}

// sayTrust says whom a link trusts, and what has changed since its last term.
func (a *app) sayTrust(name string, offers []proof.Parts, pins []sqlcontract.Pin, old bridge.Link) {
	p := offers[0]
	a.Say("Link %s to branch %s of ledger %s", name, human.Clean(p.Branch), p.Ledger)
	lines := [][]string{{"  trusts", a.signersText(p.Signers, p.Needed)}}
	for _, o := range offers {
		if o.InForce.OwnerMay("WRITE") {
			lines = append(lines, []string{"  trusts", a.WhoFull(o.Owner) + ", who owns " + o.Contract + " and may write its rows with SQL"})
		}
		if o.HasResolveRoles {
			lines = append(lines, []string{"  trusts", "the holders of each RESOLVE ROLE of " + o.Contract + ", who may set values without an action"})
		}
		if i := slices.IndexFunc(old.Pins, func(was sqlcontract.Pin) bool { return was.Contract == o.Contract }); i >= 0 && old.Pins[i].Version != int64(o.Version) {
			lines = append(lines, []string{"  trusts", fmt.Sprintf("all rows written by versions of %s after version %d: review these versions first", o.Contract, old.Pins[i].Version)})
		}
	}
	a.Columns(append(lines, pinLines(pins, coinsOf(offers))...))
	warn := func(text string) { a.Say("  %s %s", a.Paint("33", "!"), human.Clean(text)) }
	if old.Frozen != "" {
		warn("The link is frozen, because " + old.Frozen + ". This command unfreezes it.")
	}
	for _, n := range p.Notices {
		warn(n.Text)
	}
	if p.Needed == 0 && !slices.ContainsFunc(pins, func(p sqlcontract.Pin) bool { return p.ADay != nil }) {
		warn("The link has no daily limit, so a dishonest producer could cause unlimited loss. To set a limit: --limit CONTRACT.TABLE.COLUMN=N")
	}
	a.Say("  Anything that depends on the link is only as safe as the weaker of the two ledgers.")
}

func linkFolder(r *repo.Repository, name string) string {
	return filepath.Join(metadir.Path(r.Dir(), "links"), name)
}

func (a *app) keepAddress(r *repo.Repository, name, address string) error {
	if address == "" {
		return nil
	}
	err := os.MkdirAll(linkFolder(r, name), 0o700)
	if err == nil {
		err = atomicfile.Replace(filepath.Join(linkFolder(r, name), "address"), []byte(address+"\n"), 0o644)
	}
	if err != nil {
		return fmt.Errorf("recording the address of the linked ledger: %w", err)
	}
	return nil
}

// there opens the branch at the other end of a link. The error is AG0229 if this machine does not know its address.
func (a *app) there(r *repo.Repository, l bridge.Link) (bridge.Side, func(), error) {
	address, err := os.ReadFile(filepath.Join(linkFolder(r, l.Name), "address"))
	if errors.Is(err, fs.ErrNotExist) {
		err = fault.New(fault.NoRemote, "aergo link add "+l.Name+" ADDRESS", "this machine does not know the address of ledger %s", l.Name)
	}
	if err != nil {
		return bridge.Side{}, nil, err
	}
	return a.reach(r, l.Name, strings.TrimSpace(string(address)), l, "")
}

// reach opens another ledger: its folder, or a copy of what its server has now. If the link l exists, the ledger must be its
// ledger, and an empty branch means its branch.
func (a *app) reach(r *repo.Repository, name, address string, l bridge.Link, branch string) (s bridge.Side, done func(), err error) {
	if s.Key, err = a.key(); err != nil {
		return s, nil, err
	}
	if strings.Contains(address, "://") {
		at, err := sync.ParseAddress(address)
		if err != nil {
			return s, nil, err
		}
		s.Server, s.Copy = &sync.Client{Address: at, Key: s.Key}, true
		s.Repository, err = a.copyOf(filepath.Join(linkFolder(r, name), "copy"), at.Ledger, s.Server, cmp.Or(branch, "main"))
		if err != nil {
			s.Server.Close()
			return s, nil, a.stranger(s.Key, "writer", err)
		}
	} else if s.Repository, err = openLinked(r, address); err != nil {
		return s, nil, err
	}
	done = func() {
		if _ = s.Close(); s.Server != nil { // every block is synced already
			s.Server.Close()
		}
	}
	s.Branch = cmp.Or(branch, "main")
	if id := s.Ledger().ID().String(); l.Name != "" && id != l.Ledger {
		err = fault.New(fault.VerificationFailed, "A link cannot be changed to another ledger. Correct the address, or choose another name.", "%s has ledger %.7s, but the link %s leads to %.7s, a different ledger", human.Clean(address), id, l.Name, l.Ledger)
	} else if id, e := objectstore.ParseHash(l.Branch); e == nil && branch == "" {
		if rec, e := s.Ledger().BranchByID(id); e == nil {
			s.Branch = string(rec.Name)
		}
	}
	if err == nil {
		err = s.Refresh(a.ctx)
	}
	if err != nil {
		done()
	}
	return s, done, err
}

// copyOf opens the copy in dir. If there is none, it clones the rows of a branch without their past.
func (a *app) copyOf(dir string, ledger objectstore.Hash, from repo.Source, branch string) (*repo.Repository, error) {
	if at, err := repo.Find(dir); err == nil && at == dir {
		return repo.Open(dir, repo.Options{})
	}
	r, _, err := repo.Clone(a.ctx, dir, ledger, from, repo.FetchOptions{Branches: []string{branch}, Depth: repo.StateOnly, NoFiles: true}, repo.Options{})
	if err != nil {
		_ = os.RemoveAll(dir) // so that the next attempt does not open half a copy
	}
	return r, err
}

// openLinked opens the ledger in a folder of this machine.
func openLinked(r *repo.Repository, dir string) (*repo.Repository, error) {
	at, err := repo.Find(dir)
	switch {
	case err != nil || at != dir:
		return nil, fault.New(fault.FileAccess, "Name the address that aergo serve prints, the folder of a ledger, or a proof file.", "there is no ledger in %s", dir)
	case at == r.Dir():
		return nil, fault.New(fault.InvalidArgument, "Name another ledger.", "a ledger cannot be linked to itself")
	case forward.IsServed(dir):
		return nil, fault.New(fault.LedgerLocked, "Use the address that the server prints: aergo link add NAME ADDRESS", "aergo serve has the ledger in %s open", dir)
	}
	return repo.Open(dir, repo.Options{Bucket: bucket.Open})
}

// rowArgument proves the row that --row names, and brings its block to the branch of the call. It returns name=0x….
func (a *app) rowArgument(r *repo.Repository, action *sqlcontract.Action, given string) (string, error) {
	name, value, _ := strings.Cut(given, "=")
	i := slices.IndexFunc(action.Params, func(p sqlcontract.Param) bool { return p.Name == name && p.Of != nil })
	if i < 0 || value == "" {
		return "", fault.New(fault.InvalidArgument, action.Name+" "+human.ActionForm(action), "--row takes ARGUMENT=KEY or ARGUMENT=@FILE for a parameter ROW OF or NO ROW OF, not %q", given)
	}
	here := bridge.Side{Repository: r}
	if !a.cmd.Bool("create") {
		here.Branch = a.cmd.String("branch")
	}
	p, err := a.provenRow(here, action.Params[i].Of, value)
	if err != nil {
		return "", err
	}
	row := human.Clean(p.Contract + "." + p.Table + " " + strings.Join(slicesx.Map(p.Key, human.Cell), " "))
	switch absent := action.Params[i].Of.Absent; {
	case absent && p.Kind != "absent":
		return "", fault.New(fault.LinkRowNotProven, "The call is possible only for a key that has no row in the linked ledger.", "%s needs the absence of a row, but the other ledger has the row %s", action.Name, row)
	case !absent && p.Kind == "absent":
		return "", fault.New(fault.LinkRowNotProven, "Check the key, or try again when the row exists.", "the other ledger has no row %s", row)
	}
	return fmt.Sprintf("%s=0x%x", name, p.Argument), a.bringHead(here, p)
}

// provenRow proves a row by its key, [LINK:]VALUE[,VALUE…], or reads the proof in @FILE.
func (a *app) provenRow(here bridge.Side, of *sqlcontract.RowOf, value string) (p proof.Parts, err error) {
	if file, ok := strings.CutPrefix(value, "@"); ok {
		return a.splitProof(file, proof.Split)
	}
	links, err := here.Links(a.ctx)
	if err != nil {
		return p, err
	}
	name := of.Link
	if name == sqlcontract.AnyLink {
		name, value, _ = strings.Cut(value, ":")
	}
	l, _ := linkNamed(links, name)
	pin, ok := l.Pin(of.Contract, of.Table)
	if !ok && of.Link == sqlcontract.AnyLink {
		return p, fault.New(fault.NoLink, "The parameter accepts rows from any link, so write LINK:KEY. aergo link lists the links.", "no link %s accepts rows of %s.%s", human.Clean(name), of.Contract, of.Table)
	} else if !ok {
		return p, fault.New(fault.NoLink, "aergo link add "+name+" SOURCE --contract "+of.Contract, "no link %s accepts rows of %s.%s", name, of.Contract, of.Table)
	}
	key, err := pin.Layout().ParseKey(strings.SplitN(value, ",", int(pin.Keys)), true)
	if err != nil {
		return p, err
	}
	there, done, err := a.there(here.Repository, l)
	if err != nil {
		return p, err
	}
	defer done()
	return there.Prove(a.ctx, of.Contract, of.Table, key)
}

// bringHead brings the block of a proof to a branch. In a copy, the call waits for aergo push like the call that needs it.
func (a *app) bringHead(here bridge.Side, p proof.Parts) error {
	calls, err := here.HeadCall(a.ctx, p)
	if len(calls) == 0 || err != nil {
		return err
	}
	key, err := a.key()
	if err != nil {
		return err
	}
	res, err := here.Call(a.ctx, key, calls[0])
	if a.waits(err) {
		_, res, err = here.CallAhead(a.ctx, key, calls[0])
	}
	if err != nil {
		return a.callFailed("aergo_link.head", res, err)
	}
	for _, e := range res.Receipt.Events {
		return fault.New(fault.LinkFrozen, "A frozen link accepts no more rows from the other ledger. Keep the proof, and tell the owner of this ledger.", "the link %v is frozen now, because %v", e.Values[0], e.Values[1])
	}
	return nil
}
