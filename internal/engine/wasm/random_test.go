package wasm

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/tetratelabs/wazero"

	"github.com/aergo-git/aergo-git/internal/testing/seed"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// module is what assemble writes. All functions have the type i64 -> i64, are in the table, and are exported as f0, f1, ….
type module struct {
	imports   [][2]string
	memory    []byte // its limits; nil for none
	globals   []byte // their types
	functions []testFunction
}

type testFunction struct{ locals, code []byte }

func assemble(m module) []byte {
	out := writer(magic)
	section := func(id byte, n int, entry func(w *writer, i int)) {
		var w writer
		w.unsigned(n)
		for i := range n {
			entry(&w, i)
		}
		out.bytes(id)
		out.sized(w)
	}
	n := len(m.functions)
	section(sectionType, 1, func(w *writer, _ int) { w.bytes(0x60, 1, typeI64, 1, typeI64) })
	section(sectionImport, len(m.imports), func(w *writer, i int) {
		w.sized([]byte(m.imports[i][0]))
		w.sized([]byte(m.imports[i][1]))
		w.bytes(0, 0)
	})
	section(sectionFunction, n, func(w *writer, _ int) { w.bytes(0) })
	section(sectionTable, 1, func(w *writer, _ int) { w.bytes(0x70); w.op(0, n+1) })
	section(sectionMemory, min(len(m.memory), 1), func(w *writer, _ int) { w.bytes(m.memory...) })
	section(sectionGlobal, len(m.globals), func(w *writer, i int) {
		w.bytes(m.globals[i], 1)
		w.constant(m.globals[i], 0)
		w.bytes(opEnd)
	})
	section(sectionExport, n, func(w *writer, i int) { w.sized(fmt.Append(nil, "f", i)); w.op(0, i) })
	section(sectionElement, n, func(w *writer, i int) { w.bytes(0); w.constant(typeI32, uint64(i)); w.bytes(opEnd); w.op(1, i) })
	section(sectionCode, n, func(w *writer, i int) {
		f := m.functions[i]
		if f.locals == nil {
			f.locals = []byte{0}
		}
		w.sized(slices.Concat(f.locals, f.code, []byte{opEnd}))
	})
	return out
}

func (w *writer) constant(t byte, bits uint64) {
	switch x := int64(bits); t {
	case typeF32:
		*w = binary.LittleEndian.AppendUint32(append(*w, opF32Const), uint32(bits))
	case typeF64:
		*w = binary.LittleEndian.AppendUint64(append(*w, opF64Const), bits)
	default:
		if w.bytes(opI32Const + typeI32 - t); t == typeI32 {
			x = int64(int32(x))
		}
		for ; x >= 0x40 || x < -0x40; x >>= 7 {
			w.bytes(byte(x) | 0x80)
		}
		w.bytes(byte(x) & 0x7f)
	}
}

// operators lists the numeric instructions by the type of their result: ranges of opcodes with the types of their operands.
var operators = map[byte][]struct {
	from, to byte
	operands []byte
}{
	typeI32: {{0x45, 0x45, []byte{typeI32}}, {0x46, 0x4f, []byte{typeI32, typeI32}}, {0x50, 0x50, []byte{typeI64}}, {0x51, 0x5a, []byte{typeI64, typeI64}},
		{0x5b, 0x60, []byte{typeF32, typeF32}}, {0x61, 0x66, []byte{typeF64, typeF64}}, {0x67, 0x69, []byte{typeI32}}, {0x6a, 0x78, []byte{typeI32, typeI32}},
		{0xa7, 0xa7, []byte{typeI64}}, {0xa8, 0xa9, []byte{typeF32}}, {0xaa, 0xab, []byte{typeF64}}, {0xbc, 0xbc, []byte{typeF32}}, {0xc0, 0xc1, []byte{typeI32}}},
	typeI64: {{0x79, 0x7b, []byte{typeI64}}, {0x7c, 0x8a, []byte{typeI64, typeI64}}, {0xac, 0xad, []byte{typeI32}}, {0xae, 0xaf, []byte{typeF32}},
		{0xb0, 0xb1, []byte{typeF64}}, {0xbd, 0xbd, []byte{typeF64}}, {0xc2, 0xc4, []byte{typeI64}}},
	typeF32: {{0x8b, 0x91, []byte{typeF32}}, {0x92, 0x98, []byte{typeF32, typeF32}}, {0xb2, 0xb3, []byte{typeI32}}, {0xb4, 0xb5, []byte{typeI64}},
		{0xb6, 0xb6, []byte{typeF64}}, {0xbe, 0xbe, []byte{typeI32}}},
	typeF64: {{0x99, 0x9f, []byte{typeF64}}, {0xa0, 0xa6, []byte{typeF64, typeF64}}, {0xb7, 0xb8, []byte{typeI32}}, {0xb9, 0xba, []byte{typeI64}},
		{0xbb, 0xbb, []byte{typeF32}}, {0xbf, 0xbf, []byte{typeI64}}},
}

// valueTypes are the types of a random function's parameter and locals, and of the globals.
var valueTypes = []byte{typeI64, typeI32, typeF32, typeF64}

// generator writes random valid functions.
type generator struct {
	*rand.Rand
	writer
	floats    bool
	functions int
	labels    int // blocks without a value around the next statement, up to the nearest block with one
}

func randomModule(r *rand.Rand, floats bool) []byte {
	m := module{memory: []byte{1, 1, 3}, globals: valueTypes}
	g := generator{Rand: r, floats: floats, functions: 1 + r.IntN(4)}
	for range g.functions {
		g.writer = nil
		g.statements(4)
		g.value(typeI64, 4)
		m.functions = append(m.functions, testFunction{[]byte{3, 1, typeI32, 1, typeF32, 1, typeF64}, g.writer})
	}
	return assemble(m)
}

func (g *generator) anyType() byte {
	if g.floats {
		return valueTypes[g.IntN(4)]
	}
	return valueTypes[g.IntN(2)]
}

// small writes an i32 up to mask, plus base.
func (g *generator) small(mask, base uint64, depth int) {
	g.value(typeI32, depth)
	g.constant(typeI32, mask)
	g.bytes(0x71) // and
	g.constant(typeI32, base)
	g.bytes(0x6a) // add
}

// tickSteps is the price of a tick.
const tickSteps = 4 + 2*stepsAccess

// tick counts in the first 8 bytes of the memory, which nothing else writes.
func (g *generator) tick() {
	g.bytes(opI32Const, 0, opI32Const, 0, 0x29, 0, 0, opI64Const, 1, 0x7c, 0x37, 0, 0)
}

func (g *generator) statements(depth int) {
	for range g.IntN(5) {
		t := g.anyType()
		inner := func() {
			g.labels++
			g.statements(depth - 1)
			g.labels--
		}
		switch n := g.IntN(14); {
		case depth <= 0 || n < 2:
			for range 1 + 20*g.IntN(2) {
				g.tick()
			}
		case n < 4:
			g.value(t, depth-1)
			g.op([]byte{opLocalSet, opGlobalSet}[g.IntN(2)], slices.Index(valueTypes, t))
		case n < 6:
			g.small(0xff, 8, depth-1)
			g.value(t, depth-1)
			g.bytes(opFirstStore+typeI32-t, 0, 0)
		case n == 6:
			g.bytes(opBlock, noValues)
			inner()
			g.bytes(opEnd)
		case n == 7: // counts the i32 local up to a multiple of 8
			g.bytes(opLoop, noValues)
			inner()
			g.bytes(opLocalGet, 1, opI32Const, 1, 0x6a, opLocalTee, 1, opI32Const, 7, 0x71, opBrIf, 0, opEnd)
		case n < 10:
			g.value(typeI32, depth-1)
			g.bytes(opIf, noValues)
			if inner(); n == 9 {
				g.bytes(opElse)
				inner()
			}
			g.bytes(opEnd)
		case n == 10 && g.labels > 0:
			g.value(typeI32, depth-1)
			g.op(opBrIf, g.IntN(g.labels))
		case n == 11 && g.labels > 0:
			g.small(3, 0, depth-1)
			g.bytes(opBrTable, 2, byte(g.IntN(g.labels)), byte(g.IntN(g.labels)), byte(g.IntN(g.labels)))
		case n == 12:
			g.small(0xff, 8, depth-1)
			g.small(0xff, 0, depth-1)
			g.small(0x3ff<<(7*g.IntN(2)), 0, depth-1)
			g.bytes([][]byte{{opMisc, miscMemoryCopy, 0, 0}, {opMisc, miscMemoryFill, 0}}[g.IntN(2)]...)
		case n == 13 && g.labels > 0:
			g.value(typeI64, depth-1)
			g.bytes(opReturn)
		}
	}
}

func (g *generator) value(t byte, depth int) {
	switch n := g.IntN(20); {
	case n < 2 || depth <= 0 && n < 10:
		bits := []uint64{0, 1, 3, 1 << 31, 1 << 63, math.MaxUint64, 0x7f800000, 0x7ff0 << 48, 0x7ff4<<48 | 0x7fa00000, 0x4045<<48 | 0x42280000, g.Uint64(), g.Uint64()}
		g.constant(t, bits[g.IntN(len(bits))])
	case n < 5 || depth <= 0:
		g.op([]byte{opLocalGet, opGlobalGet}[g.IntN(2)], slices.Index(valueTypes, t))
	case n < 7:
		g.small(0xff, 0, depth-1)
		g.bytes(opFirstLoad+typeI32-t, 0, 0)
	case n == 7:
		g.value(t, depth-1)
		g.value(t, depth-1)
		g.value(typeI32, depth-1)
		g.bytes(opSelect)
	case n == 8:
		labels := g.labels
		g.value(typeI32, depth-1)
		g.labels = 0
		for _, head := range [][]byte{{opIf, t}, {opElse}} {
			g.bytes(head...)
			g.statements(depth - 2)
			g.value(t, depth-1)
		}
		g.bytes(opEnd)
		g.labels = labels
	case n == 9 && t == typeI64:
		if g.value(t, depth-1); g.IntN(3) > 0 {
			g.op(opCall, g.IntN(g.functions))
			return
		}
		g.small(3, 0, depth-1)
		g.bytes(opCallIndirect, 0, 0)
	case n == 9 && t == typeI32:
		g.small(1, 0, depth-1)
		g.bytes(opMemoryGrow, 0)
	case n == 10 && g.floats && t >= typeI64:
		op := byte(g.IntN(4))
		g.value(typeF32-op/2, depth-1)
		g.bytes(opMisc, op+4*(typeI32-t))
	default:
		o := operators[t][g.IntN(len(operators[t]))]
		for !g.floats && o.operands[0] < typeI64 {
			o = operators[t][g.IntN(len(operators[t]))]
		}
		for _, operand := range o.operands {
			g.value(operand, depth-1)
		}
		g.bytes(o.from + byte(g.IntN(int(o.to-o.from)+1)))
	}
}

// whole runs an export, and describes everything that the run has left.
func whole(im *Image, steps uint64, name string, args ...uint64) (o outcome, memory [32]byte) {
	o.steps, o.err = im.Run(Budget{Steps: steps}, func(c *Call) error {
		results, err := c.Invoke(name, args...)
		for _, x := range results {
			o.result = o.result*31 + x
		}
		if memory = sha256.Sum256(c.memory.bytes); len(c.memory.bytes) > 0 {
			o.progress = binary.LittleEndian.Uint64(c.memory.bytes)
		}
		return err
	})
	return o, memory
}

// TestRandomModules compares the two engines with each other, and with the module before the rewriting. AERGO_SOAK=1m goes on
// for so long.
func TestRandomModules(t *testing.T) {
	tier.Slow(t)
	ctx, first := context.Background(), seed.New(t)
	soak, _ := time.ParseDuration(os.Getenv("AERGO_SOAK"))
	plain := wazero.NewRuntimeWithConfig(ctx, wazero.NewRuntimeConfigInterpreter())
	defer plain.Close(ctx)
	kinds := map[Kind]int{}
	for round, end := uint64(0), time.Now().Add(soak); round < 150 || time.Now().Before(end); round++ {
		r := rand.New(rand.NewPCG(first+round, 0))
		floats := (first+round)%2 == 0 // then the original may compute other NaNs
		code, arg := randomModule(r, floats), r.Uint64()>>r.IntN(64)
		compiled, interpreted := start(t, code, Options{}), start(t, code, Options{Interpret: true})
		run := func(steps uint64) (outcome, [32]byte) {
			o, memory := whole(compiled, steps, "f0", arg)
			if other, its := whole(interpreted, steps, "f0", arg); o.String() != other.String() || memory != its || o.err != nil && kindOf(o.err) == 0 {
				t.Fatalf("seed %d, %d steps: the compiler gives %v, the interpreter %v", first+round, steps, o, other)
			}
			return o, memory
		}
		o, memory := run(200_000)
		if kinds[kindOf(o.err)]++; kindOf(o.err) == OutOfGas {
			continue
		}
		if paid := o.steps - stepsRun - stepsRestore - stepsInvoke; paid < o.progress*tickSteps {
			t.Fatalf("seed %d: %v, so some were free", first+round, o)
		}
		if exact, _ := run(o.steps); exact.String() != o.String() {
			t.Fatalf("seed %d: %v, but with exactly these steps %v", first+round, o, exact)
		}
		if short, _ := run(o.steps - 1); kindOf(short.err) != OutOfGas {
			t.Fatalf("seed %d: %v, and with one step less %v", first+round, o, short)
		}
		if floats || kindOf(o.err) == TooDeep {
			continue
		}
		original, err := plain.Instantiate(ctx, code)
		if err != nil {
			t.Fatal(err)
		}
		results, err := original.ExportedFunction("f0").Call(ctx, arg)
		its, _ := original.Memory().Read(0, original.Memory().Size())
		if fmt.Sprint(judge(err)) != fmt.Sprint(o.err) || err == nil && results[0] != o.result || sha256.Sum256(its) != memory {
			t.Fatalf("seed %d: %v, but before the rewriting %x, %v", first+round, o, results, err)
		}
		_ = original.Close(ctx)
	}
	if t.Logf("modules by the kind of their verdict: %v", kinds); kinds[0] == 0 || kinds[Trap] == 0 || kinds[OutOfGas] == 0 || kinds[TooDeep] == 0 {
		t.Error("the generator misses a kind")
	}
}

// FuzzRewrite holds that any bytes are refused with a verdict, or run alike in both engines.
func FuzzRewrite(f *testing.F) {
	code, err := os.ReadFile("testdata/hostile.wasm")
	if err != nil {
		f.Fatal(err)
	}
	f.Add(code)
	for i := range uint64(8) {
		f.Add(randomModule(rand.New(rand.NewPCG(i, 0)), true))
	}
	f.Fuzz(func(t *testing.T, code []byte) {
		var seen []string
		for _, interpret := range engines {
			never := Func{Module: back.Module, Name: back.Name, Type: back.Type, Do: wasiAnswer(0)}
			m, err := Compile(code, Options{Host: []Func{never}, Interpret: interpret, Memory: 20 * Page})
			if err != nil {
				if kindOf(err) != Invalid || interpret && len(seen) > 0 {
					t.Fatalf("interpret=%v: %v", interpret, err)
				}
				continue
			}
			if interpret && len(seen) == 0 {
				t.Fatal("only the compiler refuses it")
			}
			if m.hasStart || m.Type("_initialize") != "" {
				m.hasStart, m.exports["_initialize"] = false, signature{params: "\x7f"} // it could take a second
			}
			im, err := m.Start(nil)
			if err != nil {
				t.Fatal(err)
			}
			all := ""
			for _, name := range slices.Sorted(maps.Keys(m.exports)) {
				if name == "_initialize" {
					continue
				}
				o, memory := whole(im, 60_000, name, make([]uint64, len(m.exports[name].params))...)
				if v := (*Verdict)(nil); o.err != nil && !errors.As(o.err, &v) {
					t.Fatalf("%s: %v", name, o.err)
				}
				all += fmt.Sprintf("%s: %v %x\n", name, o, memory[:4])
			}
			if seen = append(seen, all); seen[0] != all {
				t.Fatalf("the compiler gives\n%s\nthe interpreter\n%s", seen[0], all)
			}
		}
	})
}
