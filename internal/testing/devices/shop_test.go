package devices

import (
	"database/sql"
	"fmt"
	"log"
	"math/rand/v2"
	"slices"
	"strings"
	"testing/fstest"

	aergo "github.com/aergo-git/aergo-git"
)

// Beside the database app, each run has a shop with one piece of each article. Only the first sale of an article takes effect.

const (
	articles = 6
	soldOut  = "the article is sold out"
)

const shopSource = `DIALECT 2;
CREATE TABLE sale (article INTEGER PRIMARY KEY, tag TEXT);
CREATE ACTION sell(:article INTEGER, :tag TEXT) PUBLIC AS
BEGIN
  REQUIRE NOT EXISTS (SELECT 1 FROM sale WHERE article = :article) ELSE '` + soldOut + `';
  INSERT INTO sale VALUES (:article, :tag);
END;
`

func createShop(db *aergo.DB) error {
	return db.Migrate(ctx, fstest.MapFS{"shop.sql": {Data: []byte(shopSource)}})
}

// A Sale is a call of shop.sell.
type Sale struct {
	Article int
	Tag     string
}

func (w *writer) drawSale(random *rand.Rand) Sale {
	sale := Sale{Article: random.IntN(articles), Tag: fmt.Sprint(w.prefix(), "sale", len(w.sales))}
	w.sales = append(w.sales, sale)
	return sale
}

// Sell makes a sale, unless the device knows that the article is sold out.
func (d *Device) Sell(s Sale, _ *struct{}) (err error) {
	statement := fmt.Sprintf("CALL shop.sell(%d, '%s')", s.Article, s.Tag)
	log.Print(statement)
	if d.db != nil {
		_, err = d.db.SQL().Exec(statement)
	} else {
		_, err = d.command("sql", statement)
	}
	if isSoldOut(err) {
		return nil
	}
	return err
}

func isSoldOut(err error) bool { return err != nil && strings.Contains(err.Error(), soldOut) }

// isRefusedSale reports whether a refusal is that of one sale, which has taken no other write with it.
func isRefusedSale(r aergo.Refusal) bool {
	return isSoldOut(r.Err) && !r.Waiting && !strings.Contains(r.Write, ";")
}

// checkSales fails unless each article that somebody has tried to sell has one of these sales.
func checkSales(db *sql.DB, sales []Sale) error {
	for _, tried := range sales {
		made := Sale{Article: tried.Article}
		err := db.QueryRow("SELECT tag FROM shop.sale WHERE article = ?", tried.Article).Scan(&made.Tag)
		if err != nil {
			return fmt.Errorf("reading the article of the sale %s: %w", tried.Tag, err)
		}
		if !slices.Contains(sales, made) {
			return fmt.Errorf("nobody has made the sale %+v", made)
		}
	}
	return nil
}
