package main

import (
	"go/ast"
	"go/token"
	"regexp"
	"strconv"
)

// inQuery is what can be changed in the text of an SQL statement.
var inQuery = regexp.MustCompile(`<=|>=|[<>+]|\b(AND|DESC|[0-9]+)\b`)

var otherInQuery = map[string]string{
	"<": "<=", "<=": "<", ">": ">=", ">=": ">", "+": "-", "AND": "OR", "DESC": "ASC",
}

// query changes an SQL statement where its constant is used. It may be kept in
// a field for later.
func (g *gatherer) query(n *ast.Ident, field string) {
	text := g.queries[n.Name]
	for _, at := range inQuery.FindAllStringIndex(text, -1) {
		old := text[at[0]:at[1]]
		if text[at[0]-1] == '?' {
			continue // the number of a parameter
		}
		other := otherInQuery[old]
		if i, err := strconv.Atoi(old); err == nil {
			other = strconv.Itoa(i + 1)
		}
		g.replace(n.Pos(), n.End(), text[:at[0]]+other+text[at[1]:])
		last := g.changes[len(g.changes)-1]
		last.query = text
		last.field = field
	}
}

// preparation takes a literal like {to: &w.find, text: findSQL}, with or without keys, and is
// false for any other.
func (g *gatherer) preparation(n *ast.CompositeLit) bool {
	if len(n.Elts) == 0 {
		return false
	}
	to, ok := withoutKey(n.Elts[0]).(*ast.UnaryExpr)
	if !ok || to.Op != token.AND {
		return false
	}
	field, ok := to.X.(*ast.SelectorExpr)
	if !ok {
		return false
	}
	for _, e := range n.Elts[1:] {
		if e, ok := withoutKey(e).(*ast.Ident); ok {
			g.query(e, field.Sel.Name)
		}
	}
	return true
}

// withoutKey returns the value of an element of a literal.
func withoutKey(element ast.Expr) ast.Expr {
	if pair, ok := element.(*ast.KeyValueExpr); ok {
		return pair.Value
	}
	return element
}
