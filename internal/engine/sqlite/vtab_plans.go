package sqlite

import (
	"unsafe"

	sqlite3 "modernc.org/sqlite/lib"
)

// VirtualPlans returns the IdxStr of each search of a virtual table that the statement may run.
func (s *Stmt) VirtualPlans() []string {
	if s.h == 0 {
		return nil
	}

	var plans []string
	vm := deref[sqlite3.TVdbe](s.h)
	program := unsafe.Slice(deref[sqlite3.TVdbeOp](vm.FaOp), vm.FnOp)
	for i := range program {
		if op := &program[i]; op.Fopcode == sqlite3.OP_VFilter {
			plans = append(plans, cString(*(*uintptr)(unsafe.Pointer(&op.Fp4))))
		}
	}
	return plans
}
