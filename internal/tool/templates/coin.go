package templates

import (
	"encoding/csv"
	"fmt"
	"math/big"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// oneCoin is in billionths.
const oneCoin = 1_000_000_000

var decimalCoins = regexp.MustCompile(`^(\d+)(?:\.(\d{1,9}))?$`)

// ParseCoins reads a number with at most 9 decimals. ok is false for another text, and if the result does not fit 63 bits.
func ParseCoins(text string) (n int64, ok bool) {
	m := decimalCoins.FindStringSubmatch(text)
	if m == nil {
		return 0, false
	}
	n, err := strconv.ParseInt(m[1]+m[2]+strings.Repeat("0", 9-len(m[2])), 10, 64)
	return n, err == nil
}

const (
	// CoinSupply is the supply in the template coin and in its tests, in billionths.
	CoinSupply = 1_000_000 * oneCoin
	// testCoins is what the owner needs to run the template's tests.
	testCoins = 10 * oneCoin
	// maxParts keeps the CONSTRUCTOR below the size of a statement.
	maxParts = 400
)

// CoinPart is a line of the file that splits a coin's supply.
type CoinPart struct {
	account       string
	amount, until int64 // billionths; ms since 1970, 0 if the coins do not rest
}

// ReadCoinParts reads the file of --split.
func ReadCoinParts(text string, supply int64) (parts []CoinPart, err error) {
	in := csv.NewReader(strings.NewReader(strings.TrimPrefix(text, "\ufeff")))
	in.FieldsPerRecord, in.TrimLeadingSpace = -1, true
	lines, err := in.ReadAll()
	if err != nil {
		return nil, err
	}
	if len(lines) == 0 || !strings.HasPrefix("account,coins,until,", strings.ToLower(strings.Join(lines[0], ","))+",") {
		return nil, fmt.Errorf("the first line does not name the columns")
	}
	if len(lines) > maxParts+1 {
		return nil, fmt.Errorf("it has more than %d parts; hand out the others with aergo call coin.transfer --csv", maxParts)
	}
	left := supply
	for i, line := range lines[1:] {
		p, err := readPart(line, supply)
		switch {
		case err != nil:
		case slices.ContainsFunc(parts, func(q CoinPart) bool { return q.account == p.account && q.until == p.until }):
			err = fmt.Errorf("an earlier line has the same account and date")
		case p.amount > left:
			err = fmt.Errorf("only %s of the supply remain", sqlcontract.Coins(uint64(left)))
		}
		if err != nil {
			return nil, fmt.Errorf("line %d: %w", i+2, err)
		}
		parts, left = append(parts, p), left-p.amount
	}
	return parts, nil
}

func readPart(line []string, supply int64) (p CoinPart, err error) {
	if len(line) < 2 || len(line) > 3 {
		return p, fmt.Errorf("it has %d fields, not 2 or 3", len(line))
	}
	p.account = strings.TrimSpace(line[0])
	if _, _, err := sign.ParseAccount(p.account); err != nil {
		return p, err
	}
	number, percent := strings.CutSuffix(strings.TrimSpace(line[1]), "%")
	amount, ok := ParseCoins(number)
	if ok = ok && (!percent || amount <= 100*oneCoin); ok && percent {
		share := new(big.Int).Mul(big.NewInt(supply), big.NewInt(amount))
		amount = share.Div(share, big.NewInt(100*oneCoin)).Int64()
	}
	if p.amount = amount; !ok || amount == 0 {
		return p, fmt.Errorf("%q is neither a number of coins above 0 nor a percentage", line[1])
	}
	if len(line) == 3 && strings.TrimSpace(line[2]) != "" {
		until, err := time.Parse(time.DateOnly, strings.TrimSpace(line[2]))
		if p.until = until.UnixMilli(); err != nil || p.until <= 0 {
			return p, fmt.Errorf("%q is not a date such as 2030-01-01", line[2])
		}
	}
	return p, nil
}

// SplitCoin puts a supply and its parts into the template coin and its tests. The CONSTRUCTOR hands out the parts, so everybody can
// read them in the source, and the owner never has them.
func SplitCoin(source, tests string, supply int64, parts []CoinPart) (string, string) {
	total, left := strconv.FormatInt(supply, 10), supply
	var calls, checks strings.Builder
	for _, p := range parts {
		left -= p.amount
		if p.until == 0 {
			fmt.Fprintf(&calls, "  CALL transfer('%s', %d);\n", p.account, p.amount)
			fmt.Fprintf(&checks, "  EXPECT SELECT amount FROM balances WHERE holder = '%s' = %d;\n", p.account, p.amount)
		} else {
			fmt.Fprintf(&calls, "  CALL transfer_later('%s', %d, %d); -- %s\n", p.account, p.amount, p.until, time.UnixMilli(p.until).UTC().Format(time.DateOnly))
			fmt.Fprintf(&checks, "  EXPECT SELECT amount FROM resting WHERE holder = '%s' AND until = %d = %d;\n", p.account, p.until, p.amount)
		}
	}
	mint := "  INSERT INTO holding VALUES (@caller, " + total + ");\n"
	source = strings.Replace(strings.ReplaceAll(source, strconv.FormatInt(CoinSupply, 10), total), mint, mint+calls.String(), 1)
	tests = strings.ReplaceAll(tests, strconv.FormatInt(CoinSupply, 10), total)
	if left < testCoins {
		tests = "-- The other tests of the template need an owner who keeps " + sqlcontract.Coins(testCoins) + ".\n"
	} else if len(parts) == 0 {
		return source, tests
	}
	tests, _, _ = strings.Cut(tests, "\nTEST 'a guest receives") // the last test; a coin that is split cannot be a guest
	return source, fmt.Sprintf("%s\nTEST 'the supply is split' AS\n%s  CALL balance(@owner) RETURNS (%d);\nEND;\n", tests, checks.String(), left)
}
