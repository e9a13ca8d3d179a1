package command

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
func (a *Context) accountName(account objectstore.Account) (string, bool) {
	if a.Names == nil {
		a.Names, a.mine = map[string]string{}, a.Keyring.List()
		if own := a.Account(); own != "" {
			a.Names[string(own)] = "you"
		}
	}
	if n, ok := a.Names[string(account)]; ok {
		return n, n != ""
	}
	n := ""
	if a.Repo != nil {
		n = a.Repo.Ledger().NameOf(account)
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
	a.Names[string(account)] = n
	return n, n != ""
}

// AccountOf returns the account for an account, the name of a key, or a name in the directory. It
// refuses a name that means two accounts.
func (a *Context) AccountOf(who string) (objectstore.Account, error) {
	if _, _, err := sign.ParseAccount(who); err == nil {
		return objectstore.Account(who), nil
	}
	if who == "you" { // as the log prints it
		if own := cmp.Or(a.OnServer, a.Account()); own != "" {
			return own, nil
		}
	}
	own := a.Keyring.Own(who)
	if a.OnServer != "" && own.Account != "" && own.Account == a.Account() {
		return a.OnServer, nil
	}
	var named objectstore.Account
	if a.Repo != nil {
		i, _, err := a.Repo.Ledger().Identity(who)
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
	names := slicesx.Map(a.Keyring.List(), func(k keyring.Key) string { return k.Name })
	if a.Flags != nil && a.Flags.IsSet("server") {
		return "", fault.New(fault.NoSuchKey, suggest.JoinHints(suggest.DidYouMean(who, names), "Write the whole account (ag1…)."),
			"%s is not an account or one of your keys, and --server does not look up names in the directory", who)
	}
	if a.Repo != nil {
		known, err := a.Repo.Ledger().Identities()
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

// AccountsOf returns the account of each name.
func (a *Context) AccountsOf(names []string) (list []objectstore.Account, err error) {
	for _, who := range names {
		account, err := a.AccountOf(who)
		if err != nil {
			return nil, err
		}
		list = append(list, account)
	}
	return list, nil
}

// SignsFor reports whether an account is the user's own, or one that they hold for the team. An error counts as no, because the result
// only decides what is shown as theirs.
func (a *Context) SignsFor(account objectstore.Account) bool {
	signs, _ := a.Repo.Ledger().SignsFor(a.Account(), account)
	return signs
}
