package cmdline

import (
	"slices"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/wire"
)

// explained are the commands that sign a transaction, a merge or a change of rights, and so take a message.
var explained = strings.Fields(`track commit call sql deploy import send put rm merge resolve pull revert restore cherry-pick rebase grant revoke visibility erase request_reject request_withdraw`)

// AddMessageFlag gives --message to a command that takes it. The flag stores its value in message.
func AddMessageFlag(name string, c *ucli.Command, message *string) {
	if slices.Contains(explained, strings.ReplaceAll(strings.TrimPrefix(name, "aergo "), " ", "_")) {
		c.Flags = append(c.Flags, &ucli.StringFlag{Name: "message", Aliases: []string{"m"}, Usage: "add the message `TEXT`", Action: func(_ *ucli.Context, text string) error {
			*message = text
			return wire.CheckMessage(text)
		}})
	}
}
