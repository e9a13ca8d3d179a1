package main

import (
	"bytes"
	"cmp"
	"context"
	"crypto"
	"crypto/rand"
	"fmt"
	"net/http/httptest"
	"os"
	"time"

	"github.com/aergo-git/aergo-git/internal/tool/sim"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore/bucket"
	"github.com/aergo-git/aergo-git/repo"
)

// encrypting compares writes to an encrypted and a plain bucket, in turns. The S3 server is in memory, so no latency hides the cost.
func encrypting(b *bench) {
	server := httptest.NewServer(&countingS3{folders: map[string]map[string][]byte{}, used: sim.Cost{}})
	defer server.Close()
	for name, value := range map[string]string{"AWS_ENDPOINT_URL_S3": server.URL, "AWS_EC2_METADATA_DISABLED": "true", "AWS_ACCESS_KEY_ID": "bench", "AWS_SECRET_ACCESS_KEY": "bench"} {
		check(os.Setenv(name, value))
	}
	type side struct {
		*repo.Repository
		key crypto.Signer
	}
	ctx := context.Background()
	var sides [2]side // plain, and encrypted
	for i := range sides {
		r, key := b.ledger()
		must(r.Deploy(ctx, key, "", "shop", storedContract))
		check(r.Close())
		o := repo.Options{Bucket: bucket.Open}
		if i == 1 {
			o.Recipients = []string{keys.PublicLine(key, "")}
		}
		sides[i] = side{must(repo.Attach(r.Dir(), repo.BucketConfig{Address: fmt.Sprint("s3://bench/", i)}, key, o)), key}
		defer sides[i].Close()
	}

	// prepare returns the write of one round.
	compare := func(what string, rounds int, prepare func() func(side)) {
		var times [2][]time.Duration
		for round := range rounds {
			write := prepare()
			for _, i := range []int{round % 2, 1 - round%2} {
				timed(&times[i], func() { write(sides[i]) })
			}
		}
		plain, encrypted := median(times[0]), median(times[1])
		figure(what+", encrypted", encrypted, fmt.Sprintf("plain: %v, ratio %.2f", plain, float64(encrypted)/float64(plain)))
	}
	rounds, next := cmp.Or(b.count, 40), 1
	insert := func(rows int) func() func(side) {
		return func() func(side) {
			call := repo.Call{Contract: "shop", Action: "add", Args: map[string]any{"first": next, "n": rows}}
			next += rows
			return func(s side) { must(s.Call(ctx, s.key, call)) }
		}
	}
	compare("a call with 1 row", 20*rounds, insert(1))
	compare("a call with 1,000 rows", rounds, insert(1000))
	compare("a file of 4 MB", rounds, func() func(side) {
		file := make([]byte, 4<<20)
		rand.Read(file)
		return func(s side) {
			w := s.Files().NewWriter()
			must(w.Write(bytes.NewReader(file)))
			check(w.Flush())
		}
	})
}
