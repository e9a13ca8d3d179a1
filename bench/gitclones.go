package main

import (
	"context"
	"crypto"
	"errors"
	"fmt"
	"net/http"
	"net/http/cgi"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/internal/api"
	"github.com/aergo-git/aergo-git/internal/gitgate"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger/change"
	"github.com/aergo-git/aergo-git/repo"
)

// gitClones measures clones and fetches by stock git, from this program and from git http-backend, which serves the same
// repository after git gc.
func gitClones(b *bench) {
	ctx, blocks := context.Background(), 10_000
	if b.count > 0 {
		blocks = b.count
	}
	backend := must(exec.Command("git", "--exec-path").Output())
	r, key := b.ledger()
	defer func() { _ = r.Close() }()
	must(r.Deploy(ctx, key, "", "shop", stockContract))
	call := func(action string, args map[string]any) {
		must(r.Call(ctx, key, repo.Call{Contract: "shop", Action: action, Args: args}))
	}
	call("add", map[string]any{"n": 5000})
	sell := func(n int) {
		for i := range n {
			call("sell", map[string]any{"sku": i * 7919 % 5000, "n": 1})
		}
	}
	sell(1000)
	must(r.CreateBranch("first", "main", key, false))
	check(r.Change(ctx, key, must(change.Registration(r.Ledger(), "first")))) // a mirror has only registered branches
	sell(blocks - 1000)
	g, done, err := gitgate.Use(r)
	check(err)
	defer func() { _ = done() }()
	head := must(r.Ledger().Resolve("main"))
	began, work := time.Now(), processTime()
	must(g.Commit(ctx, head))
	figure("commits made of blocks, a second", fmt.Sprintf("%.0f", float64(blocks)/time.Since(began).Seconds()), fmt.Sprintf("%v of CPU for each", (processTime()-work)/time.Duration(blocks)))

	public := must(keys.PublicKey(key))
	gate := gitgate.NewServer(api.Options{
		Find: func(string, []byte) (api.Ledger, string, error) {
			return api.Ledger{Repository: r, Producer: key}, "/", nil
		},
		Client: func(*http.Request) (api.Client, error) { return api.Client{Key: public}, nil },
		Failed: func(path string, err error) { fmt.Println(path, err) },
	})
	ours := httptest.NewServer(gate)
	defer ours.Close()
	defer func() { _ = gate.Close() }()
	root := filepath.Join(b.dir, "host")
	theirs := httptest.NewServer(&cgi.Handler{Path: filepath.Join(strings.TrimSpace(string(backend)), "git-http-backend"), Env: []string{"GIT_PROJECT_ROOT=" + root, "GIT_HTTP_EXPORT_ALL=1"}})
	defer theirs.Close()
	host := filepath.Join(root, "shop.git")
	mirror(ctx, b, r, key, g, host)
	git(host, "gc", "-q")
	type side struct {
		name, url string
		whole     time.Duration
		clone     string
	}
	sides := []*side{{name: "here", url: ours.URL + "/shop.git"}, {name: "git http-backend", url: theirs.URL + "/shop.git"}}
	var first [2]time.Duration
	for i, s := range sides {
		first[i] = repeat(5, func() {
			git(b.fresh(), "clone", "-q", "--bare", "--single-branch", "--no-tags", "--branch", "first", s.url, "clone")
		})
		dir := b.fresh()
		began := time.Now()
		git(dir, "clone", "-q", "--bare", s.url, "clone")
		s.whole, s.clone = time.Since(began), filepath.Join(dir, "clone")
	}
	figure("git clone of 1,000 blocks", first[0].Round(time.Millisecond), fmt.Sprintf("%.2f times git http-backend, %v", float64(first[0])/float64(first[1]), first[1].Round(time.Millisecond)))
	figure(fmt.Sprintf("git clone of %d blocks", blocks), sides[0].whole.Round(time.Millisecond), fmt.Sprintf("%.2f times git http-backend, %v", float64(sides[0].whole)/float64(sides[1].whole), sides[1].whole.Round(time.Millisecond)))
	figure("bytes of its pack for a block", size(filepath.Join(sides[0].clone, "objects"))/int64(blocks), fmt.Sprintf("after git gc %d", size(filepath.Join(host, "objects"))/int64(blocks)))
	figure("peak memory of the ledger, its commits and its server", peak(), "")
	sell(100)
	var fetched [2]time.Duration
	for i, s := range sides {
		if i == 1 {
			mirror(ctx, b, r, key, g, host)
		}
		began := time.Now()
		git(s.clone, "fetch", "-q", "origin", "main:main")
		fetched[i] = time.Since(began)
	}
	figure("git fetch of 100 blocks after them", fetched[0].Round(time.Millisecond), fmt.Sprintf("%.2f times git http-backend, %v; their commits are made, too", float64(fetched[0])/float64(fetched[1]), fetched[1].Round(time.Millisecond)))
}

// mirror pushes a ledger to a bare repository.
func mirror(ctx context.Context, b *bench, r *repo.Repository, key crypto.Signer, g *gitgate.Gate, host string) {
	if _, err := os.Stat(host); errors.Is(err, os.ErrNotExist) {
		git(b.dir, "init", "-q", "--bare", host)
	}
	must(g.Push(ctx, r, key, host, false))
}

func git(dir string, args ...string) {
	cmd := exec.Command("git", args...)
	cmd.Dir = dir
	cmd.Env = append(os.Environ(), "GIT_CONFIG_GLOBAL=/dev/null", "GIT_CONFIG_NOSYSTEM=1")
	if out, err := cmd.CombinedOutput(); err != nil {
		check(fmt.Errorf("git %s: %w\n%s", strings.Join(args, " "), err, out))
	}
}
