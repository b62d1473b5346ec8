package recipe

import (
	"cmp"
	"flag"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"pupil/internal/job"
	"pupil/internal/tools/testfile"
)

// Update lets the tests outside this package share the flag.
var Update = flag.Bool("update", false, "write the recordings of testdata and the tables of docs/recipe.md anew")

func mustReadMethods(t *testing.T) map[string][]section {
	t.Helper()
	files, err := readMethods()
	if err != nil {
		t.Fatal(err)
	}
	return files
}

// TestMethods: each file has a row, and has views, a loss and an optimiser. Its keys are a job's, and it depends only on facts that exist. Every fact is used.
func TestMethods(t *testing.T) {
	files := mustReadMethods(t)
	if names, err := fs.Glob(embedded, "methods/*"); err != nil || len(names) != len(methods) {
		t.Errorf("there are %d methods for the files %q; error: %v", len(methods), names, err)
	}
	used := map[string]bool{}
	for _, m := range methods {
		for _, statement := range append(m.reason, m.tunedIf) {
			used[statement] = true
		}
		if first := files[m.name][0].keys; first.index("views") < 0 || first.index("loss") < 0 || first.index("optimizer") < 0 {
			t.Errorf("%s lacks its views, its loss or its optimiser", m.name)
		}
	}
	term := regexp.MustCompile(`^loss\.\w+`)
	for name, sections := range files {
		for _, s := range sections {
			for _, statement := range slices.Concat(s.When, s.Unless) {
				used[statement] = true
			}
			for _, k := range s.keys {
				if !slices.ContainsFunc(job.Fields(), func(f job.Field) bool { return key{path: f.Path}.within(term.ReplaceAllString(k.path, "loss.*")) }) {
					t.Errorf("%q has the key %s, which a job does not have", name, k.path)
				}
			}
		}
	}
	known := append(slices.Collect(maps.Keys(new(Recipe).facts())), otherStudent)
	if slices.Sort(known); !slices.Equal(known, slices.Sorted(maps.Keys(used))) {
		t.Errorf("the facts are\n%q, but the methods use\n%q", known, slices.Sorted(maps.Keys(used)))
	}
	if got := get[int](files["patch-features"][0].keys, "teacher.patches"); got != patchComponents {
		t.Errorf("the method has %d components of patches, and its price %d", got, patchComponents)
	}
}

// TestRecipePage generates the manual's tables of the methods, their exceptions and the thresholds.
func TestRecipePage(t *testing.T) {
	files := mustReadMethods(t)
	rows, exceptions := "| method | if | for example | loss | optimiser |\n| --- | --- | --- | --- | --- |\n", ""
	for _, m := range methods {
		path, first := "methods/"+m.name+".yaml", files[m.name][0].keys
		example := regexp.MustCompile(`(?m)^# For example: (.*)$`).FindSubmatch(testfile.Read(t, path))
		if example == nil {
			t.Fatalf("%s has no comment that begins with \"For example:\"", path)
		}
		var terms []string
		for _, k := range first {
			if name, ok := strings.CutSuffix(k.path, ".name"); ok && k.within("loss") {
				terms = append(terms, strings.TrimPrefix(fmt.Sprintf("%v × `%s`", get[any](first, name+".weight"), k.value), "<nil> × "))
			}
		}
		rows += fmt.Sprintf("| [%s](../coordinator/plan/recipe/%s) | %s | %s | %s | `%s` at %g |\n", m.name, path, strings.Join(m.reason, ", and "), example[1],
			strings.Join(terms, " + "), get[string](first, "optimizer.name"), get[float64](first, "optimizer.learning_rate"))
		exceptions = exceptionRows(t, m.name, files[m.name][1:]) + exceptions // the usual methods come last, and are of most interest
	}
	exceptions = "| method | condition | the job gets |\n| --- | --- | --- |\n" + exceptions + exceptionRows(t, "any", files[""])
	for name, text := range map[string]string{"methods": rows, "exceptions": exceptions, "thresholds": thresholdTable(t)} {
		testfile.Generated(t, "../../../docs/recipe.md", name, text, *Update, "go test ./coordinator/plan/recipe -run RecipePage -update")
	}
}

func exceptionRows(t *testing.T, method string, exceptions []section) (rows string) {
	for _, s := range exceptions {
		condition := "if " + strings.Join(s.When, " and ")
		if s.Unless != nil {
			condition = strings.TrimPrefix(condition+", unless "+strings.Join(s.Unless, " or "), "if , ")
		}
		rows += strings.ReplaceAll(fmt.Sprintf("| %s | %s | %s |\n", method, condition, describeKeys(t, s.keys)), "|  |", "| |")
		method = ""
	}
	return rows
}

// describeKeys lists an exception's keys by their terms or sections, as in "`kl` with weight 4; no `views.mosaic`".
func describeKeys(t *testing.T, keys file) string {
	var groups, removed []string
	settings := map[string][]string{}
	for _, k := range keys {
		value, err := yaml.Marshal(k.value)
		if err != nil {
			t.Fatal(err)
		}
		parts := regexp.MustCompile(`^(?:loss\.)?(views\.student|views\.teacher|\w+)\.?(.*)$`).FindStringSubmatch(k.path)
		group, name := "`"+parts[1]+"`", parts[2]
		switch {
		case k.value == nil && name == "weight": // whose default that is
			value = []byte("1")
		case k.value == nil:
			removed = append(removed, "`"+cmp.Or(name, parts[1])+"`")
			continue
		}
		if !slices.Contains(groups, group) {
			groups = append(groups, group)
		}
		if name != "name" || !k.within("loss") {
			settings[group] = append(settings[group], name+" "+strings.TrimSpace(string(value)))
		}
	}
	for i, group := range groups {
		groups[i] = strings.TrimSuffix(group+" with "+strings.Join(settings[group], ", "), " with ")
	}
	if removed != nil {
		groups = append(groups, "no "+strings.Join(removed, ", "))
	}
	return strings.Join(groups, "; ")
}

func thresholdTable(t *testing.T) string {
	source, err := parser.ParseFile(token.NewFileSet(), "../threshold/threshold.go", nil, parser.ParseComments)
	if err != nil {
		t.Fatal(err)
	}
	rows := "| threshold | value | evidence |\n| --- | --- | --- |\n"
	ast.Inspect(source, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.GenDecl:
			rows += fmt.Sprintf("| **%s** | | |\n", strings.TrimSpace(n.Doc.Text()))
		case *ast.ValueSpec:
			var values []string
			for _, v := range n.Values {
				values = append(values, v.(*ast.BasicLit).Value)
			}
			rows += fmt.Sprintf("| %s | %s | %s |\n", strings.TrimSpace(n.Doc.Text()), strings.Join(values, " and "), strings.TrimSpace(n.Comment.Text()))
		}
		return true
	})
	return strings.ReplaceAll(rows, "|  |", "| |")
}
