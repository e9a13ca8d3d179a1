package link

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/atomicfile"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/flags"
	"github.com/aergo-git/aergo-git/internal/cli/shared/linking"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
	"github.com/aergo-git/aergo-git/internal/cli/shared/signing"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/tool/bridge"
	"github.com/aergo-git/aergo-git/ledger/proof"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

func LinkCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "link", Usage: "accept proven rows from other ledgers", ArgsUsage: "[list]", Category: "trust", Action: a.InRepo(linkList),
		Description: `A link is a setting that lets this ledger's contracts take rows of another ledger as arguments, each
with a cryptographic proof. Declare such an argument as :name ROW OF link.contract.table. No
intermediary has to be trusted.`,
		Subcommands: []*cmdline.Command{
			{Name: "list", Usage: "list the links, and whom they trust", Action: a.InRepo(linkList)},
			{
				Name: "add", Usage: "add a link, or accept changes of the linked ledger", ArgsUsage: "NAME SOURCE", Action: a.InRepo(linkAdd),
				Flags: []ucli.Flag{
					&ucli.StringFlag{Name: "branch", Aliases: []string{"b"}, Usage: "accept rows from branch `B` of the other ledger (default: main)"},
					&ucli.StringSliceFlag{Name: "contract", Usage: "accept only the tables of contract `NAME`; may be repeated"},
					&ucli.StringSliceFlag{Name: "limit", Usage: "for `TABLE[.COLUMN]=N`, accept at most N rows a day, or a daily sum of N in the column; may be repeated"},
					&ucli.StringFlag{Name: "ledger", Usage: "the ledger must have the id `ID`"},
				},
				Requestable: true, Rights: places.UsesLinkedLedger,
				Description: `Creates a link, which lets contracts accept proven rows from another ledger. SOURCE is that ledger's
address, its folder, or a proof of one of its rows. The command shows whose signatures the link
trusts. Only this ledger's owner can create a link. If anyone else runs the command, it only saves
the address, for aergo send and aergo call --row.

A link lets contracts accept proven rows from another ledger, but only from the APPEND ONLY tables
on one of its branches. If that ledger's contract versions or block signers change, the link is
suspended until you repeat aergo link add. With engine 3, a link follows by itself each change of
validators that the former quorum has signed.

--limit caps what a contract accepts from the other ledger per day: notes.delivery.sacks=500 caps a
column's sum, and notes.delivery=20 a table's number of rows. coin.sent.amount=500 means 500 coins.`,
			},
			{
				Name: "relay", Usage: "advance pending coin transfers between linked ledgers", ArgsUsage: "[PROOF…]", Action: a.InRepo(linkRelay),
				Rights: places.UsesLinkedLedger,
				Description: `Completes pending coin transfers between this ledger and the ledgers that it exchanges coins with,
or refunds them after their deadline. Any writer of both ledgers may run this command, at any time.
With engine 3, so may anybody to whom the coin is open, and the links follow changes of validators.
To run it every minute: aergo on "* * * * *" -- aergo link relay

Given proof files, aergo link relay transfers no coins, and only records the other ledger's blocks
that the proofs contain. If two different blocks have the same number, this ledger stops accepting
rows from the other.`,
			},
		},
	}
}

func linkList(a *command.Context, _ *ucli.Context, r *repo.Repository) error {
	here := bridge.Side{Repository: r}
	links, err := here.Links(a.Ctx)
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
		lines := append([][]string{{"  trusts", signersText(a, signers, int(l.Quorum))}}, pinLines(l.Pins, coins)...)
		if l.Frozen != "" {
			lines = append(lines, []string{"  frozen", human.Clean(l.Frozen)})
		}
		a.Columns(lines)
	}
	if len(links) == 0 {
		a.Say("This branch has no link to another ledger.")
		a.Next("aergo link add NAME SOURCE")
	}
	return a.Document(append([]bridge.Link{}, links...))
}

func signersText(a *command.Context, signers []objectstore.Account, needed int) string {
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
			text += "; at most " + linking.CoinsText(*p.ADay) + " coins a day"
		default:
			text += fmt.Sprintf("; at most %d %s a day", *p.ADay, cmp.Or(p.Counts, "rows"))
		}
		return []string{"  accepts", human.Clean(text)}
	})
}

func linkAdd(a *command.Context, c *ucli.Context, r *repo.Repository) error {
	name := c.Args().First()
	if !command.ValidContractName.MatchString(name) {
		return fault.New(fault.InvalidArgument, "aergo link add home SOURCE", "%q cannot be the name of a link: use lower-case letters, digits and _, and begin with a letter", name)
	}
	links, err := bridge.Side{Repository: r}.Links(a.Ctx)
	if err != nil {
		return err
	}
	old, known := linking.LinkNamed(links, name)
	key, err := a.Key()
	if err != nil {
		return err
	}
	account, err := r.Ledger().AccountFor(key)
	if err != nil {
		return err
	}
	decides := a.Request != nil || account == r.Ledger().Owner()
	if !known && !decides {
		return fault.New(fault.CallerNotAllowed, "Ask its owner to run this command. If the owner is an account of several keys: aergo request --as OWNER link add …", "only the owner of a ledger can add links to other ledgers")
	}
	want, err := flags.Ledger(c)
	if err != nil {
		return err
	}
	offers, address, err := linkOffers(a, r, name, old, want)
	if err != nil {
		return err
	}
	if !decides && address != "" {
		a.Done("%s is at %s. Only the owner of this ledger can change whom the link trusts.", name, human.Clean(address))
		return errors.Join(keepAddress(a, r, name, address), a.Document(old))
	}
	pins, err := pinsOf(a, offers, old, address == "")
	if err != nil {
		return err
	}
	follows, err := bridge.Side{Repository: r}.FollowsHandovers()
	if err != nil {
		return err
	}
	if follows {
		offers[0] = offers[0].WithoutStandbys()
	}
	args, err := offers[0].Link(name, old.Term+1, pins)
	if err != nil {
		return err
	}
	sayTrust(a, name, offers, pins, old, follows)
	call := repo.Call{Contract: sqlcontract.LinkContract, Action: "add", Args: args}
	if a.Request != nil {
		if err := signing.Ask(a, r, call); err != nil {
			return err
		}
		return keepAddress(a, r, name, address)
	}
	if err := a.Confirm("Trust these accounts?", "aergo "+strings.Join(slicesx.Map(a.Args[1:], human.ShellWord), " ")+" --yes"); err != nil {
		return err
	}
	res, done, err := signing.RunCall(a, r, key, call)
	if err != nil {
		return signing.CallFailed(a, "aergo_link.add", res, err)
	}
	if !done {
		a.Done("Link %s is active  term %d  %s", name, old.Term+1, signing.RanIn(res))
	}
	return keepAddress(a, r, name, address)
}

// linkOffers returns a proof for each contract that a link is to count, and the address of the ledger. A proof file has no address.
func linkOffers(a *command.Context, r *repo.Repository, name string, old bridge.Link, want objectstore.Hash) (list []proof.Parts, address string, err error) {
	given, only, on := a.Flags.Args().Get(1), a.Flags.StringSlice("contract"), a.Flags.String("branch")
	if info, e := a.Disk.Stat(a.Path(given)); e == nil && !info.IsDir() {
		p, err := linking.SplitProof(a, given, proof.Split)
		if err != nil {
			return nil, "", err
		}
		if on = cmp.Or(on, "main"); p.Branch != on && p.BranchID.String() != old.Branch {
			return nil, "", fault.New(fault.InvalidArgument, "To link to that branch: --branch "+human.ShellWord(p.Branch), "the proof is about branch %s, not %s", p.Branch, on)
		}
		list = []proof.Parts{p}
	} else {
		if address = given; !strings.Contains(given, "://") {
			if address, err = filepath.Abs(a.AbsolutePath(given)); err != nil {
				return nil, "", err
			}
		}
		if old.Name == "" { // an earlier attempt may have left the copy of another ledger
			if err := os.RemoveAll(linking.LinkFolder(r, name)); err != nil {
				return nil, "", err
			}
		} else if len(only) == 0 {
			only = slicesx.Map(old.Pins, func(p sqlcontract.Pin) string { return p.Contract })
		}
		there, done, err := linking.Reach(a, r, name, address, old, on)
		if err != nil {
			return nil, "", err
		}
		defer done()
		if list, err = there.Offers(a.Ctx, only); err != nil {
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

// pinsOf returns the pins of a new term. Limits stay unless --limit sets them. With keep, there is one offer, and the other contracts of the link stay.
func pinsOf(a *command.Context, offers []proof.Parts, old bridge.Link, keep bool) (pins []sqlcontract.Pin, err error) {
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
	for _, limit := range a.Flags.StringSlice("limit") {
		what, text, _ := strings.Cut(limit, "=")
		contract, table, _ := strings.Cut(what, ".")
		table, column, _ := strings.Cut(table, ".")
		n, err := strconv.ParseInt(text, 10, 64)
		if slices.Contains(coinsOf(offers), contract) && column == "amount" {
			if n, err = parseCoins(text); err != nil {
				return nil, fault.New(fault.InvalidFlagValue, "For 500 coins a day: --limit "+what+"=500", "the limit of a coin is in coins, not in billionths, and %q is no such amount", text)
			}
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
func sayTrust(a *command.Context, name string, offers []proof.Parts, pins []sqlcontract.Pin, old bridge.Link, follows bool) {
	p := offers[0]
	a.Say("Link %s to branch %s of ledger %s", name, human.Clean(p.Branch), p.Ledger)
	lines := [][]string{{"  trusts", signersText(a, p.Signers, p.Needed)}}
	if follows && p.Needed > 0 {
		lines = append(lines, []string{"  trusts", "their successors, after each change of validators that the former quorum has signed"})
	}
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

func keepAddress(a *command.Context, r *repo.Repository, name, address string) error {
	if address == "" {
		return nil
	}
	err := os.MkdirAll(linking.LinkFolder(r, name), 0o700)
	if err == nil {
		err = atomicfile.Replace(filepath.Join(linking.LinkFolder(r, name), "address"), []byte(address+"\n"), 0o644)
	}
	if err != nil {
		return fmt.Errorf("recording the address of the linked ledger: %w", err)
	}
	return nil
}
