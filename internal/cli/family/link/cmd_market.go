package link

import (
	"cmp"
	"path/filepath"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/portable"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/signing"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/tool/market"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

func MarketCommand(a *command.Context) *cmdline.Command {
	offerID := func() ucli.Flag {
		return &ucli.StringFlag{Name: "offer", Usage: "the offer has the id `ID` (default: the name of the file)"}
	}
	return &cmdline.Command{
		Name: "market", Usage: "sell and buy contracts for coins", Category: "work", RunsLocally: cmdline.Always,
		Subcommands: []*cmdline.Command{
			{
				Name: "offer", Usage: "offer the source of a contract at a price", ArgsUsage: "FILE.sql", Action: inMarket(a, marketOffer), Completes: cmdline.Files,
				Flags: marketFlags(
					offerID(),
					&ucli.StringFlag{Name: "price", Usage: "sell it for `COINS`"},
					&ucli.StringFlag{Name: "about", Usage: "describe it to buyers with `TEXT`"},
				),
				Description: `Publishes the hash of the source, but not the source. An offer never changes, so keep the file as
it is. The source has at most 1 MiB, and cannot use WebAssembly modules.`,
			},
			{
				Name: "buy", Usage: "pay for an offered contract, verify it, and deploy it in this ledger", ArgsUsage: "OFFER", Action: inMarket(a, marketBuy),
				Flags: marketFlags(
					&ucli.StringFlag{Name: "name", Usage: "name the contract `N`, and its file N.sql (default: the id of the offer)"},
					&ucli.DurationFlag{Name: "wait", Usage: "wait up to `TIME` for the seller to deliver"},
				),
				Description: `Shows the offer, asks for confirmation, and pays into the market's escrow. When the seller has
delivered, it checks the source against the offer's hash, saves it, and runs aergo deploy. After the
deploy, it releases the coins to the seller. If the delivery is wrong, it complains instead.

Repeat the command to continue a purchase. It pays again only after a refund. --yes confirms both
the payment and the deploy. Only with --name does it replace a contract of your ledger.`,
			},
			{
				Name: "deliver", Usage: "send the source to all buyers who wait for it", ArgsUsage: "FILE.sql", Action: inMarket(a, marketDeliver), Completes: cmdline.Files,
				Flags:       marketFlags(offerID()),
				Description: `Stores a copy of the source in the market for each paid order, encrypted for the key of its buyer.`,
			},
		},
	}
}

func marketFlags(own ...ucli.Flag) []ucli.Flag {
	return append(own,
		&ucli.StringFlag{Name: "server", Usage: "the market is in the ledger at `ADDRESS`, which ends with #ID"},
		&ucli.StringFlag{Name: "contract", Value: "market", Usage: "the market is contract `NAME`"},
	)
}

// remoteMarket is the market of --server and --contract.
type remoteMarket struct {
	*market.Market
	ledger objectstore.Hash
}

// inMarket makes an action that first connects to the market.
func inMarket(a *command.Context, action func(*command.Context, *ucli.Context, remoteMarket) error) ucli.ActionFunc {
	return func(c *ucli.Context) error {
		_, id, _ := strings.Cut(c.String("server"), "#")
		ledger, err := objectstore.ParseHash(id)
		if err != nil {
			return fault.New(fault.InvalidFlagValue, "Use the whole address that aergo serve prints: --server https://HOST:PORT/PATH#ID", "--server must end with the id of the market's ledger, against which offers and orders are verified")
		}
		client, err := signing.ConnectToServer(a, c, a.Key)
		if err != nil {
			return err
		}
		defer client.Close()
		m, err := market.Open(a.Ctx, client.Main(), c.String("contract"))
		if err != nil {
			return err
		}
		return action(a, c, remoteMarket{m, ledger})
	}
}

// readOffered returns the id of the seller's offer, and the source in the seller's file.
func readOffered(a *command.Context, c *ucli.Context) (id, source string, err error) {
	file := c.Args().First()
	source, err = a.ReadText(file, command.MaxSource)
	return cmp.Or(c.String("offer"), strings.TrimSuffix(filepath.Base(file), ".sql")), portable.Source(source), err
}

func marketOffer(a *command.Context, c *ucli.Context, m remoteMarket) error {
	if !c.IsSet("price") {
		return fault.New(fault.InvalidArgument, "aergo market offer FILE.sql --price 50 --server ADDRESS", "an offer needs --price")
	}
	price, err := parseCoins(c.String("price"))
	if err != nil {
		return err
	}
	id, source, err := readOffered(a, c)
	if err != nil {
		return err
	}
	offer, err := m.Publish(a.Ctx, id, c.String("about"), price, source)
	if err != nil {
		return err
	}
	a.Done("%s is on offer for %s, with hash %s.", offer.ID, sqlcontract.Coins(uint64(offer.Price)), offer.Code.Short())
	a.Say("  Keep the file as it is, and deliver each order within %d days.", offer.WaitDays)
	return a.Document(map[string]any{"offer": offer.ID, "seller": offer.Seller, "price": offer.Price, "code": offer.Code.String()})
}

func marketDeliver(a *command.Context, c *ucli.Context, m remoteMarket) error {
	id, source, err := readOffered(a, c)
	if err != nil {
		return err
	}
	deliveries, err := m.Deliver(a.Ctx, id, source)
	for _, delivery := range deliveries {
		if delivery.Skipped == "" {
			a.Done("Delivered %s for sale %s.", id, human.Clean(delivery.Sale))
		} else {
			a.LeftUndone("Sale %s is not delivered: %s.", human.Clean(delivery.Sale), delivery.Skipped)
		}
	}
	if err != nil {
		return err
	}
	if len(deliveries) == 0 {
		a.Done("No order of %s waits for a delivery.", id)
	}
	return a.Document(append([]market.Delivery{}, deliveries...))
}
