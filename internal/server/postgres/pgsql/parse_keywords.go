package pgsql

import (
	"errors"
	"slices"
	"strings"

	"github.com/sqlc-dev/oliphant/ast"
	"github.com/sqlc-dev/oliphant/parser"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// PostgreSQL tells from the next token whether a word such as EXCLUDE or IF is a keyword or a name. In some places the parser always takes the
// keyword. So a script that it refuses is parsed again, with substitutes for those names. A substitute has the length of its word, which keeps all offsets.

// isName reports whether a keyword between two tokens is a name that the parser may take for the keyword.
func isName(before, word, next ast.Token) bool {
	switch word {
	case ast.Token_EXCLUDE:
		mayBeConstraint := before == '(' || before == ',' || before == ast.Token_ADD_P
		return mayBeConstraint && next != '(' && next != ast.Token_USING
	case ast.Token_IF_P:
		return next != ast.Token_NOT && next != ast.Token_EXISTS
	case ast.Token_OPERATOR:
		return next != '('
	case ast.Token_VALUES:
		return before == '(' && next != '('
	case ast.Token_RECURSIVE:
		return before == ast.Token_WITH && (next == ast.Token_AS || next == '(')
	}
	return false
}

// parseTree parses a script, which has these tokens.
func parseTree(script string, tokens []*ast.ScanToken) (*ast.ParseResult, error) {
	tree, err := parser.ParseToTree(script)
	if err == nil {
		return tree, nil
	}
	text, words := withSubstitutes(script, tokens)
	if len(words) == 0 {
		return nil, err
	}

	tree, err = parser.ParseToTree(text)
	if err != nil {
		message := err.Error()
		for substitute, word := range words {
			message = strings.ReplaceAll(message, `"`+substitute+`"`, `"`+word+`"`)
		}
		return nil, errors.New(message)
	}
	restoreNames(tree.ProtoReflect(), words)
	return tree, nil
}

// withSubstitutes replaces the keywords for which isName holds. words has the original of each substitute.
func withSubstitutes(script string, tokens []*ast.ScanToken) (_ string, words map[string]string) {
	letter, found := unusedLetter(script)
	if !found {
		return script, nil
	}
	tokens = append(slices.DeleteFunc(slices.Clone(tokens), isComment), &ast.ScanToken{Token: ';'})

	text, words := []byte(script), map[string]string{}
	for i := 1; i+1 < len(tokens); i++ {
		if t := tokens[i]; isName(tokens[i-1].Token, t.Token, tokens[i+1].Token) {
			word := strings.ToLower(script[t.Start:t.End])
			substitute := letter + word[len(letter):]
			words[substitute] = word
			copy(text[t.Start:], substitute)
		}
	}
	return string(text), words
}

// unusedLetter returns a character of two bytes that a script lacks, and that has no capital form.
func unusedLetter(script string) (letter string, found bool) {
	const first, last = '\u05d0', '\u06ff'
	used := map[rune]bool{}
	for _, r := range script {
		if first <= r && r <= last {
			used[r] = true
		}
	}
	for r := first; r <= last; r++ {
		if !used[r] {
			return string(r), true
		}
	}
	return "", false
}

// restoreNames replaces the substitutes in a syntax tree.
func restoreNames(m protoreflect.Message, words map[string]string) {
	if _, isConstant := m.Interface().(*ast.A_Const); isConstant {
		return
	}
	for field, v := range m.Range {
		switch {
		case field.Message() != nil && field.IsList():
			for i := range v.List().Len() {
				restoreNames(v.List().Get(i).Message(), words)
			}
		case field.Message() != nil:
			restoreNames(v.Message(), words)
		case field.Kind() == protoreflect.StringKind && words[v.String()] != "":
			m.Set(field, protoreflect.ValueOfString(words[v.String()]))
		}
	}
}

func isComment(t *ast.ScanToken) bool {
	return t.Token == ast.Token_SQL_COMMENT || t.Token == ast.Token_C_COMMENT
}
