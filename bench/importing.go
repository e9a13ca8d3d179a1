package main

import (
	"bufio"
	"cmp"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"time"
)

// importing loads a CSV file with an id, two texts, an amount and a date. The command and sqlite3 take turns.
func importing(b *bench) {
	rows, bin, path := cmp.Or(b.count, 1_000_000), build(b), filepath.Join(b.dir, "orders.csv")
	file, random := must(os.Create(path)), rand.New(rand.NewPCG(1, 2))
	out := bufio.NewWriter(file)
	fmt.Fprintln(out, "id,customer,amount,day,note")
	for id := 1; id <= rows; id++ {
		fmt.Fprintf(out, "%d,Customer %d,%d.%02d,2026-%02d-%02d,order note %[1]d\n", id, random.IntN(10_000), random.IntN(1000), random.IntN(100), 1+random.IntN(12), 1+random.IntN(28))
	}
	check(cmp.Or(out.Flush(), file.Close()))
	var ours, theirs []time.Duration
	var memory int64
	for range 5 {
		s := newShell(b, bin)
		s.run("init", ".")
		cmd := exec.Command(bin, "import", path, "--yes", "--quiet")
		cmd.Dir, cmd.Env, cmd.Stderr = s.dir, s.env, os.Stderr
		timed(&ours, func() { check(cmd.Run()) })
		memory = max(memory, peakMemory(cmd.ProcessState))
		timed(&theirs, func() { shell{bin: "sqlite3", dir: s.dir}.run("orders.db", ".import --csv ../orders.csv orders") })
	}
	figure(fmt.Sprintf("import of %d CSV rows", rows), median(ours).Round(time.Millisecond),
		fmt.Sprintf("%.1f times sqlite3 .import, %v", median(ours).Seconds()/median(theirs).Seconds(), median(theirs).Round(time.Millisecond)))
	figure("its peak memory", fmt.Sprintf("%d MB", memory/1e6), "")
}
