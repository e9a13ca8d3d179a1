package sqlcontract

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/internal/engine/sqlfunc"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/compiler"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/deployplan"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/statetable"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/total"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/txfail"
)

// deploy activates a contract's source. It creates a new database from the source in canonical
// order and copies the rows of the previous version; only an upgrade to dialect 2 works in place, see
// alter. It never runs ALTER, so a database after many upgrades equals a database built from the state.
type deploy struct {
	*run
	name   string
	author objectstore.Account
	blind  []byte       // of the transaction
	pre    func() error // checks the transaction's preconditions

	origin string    // see OriginArg
	old    *deployed // nil at the first deploy
	plan   Plan      // from old to the new version
	fresh  *database // database of the new version, under construction

	merged *mergedDeploy // nil unless the source was merged into the active version

	widened []*plaindb.Table // of a plain database, see widenedTables
}

// OriginArg is the argument of a deploy that gives the location of its source, such as the address of a commit: at most
// maxOrigin bytes without blanks. No parameter of a CONSTRUCTOR can have this name.
const OriginArg = "@origin"

const maxOrigin = 1000

func (d *deploy) do() error {
	s := d.s
	source, ok := d.args["source"].(string)
	if !ok || !ir.ValidText(source) {
		return fail(fault.ArgumentMismatch, "source")
	}
	d.meter.add(uint64(len(source)) * gasSource)
	if d.meter.over() {
		return fail(fault.OutOfGas, "")
	}
	if IsSystem(d.name) {
		return fail(fault.CallerNotAllowed, "system contract")
	}
	var err error
	if d.old, err = s.find(d.name); err != nil {
		return err
	}
	if err := s.checkActsAsOwner(d.old, d.header); err != nil {
		return err
	}
	if err := d.checkPersonal(source); err != nil {
		return err
	}
	if err := d.pre(); err != nil {
		return err
	}
	if s.block.Engine > 1 && (plaindb.Is(source) || d.old != nil && d.old.contract.Plain() != nil) {
		return d.plain(source)
	}
	d.args = maps.Clone(d.args)
	delete(d.args, "source") // the other arguments belong to the CONSTRUCTOR
	if origin, ok := d.args[OriginArg]; ok {
		if d.origin, ok = origin.(string); !ok || d.origin == "" || len(d.origin) > maxOrigin || strings.ContainsFunc(d.origin, func(c rune) bool { return c <= ' ' || c == 0x7f }) || !ir.ValidText(d.origin) {
			return fail(fault.ArgumentMismatch, OriginArg)
		}
		delete(d.args, OriginArg)
	}
	modules := d.takeModules()
	if source, err = d.mergeSource(source); err != nil {
		return err
	}
	if d.old != nil && d.old.contract.Source == source {
		return checkModules(d.old.contract, modules)
	}
	if err := s.memory.checkCompiles(source); err != nil {
		return err
	}
	c, err := s.compile(d.name, source)
	if err := d.compiled(c, err); err != nil {
		return err
	}
	if err := d.meetsVersion(c); err != nil {
		return err
	}
	if err := d.mayRestrict(c); err != nil {
		return err
	}
	if d.old != nil {
		if d.plan, err = deployplan.Compare(d.old.contract, c, int(d.old.version)); err != nil {
			return refusedSource(err)
		}
		if err := d.plan.Forbidden(); fault.Is(err, fault.Restricted) {
			return fail(fault.Restricted, "the new version lacks a table or a stored column whose past read rules hide")
		} else if err != nil {
			return fail(fault.DeployLosesRows, "")
		}
		if len(d.args) > 0 {
			return fail(fault.ArgumentMismatch, slices.Min(slices.Collect(maps.Keys(d.args)))) // the CONSTRUCTOR runs at the first deploy only
		}
	}
	if s.block.Invariants {
		if err := d.keepInvariants(c); err != nil {
			return err
		}
	}
	for i, u := range c.Uses {
		used, err := s.find(u.Contract)
		if err != nil {
			return err
		}
		if err := d.checkMayUse(d.name, u.Contract, used); err != nil {
			return err
		}
		if err := s.checkOwner(used, d.ownerOfUse(i, used)); err != nil {
			return err
		}
	}
	if broken, err := deployplan.BrokenCalls(c, versionFinder(s.find)); err != nil {
		return err
	} else if len(broken) > 0 {
		return fail(fault.DeployCallMismatch, broken[0].ReceiptText())
	}
	if c.EVM != nil {
		if _, err := d.loadEVM(c); err != nil {
			return err
		}
	}
	if err := d.functions(c, modules); err != nil {
		return err
	}
	if a := deployplan.AlterationOf(d.plan); a != nil {
		err = d.alter(c, a)
	} else {
		err = d.build(c)
	}
	if err != nil {
		return err
	}
	if err := d.writeSystemRows(c); err != nil {
		return err
	}
	if err := d.saltTables(c); err != nil {
		return err
	}
	if d.old == nil && !s.block.Cells {
		return d.construct(c)
	}
	return nil
}

// compile compiles a source under the engine of the block.
func (s *Session) compile(name, source string) (*Contract, error) {
	if s.block.Engine < 2 && compiler.MayNeedEngine2(source) {
		return compiler.CompileDialect1(name, source)
	}
	return s.tree.engine.contract(name, source, false)
}

// meetsVersion fails if the active version has changed since the deploy was signed (AG0729) or if there is none (AG0401): the
// deploy would silently undo a version that its signer does not know. The version's number matters only if it decides which
// MIGRATION block runs.
func (d *deploy) meetsVersion(c *Contract) error {
	was := d.header.Replaces
	switch {
	case d.old == nil && was == nil, d.merged != nil:
		return nil
	case d.old == nil:
		return fail(fault.NotDeployed, d.name)
	case was == nil || was.Code != d.old.contract.Code || c.Migration(int(was.Version)) != c.Migration(int(d.old.version)):
		return fail(fault.DeployOutdated, fmt.Sprintf("%s@%d", d.name, d.old.version))
	}
	return nil
}

// mayRestrict asks Block.MayRestrict about the signer, and for a proposal also about the owner who must accept it.
func (d *deploy) mayRestrict(c *Contract) error {
	may := d.s.block.MayRestrict
	if may == nil || len(c.ReadRules) == 0 || d.old != nil && len(d.old.contract.ReadRules) > 0 {
		return nil
	}
	refusal, err := may(d.author)
	if err == nil && refusal != "" && d.old != nil && d.header.ProposedTo() != "" {
		refusal, err = may(d.old.owner)
	}
	if err != nil || refusal == "" {
		return err
	}
	return fail(fault.Restricted, refusal)
}

// keepInvariants fails if the branch keeps its INVARIANTs but the new version drops or changes one.
func (d *deploy) keepInvariants(c *Contract) error {
	plan := d.plan
	if d.old == nil {
		var err error
		if plan, err = deployplan.Compare(nil, c, 0); err != nil {
			return err
		}
	}
	plan.KeepInvariants()
	if code, text := deployplan.ProtectionFailure(plan); code != "" {
		return fail(code, text)
	}
	return nil
}

// compiled charges for compiling, also for a source that does not compile.
func (r *run) compiled(c *Contract, err error) error {
	r.meter.addWork(compiler.Work(c, err) * gasUnit)
	if fault.Is(err, fault.ContractTooLarge) { // SQLite's programs and plans decide some of these limits
		r.meter.undecidable = fail(fault.DeployDoesNotCompile, fault.ContractTooLarge)
	}
	if r.meter.over() {
		return fail(fault.OutOfGas, "")
	}
	return refusedSource(err)
}

// refusedSource gives AG0440 with the code of the compiler's error.
func refusedSource(err error) error {
	f := fault.Of(err)
	if f == nil || fault.IsLocalFailure(err) {
		return err
	}
	return fail(fault.DeployDoesNotCompile, f.ID)
}

// build creates the new database with the rows of the old one, and checks all constraints of the
// new schema on them.
func (d *deploy) build(c *Contract) (err error) {
	s := d.s
	var from *database
	if d.old != nil {
		if from, err = s.touch(d.name); err != nil {
			return err
		}
	}
	if d.fresh, err = s.tree.engine.createDatabase(c, s.freePath(c)); err != nil {
		return err
	}
	db := d.fresh
	s.use(db)
	d.db, d.contract = db, &deployed{contract: c, owner: d.account, version: 1}
	if d.old != nil {
		d.contract.owner, d.contract.version = d.old.owner, d.old.version+1
	}
	migration := d.plan.Migration
	if s.block.Cells {
		migration = nil // a merge by cell brings the rows of the migration and of the CONSTRUCTOR
	}
	if migration != nil {
		if err := compiler.AttachOld(db.conn, d.old.contract, ir.AccessOf(migration).Reads); err != nil {
			return err
		}
	}
	if err := db.conn.Exec("BEGIN IMMEDIATE; " + metaTable); err != nil {
		return err
	}
	if err := db.create("table", "index", "view"); err != nil {
		return d.refused(err)
	}
	var totals []*total.Sums
	for _, v := range c.Invariants {
		if v.Check == nil {
			totals = append(totals, total.NewSums(v, db.layouts[v.Table]))
		}
	}
	if from != nil {
		if err := d.copyTables(from); err != nil {
			return err
		}
	}
	if migration != nil {
		if err := d.migrate(from); err != nil {
			return err
		}
	}
	if err := d.total(totals); err != nil {
		return d.refusedInvariant(err)
	}
	if err := db.create("trigger"); err != nil {
		return d.refused(err)
	}
	// This is not the root of a state. So the file counts as damaged until the block is committed.
	if err := db.writeMeta(objectstore.Hash{}); err != nil {
		return err
	}
	if err := db.conn.Exec("COMMIT"); err != nil {
		return err
	}
	if migration != nil {
		if err := db.conn.Exec("DETACH " + ir.OldSchema); err != nil {
			return err
		}
	}
	if err := db.conn.SetForeignKeys(true); err != nil {
		return err
	}
	if err := d.checkAllReferences(); err != nil {
		return err
	}
	if err := db.begin(&s.capture); err != nil {
		return err
	}
	if d.old == nil { // in an upgrade, build itself checks all rows
		d.touched = append(d.touched, d.place)
	}
	if err := d.removeTotals(d.name); err != nil {
		return err
	}
	return d.checkInvariants(c.Invariants, totals)
}

// copyTables copies the tables of the previous version that the new one has unchanged.
func (d *deploy) copyTables(from *database) error {
	for _, l := range from.tables {
		var err error
		if !deployplan.ReplacesRows(d.plan, l.Name) {
			err = d.copyRows(from, l, "main")
		} else if d.plan.Migration == nil {
			err = from.mustBeEmpty(l)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// checkReferences checks the FOREIGN KEYs of stored rows with a PRAGMA foreign_key_check.
func (d *deploy) checkReferences(pragma string) error {
	db := d.fresh
	dangling, err := db.prepareOwn(pragma)
	if err != nil {
		return err
	}
	d.meter.start(ir.EngineQuery(sqlfunc.Least()), 0)
	db.watch(&d.meter, dangling)
	db.conn.Limit(sqlite.LimitLength, db.longest)
	row, err := dangling.Step()
	db.watch(nil, nil)
	d.meter.stop(dangling.Steps(true))
	table := dangling.ColumnText(0)
	dangling.Finalize()
	if d.meter.spent(err) {
		return fail(fault.OutOfGas, "")
	}
	if err != nil {
		return err
	}
	if row {
		return fail(fault.DeployBreaksConstraint, table)
	}
	return nil
}

// mustBeEmpty refuses to drop a table that has rows. Only a MIGRATION may drop such a table.
func (db *database) mustBeEmpty(l *statetable.Layout) error {
	return db.each("SELECT 1 FROM "+aergosql.Name(l.Name)+" LIMIT 1", func(*sqlite.Stmt) error { return fail(fault.DeployLosesRows, l.Name) })
}

// refused turns the violation of a constraint by a stored row into AG0442.
func (d *deploy) refused(err error) error {
	var f *failure
	if err = txfail.Of(err); errors.As(err, &f) {
		return fail(fault.DeployBreaksConstraint, f.Text).Because(f.Cause)
	}
	return err
}

// copyRows copies a table of the previous version into a schema of the new database. New columns
// get their defaults.
func (d *deploy) copyRows(from *database, l *statetable.Layout, schema string) error {
	write, err := d.fresh.prepareOwn(l.InsertInto(schema))
	if err != nil {
		return err
	}
	defer write.Finalize()
	weight, err := d.fresh.weigh(l.InsertInto(schema))
	if err != nil {
		return err
	}
	return from.each(l.SelectSQL()+d.inOrder(l), func(row *sqlite.Stmt) error {
		size := 0
		stored := make([]any, len(l.Stored()))
		for i := range stored {
			v := row.Column(i)
			stored[i] = v
			size += length(v)
			if err := write.Bind(i+1, v); err != nil {
				return err
			}
		}
		_, err := write.Step()
		d.chargeCopy(size, write, weight)
		if d.meter.spent(err) {
			return fail(fault.OutOfGas, "")
		}
		if err != nil {
			d.trace.brokenStored(l, stored)
			return d.refused(err)
		}
		return write.Reset()
	})
}

// chargeCopy charges for a stored row of size bytes that a statement has just written.
func (d *deploy) chargeCopy(size int, write *sqlite.Stmt, weight sqlfunc.Weight) {
	d.meter.add(gasOfCopy(1, uint64(size)))
	d.meter.addWork(uint64(write.Steps(true)) * weight[tierOf(size)])
}

// gasOfCopy returns the gas for stored rows that an upgrade copies or indexes, in 1/64 units. bytes is the size of all of them.
func gasOfCopy(rows, bytes uint64) uint64 { return rows*gasRowBuilt + bytes*gasByteWritten }

// writeSystemRows writes the rows that put the version and its MERGE RULEs in force.
func (d *deploy) writeSystemRows(c *Contract) error {
	s, number := d.s, d.contract.version
	put := func(key []byte, err error, value []byte, err2 error) error {
		if err := errors.Join(err, err2); err != nil {
			return err
		}
		d.meter.add(gasRowWritten + uint64(len(key)+len(value))*gasByteWritten)
		return s.put(key, value)
	}
	key, err := versionKey(d.name, number)
	value, err2 := version{c.Source, c.Code, d.author, d.created, d.origin}.row()
	if err := put(key, err, value, err2); err != nil {
		return err
	}
	key, err = currentKey(d.name)
	value, err2 = current{number, d.contract.owner}.row()
	if err := put(key, err, value, err2); err != nil {
		return err
	}
	prefix, err := wire.AppendKey(statetable.TablePrefix(systemMerge, "rule"), d.name)
	if err != nil {
		return err
	}
	rules, err := s.scan(prefix)
	if err != nil {
		return err
	}
	for _, e := range rules {
		if err := put(e.key, nil, nil, nil); err != nil {
			return err
		}
	}
	for _, r := range c.Rules {
		rows, err := ruleRows(r, c.Name)
		if err != nil {
			return err
		}
		for _, e := range rows {
			if err := put(e.key, nil, e.value, nil); err != nil {
				return err
			}
		}
	}
	return nil
}

// construct runs the CONSTRUCTOR, if there is one. It runs only at the first deploy.
func (d *deploy) construct(c *Contract) error {
	for _, a := range c.Actions {
		if !a.Constructor {
			continue
		}
		if err := d.bind(a); err != nil {
			return err
		}
		return d.action(a)
	}
	if len(d.args) > 0 {
		return fail(fault.ArgumentMismatch, slices.Min(slices.Collect(maps.Keys(d.args))))
	}
	return nil
}

// end replaces the old database by the new one, or removes the new one.
func (d *deploy) end(ok bool) error {
	db := d.fresh
	if db == nil {
		return nil
	}
	if db.previous != nil {
		return d.endAlter(ok)
	}
	if !ok {
		db.discard()
		return nil
	}
	if err := db.settle(true); err != nil {
		return err
	}
	s := d.s
	s.tree.mu.Lock()
	defer s.tree.mu.Unlock()
	if before := s.touched[d.name]; before != nil {
		before, err := before.original()
		if err != nil {
			return err
		}
		if before != s.tree.open[d.name] {
			before.discard() // created by an earlier deploy in this block
		}
	}
	s.touched[d.name] = db
	s.began = append(s.began, db)
	s.contracts[d.name] = d.contract
	return nil
}

// weigh gives the weight of an SQL statement of the engine's own.
func (db *database) weigh(sql string) (sqlfunc.Weight, error) {
	var program [][]any
	err := db.each("EXPLAIN "+sql, func(row *sqlite.Stmt) error {
		program = append(program, []any{row.Column(1), row.Column(5)})
		return nil
	})
	if err != nil {
		return sqlfunc.Weight{}, err
	}
	return sqlfunc.WeightOf(program)
}
