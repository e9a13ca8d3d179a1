//go:build !unix

package main

import (
	"os"
	"time"
)

// processTime returns 0, because this system cannot measure CPU time.
func processTime() time.Duration { return 0 }

// used returns the total size of the files in dir.
func used(dir string) int64 { return size(dir) }

// peakMemory returns 0, because this system does not report it.
func peakMemory(*os.ProcessState) int64 { return 0 }
