package aergosql

import "github.com/aergo-git/aergo-git/internal/base/unicode15"

// checkFence refuses constructs that the authorizer does not see but the words show.
func (s *Source) checkFence() error {
	for i, t := range s.Tokens {
		if t.Kind == Quoted && s.Op(i+1, ".") {
			if err := s.checkPrefix(i, unicode15.ToUpper(s.Text[t.Start+1:t.End-1])); err != nil {
				return err
			}
		}
		if t.Kind != Word {
			continue
		}
		switch word := s.Upper(i); word {
		case "CAST":
			if s.Dialect > 1 {
				continue // the binder checks it
			}
			if err := s.checkCast(i); err != nil {
				return err
			}
		case "COLLATE":
			if s.Upper(i+1) != "BINARY" {
				return s.Fail(CodeFence, t.Start, "compare lower(x) with lower(y)", "the only collation is BINARY, which compares byte by byte")
			}
		case "AUTOINCREMENT", "AUTO_INCREMENT":
			if s.Dialect == 1 {
				return s.Fail(CodeFence, t.Start, "pass the key as an argument, or use DIALECT 2, which generates keys", "%s is not possible in dialect 1, because two branches would use the same numbers", s.Upper(i))
			}
		case "OF":
			if s.Upper(i-1) == "AS" && i+1 < len(s.Tokens) && s.Tokens[i+1].Kind == String {
				return s.Fail(CodeFence, s.Tokens[i-1].Start, "keep what the contract needs later in a table of its own", "AS OF is for queries; a contract reads only the present state")
			}
		case "ROLLBACK":
			return s.Fail(CodeFence, t.Start, "write ABORT, which undoes the whole action", "ROLLBACK would end the block's transaction")
		case "MAIN", "TEMP":
			if err := s.checkPrefix(i, word); err != nil {
				return err
			}
		}
	}
	return nil
}

// checkPrefix refuses main.t and temp.t, quoted or not. A query attaches the contract
// under another schema name, where a view with the prefix main would not find its table.
func (s *Source) checkPrefix(i int, word string) error {
	if (word == "MAIN" || word == "TEMP") && s.Op(i+1, ".") {
		next := "leave " + s.Val(i) + ". out"
		if word == "TEMP" {
			next += "; for a table of this name write FROM temp AS t, and t." + s.Val(i+2)
		}
		return s.Fail(CodeFence, s.Tokens[i].Start, next, "write tables of the contract without a prefix")
	}
	return nil
}

// checkCast refuses CAST(… AS type) with any type but INTEGER, TEXT and BLOB: SQLite
// would give NUMERIC or REAL, also for CAST(x AS DECIMAL).
func (s *Source) checkCast(i int) error {
	if !s.Op(i+1, "(") {
		return nil
	}
	as, depth := 0, 0
	for j := i + 1; j < len(s.Tokens); j++ {
		switch {
		case s.Op(j, "("):
			if depth++; depth > MaxParens {
				return nil // SQLite refuses this depth; checking each level would take quadratic time
			}
		case s.Op(j, ")"):
			if depth--; depth > 0 {
				continue
			}
			if as == 0 {
				return nil // leave the error to SQLite, whose message is better
			}
			switch s.Upper(as + 1) {
			case "INTEGER", "TEXT", "BLOB":
				if j == as+2 {
					return nil
				}
			}
			return s.Fail(CodeFence, s.Tokens[as].Start, "cast to INTEGER, TEXT or BLOB", "the result of this CAST can be a REAL")
		case depth == 1 && s.Upper(j) == "AS":
			as = j
		}
	}
	return nil
}
