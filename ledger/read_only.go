package ledger

import "github.com/aergo-git/aergo-git/internal/base/fault"

// CheckWritable fails with AG0449 if the ledger has engine 1. The gas of that engine counts the steps of one version of SQLite, so
// a program that made its blocks could never update SQLite. The directory and the names of branches can still change.
func (r *Ledger) CheckWritable() error {
	engine, err := r.CurrentEngine()
	if err != nil {
		return err
	}
	return CheckEngineWrites(engine)
}

// CheckEngineWrites is [Ledger.CheckWritable] for the engine of a directory or of a block.
func CheckEngineWrites(engine uint64) error {
	if engine > 1 {
		return nil
	}
	return fault.New(fault.NeedsEngine2, "An admin can upgrade the ledger: aergo migrate", "this ledger has engine 1, so it is read-only until it is upgraded")
}
