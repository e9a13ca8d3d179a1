package files

import (
	"cmp"
	"crypto"
	"errors"
	"fmt"

	"github.com/aergo-git/aergo-git/aergofs"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/render"
	"github.com/aergo-git/aergo-git/internal/cli/shared/rights"
	"github.com/aergo-git/aergo-git/internal/cli/shared/sending"
	"github.com/aergo-git/aergo-git/internal/cli/shared/signing"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/repo"
)

type fileJSON struct {
	Path string `json:"path"`
	Hash string `json:"hash"`
	Size int64  `json:"size"`
}

func fileOf(f aergofs.File) fileJSON { return fileJSON{f.Path, f.Name.String(), f.Size} }

type writtenJSON struct {
	Files   []fileJSON `json:"files"`   // files that a call has changed
	Same    int        `json:"same"`    // files that had this version already
	Refused int        `json:"refused"` // files whose call was refused
	Block   string     `json:"block"`   // the last one; "" if another machine makes the blocks
}

// writeFiles runs a call for each file, and tells what came of them.
func writeFiles(a *command.Context, r *repo.Repository, key crypto.Signer, branch, verb string, list []aergofs.File, same int, callFor func(aergofs.File) (*repo.Call, error)) error {
	sum := writtenJSON{Files: []fileJSON{}, Same: same}
	var first error
	var last repo.Result
	if len(list) > 0 {
		w, err := r.NewWriter(key, branch, 0, func(i int, res repo.Result, err error) {
			if err != nil {
				if sum.Refused++; first == nil {
					first = fmt.Errorf("%s: %w", list[i].Path, err)
				}
				return
			}
			last, sum.Files = res, append(sum.Files, fileOf(list[i]))
		})
		if err != nil {
			return signing.AskProducer(a, err, "call aergofs."+verb+" …")
		}
		for i := 0; i < len(list) && err == nil; i++ {
			var call *repo.Call
			if call, err = callFor(list[i]); err == nil {
				err = w.Add(a.Ctx, i, *call)
			}
		}
		if err := cmp.Or(err, w.Close(a.Ctx)); err != nil {
			return err
		}
	}
	first = rights.WithEditAdvice(a, first, ledger.FilesContract)
	if !last.Block.IsZero() {
		sum.Block = last.Block.String()
	}
	if a.JSON {
		return errors.Join(a.Emit(sum), first)
	}
	done, where := map[string]string{"put": "stored", "remove": "removed"}[verb], ""
	if len(sum.Files) > 0 {
		where = "  " + signing.RanIn(last) + signing.OnBranch(a, last.Branch)
	}
	switch n := len(sum.Files); {
	case n == 1 && same+sum.Refused == 0:
		a.Done("%s %s, %s%s", human.Clean(sum.Files[0].Path), done, render.FileSize(sum.Files[0].Size), where)
	case n+same == 0:
	case same == 0:
		a.Done("%s %s%s", human.Plural(n, "file"), done, where)
	case n == 0:
		a.Done("Nothing to do: the ledger already has the same contents.")
	default:
		a.Done("%s %s, %d had the same version already%s", human.Plural(n, "file"), done, same, where)
	}
	if first == nil && last.Block.IsZero() && len(sum.Files) > 0 {
		sending.NextPush(a)
	}
	return first
}
