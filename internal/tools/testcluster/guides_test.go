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
	"docs/quickstart.md", "README.md", "docs/phone.md", "docs/few-labels.md", "docs/install.md", "docs/check.md",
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

// figures translates the guides' samples, which come from photographs, into what the images of TestGuides must give: 24 clothes of each of three classes, or
// six drawings. LOW~HIGH is a tolerance. Any figure that is not listed must be the page's own, except for timings.
var figures = []string{
	"1344 images for training, in 12 classes; 200 held", "57 images for training, in 3 classes; 15 held",
	"at 224 x 224 pixels", "at 128~160 x 128~160 pixels",
	"94.5% right", "80~100% right", // at most three mistakes
	"95.0% right", "80~100% right",
	"88.2 MB", "87~89 MB",
	"18.3 MB", "18~19 MB",
	"200 held-out images", "15 held-out images",
	"expect 90% to 98%", "expect 50~85% to 90~100%",
	"Bengal 50.9%\tAbyssinian 43.0%\tBombay 1.6%", "Bengal 50~100%\tAbyssinian 0~50%\tBombay 0~25%",

	"5.05 MB", "4.8~5.3 MB",
	"23.11 MB", "22~24 MB",
	"float32: 95.0%, with int8: 95.0%; the same class: 99.0%", "float32: 80~100%, with int8: 80~100%; the same class: 85~100%",
	"accuracy: 95.0%", "accuracy: 80~100%",

	"1424 unlabelled images: Birman 156, British_Shorthair 125", "42 unlabelled images: Birman 14~18, British_Shorthair 12~16",
	"expect 68% to 94%", "expect 40~90% to 85~100%",
	"350 of 386 images whose class is known, 90.7%", "19~21 of 21 images whose class is known, 90~100%",
	"395 unlabelled images: Persian 133, Birman 132, Bengal 130", "42 unlabelled images: Persian 14~20, Birman 11~17, Bengal 8~14",

	"16 labels may be wrong", "2~4 labels may be wrong", // plantFaults adds three of each fault, and one series
	"19 images have duplicates", "3~6 images have duplicates", // and some trousers pass for copies
	"33 images are in 13 series", "5~20 images are in 1~3 series",

	"1132 images for training, with 5 tags (--task tags); 200 held", "57 images for training, with 3 tags (--task tags); 15 held",
	"mAP 96.5%", "mAP 85~100%",
	"mean error 0.17", "mean error 0~0.9", // the labels' own noise gives 0.5
	`"value":1`, `"value":2~4`,
	`"novelty":0.41`, `"novelty":0~1`,

	"192 images for training, 5 of them with masks", "6 images for training, 3 of them with masks",
	"205 images for training, 5 of them with boxes of 3", "6 images for training, 3 of them with boxes of 2",

	"at 160 pixels it takes 498 kB of flash and 236 kB", "at 128~160 pixels it takes 475~500 kB of flash and 190~256 kB",
	"[1, 160, 160, 3]", "[1, 128~160, 128~160, 3]",
}

const figure = `(\d+(?:\.\d+)?)`

// variable lists the parts of a sample that the real output need not repeat literally, and what it may have in their place. The first match wins.
var variable = []struct{ sample, real string }{
	{` ?\.\.\.`, `.*`},
	{`about \d+ minutes?`, `.+`},
	{`[\d.]+ ms\b`, `[\d.]+ ms`},
	{`[0-9a-f]{64}`, `[0-9a-f]{64}`},
	{`\S+\.jpg`, `\S+`},
	{`Abyssinian|Bengal|Birman|Bombay|British_Shorthair|Egyptian_Mau|Maine_Coon|Persian|Siamese|desert|mountains|sea\b|sunset|trees`, `\w+`},
	{`\d+(?:\.\d+)?~\d+(?:\.\d+)?`, figure},
	{`\s+`, `\s+`},
}

// matcherOf returns a function that reports whether a line of real output counts as this line of a sample.
func matcherOf(line string) func(string) bool {
	var parts, tolerances []string
	for _, v := range variable {
		parts = append(parts, "("+v.sample+")")
	}
	line = strings.TrimSpace(line)
	pattern, done := `^\s*`, 0
	for _, at := range regexp.MustCompile(strings.Join(parts, "|")).FindAllStringSubmatchIndex(line, -1) {
		v := variable[slices.IndexFunc(at[2:], func(i int) bool { return i >= 0 })/2]
		pattern, done = pattern+regexp.QuoteMeta(line[done:at[0]])+v.real, at[1]
		if v.real == figure {
			tolerances = append(tolerances, line[at[0]:at[1]])
		}
	}
	expression := regexp.MustCompile(pattern + regexp.QuoteMeta(line[done:]) + `\s*$`)
	return func(output string) bool {
		found := expression.FindStringSubmatch(output)
		return found != nil && slices.EqualFunc(found[1:], tolerances, isWithin)
	}
}

// isWithin reports whether a number lies within a tolerance, LOW~HIGH.
func isWithin(number, tolerance string) bool {
	var value, low, high float64
	_, err := fmt.Sscanf(number+" "+tolerance, "%g %g~%g", &value, &low, &high)
	return err == nil && low <= value && value <= high
}

// check returns an error unless the output has the lines of the sample, in their order and with the expected figures. It may have other lines in between.
func (s step) check(output string) error {
	rest := strings.Split(output, "\n")
	for line := range strings.Lines(strings.NewReplacer(figures...).Replace(s.sample)) {
		i := slices.IndexFunc(rest, matcherOf(line))
		if i < 0 {
			return fmt.Errorf("the page and the table figures call for the line\n%sbut after\n%sthe output is\n%s", line, s.commands, output)
		}
		rest = rest[i+1:]
	}
	return nil
}

// TestFiguresAreInGuides: a sample cannot change without its expected figures.
func TestFiguresAreInGuides(t *testing.T) {
	samples := ""
	for _, page := range guides {
		for _, s := range stepsOf(string(testfile.Read(t, filepath.Join(testcluster.Root(), page)))) {
			samples += s.sample
		}
	}
	for pair := range slices.Chunk(figures, 2) {
		if !strings.Contains(samples, pair[0]) {
			t.Errorf("no sample has %q; update figures", pair[0])
		}
	}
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
	steps := stepsOf("```sh\na\n```\n\n```text\n3 of Bengal/1.jpg: Birman  90~100% in int8, ...\ndone\n```\n\n```console\n$ b\nB\n$ c\n```\n")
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

func TestFiguresOfSamples(t *testing.T) {
	s := step{sample: "student   95.0% right   960 features    6.8 ms on 200 held-out images\n"}
	for output, want := range map[string]bool{
		"student 100.0% right 960 features 112 ms on 15 held-out images": true,
		"student 80.0% right 960 features 0.5 ms on 15 held-out images":  true,
		"student 79.9% right 960 features 6.8 ms on 15 held-out images":  false,
		"student 195.0% right 960 features 6.8 ms on 15 held-out images": false,
		"student 95.0% right 961 features 6.8 ms on 15 held-out images":  false,
		"student 95.0% right 960 features 6.8 ms on 150 held-out images": false,
	} {
		if err := s.check(output); (err == nil) != want {
			t.Errorf("%q: %v", output, err)
		}
	}
}
