//go:build platforms

package lint

import (
	"bytes"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"slices"
	"testing"

	"golang.org/x/tools/go/packages"
)

// TestPlatforms checks the types of both programs, and of all that they import, as macOS, Windows and arm64 need them. It finds what
// builds for them would, in a tenth of their time.
func TestPlatforms(t *testing.T) {
	for _, platform := range [][]string{{"GOOS=darwin", "GOARCH=arm64"}, {"GOOS=windows", "GOARCH=amd64"}, {"GOOS=linux", "GOARCH=arm64"}} {
		t.Run(platform[0], func(t *testing.T) {
			t.Parallel()
			programs, err := packages.Load(&packages.Config{
				Mode:      packages.LoadAllSyntax &^ packages.NeedTypesInfo,
				Dir:       "../../..",
				ParseFile: parseWithoutFonts,
				Env:       append(append(os.Environ(), "CGO_ENABLED=0"), platform...),
			}, "./deploy/pupil", "./deploy/launcher", "./coordinator", "./worker")
			if err != nil || len(programs) != 4 {
				t.Fatalf("loaded %d of 4 programs: %v", len(programs), err)
			}
			packages.Visit(programs, nil, func(p *packages.Package) {
				for _, err := range p.Errors {
					t.Errorf("%s: %v", p.PkgPath, err)
				}
			})
		})
	}
}

// parseWithoutFonts leaves out the bytes of the plots' fonts, which are two fifths of all source and the same on every system.
func parseWithoutFonts(files *token.FileSet, name string, source []byte) (*ast.File, error) {
	if before, _, found := bytes.Cut(source, []byte("\nvar TTF = []byte{\n")); found {
		source = slices.Concat(before, []byte("\nvar TTF []byte"))
	}
	return parser.ParseFile(files, name, source, parser.SkipObjectResolution)
}
