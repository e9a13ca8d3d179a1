package wasm

import (
	"slices"
	"testing"
)

// withLocals returns a module whose function has n locals after its parameter. They are loaded before body, and summed after it.
func withLocals(n int, body ...[]byte) []byte {
	var locals, before, after writer
	locals.op(1, n)
	locals.bytes(typeI64)
	after.bytes(opI64Const, 0)
	for i := 1; i <= n; i++ {
		before.bytes(opI32Const, 0, 0x29, 0) // i64.load
		before.unsigned(8 * i)
		before.op(opLocalSet, i)
		after.op(opLocalGet, i)
		after.bytes(0x7c) // i64.add
	}
	return assemble(module{memory: []byte{0, 1}, functions: []testFunction{{locals, slices.Concat(before, slices.Concat(body...), after)}}})
}

// rotate moves the value of each of n locals to its neighbour.
func rotate(n int) (w writer) {
	for i := 1; i <= n; i++ {
		w.op(opLocalGet, i)
	}
	for i := n; i > 0; i-- {
		w.op(opLocalSet, i%n+1)
	}
	return w
}

// table is a br_table on the parameter. Its last label is the default.
func table(labels ...int) writer {
	w := writer{opLocalGet, 0, 0xa7} // i32.wrap_i64
	w.op(opBrTable, len(labels)-1)
	for _, label := range labels {
		w.unsigned(label)
	}
	return w
}

// TestBranchesToALoopCountAsDepth recurses in a function for which the compiler keeps a copy of each local for each branch.
func TestBranchesToALoopCountAsDepth(t *testing.T) {
	code := withLocals(100, []byte{opBlock, noValues, opLoop, noValues}, rotate(100), table(append(make([]int, 200), 1)...),
		[]byte{opEnd, opEnd, opLocalGet, 0, opCall, 0, opDrop})
	var all []string
	for _, interpret := range engines {
		o := call(start(t, code, Options{Interpret: interpret}), Budget{Steps: 1 << 40}, "f0", 1000)
		if all = append(all, o.String()); kindOf(o.err) != TooDeep || all[0] != o.String() {
			t.Errorf("%q", all)
		}
	}
}

// TestJoinsArePaid sets locals on a path that is never taken. Machine code copies them all the same, wherever that path joins.
func TestJoinsArePaid(t *testing.T) {
	const depth, rounds = 50, 1000
	never := []byte{opI32Const, 0, 0x28, 0, 0, opIf, noValues} // i32.load
	again := []byte{opLocalGet, 0, opI64Const, 1, opI64Sub, opLocalTee, 0, 0xa7, opBrIf, 0, opEnd}
	blocks, ends, labels := slices.Repeat([]byte{opBlock, noValues}, depth), slices.Repeat([]byte{opEnd}, depth), make([]int, depth)
	for i := range labels {
		labels[i] = i + 1
	}
	for name, shape := range map[string]struct {
		copies int // in a round, at least
		round  []byte
	}{
		"a loop":        {400, slices.Concat(never, rotate(400), []byte{opBr, 1, opEnd})},
		"nested ifs":    {depth * 400, slices.Concat(slices.Repeat([]byte{opI32Const, 1, opIf, noValues}, depth), never, rotate(400), ends, []byte{opEnd})},
		"nested blocks": {depth * 40, slices.Concat(blocks, never, rotate(40), table(labels...), []byte{opEnd}, ends)},
		"nested loops":  {depth * 4, slices.Concat(slices.Repeat([]byte{opLoop, noValues}, depth), ends)}, // each looks at the gas
	} {
		im := start(t, withLocals(400, []byte{opLoop, noValues}, shape.round, again), Options{Interpret: true})
		short, long := call(im, Budget{Steps: 1 << 40}, "f0", 1), call(im, Budget{Steps: 1 << 40}, "f0", 1+rounds)
		if steps := int(long.steps-short.steps) / rounds; long.err != nil || steps < shape.copies/4 {
			t.Errorf("%s: a round with %d copies costs %d steps (%v)", name, shape.copies, steps, long.err)
		}
	}
}

func TestTheStartPaysForTheFirstMemory(t *testing.T) {
	if im := start(t, assemble(module{memory: []byte{0, 100}}), Options{}); im.Steps() != 100*stepsGrow {
		t.Errorf("%d steps", im.Steps())
	}
}

func TestIdleInstancesHoldLittle(t *testing.T) {
	im := start(t, assemble(module{memory: []byte{0, 1}, functions: []testFunction{{code: []byte{opLocalGet, 0, 0xa7, opMemoryGrow, 0, opI64Extend}}}}), Options{})
	if o := call(im, Budget{Steps: 1 << 40}, "f0", 500); o.err != nil || len(im.idle) != 0 {
		t.Errorf("an instance that has grown by 500 pages was kept: %v", o)
	}

	code := withLocals(1000, []byte{opLocalGet, 0, 0xa7, opIf, noValues, opLocalGet, 0, opI64Const, 1, opI64Sub, opCall, 0, opDrop, opEnd})
	for _, interpret := range engines {
		im := start(t, code, Options{Interpret: interpret})
		if o := call(im, Budget{Steps: 1 << 40}, "f0", 300); o.err != nil || len((<-im.idle).functions) != 0 {
			t.Errorf("interpret=%v: the stack of a deep run was kept: %v", interpret, o)
		}
		if o := call(im, Budget{Steps: 1 << 40}, "f0", 0); o.err != nil || len((<-im.idle).functions) != 1 {
			t.Errorf("interpret=%v: a small stack was not kept: %v", interpret, o)
		}
	}
}
