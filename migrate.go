package aergo

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/health"
	"github.com/aergo-git/aergo-git/internal/base/portable"
	"github.com/aergo-git/aergo-git/internal/engine/importactions"
	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Migrate brings the contracts of the DB's branch to the .sql files in sources, such as an embed.FS. The file shop.sql is the contract
// shop, and describes its whole schema, after the line "DIALECT 2;". To add a table or a column, edit the file. A change that would lose or
// convert values needs a MIGRATION in the file. That must copy the rows of each table whose columns change their types or their order.
//
// Call it at every start: if nothing differs, it writes nothing. All contracts change, or none. It fails with [ErrConflict] if a file
// is an older version of its contract, so that an outdated program cannot undo a migration. It fails with [ErrInvalid] if a file adds
// migrations, and none is from the deployed version. An import and the first [Editor] make versions too, and the error names the number.
//
// Only the MIGRATION from the deployed version runs, so it must make the whole conversion. The others never run in this ledger.
// To compare a file with the deployed source, run aergo contract show NAME.
func (db *DB) Migrate(ctx context.Context, sources fs.FS) error {
	end, err := db.beginWrite(ctx)
	if err != nil {
		return err
	}
	defer end()

	files, err := readContracts(sources)
	if err != nil {
		return err
	}
	changed, err := db.changedContracts(ctx, files)
	if err != nil {
		return db.blameRestore(err)
	}
	return db.deploy(ctx, usedFirst(changed))
}

// changedContracts returns the files that must be deployed. It fails if one of them does not fit its deployed version.
func (db *DB) changedContracts(ctx context.Context, files []contractFile) ([]contractFile, error) {
	present, err := db.repo.Present(ctx, db.branch)
	if err != nil {
		return nil, err
	}
	var changed []contractFile
	for _, file := range files {
		differs, err := file.prepare(present, db.branch)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", file.path, err)
		}
		if differs {
			changed = append(changed, file)
		}
	}
	for _, file := range changed {
		if err := file.checkPlan(ctx, present, db.branch, changed); err != nil {
			return nil, fmt.Errorf("%s: %w", file.path, err)
		}
	}
	return changed, nil
}

// blameRestore gives the refusal of a file the code AG0557 in a restored folder, which may only lack the version that the file replaces.
func (db *DB) blameRestore(refusal error) error {
	if fault.Of(refusal) == nil || fault.IsLocalFailure(refusal) {
		return refusal
	}
	account, err := db.repo.Ledger().AccountFor(db.Key())
	if err != nil {
		return errors.Join(refusal, err)
	}
	obstacle, _ := errors.AsType[health.Problem](db.repo.Node(db.Key()).CannotSign(account))
	if obstacle.Code != fault.RestoredFolder {
		return refusal
	}
	return fault.New(fault.RestoredFolder, obstacle.Next, "this folder was restored from a backup, and may lack versions of its contracts: %s", refusal.Error())
}

// deploy deploys contracts as one unit.
func (db *DB) deploy(ctx context.Context, files []contractFile) error {
	deployAll := func(r *repo.Repository) error {
		for _, file := range files {
			o := repo.DeployOptions{Origin: file.origin(), Modules: file.modules, Replaces: &file.replaces, Brief: true}
			if _, err := r.Deploy(ctx, db.Key(), db.branch, file.name, file.source, o); err != nil {
				return fmt.Errorf("%s: %w", file.path, err)
			}
		}
		return nil
	}
	if len(files) <= 1 {
		return deployAll(db.repo)
	}
	_, err := db.repo.AsUnit(ctx, db.Key(), repo.UnitOptions{Branch: db.branch}, deployAll)
	return err
}

// A contractFile is the source of a contract.
type contractFile struct {
	path, name, source string
	modules            sqlcontract.Modules

	uses     []sqlcontract.Use // set by prepare
	replaces int64             // set by prepare: the deployed version, or 0
	stale    []int64           // set by prepare, see findStale
}

// readContracts reads the .sql files in all folders of a file system.
func readContracts(sources fs.FS) (files []contractFile, err error) {
	err = fs.WalkDir(sources, ".", func(at string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() || path.Ext(at) != ".sql" {
			return err
		}
		file, err := readContract(sources, at)
		if err != nil {
			return fmt.Errorf("%s: %w", at, err)
		}
		if i := slices.IndexFunc(files, func(other contractFile) bool { return other.name == file.name }); i >= 0 {
			return fault.New(fault.InvalidValue, "Rename one of them.", "%s and %s are both the contract %s", files[i].path, at, file.name)
		}
		files = append(files, file)
		return nil
	})
	if err == nil && len(files) == 0 {
		err = fault.New(fault.InvalidValue, "Check the pattern of //go:embed.", "the sources have no .sql file")
	}
	return files, err
}

// readContract reads a source, with the WebAssembly modules that it names.
func readContract(sources fs.FS, at string) (contractFile, error) {
	text, err := fs.ReadFile(sources, at)
	if err != nil {
		return contractFile{}, err
	}
	file := contractFile{path: at, name: strings.TrimSuffix(path.Base(at), ".sql")}
	readModule := func(name string) ([]byte, error) { return fs.ReadFile(sources, path.Join(path.Dir(at), name)) }
	file.source, file.modules, err = sqlcontract.PinModules(file.name, portable.Source(string(text)), readModule)
	return file, err
}

// prepare compares the file with its contract on a branch, and reports whether it must be deployed.
func (f *contractFile) prepare(r *repo.Repository, branch string) (differs bool, err error) {
	l := r.Ledger()
	compiled, err := l.Engine().Compile(f.name, f.source)
	if err != nil {
		return false, err
	}
	f.uses = compiled.Uses

	deployed, info, err := l.Contract(branch, f.name)
	isNew := fault.Is(err, fault.NotDeployed)
	if err != nil && !isNew {
		return false, err
	}
	if isNew || importactions.IsShared(deployed.Source) { // the ledger adds the role editor to a file that has only tables
		f.source, err = l.SourceToDeploy(sqlcontract.Draft{Contract: f.name, Source: f.source})
		if err != nil {
			return false, err
		}
	}
	if isNew || deployed.Source == f.source {
		return isNew, nil
	}

	f.replaces = int64(info.Version)
	if err := f.findStale(l, branch); err != nil {
		return false, err
	}
	f.source = f.withoutStale(f.source)
	active := f.withoutStale(deployed.Source)
	if active == f.source {
		return false, nil
	}
	if err := f.checkUndoesNothing(l, branch, deployed, compiled); err != nil {
		return false, err
	}
	return f.compareWithVersions(r, branch, active)
}

// compareWithVersions is prepare for a file that differs from the deployed source. What the ledger has added for imports and editors is no change,
// and neither is the move to dialect 2 of an upgrade.
func (f *contractFile) compareWithVersions(r *repo.Repository, branch, deployed string) (differs bool, err error) {
	written := f.replaces // the last version that a person has changed
	var older int64       // an earlier version that the file has
	for n := f.replaces - 1; n > 0 && older == 0; n-- {
		earlier, _, err := r.Ledger().Contract(branch, fmt.Sprintf("%s@%d", f.name, n))
		if err != nil {
			return false, err
		}
		source := f.withoutStale(earlier.Source)
		isFile := source == f.source || importactions.Share(source) == f.source
		isUnedited := importactions.DifferOnlyInGenerated(source, deployed) || importactions.DifferOnlyInGenerated(sqltext.InDialect2(source), deployed)
		if written == n+1 && isUnedited {
			written = n
		}
		if isFile {
			older = n
		}
	}
	if older >= written {
		return false, nil
	}

	if older == 0 {
		origin, err := r.Outdated(branch, f.name, f.source)
		if err != nil {
			return false, err
		}
		older = int64(origin.From)
	}
	if older != 0 && older < written {
		return false, fault.New(fault.DeployOutdated, "Update the program, or add the newer changes to its file. To go back on purpose, add a comment to the file, or call Deploy of DB.Repository.",
			"the file was made from version %d of %s, but the ledger has version %d, whose changes it would undo", older, f.name, f.replaces)
	}
	return true, nil
}

// checkPlan refuses a version that would lose rows, or skip its new migration. Unlike a refused deploy, it names the column, and leaves
// no block. A file that uses one of the changed contracts has no plan before that is deployed.
func (f *contractFile) checkPlan(ctx context.Context, r *repo.Repository, branch string, changed []contractFile) error {
	for _, use := range f.uses {
		if slices.ContainsFunc(changed, func(other contractFile) bool { return other.name == use.Contract }) {
			return f.checkWithoutState(r, branch)
		}
	}
	plan, err := r.Plan(ctx, branch, f.name, f.source)
	if err != nil {
		return err
	}
	if plan.Skipped != "" {
		next := fmt.Sprintf("Write MIGRATION FROM %d, beside the other one if some ledger still has that version. "+
			"If a merge has run this migration already, remove it instead.", plan.From)
		return fault.New(fault.InvalidValue, next, "%s", plan.Skipped)
	}
	if plan.Migration == nil && !plan.New {
		if err := f.checkEditsNoMigration(r.Ledger(), branch); err != nil {
			return err
		}
	}
	if err := checkKeepsRows(plan); err != nil {
		return err
	}
	return plan.Forbidden()
}

// checkWithoutState is checkKeepsRows for a file that can only be compared with the deployed source.
func (f *contractFile) checkWithoutState(r *repo.Repository, branch string) error {
	if f.replaces == 0 {
		return nil
	}
	deployed, _, err := r.Ledger().Contract(branch, f.name)
	if err != nil {
		return err
	}
	next, err := r.Ledger().Engine().Compile(f.name, f.source)
	if err != nil {
		return err
	}
	plan, err := sqlcontract.PlanDeploy(deployed, next, int(f.replaces))
	if err != nil {
		return err
	}
	return checkKeepsRows(plan)
}

func checkKeepsRows(plan sqlcontract.Plan) error {
	if len(plan.Dropped) > 0 {
		next := fmt.Sprintf("Keep the table, or copy its rows in the MIGRATION. To give them up, write there: "+
			"LET :dropped = (SELECT count(*) FROM old.%s);", plan.Dropped[0])
		return fault.New(fault.InvalidValue, next, "the table %s would be dropped with its rows, which the MIGRATION does not read", plan.Dropped[0])
	}
	if len(plan.Emptied) == 0 {
		return nil
	}
	table := plan.Emptied[0]
	next := fmt.Sprintf("Add new columns at the end, or copy the rows in the MIGRATION: INSERT INTO %[1]s (…) SELECT … FROM old.%[1]s. "+
		"To give the rows up, add WHERE false to that.", table)
	return fault.New(fault.InvalidValue, next, "the changed table %s would lose all rows, because the MIGRATION does not fill it", table)
}

// usedFirst orders contracts so that each comes after those that it uses.
func usedFirst(files []contractFile) (ordered []contractFile) {
	unvisited := map[string]contractFile{}
	for _, file := range files {
		unvisited[file.name] = file
	}

	var visit func(name string)
	visit = func(name string) {
		file, isUnvisited := unvisited[name]
		if !isUnvisited {
			return
		}
		delete(unvisited, name)
		for _, use := range file.uses {
			visit(use.Contract)
		}
		ordered = append(ordered, file)
	}
	for _, file := range files {
		visit(file.name)
	}
	return ordered
}
