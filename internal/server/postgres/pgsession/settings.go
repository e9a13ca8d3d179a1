package pgsession

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/sqlc-dev/oliphant/ast"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgclient"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgsetting"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgsql"
	"github.com/aergo-git/aergo-git/internal/server/sqlsession"
)

// derived has what follows from the settings.
type derived struct {
	path     []string
	onlyPath bool // somebody has chosen the path, so other contracts are not searched
	zone     string
	style    pgsql.Style
	id       string // of all the above
	reported []pgclient.Setting
}

// applySettings lets changed settings take effect.
func (s *session) applySettings() {
	c, set := s.client, &s.settings
	d := derived{path: set.Path(), zone: set.Zone(), style: styleOf(set), reported: s.values(pgsetting.Reported...)}
	if i := slices.Index(d.path, "$user"); i >= 0 {
		d.path[i] = c.Name
	}
	_, d.onlyPath = set.Chosen("search_path")
	d.onlyPath = d.onlyPath || c.User.Schema != ""
	d.id = fmt.Sprintf("%q %t %s %v", d.path, d.onlyPath, d.zone, d.style)
	s.derived = d

	c.ReadOnly, c.Quiet = set.Value("default_"+pgsetting.ReadOnly) == "on", set.Value("client_min_messages") == "error"
	c.Timeouts = pgclient.Timeouts{Statement: set.Duration("statement_timeout"), Lock: set.Duration("lock_timeout"),
		IdleInTransaction: set.Duration("idle_in_transaction_session_timeout"), Idle: set.Duration("idle_session_timeout")}
	_ = c.SQL.SetMessage(set.Value(sqlsession.MessageSetting), false) // Set has checked it
}

func styleOf(set *pgsetting.Settings) (style pgsql.Style) {
	if name := set.Value("IntervalStyle"); name != "postgres" {
		style.Interval = name
	}
	if order := set.DateOrder(); order != "MDY" {
		style.DateOrder = order
	}
	if digits := set.ExtraFloatDigits(); digits <= 0 {
		style.RoundsFloats, style.FloatDigits = true, digits
	}
	return style
}

func (s *session) Start(settings []pgclient.Setting) error {
	if own := s.client.User.Schema; own != "" && own != "public" {
		settings = slices.Insert(settings, 0, pgclient.Setting{Name: "search_path", Value: pgsql.Quote(own)})
	}
	err := s.assignAll("", settings, false)
	s.settings.KeepAsDefaults()
	return err
}

func (s *session) Reported() []pgclient.Setting { return s.derived.reported }

func (s *session) Settings() map[string]string {
	all := s.settings.All()
	all[pgsetting.ReadOnly] = pgsetting.OnOff(s.client.IsReadOnly())
	return all
}

func (s *session) setting(name string) (string, error) {
	if strings.EqualFold(name, pgsetting.ReadOnly) {
		return pgsetting.OnOff(s.client.IsReadOnly()), nil
	}
	return s.settings.Get(name)
}

// values returns some built-in settings.
func (s *session) values(names ...string) []pgclient.Setting {
	return slicesx.Map(names, func(name string) pgclient.Setting {
		value, _ := s.setting(name)
		return pgclient.Setting{Name: name, Value: value}
	})
}

func (s *session) show(name string) (*pgclient.Result, error) {
	if name == "all" {
		return nil, pgclient.NewError("0A000", "SHOW ALL is not supported", "SELECT name, setting FROM pg_settings")
	}
	value, err := s.setting(name)
	return pgclient.Rows("SHOW", pgclient.TextColumns(pgsetting.Spelling(name)), [][]any{{value}}), err
}

// set runs SET and RESET.
func (s *session) set(n *ast.VariableSetStmt) (*pgclient.Result, error) {
	if n.IsLocal && !s.inBlock() {
		s.client.Warn("25P01", errNoBlock("SET LOCAL").Error())
	}
	var err error
	switch n.Kind {
	case ast.VariableSetKind_VAR_RESET_ALL:
		s.settings.ResetAll()
		s.applySettings()
		return pgclient.Tag("RESET"), nil
	case ast.VariableSetKind_VAR_RESET:
		return pgclient.Tag("RESET"), s.assign(n.Name, nil, false)
	case ast.VariableSetKind_VAR_SET_DEFAULT:
		err = s.assign(n.Name, nil, n.IsLocal)
	case ast.VariableSetKind_VAR_SET_VALUE:
		err = s.setValue(n)
	case ast.VariableSetKind_VAR_SET_MULTI:
		prefix, known := map[string]string{"TRANSACTION": "", "SESSION CHARACTERISTICS": "default_"}[n.Name]
		if !known {
			return nil, pgvalue.Unsupported("SET %s", n.Name)
		}
		err = s.assignAll(prefix, modesOf(n.Args), n.IsLocal)
	default:
		err = pgvalue.Unsupported("SET FROM CURRENT")
	}
	return pgclient.Tag("SET"), err
}

func (s *session) setValue(n *ast.VariableSetStmt) error {
	list := slicesx.Map(n.Args, constantText)
	if strings.EqualFold(n.Name, "search_path") {
		list = slicesx.Map(list, pgsql.Quote)
	} else if len(list) > 1 && !strings.EqualFold(n.Name, "datestyle") {
		return pgvalue.Errorf("22023", "SET %s takes only one argument", n.Name)
	}
	return s.assign(n.Name, new(strings.Join(list, ", ")), n.IsLocal)
}

// constantText returns an argument of SET as a text.
func constantText(n *ast.Node) string {
	switch c := n.GetAConst(); {
	case n.GetTypeCast() != nil: // of SET TIME ZONE
		return "INTERVAL " + pgsql.Literal(constantText(n.GetTypeCast().Arg))
	case c.GetIval() != nil:
		return fmt.Sprint(c.GetIval().Ival)
	default:
		return cmp.Or(c.GetFval().GetFval(), c.GetSval().GetSval())
	}
}

func (s *session) assignAll(prefix string, list []pgclient.Setting, local bool) error {
	for _, x := range list {
		if err := s.assign(prefix+x.Name, &x.Value, local); err != nil {
			return err
		}
	}
	return nil
}

// assign is [pgsetting.Settings.Set] with its effects.
func (s *session) assign(name string, value *string, local bool) error {
	isolation := s.settings.Value(pgsetting.Isolation)
	if err := s.settings.Set(name, value, local); err != nil {
		return err
	}
	s.applySettings()
	switch strings.ToLower(name) {
	case pgsetting.Isolation:
		if s.batch.queried && s.settings.Value(name) != isolation {
			return pgvalue.Errorf("25001", "SET TRANSACTION ISOLATION LEVEL must be called before any query")
		}
	case pgsetting.ReadOnly:
		return s.setAccess(s.settings.Value(name) == "on")
	}
	return nil
}

func (s *session) setAccess(readOnly bool) error {
	st := sqlsession.Statement{Kind: sqlsession.SetTransaction, Access: sqlsession.ReadWrite}
	if readOnly {
		st.Access = sqlsession.ReadOnly
	} else if s.batch.queried && s.client.IsReadOnly() {
		return pgvalue.Errorf("25001", "transaction read-write mode must be set before any query")
	}
	_, err := s.client.Control(s.client.Context(), "", st)
	return err
}
