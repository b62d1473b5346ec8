package command

import (
	"flag"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"pupil/internal/cli/config"
	"pupil/internal/cli/helppage"
	"pupil/internal/tools/testfile"
)

func TestCommandsAreListed(t *testing.T) {
	root, names := &cobra.Command{}, []string{}
	addCommands(root)
	for _, c := range root.Commands() {
		names = append(names, c.Name())
	}
	if slices.Sort(names); !slices.Equal(names, slices.Sorted(slices.Values(config.Commands["worker"]))) {
		t.Errorf("config.Commands should have %q", names)
	}
}

func TestWrongProgram(t *testing.T) {
	for line, want := range map[string]string{
		"train photos": "run coordinator train", "train photos --minutes 3": "run coordinator train", "train --help": "run coordinator train",
		"help train": "run coordinator train", "data import a b": "run coordinator data", "serve": "run coordinator serve",
		"serve --peers a": "run coordinator serve", "predikt a --json": "did you mean predict?",
	} {
		if code, said := exits(t, strings.Fields(line)...); code != config.ExitUsage || !strings.Contains(said, want) {
			t.Errorf("%s: exit code %d and %q, want %q", line, code, said, want)
		}
	}
}

func TestWrongFiles(t *testing.T) {
	model, images := copied(t), corners(t)
	files := album(t, map[string][]byte{"photo": square(t, 1), "table": []byte("name,x\na,1\n"), "job": []byte("dataset:\n  train: a\n")})
	file := func(name string) string { return filepath.Join(files, name) }
	for _, args := range [][]string{{"fit-head", model, images}, {"enroll", model, images, "--gallery", file("people")}} {
		if code, said := exits(t, args...); code != config.ExitDone {
			t.Fatal(said)
		}
	}
	for want, args := range map[string][]string{
		"name the model first":                     {"predict", file("photo"), model},
		"give a safetensors, PyTorch or ONNX file": {"extract", file("table"), images},
		"does not look like an image":              {"extract", model, filepath.Join(model, "model.safetensors")},
		"not a folder":                             {"verify", file("table")},
		"not a head":                               {"classify", model, images, "--head", file("table")},
		"not a gallery":                            {"identify", model, images, "--gallery", filepath.Join(model, "head.safetensors")},
		"a job is written as keys and values":      {"views", file("table")},
		"dataset":                                  {"inspect", model, "--config", file("job")},
		"give a table":                             {"fit-head", model, images, "--labels", file("people")},
	} {
		if code, said := exits(t, args...); code == config.ExitDone || !strings.Contains(said, want) {
			t.Errorf("%q: exit code %d and %q, want %q", args, code, said, want)
		}
	}
}

var updatePage = flag.Bool("update", false, "regenerate docs/commands.md and the keywords of the Python package")

func TestCommandsPage(t *testing.T) {
	root := &cobra.Command{Use: "worker"}
	addCommands(root)
	testfile.Generated(t, "../../docs/commands.md", root.Name(), helppage.Markdown(root), *updatePage, "go test ./worker/command -run CommandsPage -update")
}

// TestKeywords keeps the Python package in step with the flags. Its server has no other clients, and so needs no address, guards or limits.
func TestKeywords(t *testing.T) {
	serve, export := serveCommand(), exportCommand()
	new(cobra.Command{Use: "worker"}).AddCommand(serve, export)
	public := strings.Fields("listen tls-cert tls-key tokens-file origins label-studio label-studio-images label-studio-token max-requests max-images max-bytes max-pixels timeout teacher-queue drain")
	text := helppage.KeywordsHeader + helppage.Keywords("Load", serve, public...) + helppage.Keywords("Export", export, "json", "out")
	predict := &cobra.Command{Use: "predict"}
	serve.Parent().AddCommand(predict)
	for name := range strings.FieldsSeq("assume broken label-columns label-encoding labels threshold") {
		predict.Flags().AddFlag(predictCommand().Flag(name))
	}
	text += helppage.Keywords("Scoring", predict)
	eval := evalCommand()
	serve.Parent().AddCommand(eval)
	ofRuns := "against best brief corruptions end-with-stdin full job json max-mb max-ms progress teacher test train write"
	text += helppage.Keywords("Compare", eval, strings.Fields(ofRuns)...)
	testfile.Golden(t, "../../deploy/python/pupil_vision/_worker.py", text, *updatePage, "go test ./worker/command -run Keywords -update")
}
