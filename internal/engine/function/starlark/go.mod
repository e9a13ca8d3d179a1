module github.com/aergo-git/aergo-git/internal/function/starlark

go 1.26.0

require go.starlark.net v0.0.0-20261021141710-4f4267fb140d

require golang.org/x/sys v0.42.0 // indirect
