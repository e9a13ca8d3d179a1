package wasm

import (
	"cmp"
	"context"
	"fmt"
	"runtime"
	"slices"
	"strings"

	"github.com/tetratelabs/wazero"
	"github.com/tetratelabs/wazero/api"
	"github.com/tetratelabs/wazero/experimental"
)

// Options say how a module is compiled. Host and Memory decide verdicts, so they must be the same on all machines.
type Options struct {
	Host   []Func // what the module may import besides WASI
	Memory int    // the most memory in bytes, a multiple of Page; 0 means DefaultMemory

	// Trusted lifts the limits on the size of the module and on the work of compiling it, and compiles on all cores. The
	// module pays neither for its first memory nor where its paths join. It is only for modules whose hash this program knows.
	Trusted bool
	// Cache is a folder for machine code, or "". Whoever can write there can run code in this process.
	Cache string
	// Interpret makes wazero interpret the module, as it does on processors for which it has no compiler.
	Interpret bool
}

func (o Options) memory() int { return cmp.Or(o.Memory, DefaultMemory) }

// Func is a function that the host offers to modules.
type Func struct {
	Module, Name string
	Type         string // parameters and results, such as "i32 i32 -> i64", "-> i32" or "i64 ->"

	// Do finds its arguments at the front of stack, and puts its results there. Only the low half of an i32 is defined. An
	// error ends the run, and Run returns that error. Do may call c.Invoke, and Run of any image.
	Do func(c *Call, stack []uint64) error
}

// Module is a compiled module. It is safe for concurrent use, and needs no closing.
type Module struct {
	rewritten
	memory   int
	runtime  wazero.Runtime
	compiled wazero.CompiledModule
}

// Compile checks, rewrites and compiles a module. It takes about a second for each megabyte, unless the cache has the module.
// The error is a [*Verdict] if the module is not allowed. A cache that is full, damaged or cannot be written is no error.
func Compile(code []byte, o Options) (*Module, error) {
	if err := checkWazero(); err != nil {
		return nil, err
	}
	return compileModule(code, o)
}

func compileModule(code []byte, o Options) (*Module, error) {
	r, err := rewrite(code, o)
	if err != nil {
		return nil, err
	}
	host, err := link(r.imports, o.Host)
	if err != nil {
		return nil, err
	}
	m := &Module{rewritten: *r, memory: o.memory()}
	if err := m.compile(o); err != nil {
		return nil, err
	}
	m.code = nil
	return m, m.offer(host)
}

// Work estimates the microseconds that Compile would take, from counts that are the same on every machine. It takes a small part
// of that time. The error is a [*Verdict]; Compile may find more.
func Work(code []byte, o Options) (int64, error) {
	r, err := rewrite(code, o)
	if err != nil {
		return 0, err
	}
	return r.work, nil
}

// Work returns what the function Work does for the module's code.
func (m *Module) Work() int64 { return m.work }

// Type returns the type of an exported function in the form of Func.Type, or "" if the module exports no such function.
func (m *Module) Type(name string) string {
	if t, ok := m.exports[name]; ok {
		return t.String()
	}
	return ""
}

// compile tries the compiler with the cache, the compiler alone, and the interpreter. wazero's errors do not tell an invalid
// module from a full disk. But the interpreter needs neither disk nor executable memory, so only its refusal is a verdict.
func (m *Module) compile(o Options) error {
	if !o.Interpret {
		if o.Cache != "" && len(m.code) > smallModule {
			if cached(o.Cache, m.code, func(cache wazero.CompilationCache) error {
				return m.compileWith(wazero.NewRuntimeConfig().WithCompilationCache(cache), o)
			}) == nil {
				return nil
			}
		}
		if m.compileWith(wazero.NewRuntimeConfig(), o) == nil {
			return nil
		}
	}
	if err := m.compileWith(wazero.NewRuntimeConfigInterpreter(), o); err != nil {
		return verdict(Invalid, "it is not valid WebAssembly: %.200s", err)
	}
	return nil
}

func (m *Module) compileWith(config wazero.RuntimeConfig, o Options) (err error) {
	defer func() {
		if r := recover(); r != nil {
			err = fmt.Errorf("wazero: %v", r)
		}
	}()
	ctx := context.Background()
	if o.Trusted { // nobody could recover the panic of a worker
		ctx = experimental.WithCompilationWorkers(ctx, runtime.GOMAXPROCS(0))
	}
	m.runtime = wazero.NewRuntimeWithConfig(ctx, config.WithCoreFeatures(api.CoreFeaturesV2&^api.CoreFeatureSIMD).WithDebugInfoEnabled(false))
	m.compiled, err = m.runtime.CompileModule(ctx, m.code)
	return err
}

// hostFunction is an import and what answers it.
type hostFunction struct {
	imported
	do func(*Call, []uint64) error
}

// link finds a function for each import.
func link(imports []imported, offered []Func) ([]hostFunction, error) {
	var host []hostFunction
	for _, im := range imports {
		named := func(f Func) bool { return f.Module == im.module && f.Name == im.name }
		f, ok := wasiFunction(im)
		if i := slices.IndexFunc(offered, named); i >= 0 {
			f, ok = offered[i], true
		}
		if !ok {
			return nil, verdict(Invalid, "it imports %q from %q, and there is no such function", im.name, im.module)
		}
		if !slices.Equal(strings.Fields(f.Type), strings.Fields(im.String())) {
			return nil, verdict(Invalid, "it imports %q from %q as (%s), but that function is (%s)", im.name, im.module, im.signature, f.Type)
		}
		i := slices.IndexFunc(host, func(h hostFunction) bool { return h.module == im.module && h.name == im.name })
		if i >= 0 && host[i].imported != im {
			return nil, verdict(Invalid, "it imports %q from %q with two types", im.name, im.module)
		}
		if i < 0 {
			host = append(host, hostFunction{im, func(c *Call, stack []uint64) error {
				if err := c.Charge(stepsHost); err != nil {
					return err
				}
				return f.Do(c, stack)
			}})
		}
	}
	return append(host, hostFunction{imported{ours, importPause, signature{params: "\x7e"}}, (*Call).pause}), nil
}

// callKey finds the *Call in the context of a host function.
type callKey struct{}

// offer gives the host functions to wazero.
func (m *Module) offer(host []hostFunction) (err error) {
	defer panicError(&err)
	builders := map[string]wazero.HostModuleBuilder{}
	for _, h := range host {
		if builders[h.module] == nil {
			builders[h.module] = m.runtime.NewHostModuleBuilder(h.module)
		}
		builders[h.module].NewFunctionBuilder().WithGoFunction(api.GoFunc(func(ctx context.Context, stack []uint64) {
			c := ctx.Value(callKey{}).(*Call)
			c.unwind(h.do(c, stack))
		}), []byte(h.params), []byte(h.results)).Export(h.name)
	}
	for _, b := range builders {
		if _, err := b.Instantiate(context.Background()); err != nil {
			return err
		}
	}
	return nil
}

// panicError turns a panic of wazero into an error of this machine. wazero panics if it gets no executable memory.
func panicError(err *error) {
	if r := recover(); r != nil {
		*err = fmt.Errorf("wazero: %v", r)
	}
}
