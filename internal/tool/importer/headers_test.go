package importer

import (
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/engine/headers"
	"github.com/aergo-git/aergo-git/internal/tool/export"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

func TestMatchHeader(t *testing.T) {
	const margins = `margin TEXT, -- "Margin %"` + "\n" + `margin_2 TEXT, -- "Margin $"`
	const shifted = `unit TEXT STORED AS agency, -- "Agency"` + "\n" + `sub_unit TEXT STORED AS unit_, -- "Unit"`
	for _, c := range []struct{ columns, fields, want string }{
		{shifted, "Unit|Sub unit", "unit sub_unit"},
		{shifted, "Agency|Unit", "unit sub_unit"},
		{shifted, "agency|unit", "unit sub_unit"},
		{shifted, "unit", "unit"},
		{shifted, "Unit", "unclear"},
		{margins, "Margin $|Margin %", "margin_2 margin"},
		{margins, "Margin $", "margin_2"},
		{margins, "margin_2|margin", "margin_2 margin"},
		{margins, "MARGIN ($)|Margin #", "margin_2 margin_3"},
		{`margin TEXT, -- "Margin %"`, "Margin $|Margin %", "margin_2 margin"},
		{`price TEXT, -- "Price ($)"`, "Price", "price"},
		{`margin TEXT, -- "Margin %"` + "\n" + `margin_2 TEXT, -- "margin"`, "margin|Margin %", "margin_2 margin"},
		{`margin TEXT, -- "Margin %"` + "\n" + `margin_2 TEXT, -- "margin"`, "margin|margin_2", "margin margin_2"},
		{`latitude TEXT STORED AS wei_du, -- "緯度"` + "\ncost TEXT STORED AS price,", "price|緯度", "cost latitude"},
		{`"fullName" TEXT,`, "FullName|new", "fullname new"},
		// Release 1.1 wrote no comment for a header like its name, or for an added column.
		{"amount TEXT,\n" + `amount_2 TEXT, -- "Amount"`, "Amount|Amount", "amount amount_2"},
		{`margin TEXT, -- "Margin %"` + "\nmargin_2 TEXT,", "Margin $", "margin_2"},
	} {
		contract, err := sqlcontract.Compile("file", "DIALECT 2; CREATE TABLE t (\n"+c.columns+"\nid INTEGER PRIMARY KEY);")
		if err != nil {
			t.Fatal(err)
		}
		names, unclear := matchHeader(strings.Split(c.fields, "|"), contract.Table("t"), headers.Of(contract.Source, "t"), 2)
		if unclear >= 0 {
			names = []string{"unclear"}
		}
		if got := strings.Join(names, " "); got != c.want {
			t.Errorf("%s gives %s, want %s, for\n%s", c.fields, got, c.want, c.columns)
		}
	}
}

func TestHeadersFollowTheirColumns(t *testing.T) {
	r, o := books(t)
	o.Other = Update
	expect := func(want string) {
		t.Helper()
		if got := exportOf(t, r, export.CSV, true); got != want {
			t.Errorf("the export is %q, want %q", got, want)
		}
	}
	reimport(t, r, o, Options{}, "t.csv", "ID,緯度,Margin %\n1,35,8\n")
	reimport(t, r, o, Options{}, "t.csv", "Margin $,ID,\"a \"\"b\"\"\n-- c\",Margin %,=1+1,緯度\n120,1,x,8,2,35\n")
	expect("ID,緯度,Margin %,Margin $,\"a \"\"b\"\"\n-- c\",'=1+1\n1,35,8,120,x,2\n")

	if _, err := r.Alter(t.Context(), o.Key, "", "ALTER TABLE file.t RENAME wei_du TO latitude", "ALTER TABLE file.t ALTER margin TYPE TEXT"); err != nil {
		t.Fatal(err)
	}
	reimport(t, r, o, Options{}, "t.csv", "Margin $,ID,\"a \"\"b\"\"\n-- c\",Margin %,=1+1,緯度\n120,1,x,8,2,36\n")
	expect("ID,latitude,Margin %,Margin $,\"a \"\"b\"\"\n-- c\",'=1+1\n1,36,8,120,x,2\n")
}
