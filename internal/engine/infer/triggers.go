package infer

import (
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
)

// A Trigger is a trigger of a SQLite file.
type Trigger struct {
	*sqltype.Trigger
	Name  string
	Table string // in small letters
}

// TriggersOf returns the triggers of a schema.
func TriggersOf(s *plaindb.Schema) (list []Trigger) {
	for _, o := range s.Objects {
		if o.Type == "trigger" {
			list = append(list, Trigger{Trigger: sqltype.TriggerOf(o.SQL), Name: o.Name, Table: aergosql.Fold(o.Table)})
		}
	}
	return list
}
