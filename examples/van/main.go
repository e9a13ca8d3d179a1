// Command van is an office that keeps the stock of a shop, and a van that sells from it, with or without a network. Both keep their
// keys and ledgers in the working folder.
//
//	go run .                 the office serves while the van sells
//	go run . -office=false   the van sells alone, and the next run with the office delivers the sale
package main

import (
	"context"
	"crypto"
	"embed"
	"errors"
	"flag"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"os"

	aergo "github.com/aergo-git/aergo-git"
	"github.com/aergo-git/aergo-git/keys"
)

//go:embed *.sql
var schema embed.FS

func main() {
	withOffice := flag.Bool("office", true, "run the office, too")
	address := flag.String("address", "localhost:7171", "the address of the office")
	flag.Parse()

	if err := run(context.Background(), os.Stdout, *address, *withOffice); err != nil {
		log.Fatalln(err, aergo.Hint(err))
	}
}

func run(ctx context.Context, out io.Writer, address string, withOffice bool) error {
	vanKey, err := keys.LoadOrCreate("van.key")
	if err != nil {
		return err
	}
	remote := "http://" + address + "/ledger"
	if !withOffice {
		return sell(ctx, out, vanKey, remote)
	}

	office, err := openOffice(ctx, keys.PublicLine(vanKey, "van"))
	if err != nil {
		return err
	}
	defer office.Close()

	listener, err := net.Listen("tcp", address)
	if err != nil {
		return err
	}
	mux := http.NewServeMux()
	mux.Handle("/ledger/", office.Handler())
	server := &http.Server{Handler: mux}
	go server.Serve(listener)
	defer server.Close()

	if err := raisePrices(ctx, office); err != nil {
		return err
	}
	return sell(ctx, out, vanKey, remote)
}

func openOffice(ctx context.Context, vanKey string) (*aergo.DB, error) {
	key, err := keys.LoadOrCreate("office.key")
	if err != nil {
		return nil, err
	}
	db, err := aergo.Open(ctx, "office", aergo.Options{Key: key})
	if err != nil {
		return nil, err
	}
	if err := prepareShop(ctx, db, vanKey); err != nil {
		return nil, errors.Join(err, db.Close())
	}
	return db, nil
}

// prepareShop changes nothing after the first start.
func prepareShop(ctx context.Context, db *aergo.DB, vanKey string) error {
	if err := db.Migrate(ctx, schema); err != nil {
		return err
	}
	if err := db.Grant(ctx, vanKey, aergo.Writer); err != nil {
		return err
	}
	_, err := db.SQL().ExecContext(ctx, "INSERT INTO shop.item VALUES ('tea', 4.00, 100) ON CONFLICT DO NOTHING")
	return err
}

func raisePrices(ctx context.Context, db *aergo.DB) error {
	spring, err := db.Branch(ctx, "spring")
	if err != nil {
		return err
	}
	if _, err := spring.SQL().ExecContext(ctx, "UPDATE shop.item SET price = price * 1.05"); err != nil {
		return err
	}
	if _, err := db.Merge(ctx, "spring", aergo.Conflict.TakeTheirs); err != nil {
		return err
	}
	return db.DeleteBranch(ctx, "spring", false)
}

func sell(ctx context.Context, out io.Writer, key crypto.Signer, office string) error {
	db, err := aergo.Open(ctx, "van", aergo.Options{Key: key, Remote: office}) // only the first start needs the network
	if err != nil {
		return err
	}
	defer db.Close()

	if _, err := db.SQL().ExecContext(ctx, "CALL shop.sell(?, ?)", "tea", 2); err != nil {
		return err
	}
	synced, err := db.Sync(ctx)
	if err != nil && !errors.Is(err, aergo.ErrNetwork) { // without a network, the sale goes with the next Sync
		return err
	}

	var price string
	var stock int
	if err := db.SQL().QueryRowContext(ctx, "SELECT price, stock FROM shop.item").Scan(&price, &stock); err != nil {
		return err
	}
	_, err = fmt.Fprintf(out, "%d packets at %s; sales delivered: %d, waiting: %d\n", stock, price, synced.Delivered, synced.Waiting)
	return err
}
