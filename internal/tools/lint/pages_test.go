package lint_test

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"pupil/internal/tools/testfile"
)

// TestPackagesPage: the tables of docs/architecture.md have every package of the two programs and of the tools, and name no folder that is not there.
func TestPackagesPage(t *testing.T) {
	const root = "../../.."
	page := testfile.Read(t, filepath.Join(root, "docs", "architecture.md"))
	_, section, _ := strings.Cut(string(page), "\n## Packages\n")
	section, _, _ = strings.Cut(section, "\n## ")
	name := regexp.MustCompile("`([a-z/]+)`")
	below := map[string][]string{} // the packages of a table, by the folder at its head
	folder := ""
	for _, line := range strings.Split(section, "\n") {
		cells := strings.Split(line, " | ")
		if len(cells) < 2 {
			continue
		}
		switch head := strings.TrimPrefix(cells[0], "| "); head {
		case "coordinator/", "worker/", "internal/":
			folder = head
		default:
			if len(cells) > 2 { // packages outside their layer's folder
				head += cells[2]
			}
			for _, m := range name.FindAllStringSubmatch(head, -1) {
				below[folder] = append(below[folder], m[1])
				if _, err := os.Stat(filepath.Join(root, folder, m[1])); err != nil {
					t.Errorf("docs/architecture.md has the package %s%s: %v", folder, m[1], err)
				}
			}
		}
	}
	for _, folder := range []string{"coordinator/", "worker/", "internal/"} {
		files, err := filepath.Glob(filepath.Join(root, folder, "*", "*.go"))
		if err != nil || len(files) == 0 {
			t.Fatal(files, err)
		}
		for _, file := range files {
			if pkg := filepath.Base(filepath.Dir(file)); !slices.Contains(below[folder], pkg) {
				t.Errorf("docs/architecture.md does not have the package of %s%s/%s", folder, pkg, filepath.Base(file))
			}
		}
	}
}
