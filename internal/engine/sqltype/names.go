package sqltype

// IsSQLite reports whether SQLite has a function of this name whose types the binder knows.
func IsSQLite(name string) bool { return isSQLite(name) }

// IsAggregate reports whether a function is an aggregate, whatever its arguments are.
func IsAggregate(name string) bool { return isAggregate(&expr{kind: callExpr, text: name}) }
