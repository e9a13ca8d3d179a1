package repo

import (
	"errors"

	"github.com/aergo-git/aergo-git/files"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Files returns the store of the files' bytes. Write there first, and call aergofs.Put when Flush has returned.
func (r *Repository) Files() *files.Store { return r.files }

// checkFilesStored fails with AG0228 if an argument names a file that nobody here has heard of. That tells which files are here,
// so a request, which servers make for their clients, leaves it to replicate.FileCheck.
func (r *Repository) checkFilesStored(args map[string]any) error {
	for name, v := range args {
		text, _ := v.(string)
		f, ok := sqlcontract.ParseFile(text)
		if !ok {
			continue
		}
		missing, err := r.files.Lacks(f.Name)
		blocks, e := r.ledger.FileBlocks(f.Name)
		if err = errors.Join(err, e); err != nil {
			return err
		}
		if len(missing) == 0 || len(blocks) > 0 {
			continue
		}
		return fault.New(fault.FileIncomplete, "Give the path of a file on this machine as the argument. The command then stores the file.", "the contents of the file in argument %s are not in this replica", name)
	}
	return nil
}
