package adhoc

import (
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
)

// Join returns statements of one contract as one call. Each has numbered its parameters from 1.
func Join(list []Typed) Typed {
	all := Typed{Args: map[string]any{}}
	var texts []string
	for _, t := range list {
		var text strings.Builder
		before, at := len(all.Args), 0
		for token := range aergosql.Scan(t.Text) {
			if v, is := t.Args[t.Text[token.Start+1:token.End]]; is && token.Kind == aergosql.Variable {
				n, _ := strconv.Atoi(t.Text[token.Start+len(":p") : token.End]) // see rewriter.next
				name := "p" + strconv.Itoa(before+n)
				text.WriteString(t.Text[at:token.Start+1] + name)
				all.Args[name], at = v, token.End
			}
		}
		all.Contract, all.Writes, texts = t.Contract, all.Writes || t.Writes, append(texts, text.String()+t.Text[at:])
	}
	all.Text = strings.Join(texts, "\n")
	return all
}
