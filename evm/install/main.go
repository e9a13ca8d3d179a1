// Command install builds the current EVM module and the released ones, and puts them where aergo looks for them. Run it in the folder evm:
//
//	go run ./install
//
// The same source gives the same bytes on every machine, because install chooses the version of Go and all its settings.
package main

import (
	"archive/zip"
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
	if dir, err = filepath.Abs(dir); err != nil {
		return err
	}
	if err := installFrom(".", strings.TrimSpace(string(expected)), dir); err != nil {
		return err
	}
	archives, err := filepath.Glob("released/*.zip")
	for _, archive := range archives {
		if err := installReleased(archive, dir); err != nil {
			return fmt.Errorf("%s: %w", archive, err)
		}
	}
	return err
}

// installReleased builds a module from the archive of its source, which is named after the module's hash.
func installReleased(archive, dir string) error {
	files, err := zip.OpenReader(archive)
	if err != nil {
		return err
	}
	defer files.Close()
	source, err := os.MkdirTemp("", "aergo-evm")
	if err != nil {
		return err
	}
	defer os.RemoveAll(source)
	if err := os.CopyFS(source, files); err != nil {
		return err
	}
	return installFrom(source, strings.TrimSuffix(filepath.Base(archive), ".zip"), dir)
}

// installFrom builds the module in the folder source, and moves it to dir if it has the expected hash.
func installFrom(source, expected, dir string) error {
	built := filepath.Join(dir, fmt.Sprintf("building-%d", os.Getpid()))
	defer os.Remove(built)
	build := exec.Command("go", "build", "-trimpath", "-buildvcs=false", "-buildmode=c-shared", "-ldflags=-s -w -buildid=", "-o", built, ".")
	// An empty variable would let the settings of go env -w count.
	build.Env = append(os.Environ(), "GOTOOLCHAIN="+toolchain, "GOOS=wasip1", "GOARCH=wasm", "CGO_ENABLED=0", "GOFLAGS=-mod=readonly",
		"GOWORK=off", "GOWASM=satconv,signext", "GOEXPERIMENT=,", "GOFIPS140=off")
	build.Dir, build.Stderr = source, os.Stderr
	if err := build.Run(); err != nil {
		return err
	}
	code, err := os.ReadFile(built)
	if err != nil {
		return err
	}
	hash := fmt.Sprintf("%x", sha256.Sum256(code))
	if hash != expected {
		return fmt.Errorf("it has the hash %s, and not %.7s. If you have changed the source, write the new hash to the file SHA256", hash, expected)
	}
	path := filepath.Join(dir, hash+".wasm")
	if err := os.Rename(built, path); err != nil {
		return err
	}
	fmt.Println("Installed", path)
	return nil
}
