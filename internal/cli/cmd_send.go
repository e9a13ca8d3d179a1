package cli

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/health"
	"github.com/aergo-git/aergo-git/internal/cli/copycmd"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/internal/tool/bridge"
	"github.com/aergo-git/aergo-git/internal/tool/templates"
	"github.com/aergo-git/aergo-git/ledger/proof"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

func (a *app) sendCommand() *ucli.Command {
	return &ucli.Command{
		Name: "send", Usage: "send coins to an account of a linked ledger", ArgsUsage: "AMOUNT COIN", Category: "work", Action: a.inRepo(a.send),
		Flags: []ucli.Flag{
			&ucli.StringFlag{Name: "to", Usage: "send to `LINK:WHO`: an account, or the name of one of your keys"},
			&ucli.DurationFlag{Name: "within", Value: time.Hour, Usage: "refund the coins unless they arrive within `TIME`"},
		},
	}
}

// parseCoins reads a number of coins, and returns billionths.
func parseCoins(text string) (int64, error) {
	if n, ok := templates.ParseCoins(text); ok {
		return n, nil
	}
	return 0, fault.New(fault.InvalidFlagValue, "Write 50 or 0.25, with at most 9 decimals.", "%q is not an amount of coins", text)
}

// coinsText is the reverse of parseCoins.
func coinsText(n int64) string {
	number, _, _ := strings.Cut(sqlcontract.Coins(uint64(n)), " ")
	return number
}

// ownSide returns the current branch with the key of the command, and with the server of a clone.
func (a *app) ownSide(r *repo.Repository) (s bridge.Side, done func(), err error) {
	s.Repository, done = r, func() {}
	if s.Key, err = a.key(); err != nil {
		return s, nil, err
	}
	if address, e := a.remoteOr(""); e == nil && strings.Contains(address, "://") {
		if s.Server, _, err = a.target(address, s.Key); err != nil {
			return s, nil, err
		}
		done = s.Server.Close
	}
	return s, done, nil
}

func (a *app) send(c *ucli.Context, r *repo.Repository) error {
	coin := c.Args().Get(1)
	amount, err := parseCoins(c.Args().First())
	if err != nil {
		return err
	}
	name, who, ok := strings.Cut(c.String("to"), ":")
	if !ok {
		return fault.New(fault.InvalidArgument, "aergo send 50 coin --to shop:ag1… · within this ledger: aergo call "+human.ShellWord(coin)+".transfer", "--to must name a link and an account, as LINK:WHO")
	}
	to, err := a.accountOf(who)
	if err != nil {
		return err
	}
	here, done, err := a.ownSide(r)
	if err != nil {
		return err
	}
	defer done()
	l, err := a.coinLink(here, name, coin)
	if err != nil {
		return err
	}
	there, leave, away := a.there(r, l)
	if away == nil {
		defer leave()
		if err := a.mayArrive(here, there, l, coin); err != nil {
			return err
		}
	} else if !fault.Is(away, fault.Unreachable) && !fault.Is(away, fault.NoRemote) && !fault.Is(away, fault.PermissionDenied) {
		return away
	}
	account, err := r.Ledger().AccountFor(here.Key)
	if err != nil {
		return err
	}
	reference := rand.Text()
	if err := here.All(a.ctx, repo.Call{Contract: coin, Action: "send", Args: map[string]any{
		"ledger": l.Ledger, "to": string(to), "amount": amount, "seconds": int64(c.Duration("within") / time.Second), "reference": reference,
	}}); fault.Is(err, fault.Unreachable) || fault.Is(err, fault.OutcomeUnknown) {
		return fault.New(fault.Of(err).ID, "Before you send again, see whether the coins have left: aergo fetch && aergo status", "%w", err)
	} else if err != nil {
		return a.callFailed(coin+".send", repo.Result{}, err)
	}
	id := string(account) + ":" + reference
	list, err := here.Transfers(a.ctx, coin, "id = ?", id)
	if len(list) == 0 {
		return cmp.Or(err, error(fault.New(fault.BlockWithheld, "Before you send again: aergo fetch && aergo status", "the server accepted the call, but this replica did not receive its block")))
	}
	if away == nil { // from here on the coins have left, so the command must not fail: somebody might run it again
		var moved []bridge.Transfer
		if moved, away = bridge.Relay(a.ctx, here, there, coin, id); len(moved) > 0 {
			list = moved
		}
	}
	t := list[0]
	a.Done("%s", a.transferText(t, "to "+name+":"))
	if why := cmp.Or(t.Refused, away); t.State == bridge.Sent {
		if why != nil {
			a.Say("  The transfer is waiting, because %s.", human.Clean(why.Error()))
		}
		if fault.Is(why, fault.NoRemote) { // the address is unknown
			a.Next("aergo link add %s ADDRESS · aergo link relay", l.Name)
		} else {
			a.Next("aergo link relay · aergo status")
		}
	}
	return a.document(t)
}

// coinLink returns a link over which a coin can be sent, and can come back.
func (a *app) coinLink(here bridge.Side, name, coin string) (l bridge.Link, err error) {
	if _, err := a.contract(here.Repository, "", coin); err != nil {
		return l, err
	}
	links, err := here.Links(a.ctx)
	if err != nil {
		return l, err
	}
	l, ok := linkNamed(links, name)
	if !ok {
		return l, fault.New(fault.NoLink, "aergo link lists the links. "+linkAdvice[fault.NoLink], "there is no link %s", human.Clean(name))
	}
	coins, err := here.Coins(l)
	switch {
	case err != nil:
	case l.Frozen != "":
		err = fault.New(fault.LinkFrozen, linkAdvice[fault.LinkFrozen], "the link %s is frozen, because %s", name, l.Frozen)
	case !slices.Contains(coins, coin):
		err = fault.New(fault.NoLink, "Both ledgers must deploy the template coin as "+coin+". Then: aergo link add "+name+" SOURCE --contract "+coin, "the link %s does not include a coin %s, so a refund would be impossible if the other ledger refused the coins", name, coin)
	}
	return l, err
}

// mayArrive fails if the other ledger would refuse the coins, or if this one would refuse to give them back.
func (a *app) mayArrive(here, there bridge.Side, l bridge.Link, coin string) error {
	back, linked, err1 := there.LinkTo(a.ctx, here.Ledger().ID())
	b, err2 := here.Ledger().Branch("")
	_, ours, err3 := here.Ledger().Contract("", coin)
	_, theirs, err4 := there.Ledger().Contract(there.Branch, coin)
	home, err5 := here.Home(a.ctx, coin)
	other, err6 := there.Home(a.ctx, coin)
	if err := errors.Join(err1, err2, err3, err4, err5, err6); err != nil {
		return err
	}
	sent, _ := back.Pin(coin, "sent")
	received, _ := l.Pin(coin, "received")
	agree := "The owner of that ledger must run: aergo link add " + cmp.Or(back.Name, "NAME") + " SOURCE --contract " + coin
	switch {
	case !linked || sent.Version == 0:
		return fault.New(fault.NoLink, agree, "nothing was sent: %s has no link to %s of this ledger", l.Name, coin)
	case back.Branch != b.ID.String():
		return fault.New(fault.LinkBlockNotPublished, "aergo switch main", "nothing was sent: %s is linked to a branch of this ledger other than %s", l.Name, b.Name)
	case back.Frozen != "":
		return fault.New(fault.LinkFrozen, agree, "nothing was sent: %s has frozen its link to this ledger, because %s", l.Name, back.Frozen)
	case sent.Version != int64(ours.Version):
		return fault.New(fault.LinkVersionChanged, agree, "nothing was sent: %s has not accepted version %d of %s", l.Name, ours.Version, coin)
	case received.Version != int64(theirs.Version):
		return fault.New(fault.LinkVersionChanged, linkAdvice[fault.LinkVersionChanged], "nothing was sent: this ledger has not accepted version %d of %s in %s", theirs.Version, coin, l.Name)
	case home != other:
		return fault.New(fault.RequireFailed, "To let that contract hold this coin, its owner must run: aergo call "+coin+".guest_of home="+home, "nothing was sent: %s of %s is a different coin", coin, l.Name)
	}
	return nil
}

// transferText describes a transfer. way stands before its receiver: "to shop:", or "from bank to ".
func (a *app) transferText(t bridge.Transfer, way string) string {
	text := fmt.Sprintf("%s %s %s%s  %s", coinsText(t.Amount), t.Coin, way, a.Who(objectstore.Account(t.Receiver)), t.State)
	if t.State == bridge.Sent {
		text += "; refunded unless it arrives by " + a.Date(t.Deadline)
	}
	return human.Clean(text)
}

func (a *app) linkRelay(c *ucli.Context, r *repo.Repository) error {
	for _, file := range c.Args().Slice() {
		p, err := a.splitProof(file, proof.SplitHead)
		if err == nil {
			err = a.bringHead(bridge.Side{Repository: r}, p)
		}
		if err != nil {
			return err
		}
		a.Done("This ledger knows block #%d of ledger %s.", p.Number, p.Ledger.Short())
	}
	all := []bridge.Transfer{}
	if c.NArg() > 0 {
		return a.document(all)
	}
	here, done, err := a.ownSide(r)
	if err != nil {
		return err
	}
	defer done()
	if err := here.Refresh(a.ctx); err != nil {
		return err
	}
	links, failed := here.Links(a.ctx)
	for _, l := range links {
		moved, err := a.relayLink(here, l)
		all, failed = append(all, moved...), cmp.Or(failed, err) // the other links still get their turn
	}
	if len(all) == 0 && failed == nil {
		a.Done("No transfers are pending.")
	}
	return cmp.Or(failed, a.document(all))
}

// relayLink relays all coins of a link in both directions.
func (a *app) relayLink(here bridge.Side, l bridge.Link) (all []bridge.Transfer, failed error) {
	coins, err := here.Coins(l)
	if len(coins) == 0 || err != nil {
		return nil, err
	}
	there, done, err := a.there(here.Repository, l)
	if err != nil {
		return nil, err
	}
	defer done()
	for _, coin := range coins {
		for _, way := range []struct {
			from, to bridge.Side
			name     string
		}{{here, there, "to " + l.Name + ":"}, {there, here, "from " + l.Name + " to "}} {
			list, err := bridge.Relay(a.ctx, way.from, way.to, coin)
			all, failed = append(all, list...), cmp.Or(failed, err)
			for _, t := range list {
				if t.State != bridge.Sent {
					a.Done("%s", a.transferText(t, way.name))
				} else if a.Say("  %s", a.transferText(t, way.name)); t.Refused != nil {
					a.Say("    The transfer is waiting, because %s.", human.Clean(t.Refused.Error()))
				}
			}
		}
	}
	return all, failed
}

type statusJSON struct {
	jsonview.Status
	Transfers []bridge.Transfer `json:"transfers,omitempty"` // see linkStatus
	Problems  []health.Problem  `json:"problems,omitempty"`  // background work that fails
	Copies    []copycmd.Status  `json:"working_copies,omitempty"`
	Archives  []string          `json:"archives,omitempty"`       // where this replica or its peers have moved old blocks
	Careful   bool              `json:"careful_merges,omitempty"` // the setting merge.careful
	absence
}

// The most transfers that status shows for a coin and link: of those that are on their way, and of the others.
const mostSent, mostSettled = 10, 3

// linkStatus returns the links of the current branch, and the newest transfers of an account over them.
func (a *app) linkStatus(r *repo.Repository, s repo.Status, account objectstore.Account) (links []bridge.Link, all []bridge.Transfer, err error) {
	if s.Shallow != nil && (s.Shallow.NoState || s.Shallow.Contract != "") {
		return nil, nil, nil
	}
	here := bridge.Side{Repository: r}
	if links, err = here.Links(a.ctx); err != nil {
		return nil, nil, err
	}
	for _, l := range links {
		coins, err := here.Coins(l)
		if err != nil {
			return nil, nil, err
		}
		for _, coin := range coins {
			for open, most := range []int{mostSettled, mostSent} {
				list, err := here.Transfers(a.ctx, coin, "sender = ? AND ledger = ? AND (state = ?) = ? ORDER BY deadline DESC LIMIT ?", string(account), l.Ledger, bridge.Sent, open, most)
				if err != nil {
					return nil, nil, err
				}
				slices.Reverse(list)
				all = append(all, list...)
			}
		}
	}
	return links, all, nil
}

// linkLines returns the lines of status about links.
func (a *app) linkLines(links []bridge.Link, transfers []bridge.Transfer) (lines [][]string) {
	for _, l := range links {
		text := fmt.Sprintf("%s  ledger %.7s", l.Name, l.Ledger)
		if l.Frozen != "" {
			text += "  " + a.Paint("33", "!") + " frozen, because " + human.Clean(l.Frozen)
		}
		lines = append(lines, []string{"  link", text})
		for _, t := range transfers {
			if t.Ledger == l.Ledger {
				lines = append(lines, []string{"  transfer", a.transferText(t, "to "+l.Name+":")})
			}
		}
	}
	return lines
}
