package claims

const (
	// maxSize bounds one encoded claim, in bytes. Every replica keeps headers for ever, and reads them for each merge.
	maxSize = 128 << 10
	// MaxWrites is the number of writes that a signer traces for one transaction. Their claim takes at most 80 KB.
	MaxWrites = 10_000
)
