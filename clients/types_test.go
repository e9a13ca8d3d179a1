package clients

import (
	"path/filepath"
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/ledgertest"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/repo"
)

const bills = `DIALECT 2;
CREATE TABLE bill (total DECIMAL(30,2) PRIMARY KEY, paid BOOLEAN, weight REAL, due DATE, at TIMESTAMPTZ, term INTERVAL, id UUID);
CREATE ACTION add(:total DECIMAL(30,2), :paid BOOLEAN, :weight REAL, :due DATE, :at TIMESTAMPTZ, :term INTERVAL, :id UUID) PUBLIC AS
BEGIN INSERT INTO bill VALUES (:total, :paid, :weight, :due, :at, :term, :id); END;
CREATE ACTION measure(:text TEXT) PUBLIC RETURNS (n INTEGER) AS BEGIN RETURN length(:text); END;`

// TestTypes: the clients send the values of their languages exactly, refuse a float for a DECIMAL, and show what the shell shows.
func TestTypes(t *testing.T) {
	for program := range languages {
		t.Run(program, func(t *testing.T) {
			t.Parallel()
			alice, file := ledgertest.Key("alice"), filepath.Join(t.TempDir(), "alice")
			r, err := repo.InMemory(alice, repo.Options{})
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { _ = r.Close() })
			if _, err = r.Deploy(t.Context(), alice, "", "shop", bills); err == nil {
				err = keys.Save(file, alice, "", nil)
			}
			if err != nil {
				t.Fatal(err)
			}
			const want = `{"at":"2026-03-01 03:00:00.5+00","due":"2026-03-01","id":"a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11","paid":false,` +
				`"term":"-1 days -00:00:01","total":"123456789012345678901234.50","weight":0.1}` + "\n1100000\n"
			if got := play(t, program, "typed", serve(t, r, alice, false), file); got != want {
				t.Errorf("got %s, want %s", got, want)
			}
		})
	}
}
