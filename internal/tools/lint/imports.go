package lint

import (
	"go/ast"
	"slices"
	"strconv"
	"strings"
)

// layers are the folders of internal, from the ground up. A package imports from its own folder and from lower ones. Tests are exempt.
var layers = []string{"base", "ops", "kernel", "net", "data", "models", "learn", "task", "app", "cli", "tools"}

// pinned are the packages that cannot move into their layer's folder: released signatures have their types, and a type's path is part of the API.
var pinned = map[string]string{
	"internal/base/charset":    "base",
	"internal/ops/certificate": "ops",
	"internal/ops/diagnose":    "ops",
	"internal/ops/metrics":     "ops",
	"internal/ops/tracing":     "ops",
	"internal/net/novelty":     "net",
	"internal/learn/review":    "learn",
	"coordinator/studio/album": "app",

	"internal/learn/featurecache": "learn",
	"internal/cli/workercmd":      "app",
}

// layerOf returns the index of a package's folder in layers, or -1.
func layerOf(pkg string) int {
	return slices.IndexFunc(layers, func(folder string) bool { return pinned[pkg] == folder || within(pkg, "internal/"+folder+"/...") })
}

// reach returns the highest layer that a package may import, or -1 if the package has no place in the tree.
func reach(pkg string) int {
	switch {
	case within(pkg, "coordinator", "worker", "deploy/..."):
		return layerOf("internal/tools")
	case within(pkg, "coordinator/..."):
		return layerOf("internal/app")
	case within(pkg, "worker/..."):
		return layerOf("internal/task")
	case within(pkg, "allreduce/...", "augment/...", "loss/...", "storage/..."):
		return layerOf("internal/zoo")
	}
	return layerOf(pkg)
}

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

func checkLayers(t *Tree) []Finding {
	var found []Finding
	unknown := map[string]bool{}
	for _, f := range t.Files {
		if f.Test() || f.Package == "." { // the top level has no packages; the rule top says so
			continue
		}
		if reach(f.Package) < 0 {
			if !unknown[f.Package] {
				found = append(found, f.at(f.AST.Name, "package %s is in no layer; move it into one of internal/{%s}", f.Package, strings.Join(layers, ",")))
			}
			unknown[f.Package] = true
			continue
		}
		f.imports(func(spec *ast.ImportSpec, path string) {
			pkg, ok := t.own(path)
			if !ok {
				return
			}
			if message := mayImport(f.Package, pkg); message != "" {
				found = append(found, f.at(spec, "%s imports %s: %s", f.Package, pkg, message))
			}
		})
	}
	return found
}

// mayImport says what is wrong with an import of the tree's own package, or "".
func mayImport(from, pkg string) string {
	shared := within(pkg, "internal/job/wire", "internal/job")
	switch {
	case layerOf(pkg) > reach(from):
		return "imports point down, and it is in a higher layer"
	case within(from, "internal/base/...") && layerOf(pkg) < 0:
		return "internal/base imports nothing else"
	case !within(pkg, "coordinator/...", "worker/...") || within(from, "internal/tools/...", "deploy/..."):
	case within(from, "allreduce/...", "augment/...", "loss/...", "storage/..."):
		return "a library imports nothing of the programs"
	case within(pkg, "coordinator/...") && !within(from, "coordinator/...") && !shared:
		return "of the coordinator, only wire and job are shared"
	case within(pkg, "worker/...") && !within(from, "worker/...", "internal/app/...", "internal/cli/..."):
		return "others run networks through internal/app"
	}
	return ""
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
	{"github.com/klauspost/compress", []string{"storage/archive"}},
	{"github.com/klauspost/cpuid", []string{"worker/internal/benchmark"}},
	{"github.com/ulikunitz/xz", []string{"storage/archive"}},
	{"golang.org/x/text", []string{"internal/base/charset", "storage/archive", "internal/data/source", "internal/data/labelfile", "internal/zoo/tokenizer"}},
	{"github.com/parquet-go", []string{"internal/data/parquet"}},
	{"github.com/xuri", []string{"internal/data/labelfile"}},
	{"github.com/minio", []string{"storage/s3", "internal/tools/teststore"}},
	{"github.com/vbauerster/mpb", []string{"internal/base/progress"}},
	{"github.com/jedib0t/go-pretty", []string{"coordinator/...", "worker"}},
	{"go.yaml.in/yaml", []string{"internal/cli/config", "internal/data/source", "internal/data/annotation", "internal/job", "coordinator/plan/recipe", "coordinator/plan/intent", "coordinator/run/chaos", "internal/tools/sweep", "internal/tools/bench"}},
	{"golang.org/x/image", []string{"augment/...", "internal/task/overlay"}},
	{"golang.org/x/term", []string{"internal/cli/config", "coordinator/...", "worker"}},
	{"golang.org/x/tools", []string{"internal/tools/lint"}},
	{"github.com/prometheus", []string{"internal/ops/metrics", "worker/serve"}},
	{"go.opentelemetry.io", []string{"internal/ops/tracing"}},
	{"github.com/getkin", nil},
	{"google.golang.org/protobuf", []string{"internal/net/onnx", "internal/net/onnxfile", "internal/tools/testonnx", "internal/zoo/tokenizer"}},
	{"gonum.org/v1/plot", []string{"worker/evaluate/report"}},
	{"gonum.org/v1/gonum", []string{"loss", "internal/learn/logistic", "internal/data/appearance"}},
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
		if f.Main() || f.Package == "." || within(f.Package, "internal/cli/...") {
			continue
		}
		f.imports(func(spec *ast.ImportSpec, path string) {
			pkg, _ := t.own(path)
			if pkg == "internal/cli/config" || slices.Contains([]string{"github.com/spf13/cobra", "github.com/spf13/pflag", "flag"},
				path) {
				if path == "flag" && f.Test() {
					return // -update
				}
				found = append(found, f.at(spec, "%s imports %s, which is for mains alone", f.Package, path))
			}
		})
	}
	return found
}
