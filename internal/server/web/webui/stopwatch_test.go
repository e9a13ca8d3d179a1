package webui

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/keys"
)

// BenchmarkStopwatch is a reader of one branch who times pages about a hidden branch, and the same pages about nothing. It reports
// the difference of the medians, and how often the hidden thing was the slower one of a pair: 50 % tells him nothing.
//
//	go test -run - -bench Stopwatch -benchtime 400x ./internal/server/web/webui
func BenchmarkStopwatch(b *testing.B) {
	s := open(b)
	s.change(dd.Grant{Role: dd.Reader, Pattern: "main", Account: keys.Account(keyOf("erin"))})
	if _, err := s.CreateBranch("vault", "main", keyOf("alice"), false); err != nil {
		b.Fatal(err)
	}
	gold := s.call("vault", "add_item", map[string]any{"sku": "gold", "stock": 100})
	for day := range 100 {
		s.call("vault", "sell", map[string]any{"sku": "gold", "day": day, "n": 1})
	}
	void := strings.Repeat("ab", 32)
	for _, ask := range [][3]string{
		{"/history/", "vault", "nihil"}, {"/blocks/", gold.Block.String(), void}, {"/transactions/", gold.Transaction.String(), void},
		{"/rows/shop/item?key=", "gold", "void"}, {"/search?q=", gold.Block.String(), void},
	} {
		b.Run(strings.FieldsFunc(ask[0], func(r rune) bool { return r == '/' || r == '?' })[0], func(b *testing.B) {
			var took [2][]time.Duration
			slower := 0
			for i := 0; b.Loop(); i++ {
				for _, side := range rand.Perm(2) {
					began := time.Now()
					s.get("erin", "/shop"+ask[0]+ask[1+side])
					took[side] = append(took[side], time.Since(began))
				}
				if took[0][i] > took[1][i] {
					slower++
				}
			}
			slices.Sort(took[0])
			slices.Sort(took[1])
			b.ReportMetric(float64(took[0][b.N/2]-took[1][b.N/2])/1000, "us-more")
			b.ReportMetric(100*float64(slower)/float64(b.N), "%-slower")
		})
	}
}
