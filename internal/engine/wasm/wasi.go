package wasm

import "encoding/binary"

// The runtimes of Go, Rust and C ask WASI for arguments, clocks and random bytes before any code of the user runs. Here each
// question has a constant answer. There are no arguments, variables or files. What the module prints is kept for messages.

const wasiModule = "wasi_snapshot_preview1"

// Error numbers of WASI.
const (
	wasiBadFile = 8
	wasiNoSys   = 52
)

// wasiTime is what all clocks say, in nanoseconds: one second after the start of 1970. Go's runtime refuses 0.
const wasiTime = 1_000_000_000

var wasi = map[string]Func{
	"args_sizes_get":    {Type: "i32 i32 -> i32", Do: wasiNone},
	"environ_sizes_get": {Type: "i32 i32 -> i32", Do: wasiNone},
	"args_get":          {Type: "i32 i32 -> i32", Do: wasiAnswer(0)},
	"environ_get":       {Type: "i32 i32 -> i32", Do: wasiAnswer(0)},
	"sched_yield":       {Type: "-> i32", Do: wasiAnswer(0)},
	"fd_prestat_get":    {Type: "i32 i32 -> i32", Do: wasiAnswer(wasiBadFile)}, // ends the search for folders
	"fd_write":          {Type: "i32 i32 i32 i32 -> i32", Do: wasiWrite},
	"random_get":        {Type: "i32 i32 -> i32", Do: wasiRandom},
	"clock_time_get":    {Type: "i32 i64 i32 -> i32", Do: wasiClock},
	// Nothing ever happens, so a module that waits uses up its gas.
	"poll_oneoff": {Type: "i32 i32 i32 i32 -> i32", Do: func(c *Call, stack []uint64) error {
		return wasiPut(c, stack, stack[3], make([]byte, 4))
	}},
	"proc_exit": {Type: "i32 ->", Do: func(_ *Call, stack []uint64) error {
		return verdict(Trap, "it exited with status %d", uint32(stack[0]))
	}},
}

// wasiFunction returns the function of WASI for an import. All functions that are not listed say that they do not exist.
func wasiFunction(im imported) (Func, bool) {
	if im.module != wasiModule {
		return Func{}, false
	}
	if f, ok := wasi[im.name]; ok {
		return f, true
	}
	return Func{Type: im.String(), Do: wasiAnswer(wasiNoSys)}, im.name != "" && im.results == "\x7f"
}

func wasiAnswer(errno uint64) func(*Call, []uint64) error {
	return func(_ *Call, stack []uint64) error {
		stack[0] = errno
		return nil
	}
}

// wasiPut writes an answer to the module's memory, and reports success.
func wasiPut(c *Call, stack []uint64, address uint64, answer []byte) error {
	to, err := c.Bytes(uint32(address), uint32(len(answer)))
	copy(to, answer)
	stack[0] = 0
	return err
}

func wasiNone(c *Call, stack []uint64) error {
	if err := wasiPut(c, stack, stack[0], make([]byte, 4)); err != nil {
		return err
	}
	return wasiPut(c, stack, stack[1], make([]byte, 4))
}

// wasiClock stops a module that asks for the time, because any answer would be wrong. But a module that has asked while it started has a
// runtime that cannot live without a clock, as Go's. Its clock stands still.
func wasiClock(c *Call, stack []uint64) error {
	if c.hasClock = c.hasClock || c.starting; !c.hasClock {
		return verdict(Trap, "it asked for the time, and a function has no clock; pass @time as an argument")
	}
	return wasiPut(c, stack, stack[2], binary.LittleEndian.AppendUint64(nil, wasiTime))
}

func wasiRandom(c *Call, stack []uint64) error {
	to, err := c.Bytes(uint32(stack[0]), uint32(stack[1]))
	if err == nil {
		err = c.Charge(uint64(len(to)))
	}
	if err != nil {
		return err
	}
	for i := range to {
		to[i] = byte(167*i + 13)
	}
	stack[0] = 0
	return nil
}

func wasiWrite(c *Call, stack []uint64) error {
	const most = 16 // parts; a short write is allowed
	if fd := uint32(stack[0]); fd != 1 && fd != 2 {
		stack[0] = wasiBadFile
		return nil
	}
	parts, err := c.Bytes(uint32(stack[1]), 8*min(uint32(stack[2]), most))
	written := uint32(0)
	for ; err == nil && len(parts) > 0; parts = parts[8:] {
		var text []byte
		text, err = c.Bytes(binary.LittleEndian.Uint32(parts), binary.LittleEndian.Uint32(parts[4:]))
		c.output = append(c.output, text[:min(len(text), maxOutput-len(c.output))]...)
		written += uint32(len(text))
	}
	if err != nil {
		return err
	}
	return wasiPut(c, stack, stack[3], binary.LittleEndian.AppendUint32(nil, written))
}
