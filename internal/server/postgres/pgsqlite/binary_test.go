package pgsqlite

import (
	"encoding/hex"
	"errors"
	"math"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/decimal"
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgclient"
)

func fromHex(t *testing.T, digits string) []byte {
	t.Helper()
	data, err := hex.DecodeString(strings.ReplaceAll(digits, " ", ""))
	if err != nil {
		t.Fatal(err)
	}
	return data
}

func TestBinaryResultsThatDifferFromPgvalue(t *testing.T) {
	for _, x := range []struct {
		typ   *pgvalue.Type
		value any
		want  string
	}{
		{pgvalue.Float8, math.Inf(1), "7ff0000000000000"},
		{pgvalue.Float8, math.Copysign(0, -1), "8000000000000000"},
		{pgvalue.Numeric, decimal.New(0, 2), "0001 0000 0000 0002 0000"},
		{pgvalue.Numeric, math.Inf(1), "0000 0000 d000 0000"},
		{pgvalue.Text, "", ""},
	} {
		got, err := encode(x.value, column{"x", x.typ}, pgclient.Binary)
		if err != nil {
			t.Fatal(err)
		}
		if got == nil || string(got) != string(fromHex(t, x.want)) {
			t.Errorf("%v as %s: got %#v, want %s", x.value, x.typ.SQL, got, x.want)
		}
	}
}

func TestBinaryParametersThatDifferFromPgvalue(t *testing.T) {
	for _, x := range []struct {
		typ        *pgvalue.Type
		data, want string
	}{
		{pgvalue.Numeric, "0002 0000 0000 0002 0001 04e2", "1.13"}, // 1.1250 with the scale 2
		{pgvalue.Numeric, "0002 0000 4000 0002 0001 04e1", "-1.12"},
		{pgvalue.Float4, "ff800000", "-Infinity"},
		{pgvalue.JSONB, "01 7b 20 7d", "{ }"},
	} {
		got, err := receive(fromHex(t, x.data), x.typ.OID)
		if err != nil {
			t.Fatal(err)
		}
		if got != x.want {
			t.Errorf("%s as %s: got %s, want %s", x.data, x.typ.SQL, got, x.want)
		}
	}
}

func TestStatesOfRefusedBinaryParameters(t *testing.T) {
	for _, x := range []struct {
		typ        *pgvalue.Type
		data, want string
	}{
		{pgvalue.Date, "002c95d4", "0A000"}, // the year 10000
		{pgvalue.Date, "7fffffff", "22007"}, // infinity
		{pgvalue.Date, "7fda970d", "22P03"}, // no date of PostgreSQL
		{pgvalue.Time, "000000141dd76001", "22008"},
		{pgvalue.Timestamp, "0380e70b913b8000", "0A000"},
		{pgvalue.Interval, "7fffffffffffffff 00000000 00000000", "0A000"},
		{pgvalue.Numeric, "0001 00f9 0000 0000 04d2", "0A000"}, // 1000 digits
		{pgvalue.Numeric, "0000 0000 c000 0000", "22P03"},      // NaN
	} {
		_, err := decode(fromHex(t, x.data), x.typ.OID, pgclient.Binary)
		refusal, isRefusal := errors.AsType[*pgclient.Error](err)
		if !isRefusal || refusal.State != x.want {
			t.Errorf("%s as %s: got %#v, want %s", x.data, x.typ.SQL, err, x.want)
		}
	}
}
