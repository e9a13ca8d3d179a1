// Package devices tests that no write is lost or applied twice while five devices and an office work at the same time.
//
// Each of the six is a process. The devices deliver with aergo push, aergo follow or DB.Sync, through proxies that go offline and lose
// responses, and any process may be killed. A seed decides the schema and what each process does, but not how their steps interleave.
// So a failure may need several runs to return:
//
//	AERGO_SEED=7 go test ./internal/testing/devices -count 20
//	AERGO_RUNS=300 AERGO_SEEDS=fresh go test ./internal/testing/devices    as make devices does
//
// A writer changes only the rows that it has inserted, so their final values do not depend on the order of delivery. The exceptions are a
// counter, in which each writer has its own digits, and a contested cell, to which each write appends a token. Only such a token can be
// given up, or a write that was made while a conflict hid an earlier one. The device records such a choice before it makes it.
//
// Between these writes, all six sell scarce articles by calling a contract. A sale that comes too late is refused, and no other write with it.
package devices
