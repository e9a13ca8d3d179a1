package cli

import (
	"cmp"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/cli/keyring"
	"github.com/aergo-git/aergo-git/internal/cli/suggest"
	"github.com/aergo-git/aergo-git/objectstore"
)

// accountName returns the name of an account for this user: "you", or its name in the directory, or the
// name of one of the user's keys. It skips a name in the directory that is "you", or that one of
// the user's own keys has for another account, because it would be misleading.
func (a *app) accountName(account objectstore.Account) (string, bool) {
	if a.names == nil {
		a.names, a.mine = map[string]string{}, a.keyring.List()
		if own := a.account(); own != "" {
			a.names[string(own)] = "you"
		}
	}
	if n, ok := a.names[string(account)]; ok {
		return n, n != ""
	}
	n := ""
	if a.repo != nil {
		n = a.repo.Ledger().NameOf(account)
	}
	mine := ""
	for _, k := range a.mine {
		switch {
		case k.Account == account && mine == "":
			mine = k.Name
		case k.Account != account && k.Name == n && a.accountOfLine(k.Line) != account:
			n = ""
		}
	}
	if n == "" || n == "you" {
		n = mine
	}
	a.names[string(account)] = n
	return n, n != ""
}

// accountOf returns the account for an account, the name of a key, or a name in the directory. It
// refuses a name that means two accounts.
func (a *app) accountOf(who string) (objectstore.Account, error) {
	if _, _, err := sign.ParseAccount(who); err == nil {
		return objectstore.Account(who), nil
	}
	if who == "you" { // as the log prints it
		if own := cmp.Or(a.onServer, a.account()); own != "" {
			return own, nil
		}
	}
	own := a.keyring.Own(who)
	if a.onServer != "" && own.Account != "" && own.Account == a.account() {
		return a.onServer, nil
	}
	var named objectstore.Account
	if a.repo != nil {
		i, _, err := a.repo.Ledger().Identity(who)
		if err != nil {
			return "", err
		}
		if named = i.Account; named != "" && a.accountOfLine(own.Line) == named { // the key has replaced an earlier one
			return named, nil
		}
	}
	switch {
	case own.Account != "" && named != "" && own.Account != named:
		return "", fault.New(fault.InvalidArgument, "Write the whole account (ag1…).", "the name %s is ambiguous: it is your key %s, but in the directory it is account %s", who, own.Account, named)
	case own.Account != "":
		return own.Account, nil
	case named != "":
		return named, nil
	}
	names := slicesx.Map(a.keyring.List(), func(k keyring.Key) string { return k.Name })
	if a.cmd != nil && a.cmd.IsSet("server") {
		return "", fault.New(fault.NoSuchKey, suggest.JoinHints(suggest.DidYouMean(who, names), "Write the whole account (ag1…)."),
			"%s is not an account or one of your keys, and --server does not look up names in the directory", who)
	}
	if a.repo != nil {
		known, err := a.repo.Ledger().Identities()
		if err != nil {
			return "", err
		}
		for _, i := range known {
			names = append(names, i.Name)
		}
	}
	return "", fault.New(fault.NoSuchKey, suggest.JoinHints(suggest.DidYouMean(who, names), "These commands list keys and names: aergo key list · aergo identity list"),
		"%s is not an account, not one of your keys, and not a name in the directory (the ledger's list of identities)", who)
}

func (a *app) accountsOf(names []string) (list []objectstore.Account, err error) {
	for _, who := range names {
		account, err := a.accountOf(who)
		if err != nil {
			return nil, err
		}
		list = append(list, account)
	}
	return list, nil
}
