// Package pgsetting has the run-time parameters of a PostgreSQL session (https://www.postgresql.org/docs/15/runtime-config.html), and how
// transactions change them. A value that the server would have to ignore is refused with SQLSTATE 0A000, unless it cannot change a result.
package pgsetting

import (
	"maps"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
)

// Limits of the settings that an application defines.
const (
	maxCustom = 200
	maxLength = 64 << 10 // of a name with its value
)

// values has the settings that differ from their defaults, by their names in lower case. It is never modified.
type values map[string]string

// with returns other values. nil stands for the default.
func (v values) with(key string, value *string) values {
	next := values{}
	if maps.Copy(next, v); value == nil {
		delete(next, key)
	} else {
		next[key] = *value
	}
	return next
}

// Settings are those of one session. A copy is a savepoint.
type Settings struct {
	defaults map[string]string // of this session; all copies share it
	now      values
	kept     values // after COMMIT
	before   values // after ROLLBACK
	changed  bool   // in this transaction
}

// New returns the settings of a user's new session.
func New(user string) Settings {
	return Settings{defaults: map[string]string{"session_authorization": user}}
}

// KeepAsDefaults makes the present values those to which Reset returns.
func (s *Settings) KeepAsDefaults() {
	maps.Copy(s.defaults, s.now)
	*s = Settings{defaults: s.defaults}
}

// Chosen returns the value that the client has given a setting, whose name is in lower case.
func (s *Settings) Chosen(key string) (value string, ok bool) {
	if value, ok = s.now[key]; !ok {
		value, ok = s.defaults[key]
	}
	return value, ok
}

// Get returns the value of a setting.
func (s *Settings) Get(name string) (string, error) {
	key := strings.ToLower(name)
	if value, ok := s.Chosen(key); ok {
		return value, nil
	} else if ofTransaction(key) {
		return s.Get("default_" + key)
	} else if d, ok := definitions()[key]; ok {
		return d.value, nil
	}
	return "", missing(name)
}

// Value is Get for a setting that exists.
func (s *Settings) Value(name string) string {
	value, _ := s.Get(name)
	return value
}

// Duration returns the value of a timeout.
func (s *Settings) Duration(name string) time.Duration {
	n, _ := milliseconds.parse(s.Value(name)) // Set has checked it
	return time.Duration(n) * time.Millisecond
}

// All returns the built-in settings.
func (s *Settings) All() map[string]string {
	all := map[string]string{}
	for key, d := range definitions() {
		all[d.name] = s.Value(key)
	}
	return all
}

func ofTransaction(key string) bool { return key == Isolation || key == Deferrable }

// Set changes a setting for the session, or else (local) for the transaction. nil stands for the default.
func (s *Settings) Set(name string, value *string, local bool) error {
	key := strings.Clone(strings.ToLower(name)) // a part of a message would keep all of it in memory
	d, err := s.define(key)
	if err != nil {
		return err
	} else if d.parse == nil {
		return pgvalue.Errorf("55P02", "parameter %q cannot be changed", name)
	} else if value != nil {
		if value, err = s.check(d, *value); err != nil {
			return err
		}
	}
	if s.now, s.changed = s.now.with(key, value), true; !local && !ofTransaction(key) {
		s.kept = s.kept.with(key, value)
	}
	return nil
}

var customName = lazyregexp.New(`^[\pL_][\pL\w$]*(\.[\pL_][\pL\w$]*)+$`)

// define returns the definition of a setting. A name with a dot belongs to the application, and exists from now on.
func (s *Settings) define(key string) (definition, error) {
	d, builtIn := definitions()[key]
	switch _, known := s.defaults[key]; {
	case builtIn:
		return d, nil
	case known:
	case !strings.Contains(key, "."):
		return d, missing(key)
	case len(key) > maxLength || !customName().MatchString(key):
		return d, pgvalue.Errorf("42602", "invalid configuration parameter name %.80q", key)
	case len(s.defaults) > maxCustom:
		return d, pgvalue.Errorf("53200", "a session can define at most %d settings", maxCustom)
	default:
		s.defaults[key] = ""
	}
	return definition{key, "", anyText}, nil
}

// check returns a value as SHOW gives it.
func (s *Settings) check(d definition, text string) (*string, error) {
	if len(d.name)+len(text) > maxLength {
		return nil, pgvalue.Errorf("54000", "a setting can have at most %d bytes", maxLength)
	}
	if d.name == dateStyleName {
		d.parse = s.dateStyle
	}
	value, err := d.parse(strings.Clone(text))
	if (d.name == "role" && value != "none" || d.name == "session_authorization") && value != s.defaults["session_authorization"] {
		err = errRefused // a session has the rights of its token
	}
	switch err {
	case errInvalid:
		err = pgvalue.Errorf("22023", "invalid value for parameter %q: %.80q", d.name, text)
	case errRefused:
		err = pgvalue.Unsupported("the value %.80q for %s", text, d.name)
	}
	return &value, err
}

// ResetAll gives all settings their defaults.
func (s *Settings) ResetAll() {
	s.now, s.kept, s.changed = maps.Clone(s.now), nil, true
	maps.DeleteFunc(s.now, func(key, _ string) bool { return !ofTransaction(key) })
}

// End ends a transaction, and reports whether that may have changed a value.
func (s *Settings) End(committed bool) (changed bool) {
	if committed {
		s.before = s.kept
	}
	changed, s.now, s.kept, s.changed = s.changed, s.before, s.before, false
	return changed
}
