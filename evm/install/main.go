// Command install builds the EVM module, and puts it where aergo looks for it. Run it in the folder evm:
//
//	go run ./install
//
// The same source gives the same bytes on every machine, because install chooses the version of Go and all its settings.
package main

import (
	"crypto/sha256"
	"fmt"
	"log"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// toolchain compiles the module. The go command downloads it if it is another version itself.
const toolchain = "go1.26.8"

func main() {
	log.SetFlags(0)
	if err := install(); err != nil {
		log.Fatal("The EVM module was not installed: ", err)
	}
}

func install() error {
	dir := os.Getenv("AERGO_EVM")
	if dir == "" {
		settings, err := os.UserConfigDir()
		if err != nil {
			return fmt.Errorf("%w; set AERGO_EVM to a folder", err)
		}
		dir = filepath.Join(settings, "aergo-git", "evm")
	}
	expected, err := os.ReadFile("SHA256")
	if err != nil {
		return fmt.Errorf("%w; run this in the folder evm", err)
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	built := filepath.Join(dir, fmt.Sprintf("building-%d", os.Getpid()))
	defer os.Remove(built)
	build := exec.Command("go", "build", "-trimpath", "-buildvcs=false", "-buildmode=c-shared", "-ldflags=-s -w -buildid=", "-o", built, ".")
	// An empty variable would let the settings of go env -w count.
	build.Env = append(os.Environ(), "GOTOOLCHAIN="+toolchain, "GOOS=wasip1", "GOARCH=wasm", "CGO_ENABLED=0", "GOFLAGS=-mod=readonly",
		"GOWORK=off", "GOWASM=satconv,signext", "GOEXPERIMENT=,", "GOFIPS140=off")
	build.Stderr = os.Stderr
	if err := build.Run(); err != nil {
		return err
	}
	code, err := os.ReadFile(built)
	if err != nil {
		return err
	}
	hash := fmt.Sprintf("%x", sha256.Sum256(code))
	if hash != strings.TrimSpace(string(expected)) {
		return fmt.Errorf("it has the hash %s, and not the one in the file SHA256. If you have changed the source, write the new hash there", hash)
	}
	path := filepath.Join(dir, hash+".wasm")
	if err := os.Rename(built, path); err != nil {
		return err
	}
	fmt.Println("Installed", path)
	return nil
}
