package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"
	"time"

	"github.com/tetratelabs/wazero"
	"github.com/tetratelabs/wazero/api"
	"github.com/tetratelabs/wazero/imports/wasi_snapshot_preview1"

	encoding "github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/evm"
	"github.com/aergo-git/aergo-git/internal/engine/wasm"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// solidity measures OpenZeppelin's ERC-20 beside the template coin, and the EVM module beside the same module without gas. Run it
// in the root of the repository, after make evm. The first run has to compile the module without gas.
func solidity(b *bench) {
	compiled, err := os.ReadFile("evm/solidity/output.json")
	if err != nil {
		fmt.Println("skipped: make evm builds the module and the contracts")
		return
	}
	const n = 3000
	ctx, hash := context.Background(), strings.TrimSpace(string(must(os.ReadFile("evm/SHA256"))))
	began := time.Now()
	module := must(evm.Load(hash))
	figure("loading the EVM module, once in a process", time.Since(began).Round(time.Millisecond), "")

	r, owner := b.ledger()
	defer r.Close()
	must(r.Deploy(ctx, owner, "", "coin", string(must(os.ReadFile("internal/tool/templates/coin.sql")))))
	must(r.Deploy(ctx, owner, "", "token", must(evm.Source(must(evm.ReadArtifact(compiled, "Token")), hash, map[string]string{"supply": "1000000000000000000000000"}, nil))))
	var holders []string
	for range 100 {
		holders = append(holders, string(keys.Account(must(keys.New(nil)))))
	}
	measure := func(contract, name string, amount any) (cost, uint64) {
		transfer := func(i int) repo.Call {
			return repo.Call{Contract: contract, Action: "transfer", Args: map[string]any{"to": holders[i%len(holders)], name: amount}}
		}
		return costOf(n, func() {
			write(r, owner, "", 1000, func(call func(repo.Call)) {
				for i := range n {
					call(transfer(i))
				}
			})
		}), must(r.Call(ctx, owner, transfer(0))).Receipt.Gas
	}
	sql, sqlGas := measure("coin", "amount", 1)
	erc, ercGas := measure("token", "value", "1")
	figure("signed transfers of the coin in AERGOSQL", perSecond(1, sql.wall), fmt.Sprintf("%s, %d gas", sql, sqlGas))
	figure("signed transfers of OpenZeppelin's ERC-20", perSecond(1, erc.wall), fmt.Sprintf("%s, %d gas, %.1f times the CPU", erc, ercGas, erc.cpu.Seconds()/sql.cpu.Seconds()))

	// The constructor of Busy makes 2000 transfers. Both ways alternate, and the run with the least CPU time counts.
	source := must(evm.Source(must(evm.ReadArtifact(compiled, "Busy")), hash, nil, nil))
	busy := must(sqlcontract.Compile("busy", source)).Action("evm_construct").Body[0].EVM.Args
	answer := func(question []any) []any {
		switch question[0] {
		case "request":
			return []any{"busy", "", "", "ann", "ann", make([]byte, 32), int64(1), int64(1), int64(0), busy[0].Value, busy[1].Value}
		case "fail":
			check(fmt.Errorf("the contract failed: %v", question))
		}
		return nil
	}
	plain := withoutGas(ctx, filepath.Join(evm.Dir(), hash+".wasm"), answer)
	var with, without []time.Duration
	for range 7 {
		with = append(with, costOf(1, func() {
			must(module.Run("run", wasm.Budget{Steps: 1 << 50}, func(_ *wasm.Call, q []any) ([]any, error) { return answer(q), nil }))
		}).cpu)
		without = append(without, plain())
	}
	metered, free := slices.Min(with), slices.Min(without)
	figure("2000 transfers inside the EVM, with gas", metered.Round(10*time.Microsecond),
		fmt.Sprintf("without gas: %v, so gas costs %.0f %%", free.Round(10*time.Microsecond), 100*(metered.Seconds()/free.Seconds()-1)))
}

// withoutGas returns a function that measures the CPU time of the EVM module as it was built, in plain wazero. Each run begins with a
// fresh instance, as on a ledger.
func withoutGas(ctx context.Context, file string, answer func([]any) []any) func() time.Duration {
	cache := must(wazero.NewCompilationCacheWithDir(filepath.Join(must(os.UserCacheDir()), "aergo-bench")))
	runtime := wazero.NewRuntimeWithConfig(ctx, wazero.NewRuntimeConfig().WithCompilationCache(cache).
		WithMemoryLimitPages(wasm.DefaultMemory/wasm.Page).WithMemoryCapacityFromMax(true))
	wasi_snapshot_preview1.MustInstantiate(ctx, runtime)
	var last []byte
	must(runtime.NewHostModuleBuilder("aergo").
		NewFunctionBuilder().WithGoModuleFunction(api.GoModuleFunc(func(_ context.Context, m api.Module, stack []uint64) {
		question, _ := m.Memory().Read(uint32(stack[0]), uint32(stack[1]))
		last = must(encoding.AppendRow(last[:0], answer(must(encoding.DecodeRow(question)))))
		stack[0] = uint64(len(last))
	}), []byte{api.ValueTypeI32, api.ValueTypeI32}, []byte{api.ValueTypeI32}).Export("ask").
		NewFunctionBuilder().WithGoModuleFunction(api.GoModuleFunc(func(_ context.Context, m api.Module, stack []uint64) {
		m.Memory().Write(uint32(stack[0]), last)
	}), []byte{api.ValueTypeI32}, nil).Export("answer").Instantiate(ctx))
	compiled := must(runtime.CompileModule(ctx, must(os.ReadFile(file))))
	return func() time.Duration {
		instance := must(runtime.InstantiateModule(ctx, compiled, wazero.NewModuleConfig().WithStartFunctions("_initialize")))
		defer instance.Close(ctx)
		debug.FreeOSMemory() // or the garbage collector would run during the measurement
		return costOf(1, func() { must(instance.ExportedFunction("run").Call(ctx)) }).cpu
	}
}
