package compiler

import (
	"crypto/sha256"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// PinModules reads the modules that a source names. It returns the source with SHA256 '…' after each path, and each module once.
// If the source has a SHA256 already, the file must match it, or may be missing. Errors of syntax are left to Compile.
func PinModules(name, source string, read func(path string) ([]byte, error)) (pinned string, modules [][]byte, err error) {
	s, err := aergosql.NewSource(name, source)
	if err != nil {
		return source, nil, nil
	}
	p, done := &parser{Source: s}, 0
	for p.i < len(s.Tokens) {
		var f ir.Function
		if !p.take("LANGUAGE", "WASM", "AS") {
			p.i++
			continue
		}
		if p.module(&f) != nil {
			continue
		}
		code, err := read(f.Path)
		sum := objectstore.Hash(sha256.Sum256(code))
		switch {
		case err != nil && !f.Module.IsZero():
			continue
		case err != nil:
			return "", nil, s.Fail(fault.InvalidFunction, ir.LinkageOf(&f).Offset, "build the module first; the path begins in the folder of the contract", "%v", err)
		case f.Module.IsZero():
			end := s.Tokens[p.i-1].End
			pinned, done = pinned+source[done:end]+" SHA256 '"+sum.String()+"'", end
		case f.Module != sum:
			return "", nil, s.Fail(fault.InvalidFunction, ir.LinkageOf(&f).Offset, "to return to the module of an earlier version, move "+f.Path+" away: the ledger has that module. To deploy this file, remove SHA256 and its digits from the source", "%s has another SHA-256 than the source says", f.Path)
		}
		if !slices.ContainsFunc(modules, func(other []byte) bool { return string(other) == string(code) }) {
			modules = append(modules, code)
		}
	}
	return pinned + source[done:], modules, nil
}
