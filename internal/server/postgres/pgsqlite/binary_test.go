package pgsqlite

import (
	"encoding/hex"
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
		{pgvalue.Char, "", ""},
		{pgvalue.Text.Array, "{NULL}", "00000001 00000000 00000019 00000001 00000001 00000004 4e554c4c"},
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
