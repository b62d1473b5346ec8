package student_test

import (
	"os"
	"os/exec"
	"strings"
	"testing"
)

// platforms are those that the guide promises.
var platforms = [][]string{{"GOOS=linux", "GOARCH=amd64"}, {"GOOS=darwin", "GOARCH=arm64"}, {"GOOS=windows", "GOARCH=amd64"}}

// run starts a program in a folder, without cgo and without downloads, and returns its output.
func run(t *testing.T, folder string, environment []string, program string, args ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), program, args...)
	cmd.Dir, cmd.Env = folder, append(append(os.Environ(), "CGO_ENABLED=0", "GOPROXY=off"), environment...)
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s %v: %v\n%s", program, args, err, out)
	}
	return string(out)
}

// TestLinksNoClusterAndNoReaderOfTables keeps a program that predicts small. If it fails, move the idea that needs the library to a package above model.
func TestLinksNoClusterAndNoReaderOfTables(t *testing.T) {
	forbidden := strings.Fields(`github.com/nats-io/ github.com/hashicorp/ github.com/minio/ github.com/xuri/ github.com/parquet-go/ gorgonia.org/
		github.com/prometheus/ github.com/spf13/ github.com/vbauerster/ go.yaml.in/ github.com/ulikunitz/ net/http`)
	for _, platform := range platforms {
		for line := range strings.Lines(run(t, ".", platform, "go", "list", "-deps", "-f", `{{.ImportPath}} {{join .Imports " "}}`)) {
			importer, imports, _ := strings.Cut(line, " ")
			for _, library := range forbidden {
				if !strings.HasPrefix(importer, library) && strings.Contains(" "+imports, " "+library) {
					t.Errorf("%s: %s imports %s", platform[0], importer, library)
				}
			}
		}
	}
}
