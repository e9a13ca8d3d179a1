package remote

import (
	"net/url"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
	"github.com/aergo-git/aergo-git/sync"
)

// takeToken makes an access token the command's key: that in the address of a server, or else the given one, which may be empty. It
// returns the source without the token.
func takeToken(a *command.Context, source, token string) (string, error) {
	at, err := url.Parse(source)
	if err != nil || at.Scheme != "http" && at.Scheme != "https" || places.IsInvitation(source) {
		return source, nil // what is wrong with it is reported later
	}
	if at.User != nil {
		secret, _ := at.User.Password()
		token, at.User = at.User.Username()+":"+secret, nil
	}
	if token == "" {
		return source, nil
	}

	name, secret, _ := strings.Cut(token, ":")
	if name == "" || secret == "" {
		return "", fault.New(fault.InvalidArgument, "aergo clone https://NAME:SECRET@HOST/OWNER/LEDGER", "a token needs its name and its secret, as NAME:SECRET")
	}
	if a.Flags.IsSet("key") {
		return "", fault.New(fault.InvalidArgument, "Leave out one of them.", "a clone takes either a token or --key")
	}
	if a.Forwarded != nil {
		return "", fault.New(fault.LedgerLocked, "Stop it, and run the command again.", "aergo serve has this ledger open, and its key cannot change meanwhile")
	}
	address, err := sync.ParseAddress(at.String())
	if err != nil {
		return "", err
	}
	a.TokenKey, err = a.KeyFiles().SaveToken(a.Ctx, address, name, secret)
	return address.String(), err
}
