package cli

import (
	"cmp"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// advisedFlags is the file that says which commands can show a flag that an advice names without its command.
const advisedFlags = "testdata/advised_flags.txt"

// readAdvisedFlags returns the commands of each line of that file, by the text before the colon.
func readAdvisedFlags(t *testing.T) map[string]string {
	text, err := os.ReadFile(advisedFlags)
	if err != nil {
		t.Fatal(err)
	}
	shownBy := map[string]string{}
	for line := range strings.Lines(string(text)) {
		if where, commands, ok := strings.Cut(strings.TrimSpace(line), ": "); ok && line[0] != '#' {
			shownBy[where] = commands
		}
	}
	return shownBy
}

// sourceText is a text in the source. Its parts that are known only at run time are replaced by computed.
type sourceText struct {
	file, place, text string
	advice            bool     // it is the next step of an error or of a result
	defined           []string // the names of the commands that its file defines
}

// adviceArgument has the position of the advice among the arguments of the functions that take one.
var adviceArgument = map[string]int{"fault.New": 1, "fault.Advise": 1, "fault.Mark": 2, "Mark": 2, "a.Next": 0, "a.confirm": 1, "c.refuse": 2, "p.Fail": 2, "c.Fail": 2, "s.Fail": 2}

var formatVerb = lazyregexp.New(`%(\[\d+\])?[-+#.\d]*[a-z]`)

// TestAdviceInSource gives each aergo command in a text of the source or of explain.txt to the parser of the command line, and
// checks each flag that an advice names alone. With -v it prints how much advice there is.
func TestAdviceInSource(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	shownBy := readAdvisedFlags(t)
	var all, naming, others int
	for _, s := range append(sourceTexts(t), explainedTexts()...) {
		commands, flags := splitAdvice(s.text)
		if !s.advice {
			flags = nil // the description of a flag or an error may name any flag
		}
		switch names := len(commands)+len(flags) > 0; {
		case s.advice && names:
			all, naming = all+1, naming+1
		case s.advice:
			all++
		case names:
			others++
		}
		var named [][]string
		for _, words := range commands {
			v, err := parseAdvised(words)
			if err != nil && !slices.ContainsFunc(notCommands, func(prose string) bool { return strings.HasPrefix(strings.Join(words, " ")+" ", prose+" ") }) {
				t.Errorf("%s advises aergo %s: %v", s.place, strings.Join(words, " "), err)
			}
			named = append(named, commandOf(v))
		}
		for _, flag := range flags {
			if problem := s.checkFlag(flag, named, shownBy); problem != "" {
				t.Errorf("%s advises %s, but %s: %s", s.place, flag, problem, s.text)
			}
		}
	}
	t.Logf("%d advices, of which %d name a command or flag; %d other texts name a command", all, naming, others)
	if naming < 500 {
		t.Errorf("only %d advices name a command or flag, so this test does not find them any more", naming)
	}
}

var allDescribed = sync.OnceValue(func() []cmdline.CommandJSON { return cmdline.DescribeCommands(allCommands()) })

// notCommands are the words after the program's name in texts that are no commands.
var notCommands = []string{"command", "process", "that", "no longer", "bundle 1", "stamp 1"}

// checkFlag says what is wrong with a flag that the text names alone. named are the commands that the same text names.
func (s sourceText) checkFlag(flag string, named [][]string, shownBy map[string]string) string {
	if takesFlag([]string{"version"}, flag) || slices.ContainsFunc(named, func(command []string) bool { return takesFlag(command, flag) }) {
		return ""
	}
	if commands := cmp.Or(shownBy[s.file+" "+flag], shownBy[s.file]); commands != "" {
		for command := range strings.SplitSeq(commands, ", ") {
			if !takesFlag(strings.Fields(command), flag) {
				return "aergo " + command + " has no such flag"
			}
		}
		return ""
	}
	for _, c := range allDescribed() {
		words := strings.Fields(c.Command)
		if (s.file == "internal/cli/explain.txt" || slices.Contains(s.defined, words[len(words)-1])) && takesFlag(words, flag) {
			return ""
		}
	}
	return "its file defines no command with this flag; name the command in the advice, or add a line to " + advisedFlags
}

// explainedTexts returns the next step of each error code. The examples are left out, because they show wrong commands, too.
func explainedTexts() (list []sourceText) {
	for code, e := range explanations() {
		list = append(list, sourceText{file: "internal/cli/explain.txt", place: "explain.txt " + code, text: e.Do, advice: true})
	}
	return list
}

// sourceTexts returns the texts of all Go files of the product.
func sourceTexts(t *testing.T) (list []sourceText) {
	const root = "../.."
	err := filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		name := filepath.ToSlash(strings.TrimPrefix(path, filepath.FromSlash(root+"/")))
		if d.IsDir() && (d.Name() == "testdata" || slices.Contains([]string{".git", "bench", "evm", "examples", "internal/tool/sim", "cmd/aergo-sim"}, name)) {
			return filepath.SkipDir
		}
		if !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go") {
			return nil
		}
		files := token.NewFileSet()
		file, err := parser.ParseFile(files, path, nil, parser.SkipObjectResolution)
		if err == nil {
			list = append(list, textsOf(name, files, file)...)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return list
}

func textsOf(name string, files *token.FileSet, file *ast.File) (list []sourceText) {
	var defined []string
	var adviceAt []ast.Node // expressions and their parts that are an advice
	ast.Inspect(file, func(n ast.Node) bool {
		if advice := adviceIn(n); advice != nil {
			adviceAt = append(adviceAt, advice)
		}
		if field, ok := n.(*ast.KeyValueExpr); ok && nameOfExpr(field.Key) == "Name" && strings.HasPrefix(name, "internal/cli/") {
			text, _ := textOfExpr(field.Value)
			defined = append(defined, text)
		}
		if field, ok := n.(*ast.KeyValueExpr); ok && nameOfExpr(field.Key) == "Description" { // a help text is prose
			return false
		}
		text, literal := textOfExpr(n)
		if literal && strings.Contains(strings.TrimSpace(text), " ") {
			advice := slices.ContainsFunc(adviceAt, func(a ast.Node) bool { return a.Pos() <= n.Pos() && n.End() <= a.End() })
			list = append(list, sourceText{file: name, place: name + ":" + strconv.Itoa(files.Position(n.Pos()).Line), text: formatVerb().ReplaceAllString(text, computed), advice: advice})
		}
		return !literal
	})
	for i := range list {
		list[i].defined = defined
	}
	return list
}

// adviceIn returns the part of a call, literal or assignment that is an advice, or nil.
func adviceIn(n ast.Node) ast.Expr {
	isAdvice := func(name ast.Expr) bool {
		last := strings.ToLower(nameOfExpr(name))
		return strings.HasSuffix(last, "next") || strings.HasSuffix(last, "hint") || strings.HasSuffix(last, "advice") || last == "cure"
	}
	switch n := n.(type) {
	case *ast.CallExpr:
		if at, ok := adviceArgument[nameOfExpr(n.Fun)]; ok && at < len(n.Args) {
			return n.Args[at]
		}
	case *ast.CompositeLit:
		if nameOfExpr(n.Type) == "sqlError" && len(n.Elts) == 3 {
			return n.Elts[2]
		}
	case *ast.KeyValueExpr:
		if isAdvice(n.Key) {
			return n.Value
		}
	case *ast.AssignStmt:
		if at := slices.IndexFunc(n.Lhs, isAdvice); at >= 0 && len(n.Lhs) == len(n.Rhs) {
			return n.Rhs[at]
		}
	case *ast.ValueSpec:
		if len(n.Values) > 0 && isAdvice(n.Names[0]) {
			return n.Values[0]
		}
	}
	return nil
}

func nameOfExpr(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.Ident:
		return e.Name
	case *ast.SelectorExpr:
		return nameOfExpr(e.X) + "." + e.Sel.Name
	}
	return ""
}

// textOfExpr returns the text of a string literal, or of a concatenation that has one.
func textOfExpr(n ast.Node) (text string, literal bool) {
	switch n := n.(type) {
	case *ast.BasicLit:
		text, err := strconv.Unquote(n.Value)
		return text, err == nil && n.Kind == token.STRING
	case *ast.BinaryExpr:
		if n.Op == token.ADD {
			left, isLeft := textOfExpr(n.X)
			right, isRight := textOfExpr(n.Y)
			return left + right, isLeft || isRight
		}
	}
	return computed, false
}
