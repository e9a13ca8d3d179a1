// Command verifier verifies the short proof on its standard input, for the benchmark "proofs". It links only the light
// verifier. It prints the time of this first verification and, on Linux, the peak memory of the whole process.
package main

import (
	"fmt"
	"io"
	"log"
	"os"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/ledger/proof/short"
)

func main() {
	data, err := io.ReadAll(os.Stdin)
	if err != nil {
		log.Fatal(err)
	}
	began := time.Now()
	if _, err := short.Verify(data, short.Options{}); err != nil {
		log.Fatal(err)
	}
	fmt.Println(time.Since(began).Nanoseconds(), peakKiB())
}

// peakKiB returns 0 if the system does not tell. The parent cannot measure it, because its own memory would count.
func peakKiB() (n int) {
	status, _ := os.ReadFile("/proc/self/status")
	_, rest, _ := strings.Cut(string(status), "VmHWM:")
	_, _ = fmt.Sscan(rest, &n)
	return n
}
