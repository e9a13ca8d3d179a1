package wasm

import (
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// engines are the values of Options.Interpret.
var engines = []bool{false, true}

// back is the host function of hostile.wat. Env says what it does.
var back = Func{Module: "test", Name: "back", Type: "i64 -> i64", Do: func(c *Call, stack []uint64) (err error) {
	stack[0], err = c.Env.(func(*Call, uint64) (uint64, error))(c, stack[0])
	return err
}}

func hostile(t testing.TB, interpret bool) *Image {
	t.Helper()
	code, err := os.ReadFile("testdata/hostile.wasm")
	if err != nil {
		t.Fatal(err)
	}
	return start(t, code, Options{Host: []Func{back}, Interpret: interpret, Memory: 256 * Page})
}

func start(t testing.TB, code []byte, o Options) *Image {
	t.Helper()
	m, err := Compile(code, o)
	if err != nil {
		t.Fatal(err)
	}
	im, err := m.Start(nil)
	if err != nil {
		t.Fatal(err)
	}
	return im
}

// outcome is all that a run shows.
type outcome struct {
	result, steps uint64
	progress      uint64 // the first 8 bytes of the memory
	err           error
}

func (o outcome) String() string {
	if o.err != nil {
		return fmt.Sprintf("%v, after %d steps and %d ticks", o.err, o.steps, o.progress)
	}
	return fmt.Sprintf("%#x, after %d steps and %d ticks", o.result, o.steps, o.progress)
}

func call(im *Image, b Budget, name string, args ...uint64) (o outcome) {
	o.steps, o.err = im.Run(b, func(c *Call) error {
		results, err := c.Invoke(name, args...)
		if len(results) > 0 {
			o.result = results[0]
		}
		if len(c.memory.bytes) > 0 {
			o.progress = binary.LittleEndian.Uint64(c.memory.bytes)
		}
		return err
	})
	return o
}

func kindOf(err error) Kind {
	if v, ok := err.(*Verdict); ok {
		return v.Kind
	}
	return 0
}

// TestGoldenVectors holds results, steps and the place of each stop equal in both engines, and on every processor (make cross).
// UPDATE=1 writes the file, which is right only for a new engine.
func TestGoldenVectors(t *testing.T) {
	const file, plenty = "testdata/vectors.txt", 10_000_000
	vectors := []struct {
		name  string
		arg   int64
		steps uint64
		kind  Kind
	}{
		{"loop", 0, 100_000, OutOfGas}, {"loop", 0, 2*slice + 12345, OutOfGas}, {"spin", 0, 100_000, OutOfGas}, {"loop", 0, 100, OutOfGas},
		{"recurse", 0, plenty, TooDeep}, {"recurse", 0, 50_000, OutOfGas}, {"indirect", 0, plenty, TooDeep},
		{"twice", 8, plenty, 0}, {"twice", 100, 300_000, OutOfGas},
		{"grow", 1, plenty, OutOfMemory}, {"grow", 1, 1_000_000, OutOfGas}, {"grow", 60_000, plenty, OutOfMemory},
		{"grow", 0, 100_000, OutOfGas}, {"grow", -1, 100_000, OutOfGas},
		{"fill", 1 << 20, plenty, OutOfGas}, {"copy", 1 << 20, plenty, OutOfGas}, {"fill", 2 << 20, plenty, Trap}, {"copy", -1, plenty, OutOfGas},
		{"now", 0, plenty, Trap}, {"now", 1, plenty, Trap}, {"wait", 0, 200_000, Trap}, {"random", 0, plenty, 0}, {"open", 0, plenty, 0}, {"exit", 0, plenty, Trap},
		{"nan", 0, plenty, 0}, {"nan-sign", -1, plenty, 0}, {"nan-payload", -0x12345678, plenty, 0},
		{"divide", 0, plenty, Trap}, {"divide", -1, plenty, Trap}, {"load", 17*Page - 8, plenty, 0}, {"load", 17*Page - 7, plenty, Trap},
		{"pointer", 0, plenty, Trap}, {"pointer", 1, plenty, Trap}, {"pointer", 2, plenty, Trap},
		{"spoil", 3, plenty, 0}, {"load", 17 * Page, plenty, Trap}, {"spoil", 0, plenty, 0},
	}
	for _, interpret := range engines {
		im := hostile(t, interpret)
		got := fmt.Sprintf("start: %d steps\n", im.Steps())
		for _, v := range vectors {
			o := call(im, Budget{Steps: v.steps}, v.name, uint64(v.arg))
			if kindOf(o.err) != v.kind || v.kind == 0 && o.err != nil {
				t.Errorf("%s(%d): %v, want the kind %d", v.name, v.arg, o, v.kind)
			}
			got += fmt.Sprintf("%s(%d) with %d steps: %v\n", v.name, v.arg, v.steps, o)
		}
		if os.Getenv("UPDATE") != "" && !interpret {
			if err := os.WriteFile(file, []byte(got), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		if want, err := os.ReadFile(file); err != nil || got != string(want) {
			t.Errorf("interpret=%v differs from %s (%v):\n%s", interpret, file, err, got)
		}
	}
}

// A module that reads the clock while it starts keeps a clock, in every instance. The clock stands still.
func TestClockOfARuntime(t *testing.T) {
	for _, interpret := range engines {
		im, err := hostile(t, interpret).module.Start(func(c *Call) error { _, err := c.Invoke("now", 1); return err })
		if err != nil {
			t.Fatal(err)
		}
		for range 2 {
			if o := call(im, Budget{Steps: 200_000}, "now", 0); o.err != nil || o.result != wasiTime {
				t.Errorf("now: %v", o)
			}
			if o := call(im, Budget{Steps: 200_000}, "wait", 0); kindOf(o.err) != OutOfGas {
				t.Errorf("wait: %v", o)
			}
			(<-im.idle).close()
		}
	}
}

// TestEveryRunBeginsWithTheImage spoils globals, memory and its size, in each of the ways in which memory is restored.
func TestEveryRunBeginsWithTheImage(t *testing.T) {
	tier.Slow(t)
	const fresh = 7 + 17 + 11 + 0x6567616d69 // $started, memory.size, and the bytes at 500000 and 70000
	for _, interpret := range engines {
		for _, copied := range []bool{false, true} {
			im := hostile(t, interpret)
			if copied {
				im.memory.file = nil
				(<-im.idle).close()
			}
			var all sync.WaitGroup
			for range 3 {
				all.Go(func() {
					for i := range 300 {
						pages := uint64([]int{0, 1, 0, 3, 0, 0, 2}[i%7])
						if i%100 == 50 {
							pages = 40
						}
						if o := call(im, Budget{Steps: 1 << 30}, "spoil", pages); o.err != nil || o.result != fresh {
							t.Errorf("run %d, interpret=%v, copied=%v: %v", i, interpret, copied, o)
							return
						}
					}
				})
			}
			all.Wait()
		}
	}
}

func TestMemoryAtItsOwnMaximum(t *testing.T) {
	code := assemble(module{memory: []byte{1, 1, 2}, functions: []testFunction{{code: []byte{opI32Const, 1, opMemoryGrow, 0, opI64Extend}}}})
	im := start(t, code, Options{})
	for range 3 {
		if o := call(im, Budget{Steps: 1 << 20}, "f0", 0); o.err != nil || o.result != 1 || len(im.idle) != 1 {
			t.Fatal(o, "or the instance was not kept")
		}
	}
}

func TestHostFunctionsCallBack(t *testing.T) {
	type env = func(*Call, uint64) (uint64, error)
	for _, interpret := range engines {
		im := hostile(t, interpret)
		same := env(func(c *Call, n uint64) (uint64, error) {
			if n == 0 {
				return 0, nil
			}
			results, err := c.Invoke("back", n-1)
			if err != nil {
				return 0, nil // the run has ended all the same
			}
			return results[0], nil
		})
		if o := call(im, Budget{Steps: 1 << 20, Env: same}, "back", 10); o.err != nil || o.result != 11 || o.progress != 11 {
			t.Errorf("into the same instance: %v", o)
		}
		if o := call(im, Budget{Steps: 1 << 20, Env: same}, "back", 1<<40); kindOf(o.err) != TooDeep || o.progress != MaxDepth/(hostDepth+1) {
			t.Errorf("without end: %v", o)
		}
		var other env
		other = func(c *Call, n uint64) (uint64, error) {
			if n == 0 {
				return 0, nil
			}
			o := call(im, Budget{Steps: c.Left(), Env: other}, "back", n-1)
			return o.result, errors.Join(c.Charge(o.steps), o.err)
		}
		if o := call(im, Budget{Steps: 1 << 20, Env: other}, "back", 10); o.err != nil || o.result != 11 || o.progress != 1 {
			t.Errorf("into other instances: %v", o)
		}
	}
}

// TestTroubleIsNoVerdict lets the host fail in each way.
func TestTroubleIsNoVerdict(t *testing.T) {
	full := errors.New("the disk is full")
	for _, interpret := range engines {
		im := hostile(t, interpret)
		if o := call(im, Budget{Steps: 1 << 20, Env: func(*Call, uint64) (uint64, error) { return 0, full }}, "back", 0); o.err != full {
			t.Errorf("an error of the host: %v", o)
		}
		if o := call(im, Budget{Steps: 1 << 20}, "back", 0); o.err == nil || kindOf(o.err) != 0 { // Env is missing, so the host panics
			t.Errorf("a panic of the host: %v", o)
		}
		for _, name := range []string{"spin", "twice", "fill"} {
			if o := call(im, Budget{Steps: 1 << 60, Stop: func() error { return full }}, name, 100); o.err != full {
				t.Errorf("%s was stopped: %v", name, o)
			}
		}
	}
}

// TestALoopLetsTheCollectorRun would hang if machine code never returned to Go.
func TestALoopLetsTheCollectorRun(t *testing.T) {
	im, running, collected := hostile(t, false), make(chan struct{}), make(chan struct{})
	go func() {
		<-running
		runtime.GC()
		close(collected)
	}()
	began, done := sync.OnceFunc(func() { close(running) }), errors.New("done")
	o := call(im, Budget{Steps: 1 << 60, Stop: func() error {
		began()
		select {
		case <-collected:
			return done
		default:
			return nil
		}
	}}, "spin", 0)
	if o.err != done {
		t.Fatal(o)
	}
}

// TestLargeFramesRunOutOfDepthFirst recurses with so many live values that the compiler's stack would overflow before MaxDepth
// frames, but the interpreter's would not.
func TestLargeFramesRunOutOfDepthFirst(t *testing.T) {
	tier.Slow(t)
	const values = 8000
	var w writer
	for i := range values {
		w.bytes(opI32Const, 0, 0x29, 0) // i64.load
		w.unsigned(8 * i)
	}
	w.bytes(opLocalGet, 0, opCall, 0)
	w.bytes(slices.Repeat([]byte{0x7c}, values)...) // i64.add
	code := assemble(module{memory: []byte{0, 1}, functions: []testFunction{{code: w}}})
	var all []string
	for _, interpret := range engines {
		o := call(start(t, code, Options{Interpret: interpret}), Budget{Steps: 1 << 40}, "f0", 0)
		if all = append(all, o.String()); kindOf(o.err) != TooDeep || all[0] != o.String() {
			t.Errorf("%q", all)
		}
	}
}

func TestCache(t *testing.T) {
	tier.Slow(t)
	code := assemble(module{functions: []testFunction{{code: append(slices.Repeat([]byte{opNop}, smallModule), opI64Const, 5)}}})
	dir := t.TempDir()
	works := func(cache string) {
		t.Helper()
		if o := call(start(t, code, Options{Cache: cache}), Budget{Steps: 1 << 20}, "f0", 0); o.err != nil || o.result != 5 {
			t.Fatal(o)
		}
	}
	kept := func() []string {
		files, _ := filepath.Glob(filepath.Join(dir, "*", "*", "*"))
		return files
	}
	works(dir)
	if runtime.GOARCH != "amd64" && runtime.GOARCH != "arm64" {
		return // nothing is compiled
	}
	files := kept()
	if len(files) != 1 {
		t.Fatalf("the cache has %q", files)
	}
	before, _ := os.Stat(files[0])
	works(dir)
	if after, _ := os.Stat(files[0]); !os.SameFile(before, after) {
		t.Error("the module was compiled again")
	}

	whole, _ := os.ReadFile(files[0])
	for at := 0; at < len(whole); at += 5 {
		damaged := slices.Clone(whole)
		damaged[at] ^= 0x10
		if err := errors.Join(os.MkdirAll(filepath.Dir(files[0]), 0o700), os.WriteFile(files[0], damaged, 0o600)); err != nil {
			t.Fatal(err)
		}
		works(dir)
	}
	works(filepath.Join(os.DevNull, "no folder"))

	works(dir)
	if prune(dir, 1<<20); len(kept()) == 0 {
		t.Error("pruning removed what fits")
	}
	if prune(dir, 10); len(kept()) != 0 {
		t.Errorf("pruning left %q", kept())
	}
}

func TestRefusedModules(t *testing.T) {
	one := func(code ...byte) []byte {
		return assemble(module{memory: []byte{0, 1}, functions: []testFunction{{code: append(code, opI64Const, 0)}}})
	}
	section := func(id byte, content ...byte) []byte {
		return append(append([]byte(magic), id, byte(len(content))), content...)
	}
	huge := []byte{0xff, 0xff, 0xff, 0xff, 0x0f}
	blocks := slices.Concat(slices.Repeat([]byte{opBlock, noValues}, 100_000), slices.Repeat([]byte{opEnd}, 100_000))
	for want, code := range map[string][]byte{
		"not a WebAssembly module":        []byte("(module)"),
		"the most is 8388608":             make([]byte, MaxModule+1),
		"ends too early":                  append([]byte(magic), append([]byte{sectionType}, huge...)...),
		"4294967295 types":                section(sectionType, huge...),
		"4294967295 functions":            section(sectionFunction, huge...),
		"4294967295 globals":              section(sectionGlobal, huge...),
		"4294967295 entries in its table": section(sectionTable, append([]byte{1, 0x70, 0}, huge...)...),
		"4294967295 data segments":        section(sectionData, huge...),
		"1025 pages of memory":            section(sectionMemory, 1, 0, 0x81, 8),
		"threads are not allowed":         section(sectionMemory, 1, 3, 1, 1),
		"section 13":                      section(13, 0),
		"must have its own memory":        section(sectionImport, 1, 1, 'a', 1, 'b', 2, 0, 1),
		"outside its memory":              section(sectionData, 1, 0, opI32Const, 0, opEnd, 1, 'x'),
		"outside its table":               section(sectionElement, 1, 0, opI32Const, 0, opEnd, 0),
		"are reserved":                    section(sectionExport, append(append([]byte{1, byte(len(exportGas))}, exportGas...), 3, 0)...),
		"further locals":                  assemble(module{functions: []testFunction{{locals: append(append([]byte{1}, huge...), typeI64)}}}),
		"SIMD; compile it without":        one(opSIMD, 12),
		"atomic instructions":             one(opAtomic, 3, 0),
		"changes of tables":               one(opMisc, 15, 0),
		"tail calls":                      one(0x12, 0),
		"the global 0":                    one(opI64Const, 0x3f, opGlobalSet, 0), // the gas
		"the local 1":                     one(opI64Const, 0x3f, opLocalSet, 1),  // the depth
		"the type 1":                      one(opI32Const, 0, opCallIndirect, 1, 0),
		"the label 1":                     one(opBr, 1),
		"too large to compile":            one(blocks...),
		"loops inside one another":        one(slices.Repeat([]byte{opLoop, noValues}, maxNestedLoops+1)...),
		"not valid WebAssembly":           one(0x7c),
		"there is no such function":       assemble(module{imports: [][2]string{{"env", "Date.now"}}}),
		`"pause" from "meter:"`:           assemble(module{imports: [][2]string{{ours, importPause}}}),
		"but that function is":            assemble(module{imports: [][2]string{{wasiModule, "proc_exit"}}}),
	} {
		for _, interpret := range engines {
			if _, err := Compile(code, Options{Interpret: interpret}); kindOf(err) != Invalid || !strings.Contains(err.Error(), want) {
				t.Errorf("got %v, want %q", err, want)
			}
		}
	}
}
