package main

import (
	"net"
	"os"
	"strings"
	"testing"
)

func TestTheVanSellsWhileTheOfficeIsDown(t *testing.T) {
	want, err := os.ReadFile("expected.txt")
	if err != nil {
		t.Fatal(err)
	}
	free, err := net.Listen("tcp", "localhost:0")
	if err != nil {
		t.Fatal(err)
	}
	if err := free.Close(); err != nil {
		t.Fatal(err)
	}
	t.Chdir(t.TempDir())

	var out strings.Builder
	for _, withOffice := range []bool{true, false, true} {
		if err := run(t.Context(), &out, free.Addr().String(), withOffice); err != nil {
			t.Fatal(err)
		}
	}
	if out.String() != string(want) {
		t.Errorf("got:\n%swant:\n%s", &out, want)
	}
}
