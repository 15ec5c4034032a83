package main

import (
	"go/ast"
	"go/token"
	"go/types"
	"slices"
)

// checkHeaders reports statements that hide in the header of an if or a switch.
func checkHeaders(files []source, report reporter) {
	for _, file := range files {
		for node := range ast.Preorder(file.File) {
			if h := headerOf(node); h.hidesStatement() {
				report(h.statement.Pos(), "move this statement to a line of its own: a header may only assign what its condition tests first")
			}
		}
	}
}

// checkSemicolons reports statements that follow another on its line. gofmt allows that in
// the body of a short function.
func checkSemicolons(files []source, report reporter) {
	for _, file := range files {
		for node := range ast.Preorder(file.File) {
			block, ok := node.(*ast.BlockStmt)
			if !ok {
				continue
			}
			list := block.List
			for i := 1; i < len(list); i++ {
				if file.lines.Line(list[i-1].End()) == file.lines.Line(list[i].Pos()) {
					report(list[i].Pos(), "move this statement to a line of its own")
				}
			}
		}
	}
}

// checkTuples reports assignments and declarations with several values on the right.
func checkTuples(files []source, report reporter) {
	for _, file := range files {
		ast.PreorderStack(file.File, nil, func(node ast.Node, parents []ast.Node) bool {
			if len(parents) > 0 && isNeedlessTuple(node, parents[len(parents)-1]) {
				report(node.Pos(), "assign each value on a line of its own")
			}
			return true
		})
	}
}

// header is the start of an if or a switch.
type header struct {
	// statement stands before the semicolon. It is nil if there is none.
	statement ast.Stmt
	// condition stands after it. It is nil in a switch without a tag.
	condition ast.Node
}

// headerOf returns the zero header for a node that has none.
func headerOf(node ast.Node) header {
	switch node := node.(type) {
	case *ast.IfStmt:
		return header{statement: node.Init, condition: node.Cond}
	case *ast.TypeSwitchStmt:
		return header{statement: node.Init, condition: node.Assign}
	case *ast.SwitchStmt:
		return header{statement: node.Init, condition: node.Tag}
	}
	return header{}
}

// hidesStatement reports whether the header does anything but assign what it tests first.
func (h header) hidesStatement() bool {
	if h.statement == nil {
		return false
	}
	assignment, ok := h.statement.(*ast.AssignStmt)
	plain := ok && (assignment.Tok == token.ASSIGN || assignment.Tok == token.DEFINE)
	if !plain || h.condition == nil {
		return true
	}
	first := firstOperand(h.condition)
	return !slices.ContainsFunc(assignment.Lhs, func(target ast.Expr) bool { return mentions(first, target) })
}

// testsAll reports whether the condition names every target.
func (h header) testsAll(targets []ast.Expr) bool {
	for _, target := range targets {
		if h.condition == nil || !mentions(h.condition, target) {
			return false
		}
	}
	return true
}

// firstOperand returns what stands before a condition's first && or ||.
func firstOperand(condition ast.Node) ast.Node {
	for {
		binary, ok := condition.(*ast.BinaryExpr)
		if !ok || binary.Op != token.LAND && binary.Op != token.LOR {
			return condition
		}
		condition = binary.X
	}
}

// isNeedlessTuple reports whether node assigns several values that could stand on lines of
// their own.
func isNeedlessTuple(node, parent ast.Node) bool {
	if declaration, ok := node.(*ast.ValueSpec); ok {
		return len(declaration.Values) > 1
	}
	assignment, ok := node.(*ast.AssignStmt)
	if !ok || len(assignment.Rhs) == 1 {
		return false
	}
	if _, inClause := parent.(*ast.ForStmt); inClause {
		return false
	}
	if h := headerOf(parent); h.statement == assignment {
		return !h.testsAll(assignment.Lhs)
	}
	return !isSwap(assignment)
}

// isSwap reports whether a later value needs the old value of an earlier target.
func isSwap(assignment *ast.AssignStmt) bool {
	for i, target := range assignment.Lhs {
		for _, value := range assignment.Rhs[i+1:] {
			if mentions(value, target) {
				return true
			}
		}
	}
	return false
}

// mentions reports whether a part of node is spelled like target.
func mentions(node ast.Node, target ast.Expr) bool {
	spelling := types.ExprString(target)
	found := false
	ast.PreorderStack(node, nil, func(part ast.Node, parents []ast.Node) bool {
		if len(parents) > 0 {
			if selector, ok := parents[len(parents)-1].(*ast.SelectorExpr); ok && selector.Sel == part {
				return false // the field of x.err is not the variable err
			}
		}
		if expr, ok := part.(ast.Expr); ok && types.ExprString(expr) == spelling {
			found = true
		}
		return !found
	})
	return found && spelling != "_"
}
