//go:build slow

package lint_test

import (
	"go/ast"
	"go/token"
	"io/fs"
	"os"
	"path"
	"regexp"
	"strings"
	"testing"

	"pupil/internal/tools/lint"
)

// phrases are wordings that always have a plainer equivalent. Words that also have a proper use, such as "beside" and "heap", are not listed.
var phrases = []struct {
	pattern          *regexp.Regexp
	example, instead string
}{
	{regexp.MustCompile(`(?i)\banew\b`), "enroll anew", "again"},
	{regexp.MustCompile(`(?i)\bwhole numbers?\b`), "in whole numbers", "integer, or int8"},
	{regexp.MustCompile(`(?i)\blies? (in|beside|below)\b`), "it lies in a folder", "is in, next to or under"},
	{regexp.MustCompile(`(?i)\bcarr(y|ies|ied) (\w+ ){0,2}lanes?\b`), "who carries which lanes", "runs"},
	{regexp.MustCompile(`(?i)\btells? of\b`), "it tells of all runs", "reports"},
	{regexp.MustCompile(`(?i)\bgo(es)? on with\b`), "go on with --resume", "continue, or resume"},
	{regexp.MustCompile(`(?i)\btakes? (it |them )?along\b`), "take it along", "export, or include"},
	{regexp.MustCompile(`(?i)\bgood to \d`), "good to 2 points", "± 2 points"},
	{regexp.MustCompile(`(?i)\bsurest\b`), "its surest mistakes", "most confident"},
	// Only as a word of a sentence: folders, routes and JSON fields keep their names.
	{regexp.MustCompile(`(?i) pictures?\b|\bpictures? `), "12 pictures", "image"},
}

// TestWording keeps the phrases out of the programs' string literals and out of Markdown. Tests may quote the messages of older releases.
func TestWording(t *testing.T) {
	for _, p := range phrases {
		if !p.pattern.MatchString(p.example) {
			t.Errorf("%s does not match %q", p.pattern, p.example)
		}
	}
	check := func(file, text string) {
		text = strings.ReplaceAll(text, "the whole picture, both sides", "") // stored in exported files
		for _, p := range phrases {
			for _, found := range p.pattern.FindAllString(text, -1) {
				t.Errorf("%s: replace %q with: %s", file, found, p.instead)
			}
		}
	}

	root := os.DirFS("../../..")
	tree, err := lint.Load(root)
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range tree.Files {
		if f.Test() || f.AST == nil {
			continue
		}
		for n := range ast.Preorder(f.AST) {
			if literal, ok := n.(*ast.BasicLit); ok && literal.Kind == token.STRING {
				check(f.Path, literal.Value)
			}
		}
	}

	// Only the top level and docs/: other folders may hold downloads and build output.
	for _, folder := range []string{".", "docs"} {
		pages, err := fs.Glob(root, path.Join(folder, "*.md"))
		if err != nil || len(pages) == 0 {
			t.Fatalf("no pages in %s: %v", folder, err)
		}
		for _, page := range pages {
			text, err := fs.ReadFile(root, page)
			if err != nil {
				t.Fatal(err)
			}
			check(page, strings.Join(strings.Fields(string(text)), " "))
		}
	}
}
