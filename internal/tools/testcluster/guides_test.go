package testcluster_test

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testfile"
)

// A guidePage is a page that TestGuides follows in a folder of its own, where it finds the images of writeInputs.
type guidePage struct {
	file    string
	needs   string   // names of sharedModels and of supplies, with spaces between them
	setup   string   // commands that give the reader whatever else the page assumes
	changes []string // pairs of an expression and its replacement, which fit the page's commands to these images and this machine
	figures []string // pairs of a text in a sample and what these images must give instead, where LOW~HIGH is a tolerance
	leaves  string   // files that the page promises, with spaces between them

	// unrun has the commands that cannot run here, each as its start and the reason. The program still checks their names and flags.
	unrun map[string]string
}

func (p guidePage) text(t *testing.T) string {
	return string(testfile.Read(t, filepath.Join(testcluster.Root(), p.file)))
}

// notGuides are the pages with commands that TestGuides leaves out, and the reasons.
var notGuides = map[string]string{
	"docs/api.md":      "TestAPIExamples follows it",
	"docs/cluster.md":  "TestClusterGuide follows it",
	"docs/go.md":       "the tests of worker/student follow it",
	"docs/commands.md": "it is generated from the programs",
	"docs/results.md":  "it records how its measurements were made",
}

// TestGuidesAreListed: no page has a command or a sample that TestGuides would miss.
func TestGuidesAreListed(t *testing.T) {
	files, err := filepath.Glob(filepath.Join(testcluster.Root(), "docs", "*.md"))
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range append(files, filepath.Join(testcluster.Root(), "README.md")) {
		name, page := strings.TrimPrefix(file, testcluster.Root()+"/"), string(testfile.Read(t, file))
		steps, listed := stepsOf(page), slices.ContainsFunc(guides, func(p guidePage) bool { return p.file == name })
		if notGuides[name] != "" && !listed {
			continue
		}
		if listed != (len(steps) > 0) {
			t.Errorf("%s has %d steps; guides must list exactly the pages that have any", name, len(steps))
		}
		for _, line := range missedIn(page, steps) {
			t.Errorf("%s: no test runs %q; put it into an sh block, or an indented one after an empty line", name, line)
		}
		for _, sample := range regexp.MustCompile("(?ms)^```text\n(.*?)^```").FindAllStringSubmatch(page, -1) {
			if listed && !slices.ContainsFunc(steps, func(s step) bool { return strings.HasSuffix(s.sample, sample[1]) }) {
				t.Errorf("%s: this sample does not follow its commands directly:\n%s", name, sample[1])
			}
		}
	}
}

// TestGuidesMatchTheirTable: a page cannot change without the figures, changes and exceptions that it has in guides.
func TestGuidesMatchTheirTable(t *testing.T) {
	for _, p := range guides {
		var all step
		for _, s := range stepsOf(p.text(t)) {
			all = step{all.commands + s.commands, all.sample + s.sample}
		}
		for pair := range slices.Chunk(p.figures, 2) {
			if !strings.Contains(all.sample, pair[0]) {
				t.Errorf("%s: no sample has %q; update its figures", p.file, pair[0])
			}
		}
		for start := range p.unrun {
			if !strings.Contains("\n"+all.commands, "\n"+start) {
				t.Errorf("%s: no command starts with %q; update unrun", p.file, start)
			}
		}
		for pair := range slices.Chunk(p.changes, 2) {
			changed := changedBy(pair, all.commands)
			if changed == all.commands {
				t.Errorf("%s: no command matches %q; update its changes", p.file, pair[0])
			}
			all.commands = changed
		}
	}
}

// changedBy applies pairs of an expression and its replacement to some commands, one pair after the other.
func changedBy(changes []string, commands string) string {
	for pair := range slices.Chunk(changes, 2) {
		commands = regexp.MustCompile("(?m)"+pair[0]).ReplaceAllString(commands, pair[1])
	}
	return commands
}
