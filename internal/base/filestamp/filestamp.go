// Package filestamp tells whether a file is untouched, without reading it.
//
// A stamp has the time of the file's last change, which the kernel sets at each write and which no program can set back. It also names the
// boot of the machine, because a power cut can lose written bytes and keep that time. Only local file systems that are known to keep
// the time have stamps.
package filestamp

// A Stamp describes a file at one moment. The zero Stamp stands for a file about which nothing is certain.
type Stamp struct {
	// Text differs after each change of a settled file.
	Text string
	// IsSettled is false if the last change is so recent that another one could get the same time.
	IsSettled bool
}

// Of returns the stamp of a file. It is zero if the file is missing, or if the system gives no guarantee.
func Of(path string) Stamp { return stampOf(path) }
