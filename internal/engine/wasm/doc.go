// Package wasm runs WebAssembly so that every machine gets the same answer for the same work.
//
// # Use
//
//	module, err := wasm.Compile(code, wasm.Options{Host: functions, Cache: wasm.CacheDir()})   // once
//	image, err := module.Start(nil)                                                            // once
//	steps, err := image.Run(wasm.Budget{Steps: 1_000_000}, func(c *wasm.Call) error {
//		results, err := c.Invoke("fare", 12, 340)
//		…
//	})
//
// [Compile] rewrites the module in one pass, and gives the result to wazero. The rewritten module counts its steps and the
// depth of its calls, and replaces every NaN that it computes with the canonical one. [Module.Start] runs the module's start
// code, and keeps its memory and globals as an [Image]. Every [Image.Run] begins with that image, so no run can see an
// earlier one.
//
// # What a module may contain
//
// WebAssembly 1.0 with multiple results, sign extension, saturating conversions, memory.copy and memory.fill. Compilers for C,
// C++, Rust, Go and AssemblyScript write this by default. Threads, SIMD, exceptions, references as values, passive segments and
// instructions that change a table are refused. A module may import only functions: those of [Options.Host], and those of
// WASI preview 1, which here has no files, no running clock and constant random bytes (wasi.go).
//
// # Verdicts and other errors
//
// An error of type [*Verdict] follows from the module, its input and the budget alone. It is the same on every machine, with
// wazero's compiler and with its interpreter, and so is the number of steps. An error of a host function or of Budget.Stop is
// passed on as it is. Every other error is one of this machine, and must not reach a receipt.
//
// # Invariants
//
//   - A run that needs more steps than its budget ends with OutOfGas, whatever else went wrong in it.
//   - Machine code returns to Go about once a millisecond, so a long run holds up neither the garbage collector nor Budget.Stop.
//   - The prices and limits of limits.go decide verdicts. A change of them makes a new engine.
package wasm
