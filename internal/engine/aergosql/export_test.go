package aergosql

// EqualTokens is the check that Format runs on its result.
var EqualTokens = equalTokens
