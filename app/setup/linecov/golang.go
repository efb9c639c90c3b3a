package linecov

import (
	"context"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/tools/cover"
)

// readGo adds the counts to p. The working directory must be in the module of the server.
func readGo(ctx context.Context, p Profile, dir string) error {
	text := filepath.Join(dir, "profile.txt")
	if _, err := output(ctx, "", "go", "tool", "covdata", "textfmt", "-i", dir, "-o", text); err != nil {
		return err
	}
	profiles, err := cover.ParseProfiles(text)
	if err != nil {
		return err
	}
	var packages []string
	for _, file := range profiles {
		packages = append(packages, path.Dir(file.FileName))
	}
	out, err := output(ctx, "", "go", append([]string{"list", "-find", "-f", "{{.ImportPath}} {{.Dir}}"}, slices.Compact(packages)...)...)
	if err != nil {
		return fmt.Errorf("%w; run slotdiff in the module of the server", err)
	}
	dirs := map[string]string{}
	for line := range strings.Lines(string(out)) {
		pkg, dir, _ := strings.Cut(strings.TrimSpace(line), " ")
		dirs[pkg] = dir
	}
	for _, file := range profiles {
		if err := p.addGo(filepath.Join(dirs[path.Dir(file.FileName)], path.Base(file.FileName)), file.Blocks); err != nil {
			return err
		}
	}
	return nil
}

// addGo gives each line on which a statement or an expression begins the count of its block.
func (p Profile) addGo(name string, blocks []cover.ProfileBlock) error {
	source, err := os.ReadFile(name)
	if err != nil {
		return err
	}
	positions := token.NewFileSet()
	tree, err := parser.ParseFile(positions, name, source, parser.SkipObjectResolution)
	if err != nil {
		return err
	}
	f := p.file(name)
	for _, decl := range tree.Decls {
		function := ""
		if fn, ok := decl.(*ast.FuncDecl); ok {
			function = GoName(fn)
		}
		for node := range ast.Preorder(decl) {
			switch node.(type) {
			case *ast.BlockStmt, *ast.CaseClause, *ast.CommClause:
			case ast.Stmt, ast.Expr:
				at := positions.Position(node.Pos())
				i := slices.IndexFunc(blocks, func(b cover.ProfileBlock) bool { return contains(b, at) })
				if i < 0 {
					continue
				}
				if function != "" && f.Functions[function] == nil {
					f.addFunction(function, positions.Position(decl.Pos()).Line, int64(blocks[i].Count))
				}
				line := f.addLine(at.Line, function, 0)
				line.Count = max(line.Count, int64(blocks[i].Count))
			}
		}
	}
	return nil
}

// GoName returns the name of a function, or of a method with its type: "Engine.invoke".
func GoName(fn *ast.FuncDecl) string {
	if fn.Recv == nil {
		return fn.Name.Name
	}
	return strings.TrimPrefix(types.ExprString(fn.Recv.List[0].Type), "*") + "." + fn.Name.Name
}

func contains(b cover.ProfileBlock, at token.Position) bool {
	return (at.Line > b.StartLine || at.Line == b.StartLine && at.Column >= b.StartCol) &&
		(at.Line < b.EndLine || at.Line == b.EndLine && at.Column < b.EndCol)
}
