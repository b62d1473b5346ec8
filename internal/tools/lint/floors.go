package lint

import (
	"go/ast"
	"slices"
	"strings"
)

// floors is the whole tree, from the ground up. "a < b" says that b stands on a, and so may import a and all that a stands on. Folders that share a line
// share a floor. A folder includes those below it, unless they are named themselves.
//
// This is a statement of policy, and has no exceptions. Do not change it to mend a build.
const floors = `
	# Text, files, limits and random numbers, which any program needs.
	internal/base

	# The processor's kernels, and what a server needs: ports, brokers, certificates and metrics.
	< internal/kernel internal/ops

	# The four libraries.
	< allreduce augment loss storage

	# Networks as graphs, and then the weights that others have published for them.
	< internal/net
	< internal/zoo

	# Images and labels, the methods that learn from features, and the kinds of answer.
	< internal/data
	< internal/learn
	< internal/task

	# A trained model, a job that makes one, the teacher's passes before that job, and the evaluation after it.
	< internal/model
	< internal/job
	< internal/teach
	< internal/evaluate

	# Flags, help and configuration.
	< internal/cli;

	# The two programs stand side by side, and neither imports the other.
	internal/cli < worker < worker/command < deploy;
	internal/cli < coordinator < coordinator/plan < coordinator/run < coordinator/studio < coordinator/command < deploy;

	# No program links the tools for tests and benchmarks.
	deploy < internal/tools;
`

// house has the folders of floors, each with those that it may import.
type house map[string][]string

// readHouse reads a text like floors.
func readHouse(text string) house {
	var rules strings.Builder
	for line := range strings.Lines(text) {
		code, _, _ := strings.Cut(line, "#")
		rules.WriteString(code + "\n")
	}
	h := house{}
	for rule := range strings.SplitSeq(rules.String(), ";") {
		var reach []string
		for floor := range strings.SplitSeq(rule, "<") {
			for folder := range strings.FieldsSeq(floor) {
				reach = append(append(reach, folder), h[folder]...)
			}
			for folder := range strings.FieldsSeq(floor) {
				h[folder] = slices.Clone(reach)
			}
		}
	}
	return h
}

// folderOf returns the nearest folder of the house that holds a package, or "".
func (h house) folderOf(pkg string) (nearest string) {
	for folder := range h {
		if within(pkg, folder+"/...") && len(folder) > len(nearest) {
			nearest = folder
		}
	}
	return nearest
}

func checkFloors(t *Tree) []Finding {
	var found []Finding
	h := readHouse(floors)
	for _, f := range t.Files {
		if f.Test() || f.Package == "." { // The rule "top" refuses a package at the top level.
			continue
		}
		own := h.folderOf(f.Package)
		if f.Main() && h[own+"/command"] != nil { // A program's main is the door to its commands.
			own += "/command"
		}
		if own == "" {
			found = append(found, f.at(f.AST.Name, "package %s is on no floor; see internal/tools/lint/floors.go", f.Package))
			continue
		}
		f.imports(func(spec *ast.ImportSpec, path string) {
			if pkg, ok := t.own(path); ok && !slices.Contains(h[own], h.folderOf(pkg)) {
				found = append(found, f.at(spec, "%s imports %s, but %s does not stand on that", f.Package, pkg, own))
			}
		})
	}
	return found
}
