// Package gcpace sets the pace of the command's garbage collector.
package gcpace

import (
	"os"
	"runtime"
	"runtime/debug"
)

// startPercent makes the first heap goal 16 MB.
const startPercent = 400

// Delay delays the first collection and enables Bulk, unless GOGC is set. Only an init function may call it.
func Delay() {
	if os.Getenv("GOGC") != "" {
		return
	}
	bulk.paced = os.Getenv("GOMEMLIMIT") == ""
	usual := debug.SetGCPercent(startPercent)
	runtime.AddCleanup(new(*byte), func(percent int) { debug.SetGCPercent(percent) }, usual) // the first collection frees it
}
