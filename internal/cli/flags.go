package cli

import (
	ucli "github.com/urfave/cli/v2"
)

func allFlag() ucli.Flag {
	return &ucli.BoolFlag{Name: "all", Usage: "show all entries, also of a long list on a terminal"}
}
