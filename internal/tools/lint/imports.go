package lint

import (
	"go/ast"
	"slices"
	"strconv"
	"strings"
)

// imports calls visit for each import of a file.
func (f *File) imports(visit func(spec *ast.ImportSpec, path string)) {
	for _, spec := range f.AST.Imports {
		if path, err := strconv.Unquote(spec.Path.Value); err == nil {
			visit(spec, path)
		}
	}
}

// own cuts the module's path from an import of the tree itself.
func (t *Tree) own(path string) (pkg string, ok bool) {
	if path == t.Module {
		return ".", true
	}
	return strings.CutPrefix(path, t.Module+"/")
}

// dependencies are the libraries of others, and the packages that are there for them.
var dependencies = []struct {
	library string
	only    []string
}{
	{"github.com/spf13/viper", []string{"internal/cli/config"}},
	{"github.com/nats-io", []string{
		"allreduce/natslink", "allreduce/meshlink", "coordinator/control", "coordinator/run/chaos", "worker/agent", "internal/ops/natsserver",
		"internal/tools/testcluster", "internal/tools/bench",
	}},
	{"github.com/hashicorp", []string{"coordinator/raftlog"}},
	{"github.com/klauspost/compress", []string{"storage/archive", "augment/png"}},
	{"github.com/klauspost/cpuid", []string{"worker/internal/benchmark"}},
	{"github.com/ulikunitz/xz", []string{"storage/archive"}},
	{"golang.org/x/text", []string{"internal/base/charset", "storage/archive", "internal/data/source", "internal/data/labelfile", "internal/data/spelling", "internal/zoo/tokenizer"}},
	{"github.com/parquet-go", []string{"internal/data/parquet"}},
	{"github.com/xuri", []string{"internal/data/labelfile"}},
	{"github.com/minio", []string{"storage/s3", "internal/tools/teststore"}},
	{"github.com/vbauerster/mpb", []string{"internal/base/progress"}},
	{"github.com/mattn/go-runewidth", []string{"coordinator/command"}},
	{"github.com/bep/imagemeta", []string{"internal/data/caption"}},
	{"github.com/bmatcuk/doublestar", []string{"internal/data/glob"}},
	{"github.com/cenkalti/backoff", []string{"internal/base/sleep", "worker/carry"}},
	{"github.com/dustin/go-humanize", []string{"internal/base/plural"}},
	{"go.yaml.in/yaml", []string{"internal/cli/config", "internal/data/source", "internal/data/annotation", "internal/job", "coordinator/plan/recipe", "coordinator/plan/intent", "coordinator/run/chaos", "internal/tools/sweep", "internal/tools/bench"}},
	{"golang.org/x/image", []string{"augment/...", "internal/task/overlay"}},
	{"golang.org/x/term", []string{"internal/cli/config", "coordinator/...", "worker/command"}},
	{"golang.org/x/tools", []string{"internal/tools/lint"}},
	{"github.com/prometheus", []string{"internal/ops/metrics", "worker/serve"}},
	{"go.opentelemetry.io", []string{"internal/ops/tracing"}},
	{"github.com/getkin", nil},
	{"google.golang.org/protobuf", []string{"internal/net/onnx", "internal/net/onnxfile", "internal/tools/testonnx", "internal/zoo/tokenizer"}},
	{"gonum.org/v1/plot", []string{"worker/evaluation/report"}},
	{"gonum.org/v1/gonum", []string{"loss", "internal/learn/logistic", "internal/data/appearance", "internal/tools/bench"}},
	{"gorgonia.org", []string{"internal/net/train"}},
	{"github.com/chewxy", []string{"internal/net/train"}},
}

func checkDependencies(t *Tree) []Finding {
	var found []Finding
	for _, f := range t.Files {
		if f.Package == "." {
			continue
		}
		f.imports(func(spec *ast.ImportSpec, path string) {
			for _, d := range dependencies {
				// Tests of other packages may speak to a library's real server, but viper stays where it is.
				if !within(path, d.library+"/...") || f.Test() && d.library != "github.com/spf13/viper" {
					continue
				}
				if !within(f.Package, d.only...) {
					found = append(found, f.at(spec, "%s imports %s, which is for %s alone", f.Package, path, strings.Join(d.only,
						", ")))
				}
			}
		})
	}
	return found
}

func checkConfig(t *Tree) []Finding {
	var found []Finding
	for _, f := range t.Files {
		if f.Command() || f.Package == "." || within(f.Package, "internal/cli/...") {
			continue
		}
		f.imports(func(spec *ast.ImportSpec, path string) {
			pkg, _ := t.own(path)
			if pkg == "internal/cli/config" || slices.Contains([]string{"github.com/spf13/cobra", "github.com/spf13/pflag", "flag"},
				path) {
				if path == "flag" && f.Test() {
					return // -update
				}
				found = append(found, f.at(spec, "%s imports %s, which is for commands alone", f.Package, path))
			}
		})
	}
	return found
}
