package main

import (
	"bytes"
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"
)

// tableFiles tracks a CSV file, and commits single lines. It does so with a key and without one, and at ten times the size.
func tableFiles(b *bench) {
	bin := build(b)
	for _, key := range []string{"id", "none"} {
		lines := cmp.Or(b.count, 100_000)
		trackOrders(orders{shell: newShell(b, bin)}, key, lines)
		trackOrders(orders{shell: newShell(b, bin)}, key, 10*lines)
	}
}

func trackOrders(s orders, key string, lines int) {
	const commits = 7
	path, store := filepath.Join(s.dir, "orders.csv"), filepath.Join(s.dir, ".aergo", "db")
	writeOrders(path, lines)
	s.run("init", ".")
	first := s.command("track", path, "--primary-key", key)

	var times []time.Duration
	var stored []int64
	var memory int64
	for i := range commits {
		next := fmt.Appendf(nil, "\n%d,customer ", (i+1)*lines/(commits+1))
		inserted := fmt.Appendf(nil, "\n%d,new customer,2027-01-01,1.00%s", lines+1+i, next)
		check(os.WriteFile(path, bytes.Replace(must(os.ReadFile(path)), next, inserted, 1), 0o600))

		before := size(store)
		commit := s.command("commit")
		times = append(times, commit.cpu)
		stored = append(stored, size(store)-before)
		memory = max(memory, commit.memory)
	}
	slices.Sort(stored)

	figure(fmt.Sprintf("track of %d lines, key %s", lines, key), first.cpu.Round(time.Millisecond), fmt.Sprintf("CPU time; %d MB", first.memory/1e6))
	figure("  commit of one inserted line", median(times).Round(time.Millisecond),
		fmt.Sprintf("%.2f times that; %d MB; stores %d bytes", median(times).Seconds()/first.cpu.Seconds(), memory/1e6, stored[commits/2]))
}
