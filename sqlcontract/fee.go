package sqlcontract

// The tables in which a coin keeps fees and proven lies.
const (
	feeTable = "aergo_fee"
	lieTable = "aergo_lie"
)

func isFeeTable(name string) bool { return name == feeTable || name == lieTable }
