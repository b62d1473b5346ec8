//go:build slow

package lint_test

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"pupil/internal/tools/testfile"
)

// TestLinks: what the documents link to is there, headings included, and so is every page that a file of the tree names.
func TestLinks(t *testing.T) {
	const root = "../../.."
	link := regexp.MustCompile(`\]\(([^)\s]+)\)`)
	named := regexp.MustCompile(`docs/[a-z-]+\.md\b`)
	found := 0
	err := filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if d.IsDir() {
			if name := d.Name(); name != ".." && strings.HasPrefix(name, ".") || name == "testdata" || name == "bin" || name == "dist" {
				return fs.SkipDir
			}
			return nil
		}
		page := filepath.Ext(path) == ".md"
		if !page && filepath.Ext(path) != ".go" && filepath.Ext(path) != ".yaml" && d.Name() != "Makefile" {
			return nil
		}
		text, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		for _, name := range named.FindAllString(string(text), -1) {
			if _, err := os.Stat(filepath.Join(root, name)); err != nil {
				t.Errorf("%s names %s, which is not there", path, name)
			}
		}
		if !page {
			return nil
		}
		for _, m := range link.FindAllStringSubmatch(string(text), -1) {
			file, heading, _ := strings.Cut(m[1], "#")
			if strings.Contains(m[1], "://") {
				continue
			}
			found++
			to := path
			if file != "" {
				to = filepath.Join(filepath.Dir(path), file)
			}
			if _, err := os.Stat(to); err != nil {
				t.Errorf("%s links to %s, which is not there", path, m[1])
			} else if heading != "" && !headings(t, to)[heading] {
				t.Errorf("%s links to %s, and there is no such heading", path, m[1])
			}
		}
		return nil
	})
	if err != nil || found < 50 {
		t.Errorf("%d links, error %v", found, err)
	}
}

// headings are those of a page, as GitHub makes anchors of them.
func headings(t *testing.T, page string) map[string]bool {
	text := testfile.Read(t, page)
	all := map[string]bool{}
	for _, m := range regexp.MustCompile(`(?m)^#+ (.+)$`).FindAllStringSubmatch(string(text), -1) {
		anchor := regexp.MustCompile(`[^\pL\pN _-]`).ReplaceAllString(strings.ToLower(m[1]), "")
		all[strings.ReplaceAll(anchor, " ", "-")] = true
	}
	return all
}

// TestContents checks that every page has its place in the manual's table of contents.
func TestContents(t *testing.T) {
	contents := string(testfile.Read(t, "../../../docs/README.md"))
	pages, err := fs.Glob(os.DirFS("../../../docs"), "[a-z]*.md")
	if err != nil || len(pages) == 0 {
		t.Fatal(pages, err)
	}
	for _, page := range pages {
		if !strings.Contains(contents, "]("+page+")") {
			t.Errorf("docs/README.md does not list %s", page)
		}
	}
}
