package check

const (
	// MaxFileSize has room for the longest row or transaction, beside a large directory or many headers.
	MaxFileSize = 40 << 20
	// MaxSteps is about as many headers as fit into a file. Only blocks of engine 1 need more than a few.
	MaxSteps = 65_000
	// MaxStamps bounds the work on certificates.
	MaxStamps = 4
)
