package txformat

// Sizes in bytes.
const (
	MaxTransaction = 20 << 20  // the longest value, or a source with its modules
	MaxReceipt     = 256 << 10 // an encoded receipt: body, overhead and names of columns
	BlindSize      = 32        // of the random bytes that are hashed with the arguments
)
