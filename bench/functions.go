package main

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"os"
	"time"

	"github.com/tetratelabs/wazero"
	"github.com/tetratelabs/wazero/imports/wasi_snapshot_preview1"

	"github.com/aergo-git/aergo-git/internal/engine/function"
	"github.com/aergo-git/aergo-git/internal/engine/wasm"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

const fareScript = `
def fare(kg, km):
    price = 500
    for i in range(kg):
        price += (km * 3 + i) // 100
    return price
`

const fareSource = `DIALECT 1;
CREATE FUNCTION fare(:kg INTEGER, :km INTEGER) RETURNS INTEGER LANGUAGE WASM AS 'sample.wasm';
CREATE TABLE parcel (id INTEGER PRIMARY KEY, price INTEGER NOT NULL);
CREATE ACTION by_function(:id INTEGER) PUBLIC AS BEGIN INSERT INTO parcel VALUES (:id, fare(:id % 30, 340)); END;
CREATE ACTION by_sql(:id INTEGER) PUBLIC AS BEGIN INSERT INTO parcel VALUES (:id, 500 + :id % 30 * 340 / 10); END;`

// functions measures calls of a small module and of a script, and what the metering costs. Run it in the root of the repository,
// which has the module.
func functions(b *bench) {
	code := must(os.ReadFile("internal/engine/function/testdata/sample.wasm"))
	fare := function.Signature{Name: "fare", Params: []string{"INTEGER", "INTEGER"}, Returns: "INTEGER"}
	var steps uint64
	call := func(l *function.Library, kg int64) func() {
		return func() {
			var err error
			_, steps, err = l.Call(fare, []any{kg, int64(340)}, wasm.Budget{Steps: 1 << 40})
			check(err)
		}
	}
	gas := func() string { return fmt.Sprintf("%d gas", (steps+wasm.StepsPerGas-1)/wasm.StepsPerGas) }
	small := must(function.Module(sha256.Sum256(code), func() ([]byte, error) { return code, nil }, time.Time{}))
	figure("a call of a small module, with fresh memory", repeat(20_000, call(small, 12)), gas()+"; aim 30µs")

	ctx := context.Background()
	r, key := b.ledger()
	defer r.Close()
	source, modules, err := sqlcontract.PinModules("post", fareSource, func(string) ([]byte, error) { return code, nil })
	check(err)
	must(r.Deploy(ctx, key, "", "post", source, repo.DeployOptions{Modules: modules}))
	const n = 10_000
	id := 0
	calls := func(action string) cost {
		return costOf(n, func() {
			write(r, key, "", 1000, func(call func(repo.Call)) {
				for range n {
					id++
					call(repo.Call{Contract: "post", Action: action, Args: map[string]any{"id": id}})
				}
			})
		})
	}
	calls("by_sql") // warm up
	with, without := calls("by_function"), calls("by_sql")
	figure("transactions that call it", perSecond(1, with.wall), "the same in SQL: "+perSecond(1, without.wall))

	const rounds = 20_000
	script := must(function.InterpreterOf(2).Scripts([]function.Script{{Signature: fare, Source: fareScript}}, time.Time{}))
	figure("a call of a script with 12 rounds of a loop", repeat(2000, call(script, 12)), gas())
	plain := plainScript(rounds)
	var metered, unmetered []time.Duration
	for range 21 {
		timed(&metered, call(script, rounds))
		timed(&unmetered, plain)
	}
	figure("a script with 20,000 rounds", median(metered), fmt.Sprintf("%s; without metering %v: gas costs %.0f %%, aim 15 %%",
		gas(), median(unmetered), 100*(median(metered).Seconds()/median(unmetered).Seconds()-1)))
}

// plainScript returns a call of fareScript in the interpreter's module as it was built, without the rewriting.
func plainScript(rounds uint64) func() {
	ctx := context.Background()
	r := wazero.NewRuntime(ctx)
	must(wasi_snapshot_preview1.Instantiate(ctx, r))
	must(r.NewHostModuleBuilder("aergo").
		NewFunctionBuilder().WithFunc(func(_, _ uint32) {}).Export("result").
		NewFunctionBuilder().WithFunc(func(_, _ uint32) { panic("the script has failed") }).Export("fail").
		NewFunctionBuilder().WithFunc(func(_, _, _, _ uint32) { panic("the script is wrong") }).Export("broken").Instantiate(ctx))
	m := must(r.InstantiateWithConfig(ctx, must(function.InterpreterOf(2).Code()), wazero.NewModuleConfig().WithStartFunctions("_initialize")))
	pass := func(data []byte) (address, length uint64) {
		address = must(m.ExportedFunction("alloc").Call(ctx, uint64(len(data))))[0]
		m.Memory().Write(uint32(address), data)
		return address, uint64(len(data))
	}
	name, nameLength := pass([]byte("fare"))
	source, sourceLength := pass([]byte(fareScript))
	must(m.ExportedFunction("load").Call(ctx, name, nameLength, source, sourceLength, 2))
	must(m.ExportedFunction("settle").Call(ctx))
	args, length := pass(binary.LittleEndian.AppendUint64(append(binary.LittleEndian.AppendUint64([]byte("I"), rounds), 'I'), 340))
	call := m.ExportedFunction("call")
	return func() { must(call.Call(ctx, 0, args, length, 'I')) }
}
