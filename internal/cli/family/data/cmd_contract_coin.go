package data

import (
	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/tool/templates"
)

// shapeCoin puts --supply and --split into the template coin and its tests.
func shapeCoin(a *command.Context, c *ucli.Context, source, tests string) (string, string, error) {
	supply := int64(templates.CoinSupply)
	if c.IsSet("supply") {
		var ok bool
		if supply, ok = templates.ParseCoins(c.String("supply")); !ok || supply == 0 {
			return "", "", fault.New(fault.InvalidFlagValue, "--supply 500000000", "--supply must be a number of coins, above 0 and at most 9 billion")
		}
	}
	var parts []templates.CoinPart
	if file := c.String("split"); file != "" {
		text, err := a.ReadText(file, command.MaxSource)
		if err != nil {
			return "", "", err
		}
		if parts, err = templates.ReadCoinParts(text, supply); err != nil {
			return "", "", fault.New(fault.InvalidFlagValue, "Write the line account,coins,until, and below it lines such as ag1…,20%,2030-01-01 or ag1…,5000,", "%s: %w", file, err)
		}
	}
	source, tests = templates.SplitCoin(source, tests, supply, parts)
	return source, tests, nil
}
