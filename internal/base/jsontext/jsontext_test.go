package jsontext

import (
	"encoding/json"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/seed"
)

// TestCheckAgreesWithTheDecoder builds random strings, and expects an error exactly if decoding replaces a character.
func TestCheckAgreesWithTheDecoder(t *testing.T) {
	t.Parallel()
	parts := []string{"a", "ü", "🍵", "\xfc", `\\`, `\"`, `\u00fc`, `\ud83c`, `\uDF75`, "ud83c", `\n`}
	random := rand.New(rand.NewPCG(seed.New(t), 0))
	for range 20_000 {
		text := `"`
		for range random.IntN(5) {
			text += parts[random.IntN(len(parts))]
		}
		text += `"`
		var decoded string
		if err := json.Unmarshal([]byte(text), &decoded); err != nil {
			t.Fatal(err)
		}
		if err := Check([]byte(text)); (err != nil) != strings.Contains(decoded, "\ufffd") {
			t.Fatalf("%s is decoded as %q, and Check returns %v", text, decoded, err)
		}
	}
}
