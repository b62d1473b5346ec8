package lint

import (
	"go/ast"
	"go/token"
	"path"
	"slices"
	"strconv"
	"strings"
)

var taskNames = []string{"classes", "tags", "number", "masks", "boxes"}

// kindTraits are the traits of target.Kind that stand for tasks' names. ByClass, for example, holds exactly when the task is classes.
var kindTraits = []string{"ByClass", "MultiLabel", "Numeric", "Located", "PerPixel"}

// TaskLines returns the product's lines outside internal/task that depend on the task. Such a line names a task, uses its package, compares tasks, asks
// whether one is dense, or reads one of the kindTraits. Other traits, such as nouns for messages, do not count.
func (t *Tree) TaskLines() (found []Finding) {
	for _, f := range t.Files {
		if f.Test() || within(f.Package, "internal/task/...", "internal/tools/...") {
			continue
		}
		imported := map[string]string{} // the tree's own packages, by their names in the file
		f.imports(func(spec *ast.ImportSpec, full string) {
			if pkg, ok := t.own(full); ok && spec.Name != nil {
				imported[spec.Name.Name] = pkg
			} else if ok {
				imported[path.Base(pkg)] = pkg
			}
		})
		ast.Inspect(f.AST, func(n ast.Node) bool {
			if namesTask(n, imported) || comparesTasks(n) || asksDense(n) || asksKind(n, imported) {
				found = append(found, f.at(n, "the line depends on the task"))
			}
			return !onlyLooksLikeTrait(n)
		})
	}
	return slices.Compact(found)
}

func checkTasks(t *Tree) []Finding {
	if found := t.TaskLines(); len(found) > t.TaskLineLimit {
		return found
	}
	return nil
}

// namesTask recognises target.Boxes, tasks.Default, and anything from a task's own package.
func namesTask(n ast.Node, imported map[string]string) bool {
	s, ok := n.(*ast.SelectorExpr)
	if !ok {
		return false
	}
	x, ok := s.X.(*ast.Ident)
	if !ok {
		return false
	}
	switch folder, name := path.Split(imported[x.Name]); folder + name {
	case "internal/data/target":
		return slices.Contains([]string{"Classes", "Tags", "Number", "Masks", "Boxes"}, s.Sel.Name)
	case "internal/task/tasks":
		return s.Sel.Name == "Default"
	default:
		return folder == "internal/task/" && slices.Contains(taskNames, name)
	}
}

// comparesTasks recognises a field, variable or method called task that is compared with a text, or switched on.
func comparesTasks(n ast.Node) bool {
	switch n := n.(type) {
	case *ast.SwitchStmt:
		return isTask(n.Tag)
	case *ast.BinaryExpr:
		if text, ok := n.Y.(*ast.BasicLit); ok && (n.Op == token.EQL || n.Op == token.NEQ) {
			name, _ := strconv.Unquote(text.Value) // a number is no name
			return isTask(n.X) && text.Kind == token.STRING && (name == "" || slices.Contains(taskNames, name))
		}
	}
	return false
}

func isTask(e ast.Expr) bool {
	if call, ok := e.(*ast.CallExpr); ok && lastName(e) == "Name" {
		if method, ok := call.Fun.(*ast.SelectorExpr); ok {
			e = method.X
		}
	}
	return slices.Contains([]string{"task", "Task", "taskName"}, lastName(e))
}

// asksDense recognises calls of Dense or dense, that trait, and the assertion that a task is a scene.Task.
func asksDense(n ast.Node) bool {
	switch n := n.(type) {
	case *ast.TypeAssertExpr:
		s, ok := n.Type.(*ast.SelectorExpr)
		return ok && s.Sel.Name == "Task"
	case *ast.CallExpr:
		s, ok := n.Fun.(*ast.SelectorExpr)
		return ok && (s.Sel.Name == "Dense" || s.Sel.Name == "dense" && len(n.Args) == 0)
	case *ast.SelectorExpr:
		return n.Sel.Name == "Dense" && strings.EqualFold(lastName(n.X), "traits")
	}
	return false
}

// asksKind recognises a field with the name of one of the kindTraits. The linter knows no types, so a report's ByClass may count too.
func asksKind(n ast.Node, imported map[string]string) bool {
	s, ok := n.(*ast.SelectorExpr)
	if !ok || !slices.Contains(kindTraits, s.Sel.Name) {
		return false
	}
	x, named := s.X.(*ast.Ident)
	return !named || imported[x.Name] == ""
}

// onlyLooksLikeTrait recognises a field with a trait's name that is compared with nil, or has fields itself. A trait is a bool.
func onlyLooksLikeTrait(n ast.Node) bool {
	switch n := n.(type) {
	case *ast.BinaryExpr:
		return slices.Contains(kindTraits, lastName(n.X)) && lastName(n.Y) == "nil"
	case *ast.SelectorExpr:
		return slices.Contains(kindTraits, lastName(n.X))
	}
	return false
}

// lastName is the name of a variable, a field, or the function that is called.
func lastName(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.Ident:
		return e.Name
	case *ast.SelectorExpr:
		return e.Sel.Name
	case *ast.CallExpr:
		return lastName(e.Fun)
	}
	return ""
}
