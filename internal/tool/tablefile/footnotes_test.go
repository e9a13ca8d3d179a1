package tablefile

import "testing"

func TestFootnotes(t *testing.T) {
	const table, rows = "state,code,n\nOhio,OH,120\nUtah,UT,45\n", "Ohio|OH|120 Utah|UT|45"
	for _, below := range []string{
		",,\nFigures are provisional,,\n", "\nSource: Census\n", "Note: rounded,,\n\nSee page 4,,\n", "* Estimated,,\n** Revised,,\n",
		"Students may be counted in several states,,\nSo the figures do not add up,,\n", "\n1 Without private schools,,\n", "\n1,Without private schools,\n",
		"\nNotes\na) rounded\n", "\nLast updated:,2026-01-05,\n", "\nFigures are rounded, and provisional,\n", "\n注：暫定値\n",
	} {
		expect(t, table+below, Options{}, rows)
		expectNote(t, table+below, "(a remark)")
	}

	expect(t, "id,n\n1,5\n2,7\n1 Without private schools,\n2 Revised in May,\n", Options{}, "1|5 2|7")
	expect(t, table+"\nSource: Census,,\n\nIowa,IA,61\n", Options{}, rows+" Iowa|IA|61")
	expect(t, table+"\nSource: Census,,\n", Options{Format: Format{Totals: "keep"}}, rows+" Source: Census|~|~")
	expect(t, table+"Iowa,IA,(1)\n\n(1) Not reported,,\n", Options{}, rows+" Iowa|IA|(1)")
	expect(t, table+"Iowa,IA,61*\nMaine,ME,7 (1)\nTexas,TX,9²\n", Options{}, rows+" Iowa|IA|61* Maine|ME|7 (1) Texas|TX|9²")
}

func TestRowsThatResembleFootnotes(t *testing.T) {
	const table, rows = "state,code,n\nOhio,OH,120\nUtah,UT,45\n", "Ohio|OH|120 Utah|UT|45"
	for below, want := range map[string]string{
		"District of Columbia,,\n":               "District of Columbia|~|~",
		"\nIowa,,\n":                             "Iowa|~|~",
		"\nDistrict of Columbia,DC,\n":           "District of Columbia|DC|~",
		"\nThe northern states,,\nIowa,IA,61\n":  "The northern states|~|~ Iowa|IA|61",
		"Guam,,\n\nNorthern Mariana Islands,,\n": "Guam|~|~ Northern Mariana Islands|~|~",
		"\nNote: a state,NO,3\nIowa,IA,(1)\n":    "Note: a state|NO|3 Iowa|IA|-1",
	} {
		expect(t, table+below, Options{}, rows+" "+want)
	}
	expectNote(t, table+"\nIowa,,\n", "line 5 of file is read as a row")
}
