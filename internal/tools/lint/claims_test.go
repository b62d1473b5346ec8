package lint_test

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"pupil/internal/job"
	"pupil/internal/tools/testfile"
)

// TestDocumentsNameWhatIsThere: every test that the comment of package loss names as the proof of a claim is one of the tree's, the manual names
// none, and every job key in the table of docs/loss.md is one of the job file's.
func TestDocumentsNameWhatIsThere(t *testing.T) {
	const root = "../../.."
	tests := map[string]bool{}
	declared := regexp.MustCompile(`(?m)^func (Test\w+)\(`)
	err := filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() || !strings.HasSuffix(path, "_test.go") {
			return err
		}
		data, err := os.ReadFile(path)
		for _, m := range declared.FindAllStringSubmatch(string(data), -1) {
			tests[m[1]] = true
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	pages, err := filepath.Glob(filepath.Join(root, "docs", "*.md"))
	if err != nil || len(pages) == 0 {
		t.Fatal(pages, err)
	}
	named := regexp.MustCompile(`\b(Test[A-Z]\w*)`)
	for _, page := range append(pages, filepath.Join(root, "README.md")) {
		if name := named.Find(testfile.Read(t, page)); name != nil {
			t.Errorf("%s cites %s, which is of no use to a user", filepath.Base(page), name)
		}
	}
	proofs := named.FindAllString(string(testfile.Read(t, filepath.Join(root, "loss", "doc.go"))), -1)
	for _, name := range proofs {
		if !tests[name] {
			t.Errorf("package loss names %s, and there is no such test", name)
		}
	}
	if len(proofs) < 25 {
		t.Errorf("package loss names only %d tests", len(proofs))
	}

	data := testfile.Read(t, filepath.Join(root, "docs", "loss.md"))
	var keys []string
	for _, f := range job.Fields() {
		keys = append(keys, f.Path)
	}
	claim := regexp.MustCompile(`(?m)^\| (\d) \|.*$`)
	key := regexp.MustCompile("`([a-z_]+(?:\\.[a-z_*]+)+)`")
	rows := claim.FindAllString(string(data), -1)
	if len(rows) != 8 {
		t.Errorf("docs/loss.md has %d rows of keys, want 8", len(rows))
	}
	for _, row := range rows {
		for _, m := range key.FindAllStringSubmatch(row, -1) {
			if !slices.ContainsFunc(keys, func(k string) bool { return k == m[1] || strings.HasPrefix(k, m[1]+".") }) {
				t.Errorf("docs/loss.md names the key %s, which a job file does not have", m[1])
			}
		}
	}
}

// TestTour: the functions of docs/architecture.md's tour are where it says.
func TestTour(t *testing.T) {
	const root = "../../.."
	page := testfile.Read(t, filepath.Join(root, "docs", "architecture.md"))
	tour, _, _ := strings.Cut(string(page), "## Data flow")
	stops := regexp.MustCompile("\\[`(\\w+)`]\\(\\.\\./([\\w/]+\\.go)\\)").FindAllStringSubmatch(tour, -1)
	if len(stops) != 14 {
		t.Errorf("the tour has %d stops", len(stops))
	}
	for _, stop := range stops {
		source, err := os.ReadFile(filepath.Join(root, stop[2]))
		if err != nil || !regexp.MustCompile(`(?m)^func (\(.*\) )?`+stop[1]+`\(`).Match(source) {
			t.Errorf("there is no function %s in %s (error %v)", stop[1], stop[2], err)
		}
	}
}
