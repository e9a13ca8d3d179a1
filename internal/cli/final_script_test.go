package cli

import (
	"encoding/hex"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/ledger/proof"
)

// TestFinalScript runs the Python program that checks whether a block is final on a true proof and on forged ones.
func TestFinalScript(t *testing.T) {
	tier.Needs(t, "python3")
	if err := exec.Command("python3", "-c", "import cryptography").Run(); err != nil {
		tier.Missing(t, "the Python package cryptography")
	}
	script, err := os.ReadFile("../../examples/final/final.py")
	if err != nil {
		t.Fatal(err)
	}
	data, err := os.ReadFile("../../testdata/vectors/final.json")
	if err != nil {
		t.Fatal(err)
	}
	var golden struct {
		Producers []string
		Proof     struct{ Proof, Block string }
	}
	if err := json.Unmarshal(data, &golden); err != nil {
		t.Fatal(err)
	}
	raw, err := hex.DecodeString(golden.Proof.Proof)
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	write := func(name, text string) {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write("final.py", string(script))
	write("producers", strings.Join(golden.Producers, "\n"))
	run := func(forge func(p *proof.ProofFile)) (string, error) {
		var p proof.ProofFile
		if err := wire.Unmarshal(raw, &p); err != nil {
			t.Fatal(err)
		}
		forge(&p)
		data, err := wire.Marshal(p)
		if err != nil {
			t.Fatal(err)
		}
		write("file", string(data))
		c := exec.Command("python3", "final.py", "file")
		c.Dir = dir
		out, err := c.CombinedOutput()
		return string(out), err
	}
	if out, err := run(func(*proof.ProofFile) {}); err != nil || !strings.Contains(out, golden.Proof.Block) {
		t.Errorf("the true one: %v\n%s", err, out)
	}
	for what, forge := range map[string]func(p *proof.ProofFile){
		"another ledger":    func(p *proof.ProofFile) { p.Genesis[len(p.Genesis)-1] ^= 1 },
		"another branch":    func(p *proof.ProofFile) { p.Branch[len(p.Branch)-1] ^= 1 },
		"other producers":   func(p *proof.ProofFile) { p.Final.Since++ },
		"another block":     func(p *proof.ProofFile) { p.Final.Certificate.Block[0] ^= 1 },
		"another header":    func(p *proof.ProofFile) { h := p.Headers[len(p.Headers)-1]; h[len(h)-1] ^= 1 },
		"too few":           func(p *proof.ProofFile) { x := &p.Final.Certificate; x.Sigs = x.Sigs[:2] },
		"a signature twice": func(p *proof.ProofFile) { x := &p.Final.Certificate; x.Sigs = append(x.Sigs[:2:2], x.Sigs[0]) },
	} {
		if out, err := run(forge); err == nil {
			t.Errorf("%s: %s", what, out)
		}
	}
}
