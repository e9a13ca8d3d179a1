package cli

import (
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
)

// BenchmarkGitRemote counts the bytes of HTTP with which one row goes to a Git host and from there to a clone.
func BenchmarkGitRemote(b *testing.B) {
	for _, size := range []struct{ rows, pushes int }{{10_000, 1}, {100_000, 1}, {10_000, 1000}} {
		b.Run(fmt.Sprintf("rows=%d/pushes=%d", size.rows, size.pushes), func(b *testing.B) { moveOneRow(b, size.rows, size.pushes) })
	}
}

func moveOneRow(b *testing.B, rows, pushes int) {
	var bytes atomic.Int64
	direct, login := newGitHost(b).serveHTTP()
	server := strings.TrimSuffix(strings.TrimPrefix(direct, "http://"), "/shop.git")
	address := "http://" + countingProxy(b, server, &bytes) + "/shop.git"
	n := newPeerNetwork(b)
	writer, reader := n.add(), n.add()
	writer.env = login
	reader.env = map[string]string{"GIT_CONFIG_GLOBAL": login["GIT_CONFIG_GLOBAL"], "AERGO_KEYS": writer.path("keys")}

	writer.must("init", "shop")
	var table strings.Builder
	table.WriteString("id,note\n")
	for id := range rows {
		fmt.Fprintf(&table, "%d,the note of row %[1]d\n", id)
	}
	writer.must("import", newGitHost(b).writeFile("item.csv", table.String()), "--as", "shop", "--yes")
	edits := 0
	edit := func() {
		edits++
		writer.must("sql", fmt.Sprintf("UPDATE item SET note = 'edit %d' WHERE id = %[1]d", edits))
	}
	for range pushes {
		edit()
		writer.must("push", address)
	}
	reader.must("clone", address, "shop")

	var pushed, pulled int64
	for b.Loop() {
		edit()
		bytes.Store(0)
		writer.must("push")
		pushed += bytes.Swap(0)
		reader.must("pull")
		pulled += bytes.Load()
	}
	b.ReportMetric(float64(pushed)/float64(b.N), "B/push")
	b.ReportMetric(float64(pulled)/float64(b.N), "B/pull")
}
