// Package gcpace sets the pace of the command's garbage collector.
package gcpace

import (
	"os"
	"runtime"
	"runtime/debug"
	"sync"
)

// startPercent makes the first heap goal 16 MB.
const startPercent = 400

// endDelay is assigned only while the program is initialized.
var endDelay = func() {}

// Delay delays the first collection and enables Bulk, unless GOGC is set. Only an init function may call it.
func Delay() {
	if os.Getenv("GOGC") != "" {
		return
	}
	bulk.paced = os.Getenv("GOMEMLIMIT") == ""
	usual := debug.SetGCPercent(startPercent)
	endDelay = sync.OnceFunc(func() { debug.SetGCPercent(usual) })
	runtime.AddCleanup(new(*byte), func(end func()) { end() }, endDelay) // the first collection frees it
}

// Set is [debug.SetGCPercent] until restore is called.
func Set(percent int) (restore func()) {
	endDelay()
	usual := debug.SetGCPercent(percent)
	return func() { debug.SetGCPercent(usual) }
}
