package testcluster_test

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
)

const figure = `(\d+(?:\.\d+)?)`

// variable lists the parts of a sample that the real output need not repeat literally, and what it may have in their place. The first match wins.
var variable = []struct{ sample, real string }{
	{` ?\.\.\.`, `.*`},
	{`about \d+ minutes?`, `.+`},
	{`[\d.]+ ms\b`, `[\d.]+ ms`},
	{`[0-9a-f]{64}`, `[0-9a-f]{64}`},
	{`\S+\.jpg`, `\S+`},
	{`Abyssinian|Bengal|Birman|Bombay|British_Shorthair|Egyptian_Mau|Maine_Coon|Persian|Siamese`, `\w+`},
	{`desert|mountains|sea\b|sunset|trees|sunflower|anna|bert|carla`, `\w+`},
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
	for line := range strings.Lines(s.sample) {
		i := slices.IndexFunc(rest, matcherOf(line))
		if i < 0 {
			return fmt.Errorf("the page and its figures in the table guides call for the line\n%sbut after\n%sthe output is\n%s", line, s.commands, output)
		}
		rest = rest[i+1:]
	}
	return nil
}

func TestSamplesOfGuides(t *testing.T) {
	s := step{sample: "3 of Bengal/1.jpg: Birman  90~100% in int8, ...\ndone\n"}
	for output, want := range map[string]bool{
		"3 of /a/b.png: Bag 100% in int8, and more\nnoise\n done\n": true,
		"3 of /a/b.png: Bag 100% in int4, and more\ndone\n":         false,
		"3 in /a/b.png: Bag 100% in int8, and more\ndone\n":         false,
		"3 of /a/b.png: Bag 100% in int8, and more\ndone now\n":     false,
		"done\n3 of /a/b.png: Bag 100% in int8, and more\n":         false,
	} {
		if err := s.check(output); (err == nil) != want {
			t.Errorf("%q: %v", output, err)
		}
	}
}

func TestFiguresOfSamples(t *testing.T) {
	s := step{sample: "student   80~100% right   960 features    6.8 ms on 15 held-out images\n"}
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
