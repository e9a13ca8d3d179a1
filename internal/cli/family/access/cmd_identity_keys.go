package access

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/atomicfile"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/rights"
	"github.com/aergo-git/aergo-git/internal/cli/shared/sending"
	"github.com/aergo-git/aergo-git/internal/cli/suggest"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/ledger/change"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

func identityNewKeys(a *command.Context, add bool) ucli.ActionFunc {
	return a.InRepo(func(a *command.Context, c *ucli.Context, r *repo.Repository) error {
		if !add { // the calls that the new keys would exclude may be on the origin
			if _, err := sending.FetchFirst(a, r); err != nil {
				return err
			}
		}

		name, given := c.Args().First(), strings.Join(c.Args().Tail(), " ") // a key's line has spaces
		i, err := identityNamed(a, r, name)
		if err != nil {
			return err
		}
		line, err := a.Keyring.PublicLine(given)
		if err != nil {
			return err
		}
		change, err := change.NewKeys(r.Ledger(), i, line, add)
		if err != nil {
			return err
		}
		if !add { // after adding a key, earlier signatures stay valid
			if waits, err := tellUnsettled(a, r, i); err != nil {
				return err
			} else if waits {
				loss := "the new keys make the unmerged work of " + human.Clean(i.Name) + " invalid"
				if err := a.AcceptLoss(loss, "drop-unmerged", "Merge that work first, or add --drop-unmerged."); err != nil {
					return err
				}
			}
		}
		mine := a.Account() == i.Account
		if done, err := rights.Change(a, r, change); done || err != nil {
			return err
		}
		if a.JSON {
			return identityDocument(a, r, i)
		}
		threshold, lines, _, err := r.Ledger().KeysOf(i)
		if err != nil {
			return err
		}
		a.Done("%s now signs with %s. Its account is the same.", human.Clean(i.Name), keysInWords(threshold, len(lines)))
		if mine && !add {
			return useKey(a, r, given)
		}
		return nil
	})
}

// tellUnsettled lists calls and approvals that would become invalid if the keys of an account
// change. waits is true if there are any.
func tellUnsettled(a *command.Context, r *repo.Repository, i dd.Identity) (waits bool, err error) {
	branches, err := change.Unmerged(r.Ledger(), i.Account)
	if err != nil {
		return false, err
	}
	approvals, err := request.ApprovalsBy(r.Ledger(), i.Account)
	if err != nil || len(branches)+len(approvals) == 0 {
		return false, err
	}
	who := human.Clean(i.Name)
	if n := len(branches); n > 0 {
		a.Warn("Calls of %s on %s are not merged into main yet. A later merge will exclude them, because these keys are no longer valid then (AG0506).", who, some(branches))
	}
	if n := len(approvals); n > 0 {
		blocks := slicesx.Map(approvals, func(p request.KeptApproval) string { return p.Source.Short() + " into " + human.Clean(p.Branch) })
		a.Warn("The merges that %s approved are not made yet: %s. These approvals will no longer be valid.", who, some(blocks))
	}
	return true, nil
}

// some prints the first entries of a list and the number of the others.
func some(list []string) string {
	const most = 5
	if len(list) <= most {
		return strings.Join(list, ", ")
	}
	return strings.Join(list[:most], ", ") + " and " + strconv.Itoa(len(list)-most) + " more"
}

func keysInWords(threshold, n int) string {
	if n == 1 {
		return "one key"
	}
	return strconv.Itoa(threshold) + " of " + strconv.Itoa(n) + " keys"
}

// useKey makes a new key the default key of this repository if it replaced the default key.
func useKey(a *command.Context, r *repo.Repository, name string) error {
	const advice = "sign with the new key from now on: --key K, or set AERGO_KEY"
	if filepath.Base(name) != name || a.Flags.IsSet("key") || a.Env("AERGO_KEY") != "" {
		a.Next(advice)
		return nil
	}

	file := command.RecordedKey(r.Dir())
	old, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		a.Next(advice)
		return nil
	}
	if err != nil {
		return keyNotChanged(name, err)
	}

	_, err = a.Keyring.Find(name)
	if fault.Is(err, fault.FileAccess) {
		return keyNotChanged(name, err)
	}
	if err != nil { // the user has given a public key or an account, which cannot sign
		a.Next(advice)
		return nil
	}

	if err := atomicfile.Replace(file, []byte(name+"\n"), 0o644); err != nil {
		return keyNotChanged(name, err)
	}
	a.Say("  This repository now signs with key %s, no longer with %s.", name, human.Clean(strings.TrimSpace(string(old))))
	return nil
}

func keyNotChanged(name string, cause error) error {
	return fault.New(fault.FileAccess, "From now on add --key "+name, "the default key of this repository cannot be changed: %w", cause)
}

// identityNamed finds an identity by name or account.
func identityNamed(a *command.Context, r *repo.Repository, who string) (dd.Identity, error) {
	list, err := r.Ledger().Identities()
	if err != nil {
		return dd.Identity{}, err
	}
	var names []string
	for _, i := range list {
		if i.Name == who || string(i.Account) == who {
			return i, nil
		}
		names = append(names, i.Name)
	}
	return dd.Identity{}, fault.New(fault.NoSuchKey, suggest.JoinHints(suggest.DidYouMean(who, names), "aergo identity list"), "there is no identity %s in the directory (the ledger's list of identities)", who)
}
