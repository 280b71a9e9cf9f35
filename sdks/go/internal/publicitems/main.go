// Command publicitems prints the public items of the packages in some folders, in the lines that
// tests/compat/compare.sh compares with earlier releases.
package main

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"log"
	"os"
	"strings"
)

func main() {
	isSource := func(file fs.FileInfo) bool { return !strings.HasSuffix(file.Name(), "_test.go") }
	for _, folder := range os.Args[1:] {
		packages, err := parser.ParseDir(token.NewFileSet(), folder, isSource, 0)
		if err != nil {
			log.Fatal(err)
		}
		for name, parsed := range packages {
			for _, file := range parsed.Files {
				describeFile(name, file)
			}
		}
	}
}

func describeFile(packageName string, file *ast.File) {
	for _, declaration := range file.Decls {
		switch declaration := declaration.(type) {
		case *ast.FuncDecl:
			describeFunction(packageName, declaration)
		case *ast.GenDecl:
			for _, spec := range declaration.Specs {
				describeSpec(packageName, declaration.Tok, spec)
			}
		}
	}
}

func describeFunction(packageName string, function *ast.FuncDecl) {
	owner := packageName
	if function.Recv != nil {
		receiver := types.ExprString(function.Recv.List[0].Type)
		if !ast.IsExported(strings.TrimPrefix(receiver, "*")) {
			return
		}
		owner = fmt.Sprintf("%s.(%s)", packageName, receiver)
	}
	if function.Name.IsExported() {
		fmt.Printf("%s.%s: %s\n", owner, function.Name, typeText(function.Type))
	}
}

func describeSpec(packageName string, keyword token.Token, spec ast.Spec) {
	switch spec := spec.(type) {
	case *ast.TypeSpec:
		if spec.Name.IsExported() {
			describeType(packageName+"."+spec.Name.Name, spec)
		}
	case *ast.ValueSpec:
		kind := keyword.String()
		if spec.Type != nil {
			kind += " " + typeText(spec.Type)
		}
		for _, name := range spec.Names {
			if name.IsExported() {
				fmt.Printf("%s.%s: %s\n", packageName, name, kind)
			}
		}
	}
}

func describeType(path string, spec *ast.TypeSpec) {
	kind := "type" + typeParameters(spec.TypeParams)
	switch definition := spec.Type.(type) {
	case *ast.StructType:
		fmt.Printf("%s: %s struct\n", path, kind)
		describeMembers(path, definition.Fields)
	case *ast.InterfaceType:
		fmt.Printf("%s: %s interface\n", path, kind)
		describeMembers(path, definition.Methods)
		// A program's own implementation would lack a new method.
		for _, method := range definition.Methods.List {
			fmt.Printf("%s: !%s\n", path, memberNames(method)[0])
		}
	default:
		fmt.Printf("%s: %s %s\n", path, kind, typeText(definition))
	}
}

func describeMembers(path string, members *ast.FieldList) {
	for _, member := range members.List {
		for _, name := range memberNames(member) {
			if ast.IsExported(name) {
				fmt.Printf("%s.%s: %s\n", path, name, typeText(member.Type))
			}
		}
	}
}

// memberNames returns the names that a field declares. An embedded field has the name of its type.
func memberNames(member *ast.Field) []string {
	if len(member.Names) == 0 {
		embedded := types.ExprString(member.Type)
		return []string{embedded[strings.LastIndexAny(embedded, "*.")+1:]}
	}
	var names []string
	for _, name := range member.Names {
		names = append(names, name.Name)
	}
	return names
}

// typeText leaves out the names of a function's parameters, because no caller depends on them.
func typeText(expression ast.Expr) string {
	function, isFunction := expression.(*ast.FuncType)
	if !isFunction {
		return types.ExprString(expression)
	}
	generics := typeParameters(function.TypeParams)
	return fmt.Sprintf("func%s(%s) (%s)", generics, typeList(function.Params), typeList(function.Results))
}

func typeParameters(parameters *ast.FieldList) string {
	if parameters == nil {
		return ""
	}
	return "[" + typeList(parameters) + "]"
}

func typeList(fields *ast.FieldList) string {
	if fields == nil {
		return ""
	}
	var texts []string
	for _, field := range fields.List {
		for range memberNames(field) {
			texts = append(texts, typeText(field.Type))
		}
	}
	return strings.Join(texts, ", ")
}
