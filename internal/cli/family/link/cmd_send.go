package link

import (
	"cmp"
	"crypto/rand"
	"errors"
	"slices"
	"strings"
	"time"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/linking"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
	"github.com/aergo-git/aergo-git/internal/cli/shared/signing"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/tool/bridge"
	"github.com/aergo-git/aergo-git/internal/tool/templates"
	"github.com/aergo-git/aergo-git/repo"
)

func SendCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "send", Usage: "send coins to an account of a linked ledger", ArgsUsage: "AMOUNT COIN", Category: "work", Action: a.InRepo(runSend),
		Flags: []ucli.Flag{
			&ucli.StringFlag{Name: "to", Usage: "send to `LINK:WHO`: an account, or the name of one of your keys"},
			&ucli.DurationFlag{Name: "within", Value: time.Hour, Usage: "refund the coins unless they arrive within `TIME`"},
			&ucli.StringFlag{Name: "reference", Usage: "name the transfer `TEXT`, so that repeating the command sends nothing twice"},
		},
		TakesMessage: true, Rights: places.UsesLinkedLedger,
		Description: `Sends coins of the contract COIN to an account on another ledger, and completes the transfer
immediately if that ledger is reachable. Coins that miss the deadline are refunded; aergo status
shows the outcome. Each ledger must accept the other's rows (aergo link add), and deploy the coin
template under the same name.`,
	}
}

func runSend(a *command.Context, c *ucli.Context, r *repo.Repository) error {
	coin := c.Args().Get(1)
	amount, err := parseCoins(c.Args().First())
	if err != nil {
		return err
	}
	name, who, ok := strings.Cut(c.String("to"), ":")
	if !ok {
		return fault.New(fault.InvalidArgument, "aergo send 50 coin --to shop:ag1… · within this ledger: aergo call "+human.ShellWord(coin)+".transfer", "--to must name a link and an account, as LINK:WHO")
	}
	to, err := a.AccountOf(who)
	if err != nil {
		return err
	}
	here, done, err := ownSide(a, r)
	if err != nil {
		return err
	}
	defer done()
	l, err := coinLink(a, here, name, coin)
	if err != nil {
		return err
	}
	there, leave, away := linking.There(a, r, l)
	if away == nil {
		defer leave()
		if err := mayArrive(a, here, there, l, coin); err != nil {
			return err
		}
	} else if !fault.Is(away, fault.Unreachable) && !fault.Is(away, fault.NoRemote) && !fault.Is(away, fault.PermissionDenied) {
		return away
	}
	wanted := bridge.Transfer{
		Coin:     coin,
		Ledger:   l.Ledger,
		Receiver: string(to),
		Amount:   amount,
	}
	t, err := sendOnce(a, here, wanted, cmp.Or(c.String("reference"), rand.Text()), c.Duration("within"))
	if err != nil {
		return err
	}
	if away == nil { // from here on the coins have left, so the command must not fail: somebody might run it again
		var moved []bridge.Transfer
		if moved, away = bridge.Relay(a.Ctx, here, there, coin, t.ID); len(moved) > 0 {
			t = moved[0]
		}
	}
	a.Done("%s", linking.TransferText(a, t, "to "+name+":"))
	if why := cmp.Or(t.Refused, away); t.State == bridge.Sent {
		if why != nil {
			sayWaiting(a, "  ", why)
		}
		if fault.Is(why, fault.NoRemote) { // the address is unknown
			a.Next("aergo link add %s ADDRESS · aergo link relay", l.Name)
		} else {
			a.Next("aergo link relay · aergo status")
		}
	}
	return a.Document(t)
}

// sendOnce calls the coin's action send, and returns the transfer. The coin accepts each reference of an account once, so the call may be
// repeated while an earlier one still waits on some server.
func sendOnce(a *command.Context, here bridge.Side, wanted bridge.Transfer, reference string, within time.Duration) (bridge.Transfer, error) {
	account, err := here.Ledger().AccountFor(here.Key)
	if err != nil {
		return wanted, err
	}
	args := map[string]any{
		"ledger":    wanted.Ledger,
		"to":        wanted.Receiver,
		"amount":    wanted.Amount,
		"seconds":   int64(within / time.Second),
		"reference": reference,
	}
	refusal := here.All(a.Ctx, repo.Call{
		Contract: wanted.Coin,
		Action:   "send",
		Args:     args,
	})
	list, err := here.Transfers(a.Ctx, wanted.Coin, "id = ?", string(account)+":"+reference)
	if err != nil {
		return wanted, err
	}

	repeat := strings.Join([]string{
		"The coins may still leave later. To send them only once, repeat the command with --reference " + human.ShellWord(reference),
		"If this server is no longer a validator, first choose one that is: aergo remote set-url origin ADDRESS",
		"To see whether the coins have left so far: aergo fetch && aergo status",
	}, "\n")
	switch {
	case len(list) > 0:
		t := list[0]
		if t.Ledger != wanted.Ledger || t.Receiver != wanted.Receiver || t.Amount != wanted.Amount {
			return t, fault.New(fault.AlreadyExists, "Choose another --reference.", "you have used the reference %q for another amount or receiver", reference)
		}
		if refusal != nil {
			a.Note("The transfer with this reference exists, so nothing was sent again.")
		}
		return t, nil
	case fault.Is(refusal, fault.Unreachable), fault.Is(refusal, fault.OutcomeUnknown):
		return wanted, fault.New(fault.Of(refusal).ID, repeat, "%w", refusal)
	case refusal != nil:
		return wanted, signing.CallFailed(a, wanted.Coin+".send", repo.Result{}, refusal)
	}
	return wanted, fault.New(fault.BlockWithheld, repeat, "the server accepted the call, but this replica did not receive its block")
}

// coinLink returns a link over which a coin can be sent, and can come back.
func coinLink(a *command.Context, here bridge.Side, name, coin string) (l bridge.Link, err error) {
	if _, err := a.Contract(here.Repository, "", coin); err != nil {
		return l, err
	}
	links, err := here.Links(a.Ctx)
	if err != nil {
		return l, err
	}
	l, ok := linking.LinkNamed(links, name)
	if !ok {
		return l, fault.New(fault.NoLink, "aergo link lists the links. "+signing.LinkAdvice[fault.NoLink], "there is no link %s", human.Clean(name))
	}
	coins, err := here.Coins(l)
	switch {
	case err != nil:
	case l.Frozen != "":
		err = fault.New(fault.LinkFrozen, signing.LinkAdvice[fault.LinkFrozen], "the link %s is frozen, because %s", name, l.Frozen)
	case !slices.Contains(coins, coin):
		err = fault.New(fault.NoLink, "Both ledgers must deploy the template coin as "+coin+". Then: aergo link add "+name+" SOURCE --contract "+coin, "the link %s does not include a coin %s, so a refund would be impossible if the other ledger refused the coins", name, coin)
	}
	return l, err
}

// mayArrive fails if the other ledger would refuse the coins, or if this one would refuse to give them back.
func mayArrive(a *command.Context, here, there bridge.Side, l bridge.Link, coin string) error {
	back, linked, err1 := there.LinkTo(a.Ctx, here.Ledger().ID())
	b, err2 := here.Ledger().Branch("")
	_, ours, err3 := here.Ledger().Contract("", coin)
	_, theirs, err4 := there.Ledger().Contract(there.Branch, coin)
	home, err5 := here.Home(a.Ctx, coin)
	other, err6 := there.Home(a.Ctx, coin)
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
		return fault.New(fault.LinkVersionChanged, signing.LinkAdvice[fault.LinkVersionChanged], "nothing was sent: this ledger has not accepted version %d of %s in %s", theirs.Version, coin, l.Name)
	case home != other:
		return fault.New(fault.RequireFailed, "To let that contract hold this coin, its owner must run: aergo call "+coin+".guest_of home="+home, "nothing was sent: %s of %s is a different coin", coin, l.Name)
	}
	return nil
}

// parseCoins reads a number of coins, and returns billionths.
func parseCoins(text string) (int64, error) {
	if n, ok := templates.ParseCoins(text); ok {
		return n, nil
	}
	return 0, fault.New(fault.InvalidFlagValue, "Write 50 or 0.25, with at most 9 decimals.", "%q is not an amount of coins", text)
}

// ownSide returns the current branch with the key of the command, and with the server of a clone.
func ownSide(a *command.Context, r *repo.Repository) (s bridge.Side, done func(), err error) {
	s.Repository, done = r, func() {}
	if s.Key, err = a.Key(); err != nil {
		return s, nil, err
	}
	if address, e := places.RemoteOr(a, ""); e == nil && command.IsServer(address) {
		if s.Server, _, err = places.Target(a, address, s.Key); err != nil {
			return s, nil, err
		}
		done = s.Server.Close
	}
	return s, done, nil
}

// sayWaiting says why a transfer is waiting and, where relaying again would not help, what does.
func sayWaiting(a *command.Context, indent string, why error) {
	a.Say("%sThe transfer is waiting, because %s.", indent, human.Clean(why.Error()))
	switch f := fault.Of(why); {
	case fault.Is(why, fault.InsufficientFunds):
		a.Say("%sA relay pays fees in both ledgers. Let somebody with coins there relay, or pay for you: aergo call COIN.sponsor account=anybody amount=N", indent)
	case fault.Is(why, fault.LinkBlockNotPublished):
		a.Say("%s%s", indent, human.Clean(cmp.Or(f.Next, "If a ledger has new producers, the owner of the other one must agree: aergo link add NAME SOURCE")))
	case fault.Is(why, fault.PermissionDenied), fault.Is(why, fault.Restricted):
		a.Say("%sAsk a writer of both ledgers to relay. To let anybody relay, their admins open the coin and run: aergo dd engine 3", indent)
	}
}
