package jsonview

import (
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

var examples = map[sqlvalue.Kind]any{
	sqlvalue.Integer: 1, sqlvalue.Text: "text", sqlvalue.Blob: "0x00", sqlvalue.Boolean: true, sqlvalue.Real: 0.5, sqlvalue.Decimal: "0.50",
	sqlvalue.Date: "2026-03-01", sqlvalue.Time: "12:00:00", sqlvalue.Timestamp: "2026-03-01 12:00:00", sqlvalue.TimestampTZ: "2026-03-01 12:00:00+00",
	sqlvalue.Interval: "30 days", sqlvalue.UUID: "a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11", sqlvalue.JSON: "{}", sqlvalue.JSONB: "{}",
}

// Example returns the JSON value of an argument of a type, to show its form. It returns nil for a FILE, which must be stored first.
func Example(typ string) any {
	if typ == sqlcontract.FileType {
		return nil
	}
	return examples[sqlvalue.Of(typ).Kind]
}
