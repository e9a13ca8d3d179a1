package wasm

import (
	"context"
	"errors"
	"fmt"
	"math"
	"reflect"

	"github.com/tetratelabs/wazero/api"
)

// Call is an instance of a module during one run. It belongs to the goroutine that called Run.
type Call struct {
	// Env is Budget.Env.
	Env any

	module     *Module
	instance   api.Module
	ctx        context.Context
	functions  map[string]api.Function // exports that are not running; each has a stack
	globals    []api.MutableGlobal
	gas, depth api.MutableGlobal
	memory     memory
	hasMemory  bool
	resizing   bool // see resize
	starting   bool // the image is not made yet
	hasClock   bool // see wasiClock

	// About the run:
	running bool
	reserve int64 // the steps that are left, besides those in the global gas
	stop    func() error
	output  []byte
	err     error // has ended the run
}

// maxFunctionsKept bounds the stacks that an instance keeps.
const maxFunctionsKept = 4

func (c *Call) run(b Budget, price uint64, do func(*Call) error) (uint64, error) {
	budget := int64(min(b.Steps, math.MaxInt64/2))
	c.Env, c.stop, c.running, c.reserve, c.output, c.err = b.Env, b.Stop, true, budget, c.output[:0], nil
	defer func() { c.Env, c.stop, c.running, c.err = nil, nil, false, nil }()
	c.gas.Set(0)
	c.depth.Set(MaxDepth)
	if c.Charge(price) == nil {
		c.refill()
		_ = c.fail(do(c))
	}
	return uint64(budget) - c.Left(), c.err
}

// left returns the steps that are left. It is negative if the module has gone on since its last check.
func (c *Call) left() int64 { return c.reserve + int64(c.gas.Get()) }

// Left returns the steps that the run may still use.
func (c *Call) Left() uint64 { return uint64(max(c.left(), 0)) }

// refill gives the module its next slice of steps.
func (c *Call) refill() {
	left := c.left()
	next := min(left, slice)
	c.reserve = left - next
	c.gas.Set(uint64(next))
}

// fail ends the run with err, unless err is nil or the run has ended already. It returns the error of the run.
func (c *Call) fail(err error) error {
	if c.err != nil {
		return c.err
	}
	if _, isVerdict := err.(*Verdict); (err == nil || isVerdict) && c.left() < 0 {
		err = outOfGas()
	}
	c.err = err
	return err
}

// errUnwind leaves the module's code. The reason is in Call.err.
var errUnwind = errors.New("the run has ended")

// unwind leaves the module's code if err is not nil or the run has ended. wazero recovers the panic.
func (c *Call) unwind(err error) {
	if c.fail(err) != nil {
		panic(errUnwind)
	}
}

// Charge takes steps from the budget, for work of the host. If too few are left, the run ends with OutOfGas.
func (c *Call) Charge(steps uint64) error {
	if c.err == nil {
		c.gas.Set(c.gas.Get() - min(steps, c.Left()+1))
	}
	return c.fail(nil)
}

// pause answers importPause. Its argument is the depth that is left.
func (c *Call) pause(stack []uint64) error {
	if int64(stack[0]) < 0 {
		return tooDeep()
	}
	if c.refill(); c.stop != nil && c.left() >= 0 {
		return c.stop()
	}
	return nil
}

func tooDeep() *Verdict { return verdict(TooDeep, "its calls nest too deeply") }

// Invoke calls an exported function. An i32 is in the low half of its uint64, and a float is given as its bits. Host functions
// may call Invoke, too. After an error, the run has ended.
func (c *Call) Invoke(name string, args ...uint64) ([]uint64, error) {
	t, ok := c.module.exports[name]
	if !ok || len(args) != len(t.params) {
		return nil, c.fail(verdict(Trap, "it exports no function %q with %d parameters", name, len(args)))
	}
	results, err := c.invoke(name, args)
	for i := range results {
		if t.results[i] == typeI32 || t.results[i] == typeF32 {
			results[i] = uint64(uint32(results[i])) // the engines leave different bits in the high half
		}
	}
	return results, err
}

func (c *Call) invoke(name string, args []uint64) ([]uint64, error) {
	if err := c.Charge(stepsInvoke); err != nil {
		return nil, err
	}
	depth := c.depth.Get()
	if depth < hostDepth {
		return nil, c.fail(tooDeep())
	}
	f := c.functions[name]
	if delete(c.functions, name); f == nil {
		f = c.instance.ExportedFunction(name)
	}
	c.depth.Set(depth - hostDepth)
	results, err := f.Call(c.ctx, args...)
	c.depth.Set(depth)
	if err == nil && len(c.functions) < maxFunctionsKept && hasSmallStack(f) {
		c.functions[name] = f
	}
	if err := c.fail(judge(err)); err != nil {
		return nil, err
	}
	return results, nil
}

// hasSmallStack tells whether a function is worth keeping. Its stack never shrinks, and wazero has no call that tells the size.
func hasSmallStack(f api.Function) bool {
	stack := reflect.Indirect(reflect.ValueOf(f)).FieldByName("stack")
	return stack.Kind() == reflect.Slice && stack.Cap()*int(stack.Type().Elem().Size()) <= smallStack
}

// judge returns a verdict for an error of wazero that is a trap.
func judge(err error) error {
	if cause := errors.Unwrap(err); cause != nil && traps[cause.Error()] != "" {
		return &Verdict{Trap, traps[cause.Error()]}
	}
	return err
}

// Bytes returns a part of the module's memory to read or write, and charges for its length. The slice is valid until the module
// runs again. A part outside the memory ends the run with a trap.
func (c *Call) Bytes(address, length uint32) ([]byte, error) {
	end := uint64(address) + uint64(length)
	if end > uint64(len(c.memory.bytes)) {
		return nil, c.fail(verdict(Trap, "it gave an address outside its memory"))
	}
	return c.memory.bytes[address:end:end], c.Charge(uint64(length) / bytesPerStep)
}

// Output returns the first kilobyte that the module has written to standard output and standard error in this run.
func (c *Call) Output() string { return string(c.output) }

// linearMemory lets wazero use the memory of an instance.
type linearMemory struct{ *Call }

// Reallocate implements experimental.LinearMemory. memory.grow fails only beyond the module's own maximum. Beyond ours the
// run ends, since few modules say clearly that they got no memory.
func (l linearMemory) Reallocate(size uint64) []byte {
	c := l.Call
	if c.resizing {
		return c.memory.bytes
	}
	if c.running {
		if own := c.module.maxPages; own >= 0 && size/Page > uint64(own) {
			return nil
		}
		if size > uint64(c.module.memory) {
			c.unwind(verdict(OutOfMemory, "it needs more than %d MiB of memory", c.module.memory>>20))
		}
		// Machine code may hold the global gas in a register here, so the reserve pays.
		c.reserve -= int64(int(size)-len(c.memory.bytes)) / Page * stepsGrow
		c.unwind(nil)
	}
	c.memory.grow(int(size))
	return c.memory.bytes
}

// Free implements experimental.LinearMemory. Call.close frees the memory.
func (linearMemory) Free() {}

// resize tells wazero that the memory has another size, also a smaller one. wazero has no call for that, but it takes whatever
// Reallocate returns when the memory grows.
func (c *Call) resize(size int) error {
	if !c.hasMemory {
		return nil
	}
	m := c.instance.Memory()
	if int(m.Size()) != size {
		c.resizing = true
		m.Grow(1)
		c.resizing = false
	}
	if int(m.Size()) != size {
		return fmt.Errorf("wazero keeps %d bytes of memory instead of %d", m.Size(), size)
	}
	return nil
}
