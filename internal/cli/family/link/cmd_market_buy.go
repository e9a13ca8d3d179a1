package link

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"time"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/flags"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/tool/importer"
	"github.com/aergo-git/aergo-git/internal/tool/market"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

func marketBuy(a *command.Context, c *ucli.Context, m remoteMarket) error {
	if _, err := a.FindLedger(); err != nil {
		return err
	}
	offer, err := m.Offer(a.Ctx, c.Args().First())
	if err != nil {
		return err
	}
	name := cmp.Or(c.String("name"), offer.ID)
	if err := importer.CheckContractName(name, "aergo market buy "+offer.ID+" --name NAME --server ADDRESS"); err != nil {
		return err
	}
	file := name + ".sql"
	if _, err := hasBoughtFile(a, file, offer); err != nil {
		return err
	}

	sale, err := findOrOrder(a, c, m, offer)
	if err != nil {
		return err
	}
	if sale, err = awaitDelivery(a, c, m, sale); err != nil {
		return err
	}
	source, err := receiveSource(a, m, offer, sale, file)
	if err != nil {
		return err
	}
	if err := market.CheckSource(name, source); err != nil {
		return fault.New(fault.NotForSale, "Before "+a.Date(sale.Due)+" you can complain: "+saleCall(c, "complain", sale)+" why=TEXT", "%s is what was offered, but it cannot be deployed: %s", file, human.CleanLines(err.Error()))
	}

	origin := fmt.Sprintf("aergo:%s/%s/%s#%s", m.ledger, c.String("contract"), offer.ID, offer.Code)
	deploy := []string{"deploy", file, "--origin", origin}
	if !c.IsSet("name") { // the seller has chosen the name, so it must not select one of the buyer's contracts
		deploy = append(deploy, "--replaces", "0")
	}
	if a.Status, err = runCommand(a, c, deploy...); err != nil {
		return err
	}
	if a.Status != 0 {
		a.Note("You keep %s. To deploy it later, repeat this command; it does not pay again.", file)
		return nil
	}
	released, err := m.Accept(a.Ctx, sale)
	if released {
		a.Done("The market has paid the seller.")
	}
	return err
}

// hasBoughtFile reports whether a file has the offered source already. It fails if the file has anything else.
func hasBoughtFile(a *command.Context, file string, offer market.Offer) (bool, error) {
	path, err := a.Output(file)
	if err != nil {
		return false, err
	}
	if _, err := a.Disk.Lstat(path); errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	source, err := a.ReadText(file, command.MaxSource)
	if err != nil {
		return false, err
	}
	if !offer.Names(source) {
		return false, fault.New(fault.OutputExists, "Move the file away, or choose another name with --name.", "%s exists with another source, and is not overwritten", file)
	}
	return true, nil
}

// findOrOrder returns the user's purchase. If there is none, it shows the offer, and pays after a confirmation.
func findOrOrder(a *command.Context, c *ucli.Context, m remoteMarket, offer market.Offer) (market.Sale, error) {
	sale, found, err := m.Purchase(a.Ctx, offer)
	if err != nil || found {
		return sale, err
	}
	if err := m.CheckOpen(a.Ctx, offer); err != nil {
		return sale, err
	}

	price := sqlcontract.Coins(uint64(offer.Price))
	a.Say("Offer %s", offer.ID)
	if offer.About != "" {
		a.Say("  about   %.200s", human.Clean(offer.About))
	}
	a.Say("  seller  %s", human.Clean(string(offer.Seller)))
	a.Say("  hash    %s", offer.Code)
	a.Say("  price   %s", price)
	a.Say("  terms   %d days to deliver, and then %[1]d days to complain", offer.WaitDays)
	if err := a.Confirm("Pay "+price+"?", "Repeat the command with --yes."); err != nil {
		return sale, err
	}

	key, err := a.Key()
	if err != nil {
		return sale, err
	}
	if sale, err = m.Order(a.Ctx, offer, key); err != nil {
		return sale, err
	}
	a.Done("Paid %s into escrow for sale %s.", price, sale.ID)
	return sale, nil
}

func awaitDelivery(a *command.Context, c *ucli.Context, m remoteMarket, sale market.Sale) (market.Sale, error) {
	if sale.Waits() && c.Duration("wait") > 0 {
		if err := flushBeforeNextStep(a); err != nil {
			return sale, err
		}
		a.Aside("Waiting for the seller. If you interrupt, repeat the command later.")
	}
	sale, err := m.Await(a.Ctx, sale, c.Duration("wait"))
	if err != nil || !sale.Waits() {
		return sale, err
	}
	next := "Repeat the command later, or add --wait 10m. It does not pay again."
	if time.Now().After(sale.Due) {
		next = "The deadline has passed, so you can take your coins back: " + saleCall(c, "refund", sale)
	}
	return sale, fault.New(fault.NotDelivered, next, "the seller has not delivered yet")
}

// receiveSource fetches and verifies the source, and saves it.
func receiveSource(a *command.Context, m remoteMarket, offer market.Offer, sale market.Sale, file string) (string, error) {
	key, err := a.Key()
	if err != nil {
		return "", err
	}
	source, err := m.Receive(a.Ctx, sale, key)
	if err != nil {
		return "", err
	}
	saved, err := hasBoughtFile(a, file, offer) // again, because the wait may have been long
	if err != nil {
		return "", err
	}
	if !saved {
		if err := a.Disk.WriteNew(a.Path(file), []byte(source)); err != nil {
			return "", fault.New(fault.FileAccess, "Repeat the command. It does not pay again.", "%s cannot be written: %w", file, err)
		}
	}
	a.Done("%s has the source that was offered, with hash %s.", file, offer.Code.Short())
	return source, nil
}

// saleCall returns the command line that calls an action of the market for a sale.
func saleCall(c *ucli.Context, action string, sale market.Sale) string {
	argument := human.ShellWord("id=" + human.Clean(sale.ID))
	server := human.ShellWord(c.String("server"))
	return fmt.Sprintf("aergo call %s.%s %s --server %s", c.String("contract"), action, argument, server)
}

// runCommand runs another command with the same global flags, and returns its exit status. That command prints its own error. It goes
// to the daemon if one has the ledger open, while the present command stays in the user's process.
func runCommand(a *command.Context, c *ucli.Context, words ...string) (status int, err error) {
	args := []string{"aergo"}
	for _, flag := range flags.Global() {
		if name := flag.Names()[0]; c.IsSet(name) {
			args = append(args, fmt.Sprintf("--%s=%v", name, c.Value(name)))
		}
	}
	if err := flushBeforeNextStep(a); err != nil {
		return 0, err
	}
	return a.RunAnother(append(args, words...)), nil
}

// flushBeforeNextStep shows what a purchase has printed so far.
func flushBeforeNextStep(a *command.Context) error {
	if err := a.Out.Flush(); err != nil {
		return fault.New(fault.OutputFailed, "Repeat the command.", "standard output cannot be written: %w", err)
	}
	return nil
}
