package lint

import (
	"go/ast"
	"maps"
	"regexp"
	"slices"
)

// Surface lists what others can rely on and what the text of the tree shows, a line each, sorted: routes, environment variables and metrics.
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
	}
	return slices.Sorted(maps.Keys(lines))
}
