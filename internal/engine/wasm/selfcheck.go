package wasm

import (
	"encoding/binary"
	"errors"
	"fmt"
	"sync/atomic"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// Modules count their own steps, but wazero decides which modules are valid, what instructions compute, and when they trap. A
// program that embeds this library can link any later wazero. So the first Compile of a process tries these decisions, which
// takes a few milliseconds. The probes are a sample: the specification's test suite is the whole check.

// probe is the body of a function without parameters that returns an i32, and the outcome that engine 1 gives it.
type probe struct {
	name, code, want string
}

const (
	trapped = "trap: "
	invalid = "invalid"
)

var probes = []probe{
	{"sign extension", "\x41\x80\x01\xc0", "0xffffff80"},
	{"a shift by 33", "\x41\x01\x41\x21\x74", "0x2"},
	{"the remainder of the least integer", "\x41\x80\x80\x80\x80\x78\x41\x7f\x6f", "0x0"},
	{"rounding to even", "\x43\x00\x00\x20\x40\x90\xa8", "0x2"},
	{"the minimum of two zeros", "\x43\x00\x00\x00\x00\x43\x00\x00\x00\x80\x96\xbc", "0x80000000"},
	{"a saturating conversion", "\x43\x00\x00\x80\x7f\xfc\x00", "0x7fffffff"},
	{"memory.fill", "\x41\x00\x41\x07\x41\x02\xfc\x0b\x00\x41\x00\x28\x02\x00", "0x707"},
	{"unreachable", "\x00", trapped + "it reached the instruction unreachable"},
	{"a division by zero", "\x41\x01\x41\x00\x6d", trapped + "it divided by zero"},
	{"a division that overflows", "\x41\x80\x80\x80\x80\x78\x41\x7f\x6d", trapped + "a result does not fit an integer"},
	{"a conversion of NaN", "\x43\x00\x00\xc0\x7f\xa8", trapped + "a result does not fit an integer"},
	{"a load across the end of the memory", "\x41\xfd\xff\x03\x28\x02\x00", trapped + "it used an address outside its memory"},
	{"a call through an empty slot", "\x41\x00\x11\x00\x00", trapped + "it called a function through a bad pointer"},
	{"a result of another type", "\x42\x00", invalid},
	{"a missing operand", "\x41\x00\x6a", invalid},
	{"a surplus value", "\x41\x00\x41\x00", invalid},
	{"a wrong type in unreachable code", "\x00\x42\x00\x45", invalid},
	{"too large an alignment", "\x41\x00\x28\x03\x00", invalid},
}

// wazeroChecked is set when the probes have passed. A failure is not kept, because a lack of memory can cause it.
var wazeroChecked atomic.Bool

// checkWazero fails with AG0942 if the linked wazero decides a probe differently than engine 1. The error is no verdict.
func checkWazero() error {
	if wazeroChecked.Load() {
		return nil
	}
	err := try(probes)
	wazeroChecked.Store(err == nil)
	return err
}

func try(probes []probe) error {
	var valid []probe
	for _, p := range probes {
		if p.want != invalid {
			valid = append(valid, p)
			continue
		}
		// Only the interpreter's refusal is a verdict: see Module.compile.
		if _, err := compileModule(moduleOf(p), Options{Memory: Page, Interpret: true}); probeResult(nil, err) != invalid {
			return p.failed(probeResult(nil, err))
		}
	}
	m, err := compileModule(moduleOf(valid...), Options{Memory: Page})
	var image *Image
	if err == nil {
		image, err = m.Start(nil)
	}
	if _, refused := errors.AsType[*Verdict](err); refused {
		return probe{name: "a valid module", want: "accepted"}.failed(err.Error())
	} else if err != nil {
		return err
	}
	defer func() { closeIdle(image.idle) }()
	for i, p := range valid {
		var results []uint64
		_, err := image.Run(Budget{Steps: StartSteps}, func(c *Call) (err error) {
			results, err = c.Invoke(string(rune('a' + i)))
			return err
		})
		if got := probeResult(results, err); got != p.want {
			return p.failed(got)
		}
	}
	return nil
}

func probeResult(results []uint64, err error) string {
	v, _ := errors.AsType[*Verdict](err)
	switch {
	case v != nil && v.Kind == Invalid:
		return invalid
	case v != nil && v.Kind == Trap:
		return trapped + v.Reason
	case err != nil:
		return err.Error()
	case len(results) == 0:
		return "accepted"
	}
	return fmt.Sprintf("%#x", results[0])
}

func (p probe) failed(got string) error {
	return fault.Mark(fmt.Errorf("the wazero of this program does not run WebAssembly as engine 1 does: %s gives %q instead of %q", p.name, got, p.want),
		fault.WrongWazero, "Use a release of aergo, or build the program with github.com/tetratelabs/wazero v1.12.0: see docs/how-to/embed.md.")
}

// moduleOf returns a module with one page of memory, a table with one empty slot, and a function for each probe: a, b and so on.
func moduleOf(probes ...probe) []byte {
	sized := func(dst, content []byte) []byte {
		return append(binary.AppendUvarint(dst, uint64(len(content))), content...)
	}
	count := byte(len(probes))
	functions, exports, bodies := []byte{count}, []byte{count}, []byte{count}
	for i, p := range probes {
		functions = append(functions, 0)
		exports = append(exports, 1, byte('a'+i), 0, byte(i))
		bodies = sized(bodies, []byte("\x00"+p.code+"\x0b"))
	}
	module := []byte("\x00asm\x01\x00\x00\x00")
	for id, section := range [][]byte{1: {1, 0x60, 0, 1, typeI32}, 3: functions, 4: {1, 0x70, 0, 1}, 5: {1, 0, 1}, 7: exports, 10: bodies} {
		if section != nil {
			module = sized(append(module, byte(id)), section)
		}
	}
	return module
}
