package main

import (
	"cmp"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"time"
)

// papers stores a million files of 4 KB.
func papers(b *bench) {
	n, from, random := cmp.Or(b.count, 1_000_000), b.fresh(), rand.NewChaCha8([32]byte{})
	data := make([]byte, 4<<10)
	for i := range n {
		folder := filepath.Join(from, fmt.Sprint(i/1000))
		if i%1000 == 0 {
			check(os.Mkdir(folder, 0o700))
		}
		must(random.Read(data))
		check(os.WriteFile(filepath.Join(folder, fmt.Sprint(i)), data, 0o600))
	}
	k := newKeepers(b, from)
	k.keep(fmt.Sprintf("%d files of 4 KB", n), true)
	figure("one of them, as a command", repeat(5, func() { k.aergo.run("cat", "/in/0/0") }).Round(time.Millisecond), "")
}

// film stores a file of 10 GB and a second version of it, and proves a megabyte of it. The count is in MB.
func film(b *bench) {
	size, from := int64(cmp.Or(b.count, 10<<10))<<20, b.fresh()
	f := must(os.Create(filepath.Join(from, "film")))
	defer f.Close()
	must(io.CopyBuffer(struct{ io.Writer }{f}, io.LimitReader(rand.NewChaCha8([32]byte{}), size), make([]byte, 1<<20)))
	k := newKeepers(b, from)
	k.keep(fmt.Sprintf("a file of %d MB", size>>20), true)
	for _, at := range []int64{size / 5, size / 2, size} {
		must(f.WriteAt([]byte("changed"), at))
	}
	k.keep("changed in three places", false)
	took := repeat(3, func() {
		_ = os.Remove(filepath.Join(k.aergo.dir, "proof")) // the first time there is none
		k.aergo.run("proof", "file", "/in/film", "--part", fmt.Sprint(size/3), "-o", "proof")
	})
	figure("a proof of one chunk of it", took.Round(time.Millisecond), fmt.Sprintf("%d KB; checked in %v", must(os.Stat(filepath.Join(k.aergo.dir, "proof"))).Size()>>10,
		repeat(3, func() { k.aergo.run("proof", "verify", "proof") }).Round(time.Millisecond)))
}

// keepers are the programs that keep a folder, each in a folder of its own.
type keepers struct {
	from              string
	aergo, restic, cp shell
}

func newKeepers(b *bench, from string) keepers {
	k := keepers{from, newShell(b, build(b)), newShell(b, "restic"), newShell(b, "sh")}
	k.aergo.run("init", ".")
	k.restic.env = append(k.restic.env, "RESTIC_PASSWORD=bench", "RESTIC_REPOSITORY=kept")
	if _, err := exec.LookPath("restic"); err != nil {
		fmt.Println("restic is left out: it is not in the PATH.")
		k.restic.bin = ""
	} else {
		k.restic.run("init")
	}
	return k
}

// keep has each program store the folder as it is now, and says how long it took until all was on the disk.
func (k keepers) keep(what string, plain bool) {
	one := func(name string, s shell, args ...string) {
		k.cp.run("-c", "sync") // what the one before has left
		before := used(s.dir)
		took := repeat(1, func() { s.run(args...) })
		figure(what+": "+name, took.Round(100*time.Millisecond), fmt.Sprintf("%d MB of disk", (used(s.dir)-before)>>20))
	}
	one("aergo put", k.aergo, "put", "-r", k.from, "/in")
	if k.restic.bin != "" {
		one("restic", k.restic, "backup", "--quiet", k.from)
	}
	if plain {
		one("cp, sync", k.cp, "-c", `cp -R "$0" kept && sync`, k.from)
	}
}
