package tablefile

import "testing"

func TestListsAndDecimalCommas(t *testing.T) {
	for file, want := range map[string]string{
		"a,b\n\"10,12\",4.50\n\"5,10\",3.10\n": "10,12|4.50 5,10|3.10",
		"a,b\n\"2,4\",x\n2,y\n":                "2,4|x 2|y",
		"a;b\n2,4;4.50\n3;3.10\n":              "2,4|4.50 3|3.10",
		`[{"a":"2,4","b":4.5}]`:                "2,4|4.5",

		"a;b\n2,4;x\n3;y\n":                     "2.4|x 3|y",
		"a,b\n\"12,50\",x\n3,y\n":               "12.50|x 3|y",
		"a,b\n\"2,4\",\"-1,5\"\n3,2\n":          "2.4|-1.5 3|2",
		"a,b\n\"1.234,5\",4.50\n3,3.10\n":       "1234.5|4.50 3|3.10",
		"a;b\n12,50;52.52\n3,20;48.14\n":        "12.50|52.52 3.20|48.14",
		"a,b,c\n\"2,4\",4.50,\"1,200\"\n3,1,\n": "2,4|4.50|1200 3|1|~",
	} {
		expect(t, file, Options{}, want)
	}

	const weights = "a,b\n\"2,4\",x\n2,y\n"
	expectNote(t, weights, "--decimal-mark comma")
	expect(t, weights, Options{Format: Format{DecimalMark: ','}}, "2.4|x 2|y")
	expect(t, weights, Options{Earlier: Format{DecimalMark: ','}}, "2.4|x 2|y")
}
