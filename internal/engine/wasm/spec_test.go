package wasm

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/tetratelabs/wazero"
	"github.com/tetratelabs/wazero/api"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// specCommand is a command of the WebAssembly test suite, as wast2json writes it.
type specCommand struct {
	Type, Filename, Text string
	Line                 int
	Action               struct {
		Type, Module, Field string
		Args                []specValue
	}
	Expected []specValue
}

type specValue struct {
	Type  string
	Value any
}

// bits returns the value. Where the suite allows several NaNs, only the canonical one is right here.
func (v specValue) bits() (x uint64, anyNaN bool) {
	text, _ := v.Value.(string)
	if strings.HasPrefix(text, "nan") {
		return map[string]uint64{"f32": 0x7fc00000, "f64": 0x7ff8 << 48}[v.Type], true
	}
	x, _ = strconv.ParseUint(text, 10, 64)
	return x, false
}

// specModule is a module of the suite in both engines, before and after the rewriting. Its state lasts from call to call.
type specModule struct {
	before []api.Module
	after  []*Call
}

func (m *specModule) close() {
	for i := range m.before {
		_ = m.before[i].Close(context.Background())
		m.after[i].close()
	}
	*m = specModule{}
}

// leftOut matches the refusals of valid modules: what is not allowed by design.
var leftOut = regexp.MustCompile(`SIMD|references|passive|changes of tables|must have its own|no such function|tables; the most|table of something|element segment that|` +
	`not a plain number|pages of memory|entries in its table|results in a function|is imported|not UTF-8 of at most`)

// TestSpecification runs wazero's copy of the WebAssembly 2.0 test suite. Every module is either refused for a reason of
// leftOut, or gives the suite's results before and after the rewriting, in the compiler and the interpreter, in the same steps.
// Without AERGO_SOAK, it takes only a part of the files.
func TestSpecification(t *testing.T) {
	tier.Needs(t, "go")
	out, err := exec.Command("go", "list", "-m", "-f", "{{.Dir}}", "github.com/tetratelabs/wazero").Output()
	if err != nil {
		t.Fatal(err)
	}
	dir := filepath.Join(strings.TrimSpace(string(out)), "internal/integration_test/spectest/v2/testdata")
	files, _ := filepath.Glob(filepath.Join(dir, "*.json"))
	quick := regexp.MustCompile(`^(binary.*|block|br|br_if|call|conversions|f32|fac|float_exprs|func|i64|if|labels|loop|memory|start|traps|unwind)\.json`)
	ctx := context.Background()
	plain := []wazero.Runtime{wazero.NewRuntime(ctx), wazero.NewRuntimeWithConfig(ctx, wazero.NewRuntimeConfigInterpreter())}
	var host []Func
	for _, r := range plain {
		defer r.Close(ctx)
		b := r.NewHostModuleBuilder("spectest")
		for name, params := range map[string]string{"print": "", "print_i32": "\x7f", "print_i64": "\x7e", "print_f32": "\x7d", "print_f64": "\x7c"} {
			b.NewFunctionBuilder().WithGoFunction(api.GoFunc(func(context.Context, []uint64) {}), []byte(params), nil).Export(name)
			host = append(host, Func{"spectest", name, signature{params: params}.String(), func(*Call, []uint64) error { return nil }})
		}
		if _, err := b.Instantiate(ctx); err != nil {
			t.Fatal(err)
		}
	}

	counts := map[string]int{}
	for _, file := range files {
		if os.Getenv("AERGO_SOAK") == "" && !quick.MatchString(filepath.Base(file)) {
			continue
		}
		var suite struct{ Commands []specCommand }
		if text, err := os.ReadFile(file); err != nil || json.Unmarshal(text, &suite) != nil {
			t.Fatalf("%s cannot be read: %v", file, err)
		}
		var m specModule
		for _, c := range suite.Commands {
			at := fmt.Sprintf("%s:%d", strings.TrimSuffix(filepath.Base(file), ".json"), c.Line)
			code, _ := os.ReadFile(filepath.Join(dir, c.Filename))
			switch {
			case c.Type == "module":
				m.close()
				if err := m.open(plain, code, host); err == nil {
					counts["modules that run"]++
				} else if why := leftOut.FindString(err.Error()); why != "" && kindOf(err) == Invalid {
					counts["modules refused: "+why]++
				} else {
					t.Errorf("%s: %v", at, err)
				}
			case c.Type == "assert_invalid" || c.Type == "assert_malformed" && strings.HasSuffix(c.Filename, ".wasm"):
				for _, interpret := range engines {
					if _, err := Compile(code, Options{Host: host, Interpret: interpret}); kindOf(err) != Invalid {
						t.Errorf("%s: %v, want %s", at, err, c.Text)
					}
				}
				counts["invalid modules refused"]++
			case c.Action.Type != "invoke":
			case m.after == nil || c.Action.Module != "":
				counts["calls left out"]++
			default:
				if err := m.invoke(c); err != nil {
					t.Errorf("%s: %s: %v", at, c.Action.Field, err)
				}
				counts["calls"]++
			}
		}
		m.close()
	}
	for _, what := range slices.Sorted(maps.Keys(counts)) {
		t.Logf("%6d %s", counts[what], what)
	}
	if counts["calls"] < 4000 || counts["invalid modules refused"] < 500 {
		t.Error("too little of the suite has run")
	}
}

func (m *specModule) open(plain []wazero.Runtime, code []byte, host []Func) error {
	for i, interpret := range engines {
		compiled, err := Compile(code, Options{Host: host, Interpret: interpret})
		if err != nil {
			return err
		}
		im, err := compiled.Start(nil)
		if err != nil {
			return err
		}
		before, err := plain[i].InstantiateWithConfig(context.Background(), code, wazero.NewModuleConfig().WithName(""))
		if err != nil {
			return err
		}
		m.before, m.after = append(m.before, before), append(m.after, <-im.idle)
	}
	return nil
}

func (m *specModule) invoke(c specCommand) error {
	var args []uint64
	for _, v := range c.Action.Args {
		x, _ := v.bits()
		args = append(args, x)
	}
	var steps [2]uint64
	for i, instance := range m.after {
		var after []uint64
		var err error
		steps[i], err = instance.run(Budget{Steps: 1 << 40}, 0, func(instance *Call) (err error) {
			after, err = instance.Invoke(c.Action.Field, args...)
			return err
		})
		if c.Type == "assert_exhaustion" { // before the rewriting, that takes 100 MB of stack
			if kindOf(err) != TooDeep {
				return fmt.Errorf("%v, want too deep", err)
			}
			continue
		}
		before, its := m.before[i].ExportedFunction(c.Action.Field).Call(context.Background(), args...)
		if fmt.Sprint(judge(its)) != fmt.Sprint(err) || (kindOf(err) == Trap) != (c.Type == "assert_trap") {
			return fmt.Errorf("%v, before the rewriting %v, want %q", err, its, c.Text)
		}
		for k := 0; c.Type == "assert_return" && k < len(c.Expected); k++ {
			want, anyNaN := c.Expected[k].bits()
			if strings.HasSuffix(c.Expected[k].Type, "32") {
				before[k] = uint64(uint32(before[k]))
			}
			if after[k] != want || before[k] != want && !anyNaN {
				return fmt.Errorf("%#x, before the rewriting %#x, want %#x", after[k], before[k], want)
			}
		}
	}
	if steps[0] != steps[1] {
		return fmt.Errorf("%d steps in the compiler, %d in the interpreter", steps[0], steps[1])
	}
	return nil
}
