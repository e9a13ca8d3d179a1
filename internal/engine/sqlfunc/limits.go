package sqlfunc

// Limits on the arguments of functions. They belong to engine 1.
const (
	MaxValue   = 64 << 10 // bytes of a string, blob or row; as SQLITE_LIMIT_LENGTH it also limits the work of one call
	MaxPattern = 256      // bytes of a LIKE or GLOB pattern, so that a small array has one bit for each
)
