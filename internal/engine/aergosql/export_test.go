package aergosql

// EqualTokens is the check that Format runs on its result.
var EqualTokens = equalTokens

// LexAsSQLite is Lex without the operator ::.
func LexAsSQLite(src string) []Token { return lex(src, false) }
