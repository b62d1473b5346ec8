package recipe

import (
	"flag"
	"fmt"
	"io/fs"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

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

// TestRecipePage generates the manual's table of the methods.
func TestRecipePage(t *testing.T) {
	files := mustReadMethods(t)
	rows := "| method | if | for example | loss | optimiser |\n| --- | --- | --- | --- | --- |\n"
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
	}
	testfile.Generated(t, "../../../docs/recipe.md", "methods", rows, *Update, "go test ./coordinator/plan/recipe -run RecipePage -update")
}
