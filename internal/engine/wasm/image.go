package wasm

import (
	"context"
	"runtime"

	"github.com/tetratelabs/wazero"
	"github.com/tetratelabs/wazero/api"
	"github.com/tetratelabs/wazero/experimental"
)

// Image is the memory and the globals of a module after its start. It is safe for concurrent use: each run has an instance of
// the module for itself. The garbage collector frees the instances with the image.
type Image struct {
	module   *Module
	memory   *snapshot
	globals  []uint64
	steps    uint64
	hasClock bool
	idle     chan *Call
}

// Start runs the module's start function, its export _initialize if it has one, and then prepare unless that is nil. Together
// they have StartSteps. Host functions see a Call whose Env is nil. The error is as that of [Image.Run].
func (m *Module) Start(prepare func(*Call) error) (*Image, error) { return m.StartOrStop(prepare, nil) }

// StartOrStop is Start with a [Budget.Stop].
func (m *Module) StartOrStop(prepare func(*Call) error, stop func() error) (*Image, error) {
	c, err := m.instantiate()
	if err != nil {
		return nil, err
	}
	c.starting = true
	steps, err := c.run(Budget{Steps: StartSteps, Stop: stop}, m.startPrice, func(c *Call) (err error) {
		if m.hasStart {
			_, err = c.invoke(exportStart, nil)
		}
		if err == nil && m.Type("_initialize") == "->" {
			_, err = c.Invoke("_initialize")
		}
		if err == nil && prepare != nil {
			err = prepare(c)
		}
		return err
	})
	if err != nil {
		c.close()
		return nil, err
	}
	im := &Image{module: m, memory: newSnapshot(c.memory.bytes), steps: steps, hasClock: c.hasClock, idle: make(chan *Call, maxIdle)}
	for _, g := range c.globals {
		im.globals = append(im.globals, g.Get())
	}
	runtime.AddCleanup(im, closeIdle, im.idle)
	im.release(c)
	return im, nil
}

// closeIdle closes the idle instances of an image that nobody uses any more.
func closeIdle(idle chan *Call) {
	for len(idle) > 0 {
		(<-idle).close()
	}
}

// Steps returns the steps that the start has used.
func (im *Image) Steps() uint64 { return im.steps }

// Size returns the bytes of memory with which a run begins.
func (im *Image) Size() int { return len(im.memory.bytes) }

// Idle returns the number of instances that wait for a run. Each holds about Size bytes, and a few megabytes more at most.
func (im *Image) Idle() int { return len(im.idle) }

// Budget is what one run may use.
type Budget struct {
	Steps uint64
	// Stop is called about once a millisecond, unless it is nil. An error ends the run. A context's Err fits.
	Stop func() error
	// Env becomes Call.Env, for host functions.
	Env any
}

// Run calls do with an instance that is in the state of the image, and returns the steps used, at most b.Steps. Before do
// begins, the run pays for the size of the image. The Call and its memory must not be used after do returns.
//
// The first error of an Invoke or a Charge is the error of the run, even if do returns another one or none.
func (im *Image) Run(b Budget, do func(*Call) error) (steps uint64, err error) {
	var c *Call
	select {
	case c = <-im.idle:
	default:
		if c, err = im.module.instantiate(); err != nil {
			return 0, err
		}
		if err := im.restore(c); err != nil {
			c.close()
			return 0, err
		}
	}
	defer im.release(c)
	return c.run(b, stepsRun+uint64(im.Size()/Page)*stepsRestore, do)
}

// release keeps an instance for the next run, if it can. Only a mapped memory can give back what it has grown by.
func (im *Image) release(c *Call) {
	grown := im.memory.file == nil && len(c.memory.bytes) > im.Size()+max(im.Size()/4, smallGrowth)
	if !grown && im.restore(c) == nil {
		select {
		case im.idle <- c:
			return
		default:
		}
	}
	c.close()
}

// restore gives an instance the state of the image. Tables and segments never change, so memory and globals are all its state.
func (im *Image) restore(c *Call) error {
	c.starting, c.hasClock = false, im.hasClock
	for i, g := range c.globals {
		g.Set(im.globals[i])
	}
	if err := c.memory.restore(im.memory); err != nil {
		return err
	}
	return c.resize(im.Size())
}

func (m *Module) instantiate() (_ *Call, err error) {
	defer panicError(&err)
	c := &Call{module: m, functions: map[string]api.Function{}}
	c.ctx = context.WithValue(context.Background(), callKey{}, c)
	if err := c.memory.reserve(m.memory); err != nil {
		return nil, err
	}
	ctx := experimental.WithMemoryAllocator(c.ctx, experimental.MemoryAllocatorFunc(func(_, _ uint64) experimental.LinearMemory {
		c.hasMemory = true
		return linearMemory{c}
	}))
	if c.instance, err = m.runtime.InstantiateModule(ctx, m.compiled, wazero.NewModuleConfig().WithName("").WithStartFunctions()); err != nil {
		c.memory.free()
		return nil, err
	}
	global := func(name string) api.MutableGlobal { return c.instance.ExportedGlobal(name).(api.MutableGlobal) }
	c.gas, c.depth = global(exportGas), global(exportDepth)
	for _, i := range m.mutable {
		c.globals = append(c.globals, global(exportGlobal(i)))
	}
	return c, nil
}

func (c *Call) close() {
	_ = c.instance.Close(context.Background())
	c.memory.free()
}
