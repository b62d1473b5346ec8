package testcluster_test

import (
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testfile"
)

// guides are the pages that TestGuides runs, in order. They share a folder, so a page can use the results of an earlier one.
var guides = []string{
	"docs/quickstart.md", "README.md", "docs/phone.md", "docs/few-labels.md", "docs/no-labels.md", "docs/install.md", "docs/check.md",
	"docs/tags.md", "docs/masks.md", "docs/boxes.md", "docs/chips.md",
}

// A step is some commands of a guide, and the sample of their output that the guide shows.
type step struct{ commands, sample string }

// stepsOf reads a page. An sh block is a step, and a text block right after it is its sample. In a console block, each line with a prompt starts a step.
func stepsOf(page string) []step {
	var steps []step
	for _, block := range regexp.MustCompile("(?ms)^ *```(sh|bash|shell|console)\n(.*?)^ *```\n(?:\n```text\n(.*?)^```\n)?").FindAllStringSubmatch(page, -1) {
		if block[1] != "console" {
			steps = append(steps, step{block[2], block[3]})
			continue
		}
		for _, text := range regexp.MustCompile(`(?m)^\$ `).Split(block[2], -1)[1:] {
			command, sample, _ := strings.Cut(text, "\n")
			steps = append(steps, step{command + "\n", sample})
		}
	}
	return steps
}

// variable lists the parts of a sample that depend on the images or the machine, and what the real output may have in their place. The first match wins.
var variable = []struct{ sample, real string }{
	{` ?\.\.\.`, `.*`},
	{`about \d+ minutes?`, `.+`},
	{`[0-9a-f]{64}`, `[0-9a-f]{64}`},
	{`\S+\.jpg`, `\S+`},
	{`Abyssinian|Bengal|Birman|Bombay|British_Shorthair|Egyptian_Mau|Maine_Coon|Persian|Siamese|desert|mountains|sea\b|sunset|trees`, `\w+`},
	{`\b\d+(?:\.\d+)?\b`, `[\d.]+`},
	{`\s+`, `\s+`},
}

// patternOf returns the expression that a line of real output must match to count as this line of a sample.
func patternOf(line string) *regexp.Regexp {
	var parts []string
	for _, v := range variable {
		parts = append(parts, "("+v.sample+")")
	}
	line = strings.TrimSpace(line)
	pattern, done := `^\s*`, 0
	for _, at := range regexp.MustCompile(strings.Join(parts, "|")).FindAllStringSubmatchIndex(line, -1) {
		matched := slices.IndexFunc(at[2:], func(i int) bool { return i >= 0 }) / 2
		pattern, done = pattern+regexp.QuoteMeta(line[done:at[0]])+variable[matched].real, at[1]
	}
	return regexp.MustCompile(pattern + regexp.QuoteMeta(line[done:]) + `\s*$`)
}

// check returns an error unless the output has the lines of the sample, in their order. It may have others in between.
func (s step) check(output string) error {
	rest := strings.Split(output, "\n")
	for line := range strings.Lines(s.sample) {
		i := slices.IndexFunc(rest, patternOf(line).MatchString)
		if i < 0 {
			return fmt.Errorf("the page shows the line\n%sbut after\n%sthe output is\n%s", line, s.commands, output)
		}
		rest = rest[i+1:]
	}
	return nil
}

// TestGuidesAreListed: no page has commands in a shell block, or a sample, that TestGuides would miss.
func TestGuidesAreListed(t *testing.T) {
	pages, err := filepath.Glob(filepath.Join(testcluster.Root(), "docs", "*.md"))
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range append(pages, filepath.Join(testcluster.Root(), "README.md")) {
		name, page := strings.TrimPrefix(file, testcluster.Root()+"/"), string(testfile.Read(t, file))
		if name == "docs/api.md" { // TestAPIExamples runs it
			continue
		}
		steps, listed := stepsOf(page), slices.Contains(guides, name)
		if listed != (len(steps) > 0) {
			t.Errorf("%s has %d shell blocks; guides must list exactly the pages that have any", name, len(steps))
		}
		if listed && strings.Count(page, "```text\n") != strings.Count(page, "```\n\n```text\n") {
			t.Errorf("%s has a sample that does not follow its commands directly", name)
		}
	}
}

func TestSamplesOfGuides(t *testing.T) {
	steps := stepsOf("```sh\na\n```\n\n```text\n12 of Bengal/1.jpg: Birman  9.5% in int8, ...\ndone\n```\n\n```console\n$ b\nB\n$ c\n```\n")
	if len(steps) != 3 || !slices.Equal(steps[1:], []step{{"b\n", "B\n"}, {"c\n", ""}}) {
		t.Fatalf("%q", steps)
	}
	for output, want := range map[string]bool{
		"3 of /a/b.png: Bag 100% in int8, and more\nnoise\n done\n": true,
		"3 of /a/b.png: Bag 100% in int4, and more\ndone\n":         false,
		"3 in /a/b.png: Bag 100% in int8, and more\ndone\n":         false,
		"3 of /a/b.png: Bag 100% in int8, and more\ndone now\n":     false,
		"done\n3 of /a/b.png: Bag 100% in int8, and more\n":         false,
	} {
		if err := steps[0].check(output); (err == nil) != want {
			t.Errorf("%q: %v", output, err)
		}
	}
}
