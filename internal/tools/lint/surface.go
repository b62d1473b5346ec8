package lint

import (
	"fmt"
	"go/ast"
	"go/token"
	"go/types"
	"maps"
	"reflect"
	"regexp"
	"slices"
	"strings"
)

// Surface lists what others can rely on and what the text of the tree shows, a line each, sorted: routes, environment variables, metrics, and the exported
// names of packages outside internal/, with their types.
func (t *Tree) Surface() []string {
	lines := map[string]bool{}
	route := regexp.MustCompile(`^"((?:GET|POST|PUT|DELETE) /[^" ]*)"$`)
	variable := regexp.MustCompile(`^"(PUPIL_[A-Z0-9_]+)"$`)
	metric := regexp.MustCompile(`^"(pupil_serve_[a-z_]+)"$`)
	for _, f := range t.Files {
		if f.Test() || within(f.Package, "internal/tools/testcluster", "deploy/...") {
			continue
		}
		ast.Inspect(f.AST, func(n ast.Node) bool {
			if l, ok := n.(*ast.BasicLit); ok {
				if m := route.FindStringSubmatch(l.Value); m != nil && f.Package != "coordinator/studio" { // whose routes only its own page uses
					lines["route "+m[1]] = true
				}
				if m := variable.FindStringSubmatch(l.Value); m != nil {
					lines["variable "+m[1]] = true
				}
				if m := metric.FindStringSubmatch(l.Value); m != nil {
					lines["metric "+m[1]] = true
				}
			}
			return true
		})
		if !f.Main() && !strings.HasPrefix(f.Package, "internal/") && !strings.Contains(f.Package, "/internal/") {
			for _, d := range f.AST.Decls {
				for _, name := range exported(d) {
					lines["go "+f.Package+": "+name] = true
				}
			}
			for _, name := range t.aliased(f) {
				lines["go "+f.Package+": "+name] = true
			}
		}
	}
	addRenamed(lines)
	return slices.Sorted(maps.Keys(lines))
}

var localAlias = regexp.MustCompile(`^(go \S+: )type (\w+) = ([A-Z]\w*)$`)

// addRenamed repeats the lines about a type under each alias that its own package has for it, since programs may use either name.
func addRenamed(lines map[string]bool) {
	all := slices.Collect(maps.Keys(lines))
	for _, alias := range all {
		m := localAlias.FindStringSubmatch(alias)
		if m == nil {
			continue
		}
		name := regexp.MustCompile(`\b` + m[3] + `\b`)
		for _, line := range all {
			if strings.HasPrefix(line, m[1]) && line != alias {
				lines[name.ReplaceAllString(line, m[2])] = true
			}
		}
	}
}

// aliased returns what the types have that a file declares by those of other packages of the tree: for programs they are declared here. An alias
// has their methods, too.
func (t *Tree) aliased(f *File) (names []string) {
	types := map[ast.Node]string{} // how their lines may begin
	for _, d := range f.AST.Decls {
		if d, ok := d.(*ast.GenDecl); ok && d.Tok == token.TYPE {
			for _, s := range d.Specs {
				if s := s.(*ast.TypeSpec); s.Assign.IsValid() && s.Name.IsExported() {
					types[s.Type] = `type |field |func \(\*?`
				} else if s.Name.IsExported() {
					types[s.Type] = `type |field `
				}
			}
		}
	}
	f.uses(func(n ast.Node, path, name string) {
		pkg, ok := t.own(path)
		if !ok || types[n] == "" {
			return
		}
		about := regexp.MustCompile(`^(` + types[n] + `)` + name + `\b`)
		for _, other := range t.Files {
			if other.Package == pkg && !other.Test() {
				for _, d := range other.AST.Decls {
					names = append(names, slices.DeleteFunc(exported(d), func(line string) bool { return !about.MatchString(line) })...)
				}
			}
		}
	})
	return names
}

// exported returns the exported names of a declaration.
func exported(d ast.Decl) (names []string) {
	switch d := d.(type) {
	case *ast.FuncDecl:
		receiver := ""
		if d.Recv != nil {
			receiver = types.ExprString(d.Recv.List[0].Type)
			if base, _, _ := strings.Cut(strings.TrimPrefix(receiver, "*"), "["); !ast.IsExported(base) {
				return nil
			}
			receiver = "(" + receiver + ") "
		}
		if d.Name.IsExported() {
			names = append(names, "func "+receiver+d.Name.Name+parameters(d.Type.TypeParams)+signature(d.Type))
		}
	case *ast.GenDecl:
		for _, s := range d.Specs {
			switch s := s.(type) {
			case *ast.ValueSpec:
				for _, n := range s.Names {
					if n.IsExported() {
						names = append(names, strings.TrimSpace(d.Tok.String()+" "+n.Name+" "+text(s.Type)))
					}
				}
			case *ast.TypeSpec:
				if s.Name.IsExported() {
					names = append(names, typeNames(s)...)
				}
			}
		}
	}
	return names
}

// typeNames are a type and its exported fields.
func typeNames(s *ast.TypeSpec) []string {
	name := "type " + s.Name.Name + parameters(s.TypeParams)
	if s.Assign != token.NoPos {
		name += " ="
	}
	switch u := s.Type.(type) {
	case *ast.StructType:
		names := []string{name + " struct"}
		for _, f := range u.Fields.List {
			if len(f.Names) == 0 {
				names = append(names, fmt.Sprintf("field %s embeds %s", s.Name.Name, text(f.Type)))
			}
			for _, n := range f.Names {
				if n.IsExported() {
					names = append(names, fmt.Sprintf("field %s.%s %s%s", s.Name.Name, n.Name, text(f.Type), jsonName(f)))
				}
			}
		}
		return names
	case *ast.InterfaceType: // one line: whoever implements it lacks a method that is added
		var methods []string
		for _, m := range u.Methods.List {
			what := text(m.Type)
			if len(m.Names) > 0 {
				what = m.Names[0].Name + strings.TrimPrefix(what, "func")
			}
			methods = append(methods, what)
		}
		slices.Sort(methods)
		return []string{name + " interface{" + strings.Join(methods, "; ") + "}"}
	}
	return []string{name + " " + text(s.Type)}
}

// jsonName is the name that a field has in files and messages.
func jsonName(f *ast.Field) string {
	if f.Tag == nil {
		return ""
	}
	name, _, _ := strings.Cut(reflect.StructTag(strings.Trim(f.Tag.Value, "`")).Get("json"), ",")
	if name == "" {
		return ""
	}
	return " json " + name
}

// text is a type without the names of parameters.
func text(e ast.Expr) string {
	switch e := e.(type) {
	case nil:
		return ""
	case *ast.FuncType:
		return "func" + signature(e)
	}
	return types.ExprString(e)
}

func signature(f *ast.FuncType) string {
	results := list(f.Results)
	if len(results) > 1 {
		return "(" + strings.Join(list(f.Params), ", ") + ") (" + strings.Join(results, ", ") + ")"
	}
	return strings.TrimSpace("(" + strings.Join(list(f.Params), ", ") + ") " + strings.Join(results, ""))
}

// list has a type for each parameter.
func list(fields *ast.FieldList) (all []string) {
	if fields == nil {
		return nil
	}
	for _, f := range fields.List {
		for range max(1, len(f.Names)) {
			all = append(all, text(f.Type))
		}
	}
	return all
}

func parameters(fields *ast.FieldList) string {
	if fields == nil {
		return ""
	}
	return "[" + strings.Join(list(fields), ", ") + "]"
}
