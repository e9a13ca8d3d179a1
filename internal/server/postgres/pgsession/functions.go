package pgsession

import (
	"context"
	"math"
	"time"

	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/server/postgres/advisory"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgsetting"
)

// void is the value of a function without a result.
const void = ""

// ownFunctions returns the functions on settings, sessions and locks, by their names.
func (s *session) ownFunctions() map[string][]*pgvalue.Func {
	all := map[string][]*pgvalue.Func{}
	define := func(name string, result *pgvalue.Type, call func(args []any) (any, error), params ...*pgvalue.Type) *pgvalue.Func {
		f := &pgvalue.Func{Name: name, Params: params, Result: result, Call: func(_ []pgvalue.Sized, args []any) (any, error) { return call(args) }}
		all[name] = append(all[name], f)
		return f
	}
	define("current_setting", pgvalue.Text, s.currentSetting, pgvalue.Text)
	define("current_setting", pgvalue.Text, s.currentSetting, pgvalue.Text, pgvalue.Bool)
	define("set_config", pgvalue.Text, s.setConfig, pgvalue.Text, pgvalue.Text, pgvalue.Bool).Lax = true
	define("pg_backend_pid", pgvalue.Int4, func([]any) (any, error) { return int64(int32(s.client.Process)), nil })
	for name, signal := range s.client.Signals() {
		define(name, pgvalue.Bool, func(args []any) (any, error) { return signal(args[0].(int64)), nil }, pgvalue.Int4)
	}
	define("statement_timestamp", pgvalue.TimestampTZ, s.statementTimestamp)
	define("pg_sleep", pgvalue.Void, s.sleep, pgvalue.Float8)
	define("pg_advisory_unlock_all", pgvalue.Void, func([]any) (any, error) {
		s.locks.ReleaseAll()
		return void, nil
	})
	defineLock := func(name string, result *pgvalue.Type, transaction bool, call func(advisory.Lock) (any, error)) {
		for suffix, shared := range map[string]bool{"": false, "_shared": true} {
			withKey := func(args []any) (any, error) {
				return call(advisory.Lock{Key: s.lockKey(args), Shared: shared, Transaction: transaction})
			}
			define(name+suffix, result, withKey, pgvalue.Int8)
			define(name+suffix, result, withKey, pgvalue.Int4, pgvalue.Int4)
		}
	}
	defineLock("pg_advisory_lock", pgvalue.Void, false, s.awaitLock)
	defineLock("pg_advisory_xact_lock", pgvalue.Void, true, s.awaitLock)
	defineLock("pg_try_advisory_lock", pgvalue.Bool, false, s.tryLock)
	defineLock("pg_try_advisory_xact_lock", pgvalue.Bool, true, s.tryLock)
	defineLock("pg_advisory_unlock", pgvalue.Bool, false, s.unlock)
	return all
}

func (s *session) currentSetting(args []any) (any, error) {
	name, mayLack := args[0].(string), len(args) > 1 && args[1] == true
	value, err := s.setting(name)
	if err != nil && mayLack && !pgsetting.InPostgreSQL(name) {
		return nil, nil
	}
	return value, err
}

func (s *session) setConfig(args []any) (any, error) {
	name, named := args[0].(string)
	if !named {
		return nil, pgvalue.Errorf("22004", "SET requires parameter name")
	}
	var value *string
	if text, is := args[1].(string); is {
		value = &text
	}
	if err := s.assign(name, value, args[2] == true); err != nil {
		return nil, err
	}
	return s.setting(name)
}

func (s *session) statementTimestamp([]any) (any, error) {
	// The transaction of a single write begins after its statement.
	began := time.UnixMilli(max(s.running.began.UnixMilli(), s.now().UnixMilli()))
	return pgvalue.TimestampTZ.Plain().Input(began.UTC().Format(time.RFC3339Nano), "")
}

// wait runs fn, which waits. Only a statement that holds nothing of the ledger may do so for long.
func (s *session) wait(fn func() error) error {
	if s.running.Statement != nil && s.running.Local {
		return s.client.Wait(fn)
	}
	return fn()
}

func (s *session) sleep(args []any) (any, error) {
	seconds, ctx := args[0].(float64), s.client.Context()
	if !(seconds > 0) {
		return void, nil
	}
	return void, s.wait(func() error {
		select {
		case <-time.After(time.Duration(min(seconds, math.MaxInt32) * float64(time.Second))):
		case <-ctx.Done():
		}
		return ctx.Err()
	})
}

// lockKey returns the key of an advisory lock. Each branch of each ledger has its own.
func (s *session) lockKey(args []any) advisory.Key {
	r := s.client.Gate.Repository
	k := advisory.Key{Database: r.Dir() + "\x00" + s.client.Branch, Number: args[0].(int64), Pair: len(args) == 2}
	if k.Pair {
		k.Number = k.Number<<32 | int64(uint32(args[1].(int64)))
	}
	return k
}

func (s *session) tryLock(l advisory.Lock) (any, error) {
	return s.locks.Acquire(s.client.Context(), l, false)
}

func (s *session) awaitLock(l advisory.Lock) (any, error) {
	ctx := s.client.Context()
	if limit := s.client.Timeouts.Lock; limit > 0 {
		var stop func()
		ctx, stop = context.WithTimeoutCause(ctx, limit, pgvalue.Errorf("55P03", "canceling statement due to lock timeout"))
		defer stop()
	}
	return void, s.wait(func() error {
		_, err := s.locks.Acquire(ctx, l, true)
		return err
	})
}

func (s *session) unlock(l advisory.Lock) (any, error) {
	held := s.locks.Release(l)
	if !held {
		s.client.Warn("01000", "you don't own a lock of type "+map[bool]string{false: "ExclusiveLock", true: "ShareLock"}[l.Shared])
	}
	return held, nil
}
