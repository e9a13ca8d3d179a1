package sqlcontract

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/function"
	"github.com/aergo-git/aergo-git/internal/engine/wasm"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// A module arrives as an argument of a deploy, and stays in the rows of aergo_contract.module. So every copy that has a state
// has the code to go on from it (docs/decisions/contracts.md).

// moduleArgs begins the name of each argument that has a module.
const moduleArgs = "@module:"

func moduleArgument(hash objectstore.Hash) string { return moduleArgs + hash.String() }

// AddTo adds the modules to the arguments of a deploy.
func (m Modules) AddTo(args map[string]any) {
	for _, code := range m {
		args[moduleArgument(sha256.Sum256(code))] = code
	}
}

// SplitModules separates the modules from the other arguments of a deploy. It does not change args.
func SplitModules(args map[string]any) (others map[string]any, modules Modules) {
	others = args
	for _, name := range slices.Sorted(maps.Keys(args)) {
		if code, ok := args[name].([]byte); ok && strings.HasPrefix(name, moduleArgs) {
			if modules == nil {
				others = maps.Clone(args)
			}
			modules = append(modules, code)
			delete(others, name)
		}
	}
	return others, modules
}

// Shown returns the arguments of a transaction for people and queries: those of a deploy without its modules. The source has
// their hashes.
func (h Header) Shown(args map[string]any) map[string]any {
	if h.Kind == KindDeploy {
		args, _ = SplitModules(args)
	}
	return args
}

// Without returns the modules that a version of the contract does not use. version may be nil.
func (m Modules) Without(version *Contract) Modules {
	return slices.DeleteFunc(slices.Clone(m), func(code []byte) bool { return version != nil && usesModule(version, sha256.Sum256(code)) })
}

func usesModule(c *Contract, module objectstore.Hash) bool {
	return slices.ContainsFunc(c.Functions, func(f *Function) bool { return f.Path != "" && f.Module == module })
}

func moduleKey(contract string, hash objectstore.Hash, part int) []byte {
	return systemKey(systemContract, "module", contract, hash[:], int64(part))
}

// errNoModule is the error of readModule for a module that no version of the contract has had.
var errNoModule = errors.New("the state does not have the module")

// readModule joins the parts of a module.
func readModule(from get, contract string, hash objectstore.Hash) (code []byte, err error) {
	for part := 0; ; part++ {
		value, ok, err := from(moduleKey(contract, hash, part))
		if err != nil {
			return nil, err
		}
		if !ok && part == 0 {
			return nil, errNoModule
		}
		if !ok {
			break
		}
		cells, err := wire.DecodeRow(value)
		if err != nil || len(cells) != 1 {
			return nil, errors.Join(err, errors.New("reading a row of aergo_contract.module: its cells are not (bytes)"))
		}
		bytes, _ := cells[0].([]byte)
		code = append(code, bytes...)
	}
	if sha256.Sum256(code) != hash {
		return nil, fmt.Errorf("the module %s of contract %s has another hash in the state", hash.Short(), contract)
	}
	return code, nil
}

// loader loads the functions of a new version.
type loader struct {
	contract *Contract
	given    map[string]any // the arguments of the deploy
	rows     get
	meter    *meter
}

// notLoaded is the verdict on a function whose code does not fit.
type notLoaded struct {
	*Function
	why error
}

func (n *notLoaded) Error() string { return n.why.Error() }

// load loads and checks all functions. It returns the modules that the state lacks, by their hashes.
func (l loader) load() (fresh map[objectstore.Hash][]byte, err error) {
	fresh = map[objectstore.Hash][]byte{}
	libraries, size, images := map[objectstore.Hash]*function.Library{}, 0, 0 // the scripts are under the zero hash
	for _, f := range l.contract.Functions {
		if f.Path != "" && f.Module.IsZero() {
			return nil, &notLoaded{f, errors.New("the source has no SHA256 for it")}
		}
		library := libraries[f.Module]
		if library == nil {
			var code []byte
			if f.Path != "" {
				if code, err = readModule(l.rows, l.contract.Name, f.Module); err == errNoModule {
					code, _ = l.given[moduleArgument(f.Module)].([]byte)
					fresh[f.Module] = code
				} else if err != nil {
					return nil, err
				}
				if sha256.Sum256(code) != f.Module {
					return nil, &notLoaded{f, errors.New("neither the deploy nor an earlier version has this module")}
				}
				if size += len(code); size > MaxModules {
					return nil, &notLoaded{f, fmt.Errorf("the modules of a contract can have %d MiB together", MaxModules>>20)}
				}
			}
			if library, err = l.start(f, code); err == nil {
				if images += library.Memory(); images > maxImages {
					return nil, &notLoaded{f, fmt.Errorf("the modules and scripts of a contract can begin with %d MiB of memory together", maxImages>>20)}
				}
				libraries[f.Module], err = library, l.meter.libraries.hold(l.contract, f, library)
			}
		}
		if err == nil {
			err = library.Check(ir.LinkageOf(f).Signature)
		}
		if function.Judged(err) {
			if mistake, ok := errors.AsType[*function.Mistake](err); ok && f.Path == "" {
				f = scriptFunctions(l.contract)[mistake.Script]
			}
			return nil, &notLoaded{f, err}
		}
		if err != nil {
			return nil, err
		}
	}
	return fresh, nil
}

// mostStart is the highest cost of starting a module.
const mostStart = wasm.StartSteps / stepsPerCost

// start compiles and starts a module, or the scripts if code is nil. The gas is checked before the work is done.
func (l loader) start(f *Function, code []byte) (*function.Library, error) {
	m := l.meter
	if f.Path != "" {
		if m.add(uint64(len(code)) * gasModule); m.over() {
			return nil, fail(fault.OutOfGas, "")
		}
		work, err := function.Work(code)
		if err != nil {
			return nil, err
		}
		m.add(uint64(work) * gasUnit)
	}
	if m.add(mostStart); m.over() {
		return nil, fail(fault.OutOfGas, "")
	}
	library, err := loadLibrary(l.contract, f, func() ([]byte, error) { return code, nil }, m.deadline)
	if err == function.ErrLate {
		m.late = true
		return nil, fail(fault.OutOfGas, "")
	}
	if err == nil {
		m.used -= mostStart - library.Steps()/stepsPerCost
	} else if !function.Judged(err) {
		err = fault.MarkOS(fmt.Errorf("loading the function %s: %w", f.Name, err))
	}
	return library, err
}

// checkModules fails unless each of the arguments is a module of the contract, under its hash.
func checkModules(c *Contract, given map[string]any) error {
	for _, name := range slices.Sorted(maps.Keys(given)) {
		code, ok := given[name].([]byte)
		if sum := sha256.Sum256(code); !ok || name != moduleArgument(sum) || !usesModule(c, sum) {
			return fail(fault.ArgumentMismatch, name)
		}
	}
	return nil
}

// functions loads the functions of the new version, and stores its new modules. given has the arguments with modules.
func (d *deploy) functions(c *Contract, given map[string]any) error {
	if err := checkModules(c, given); err != nil {
		return err
	}
	fresh, err := loader{c, given, d.s.get, &d.meter}.load()
	if wrong := (*notLoaded)(nil); errors.As(err, &wrong) {
		return fail(codeNotLoaded, wrong.Name)
	}
	for _, f := range c.Functions {
		code, part := fresh[f.Module], 0
		delete(fresh, f.Module)
		for bytes := range slices.Chunk(code, modulePart) {
			key := moduleKey(c.Name, f.Module, part)
			value, e := wire.AppendRow(nil, []any{bytes})
			d.meter.add(gasRowWritten + uint64(len(key)+len(value))*gasByteWritten)
			err = errors.Join(err, e, d.s.put(key, value))
			part++
		}
	}
	return err
}

// takeModules moves the modules out of the arguments.
func (d *deploy) takeModules() map[string]any {
	given := map[string]any{}
	for name, v := range d.args {
		if strings.HasPrefix(name, moduleArgs) {
			given[name] = v
			delete(d.args, name)
		}
	}
	return given
}

// CheckFunctions loads the functions of a contract as its deploy on a state would, and explains a failure in full: AG0309 shows
// the place. That takes some seconds for a large module that this machine has not compiled before.
// It does no more than MaxGas pays for, and fails with AG0439 after the timeout, unless that is zero.
func (e *Engine) CheckFunctions(state objectstore.Hash, c *Contract, modules Modules, timeout time.Duration) error {
	m := newMeter(MaxGas)
	if timeout > 0 {
		m.deadline = time.Now().Add(timeout)
	}
	l := loader{c, map[string]any{}, prolly.Load(e.nodes, state).Get, &m}
	modules.AddTo(l.given)
	_, err := l.load()
	var wrong *notLoaded
	switch {
	case m.late:
		return fault.New(fault.ExecutionTimeout, "Deploy again: the producer keeps what it has compiled. The operator of a server can raise serve.call-timeout.", "loading the functions of %s took longer than %s, which is the limit of this producer", c.Name, timeout)
	case errors.As(err, &wrong):
	case m.used > m.limit && !fault.IsLocalFailure(err):
		return fault.New(fault.OutOfGas, "Split the contract, or do less at the start of its modules.", "loading the functions of %s needs more than %d gas", c.Name, MaxGas)
	default:
		return err
	}
	s := aergosql.PlainText(c.Name, c.Source)
	if mistake, ok := errors.AsType[*function.Mistake](wrong.why); ok && wrong.Path == "" {
		return s.Fail(fault.InvalidFunction, scriptOffset(c, wrong.Function, mistake), "", "the script of %s is wrong: %v", wrong.Name, mistake)
	}
	return s.Fail(fault.InvalidFunction, ir.LinkageOf(wrong.Function).Offset, "docs/reference/functions.md says what a module must have", "%s cannot be used: %v", wrong.Path, wrong.why)
}

// Modules are the WebAssembly files of a contract's functions. A deploy carries those that the active version lacks.
type Modules [][]byte
