package wasm

// The instructions that the rewriting names.
const (
	opUnreachable  = 0x00
	opNop          = 0x01
	opBlock        = 0x02
	opLoop         = 0x03
	opIf           = 0x04
	opElse         = 0x05
	opEnd          = 0x0b
	opBr           = 0x0c
	opBrIf         = 0x0d
	opBrTable      = 0x0e
	opReturn       = 0x0f
	opCall         = 0x10
	opCallIndirect = 0x11
	opDrop         = 0x1a
	opSelect       = 0x1b
	opSelectTyped  = 0x1c
	opLocalGet     = 0x20
	opLocalSet     = 0x21
	opLocalTee     = 0x22
	opGlobalGet    = 0x23
	opGlobalSet    = 0x24
	opFirstLoad    = 0x28
	opFirstStore   = 0x36
	opMemorySize   = 0x3f
	opMemoryGrow   = 0x40
	opI32Const     = 0x41
	opI64Const     = 0x42
	opF32Const     = 0x43
	opF64Const     = 0x44
	opFirstNumeric = 0x45
	opI64Less      = 0x53
	opF32Equal     = 0x5b
	opF64Equal     = 0x61
	opI64Sub       = 0x7d
	opI64Or        = 0x84
	opI64Shift     = 0x88 // right, unsigned
	opI64Extend    = 0xad // an unsigned i32
	opLastNumeric  = 0xc4
	opMisc         = 0xfc
	opSIMD         = 0xfd
	opAtomic       = 0xfe

	miscLastConversion = 7
	miscMemoryCopy     = 10
	miscMemoryFill     = 11

	noValues = 0x40 // the type of a block
)

// numeric describes an instruction that has no immediates and one result.
type numeric struct {
	steps  byte
	binary bool // it takes two operands
	nan    byte // the type of its result, if that can be a NaN whose bits depend on the processor
}

var numerics = func() (table [opLastNumeric + 1]numeric) {
	each := func(change func(*numeric), ranges ...int) {
		for ; len(ranges) > 0; ranges = ranges[2:] {
			for op := ranges[0]; op <= ranges[1]; op++ {
				change(&table[op])
			}
		}
	}
	each(func(n *numeric) { n.steps = 1 }, opFirstNumeric, opLastNumeric)
	each(func(n *numeric) { n.binary = true }, 0x46, 0x4f, 0x51, 0x66, 0x6a, 0x78, 0x7c, 0x8a, 0x92, 0x98, 0xa0, 0xa6)
	// From ceil to max, and demote or promote. abs, neg and copysign change only the sign, on every processor.
	each(func(n *numeric) { n.steps, n.nan = stepsFloat, typeF32 }, 0x8d, 0x97, 0xb6, 0xb6)
	each(func(n *numeric) { n.steps, n.nan = stepsFloat, typeF64 }, 0x9b, 0xa5, 0xbb, 0xbb)
	each(func(n *numeric) { n.steps = stepsFloat }, 0xa8, 0xab, 0xae, 0xba)
	each(func(n *numeric) { n.steps = stepsDivide }, 0x6d, 0x70, 0x7f, 0x82, 0x91, 0x91, 0x95, 0x95, 0x9f, 0x9f, 0xa3, 0xa3)
	return table
}()

// piece is code that is paid for at once, where it begins. A branch that leaves the piece early gets nothing back.
//
// Invariant: no instruction runs more often than its piece was paid.
type piece struct {
	at    int // in function.body
	steps int64
	check bool // look whether steps are left: at the head of a loop
}

// block is an open block, loop or if.
type block struct {
	op              byte
	outer, arm      int // of an if: the pieces around it and at the start of its arm
	branches        int // that name it
	height, results int // operands below it, and those that it leaves
	params          int
	sets            int // function.sets when it began
}

// function rewrites one function after the other.
type function struct {
	*rewriter
	body, out writer
	pieces    []piece
	current   int // the piece that pays for the next instruction
	blocks    []block
	locals    int // with the parameters. Four more follow, see below
	measures
}

// measures tell how much a compiler has to do for a function.
type measures struct {
	instructions    int
	calls           int
	edges           int  // between basic blocks
	loops, nested   int  // all, and those that are open
	sets            int  // of locals
	joined          int  // values that may meet where branches join
	last            byte // the instruction before this one
	height, highest int  // of the operand stack
}

// The locals that the rewriting adds.
func (f *function) depthLeft() int { return f.locals }
func (f *function) spare(valueType byte) int {
	switch valueType {
	case typeF32:
		return f.locals + 2
	case typeF64:
		return f.locals + 3
	}
	return f.locals + 1
}

// weight is what the function counts towards MaxDepth.
func (f *function) weight() int64 {
	return 1 + (int64(f.locals)+int64(f.instructions)+int64(f.joined))/frameValues
}

// work estimates the microseconds that wazero's compiler needs for the function. The compiler follows each variable through
// each block, and reads all mutable globals again after each call.
func (f *function) work() int64 {
	variables, edges := int64(f.locals+f.highest), int64(f.edges)
	return 32 + int64(f.locals) + int64(f.instructions) + 4*edges + variables*edges/2 + edges*edges/512 +
		int64(f.calls+f.loops)*int64(len(f.mutable))/4
}

// rewrite returns the code of a function with the metering. The result is valid until the next call.
func (f *function) rewrite(r *reader, t signature) []byte {
	f.body, f.out, f.pieces, f.measures = f.body[:0], f.out[:0], f.pieces[:0], measures{}
	f.locals = len(t.params)
	groups := r.count(maxLocals, "groups of locals")
	from := r.rest
	for range groups {
		f.locals += r.count(maxLocals-f.locals, "further locals in a function")
		r.valueType()
	}
	f.out.unsigned(groups + 4)
	f.out.bytes(r.since(from)...)
	f.out.bytes(1, typeI64, 1, typeI32, 1, typeF32, 1, typeF64)

	f.begin(false)
	f.pay(1 + f.locals/localsPerStep)
	for f.blocks = append(f.blocks[:0], block{op: opBlock}); len(f.blocks) > 0; f.instructions++ {
		from := r.rest
		f.instruction(r)
		f.last = from[0]
	}
	if len(r.rest) > 0 {
		refuse("it has code after the end of a function")
	}

	f.enter()
	done := 0
	for _, p := range f.pieces[1:] {
		f.out.bytes(f.body[done:p.at]...)
		if done = p.at; p.steps > 0 {
			f.charge(&f.out, p.steps)
		}
		if p.check {
			f.check(&f.out)
		}
	}
	f.out.bytes(f.body[done:]...)
	return f.out
}

// enter writes the start of the function. The depth that is left stays in a local, and each call passes it on in a global. So a
// return has nothing to undo.
func (f *function) enter() {
	w := &f.out
	f.charge(w, f.pieces[0].steps)
	if f.calls == 0 {
		f.check(w)
		return
	}
	w.op(opGlobalGet, f.depth())
	w.i64(f.weight())
	w.bytes(opI64Sub)
	w.op(opLocalTee, f.depthLeft())
	w.op(opGlobalGet, f.gas())
	w.bytes(opI64Or, opI64Const, 0, opI64Less, opIf, noValues)
	w.op(opLocalGet, f.depthLeft())
	w.bytes(opCall, 0, opEnd)
}

func (f *function) charge(w *writer, steps int64) {
	w.op(opGlobalGet, f.gas())
	w.i64(steps)
	w.bytes(opI64Sub)
	w.op(opGlobalSet, f.gas())
}

// check writes: if gas < 0 { pause(0) }.
func (f *function) check(w *writer) {
	w.op(opGlobalGet, f.gas())
	w.bytes(opI64Const, 0, opI64Less, opIf, noValues, opI64Const, 0, opCall, 0, opEnd)
}

// begin begins a piece at the end of the body.
func (f *function) begin(check bool) {
	f.current = len(f.pieces)
	f.pieces = append(f.pieces, piece{at: len(f.body), check: check})
}

func (f *function) pay(steps int) { f.pieces[f.current].steps += int64(steps) }

// push follows the height of the operand stack. In code that cannot be reached, the height is only an estimate.
func (f *function) push(n int) {
	f.height = max(f.height+n, 0)
	f.highest = max(f.highest, f.height)
}

// instruction rewrites the next instruction.
func (f *function) instruction(r *reader) {
	from := r.rest
	op := r.byte()
	steps, pushed := 1, 0
	switch {
	case op == opBlock, op == opLoop, op == opIf:
		f.open(op, r, from)
		return
	case op == opElse, op == opEnd:
		f.close(op)
		return
	case op == opCall:
		i := r.index(len(f.functions), "function")
		f.call(f.functions[i])
		f.body.op(opCall, i+1)
		return
	case op == opCallIndirect:
		f.push(-1)
		f.call(f.types[r.index(len(f.types), "type")])
		r.index(1, "table")
		steps = stepsIndirect
	case op == opNop:
		steps = 0
	case op == opUnreachable, op == opReturn:
		f.edges++
	case op == opBr:
		f.branch(r)
	case op == opBrIf:
		f.branch(r)
		f.edges++
		pushed = -1
	case op == opBrTable:
		for range r.count(len(r.rest), "targets in a branch") + 1 {
			f.branch(r)
		}
		steps, pushed = stepsTable, -1
	case op == opDrop:
		pushed = -1
	case op == opSelect:
		pushed = -2
	case op == opSelectTyped:
		if r.byte() != 1 {
			refuse("it has a select that does not give one value")
		}
		r.valueType()
		pushed = -2
	case op == opLocalGet:
		r.index(f.locals, "local")
		pushed = 1
	case op == opLocalSet, op == opLocalTee:
		r.index(f.locals, "local")
		f.sets++
		pushed = int(op) - opLocalTee
	case op == opGlobalGet:
		r.index(f.globals, "global")
		pushed = 1
	case op == opGlobalSet:
		r.index(f.globals, "global")
		pushed = -1
	case op >= opFirstLoad && op < opMemorySize:
		r.count(3, "bits of alignment")
		r.unsigned()
		f.instructions += 3 // the check of the address
		if steps = stepsAccess; op >= opFirstStore {
			pushed = -2
		}
	case op == opMemorySize:
		f.zero(r)
		pushed = 1
	case op == opMemoryGrow: // the host charges for the pages
		f.zero(r)
		steps = stepsHost
	case op == opI32Const:
		r.signed(32)
		pushed = 1
	case op == opI64Const:
		r.signed(64)
		pushed = 1
	case op == opF32Const:
		r.take(4)
		pushed = 1
	case op == opF64Const:
		r.take(8)
		pushed = 1
	case op >= opFirstNumeric && op <= opLastNumeric:
		f.numeric(op)
		return
	case op == opMisc:
		f.misc(r)
		return
	case op == opSIMD:
		refuse("it uses SIMD; compile it without")
	case op == opAtomic:
		refuse("it uses atomic instructions; threads are not allowed")
	default:
		refuse("it uses the instruction %#x; exceptions, tail calls and references are not allowed", op)
	}
	f.pay(steps)
	f.push(pushed)
	f.body.bytes(r.since(from)...)
}

// zero reads the index of the memory, which wazero takes only as one byte.
func (f *function) zero(r *reader) {
	if r.byte() != 0 {
		refuse("it names a second memory")
	}
}

func (f *function) open(op byte, r *reader, from []byte) {
	b := block{op: op, outer: f.current, sets: f.sets}
	switch kind := (&reader{r.rest}).byte(); {
	case kind == noValues:
		r.byte()
	case kind > noValues && kind < 0x80:
		r.valueType()
		b.results = 1
	default:
		i := r.signed(33)
		if i < 0 || i >= int64(len(f.types)) || len(f.types[i].params) > maxResults {
			refuse("it has a block of an unknown type, or with more than %d parameters", maxResults)
		}
		b.params, b.results = len(f.types[i].params), len(f.types[i].results)
	}
	f.body.bytes(r.since(from)...)
	switch f.edges++; op {
	case opLoop:
		f.begin(true)
		f.edges += 3
		f.loops++
		if f.nested++; f.nested > maxNestedLoops {
			refuse("it has more than %d loops inside one another", maxNestedLoops)
		}
	case opIf:
		f.pay(1)
		f.push(-1)
		f.begin(false)
		f.edges += 2
	}
	b.arm, b.height = f.current, f.height-b.params
	f.blocks = append(f.blocks, b)
}

// close rewrites else and end.
func (f *function) close(op byte) {
	b := &f.blocks[len(f.blocks)-1]
	if op == opElse && b.op != opIf {
		refuse("it has an else without an if")
	}
	f.body.bytes(op)
	if b.op == opIf || b.op == opElse {
		if arm := &f.pieces[b.arm]; arm.steps <= smallArm {
			f.pieces[b.outer].steps += arm.steps
			arm.steps = 0
		}
		f.current = b.outer
	}
	if f.height = b.height; op == opElse {
		f.begin(false)
		f.push(b.params)
		b.op, b.arm = opElse, f.current
		return
	}
	if b.op == opLoop {
		f.nested--
	}
	if b.op == opLoop || b.op == opBlock && b.branches > 0 {
		f.begin(false)
	}
	if b.op != opBlock || b.branches > 0 {
		f.join(b)
	}
	f.push(b.results)
	f.blocks = f.blocks[:len(f.blocks)-1]
}

// join counts the values that meet at the head of a loop, or at the end of another block. Machine code copies them on every
// path to that place, also if only a path that is never taken sets them.
func (f *function) join(b *block) {
	values := b.params + b.results + min(f.locals, f.sets-b.sets)
	f.joined += values
	switch leaves := f.last == opBr || f.last == opBrTable || f.last == opReturn || f.last == opUnreachable; {
	case f.options.Trusted, len(f.blocks) == 1:
	case b.op == opLoop:
		f.joined += b.branches * values // each branch back copies through places of its own on the stack
		f.pieces[b.arm].steps += int64(1 + values/valuesPerStep)
	case b.op != opBlock:
		f.pay(values / valuesPerStep)
	case b.branches > 1 || !leaves: // otherwise only one path leads here, as to a case of a switch
		f.pay(1 + values/valuesPerStep)
	}
}

func (f *function) branch(r *reader) {
	f.blocks[len(f.blocks)-1-r.index(len(f.blocks), "label")].branches++
	f.edges++
}

// call writes what comes before a call.
func (f *function) call(t signature) {
	f.calls++
	f.instructions += 4 + len(t.params) + len(t.results)
	f.pay(stepsCall + len(t.params) + len(t.results))
	f.push(len(t.results) - len(t.params))
	f.body.op(opLocalGet, f.depthLeft())
	f.body.op(opGlobalSet, f.depth())
}

func (f *function) numeric(op byte) {
	n, w := numerics[op], &f.body
	f.pay(int(n.steps))
	if n.binary {
		f.push(-1)
	}
	if w.bytes(op); n.steps > 1 {
		f.instructions += 6
	}
	if n.nan == 0 {
		return
	}
	// x == x ? x : NaN
	x, equal := f.spare(n.nan), byte(opF32Equal)
	w.op(opLocalTee, x)
	if n.nan == typeF32 {
		w.bytes(opF32Const, 0, 0, 0xc0, 0x7f)
	} else {
		w.bytes(opF64Const, 0, 0, 0, 0, 0, 0, 0xf8, 0x7f)
		equal = opF64Equal
	}
	w.op(opLocalGet, x)
	w.op(opLocalGet, x)
	w.bytes(equal, opSelect)
}

func (f *function) misc(r *reader) {
	op, w := r.unsigned(), &f.body
	if op <= miscLastConversion {
		f.pay(stepsFloat)
		f.instructions += 6
		w.bytes(opMisc, byte(op))
		return
	}
	if op != miscMemoryCopy && op != miscMemoryFill {
		refuse("it uses the instruction 0xfc %d; passive segments and changes of tables are not allowed", op)
	}
	f.pay(stepsBulk)
	f.push(-3)
	f.instructions += 32
	f.edges += 8
	f.loops++

	// gas -= length / bytesPerStep, and check, before the bytes are touched
	length := f.spare(typeI32)
	w.op(opLocalTee, length)
	w.op(opGlobalGet, f.gas())
	w.op(opLocalGet, length)
	w.bytes(opI64Extend, opI64Const, 3, opI64Shift, opI64Sub)
	w.op(opGlobalSet, f.gas())
	f.check(w)

	f.zero(r)
	if w.bytes(opMisc, byte(op), 0); op == miscMemoryCopy {
		f.zero(r)
		w.bytes(0)
	}
}

const _ = uint(bytesPerStep-1<<3) + uint(1<<3-bytesPerStep) // misc shifts by 3
