package main

import (
	"go/ast"
	"path"
	"strings"
)

const (
	// maxRuleMethods limits the methods of a type in rulesFolder, including those that tests add.
	maxRuleMethods = 40
	rulesFolder    = "engine/store/internal/rules"
	// maxUnkeyedFields bounds the fields of a struct literal without keys.
	maxUnkeyedFields = 2
)

// checkMethods reports types in the queue rules with too many methods, at the first one over the limit.
func checkMethods(files []source, report reporter) {
	if path.Dir(files[0].path) != rulesFolder {
		return
	}
	methods := map[string][]*ast.Ident{}
	seen := map[string]bool{} // files for different systems declare the same method
	for _, file := range files {
		for _, declaration := range file.Decls {
			method, ok := declaration.(*ast.FuncDecl)
			if !ok || method.Recv == nil {
				continue
			}
			receiver := typeName(method.Recv.List[0].Type)
			if id := receiver + "." + method.Name.Name; !seen[id] {
				seen[id] = true
				methods[receiver] = append(methods[receiver], method.Name)
			}
		}
	}
	for receiver, names := range methods {
		if len(names) > maxRuleMethods {
			report(names[maxRuleMethods].Pos(), "split type %s: it has %d methods, and %d are allowed", receiver, len(names), maxRuleMethods)
		}
	}
}

// checkLiterals reports long struct literals without keys. It knows the package's own
// types, and go vet checks imported ones. The rows of a table in a test need no keys.
func checkLiterals(files []source, report reporter) {
	structs := structNames(files)
	for _, file := range files {
		isTest := strings.HasSuffix(file.path, "_test.go") || strings.HasSuffix(file.Name.Name, "test")
		ast.PreorderStack(file.File, nil, func(node ast.Node, parents []ast.Node) bool {
			literal, ok := node.(*ast.CompositeLit)
			if !ok || len(literal.Elts) <= maxUnkeyedFields {
				return true
			}
			_, keyed := literal.Elts[0].(*ast.KeyValueExpr)
			isRow := literal.Type == nil
			if keyed || isTest && isRow {
				return true
			}
			typ := literalType(literal, parents)
			if _, anonymous := typ.(*ast.StructType); anonymous || structs[typeName(typ)] {
				report(literal.Pos(), "name the fields of this struct literal")
			}
			return true
		})
	}
}

// structNames returns the names of the structs that the files declare, also in functions.
func structNames(files []source) map[string]bool {
	names := map[string]bool{}
	for _, file := range files {
		for node := range ast.Preorder(file.File) {
			if spec, ok := node.(*ast.TypeSpec); ok {
				_, isStruct := spec.Type.(*ast.StructType)
				names[spec.Name.Name] = isStruct
			}
		}
	}
	return names
}

// literalType returns the type that a literal states, or inherits from the slice, array or
// map around it. It returns nil if only a type checker could tell.
func literalType(literal *ast.CompositeLit, parents []ast.Node) ast.Expr {
	if literal.Type != nil {
		return literal.Type
	}
	last := len(parents) - 1
	isKey := false
	if pair, ok := parents[last].(*ast.KeyValueExpr); ok {
		isKey = pair.Key == literal
		last--
	}
	switch container := literalType(parents[last].(*ast.CompositeLit), parents[:last]).(type) {
	case *ast.ArrayType:
		return container.Elt
	case *ast.MapType:
		if isKey {
			return container.Key
		}
		return container.Value
	}
	return nil
}

// typeName returns "T" for T, *T and T[A], and "" for any other type.
func typeName(typ ast.Expr) string {
	switch typ := typ.(type) {
	case *ast.Ident:
		return typ.Name
	case *ast.StarExpr:
		return typeName(typ.X)
	case *ast.IndexExpr:
		return typeName(typ.X)
	case *ast.IndexListExpr:
		return typeName(typ.X)
	}
	return ""
}
