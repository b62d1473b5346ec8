//go:build e2e

package lint

import (
	"os"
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
				Mode: packages.LoadAllSyntax &^ packages.NeedTypesInfo,
				Dir:  "../../..",
				Env:  append(append(os.Environ(), "CGO_ENABLED=0"), platform...),
			}, "./coordinator", "./worker")
			if err != nil || len(programs) != 2 {
				t.Fatalf("loaded %d of 2 programs: %v", len(programs), err)
			}
			packages.Visit(programs, nil, func(p *packages.Package) {
				for _, err := range p.Errors {
					t.Errorf("%s: %v", p.PkgPath, err)
				}
			})
		})
	}
}
