package testcluster_test

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

// A step is some commands of a guide, each on a line, and the sample of their output that the guide shows.
type step struct{ commands, sample string }

var (
	// codeBlock matches a fenced or an indented block, and the text block that may follow it. Its groups are the fence's language, the fenced lines, the
	// indented lines and the text.
	codeBlock = regexp.MustCompile("(?m)(?:^ *```(.*)\n((?s:.*?))^ *```\n|^\n((?: {4}.*\n)+))(?:\n```text\n((?s:.*?))^```\n)?")
	// shellPrompt matches the start of a command in a console block, which may name a machine.
	shellPrompt = regexp.MustCompile(`^\w*\$ `)
	// ourCommand matches a call of one of the programs anywhere in a line, after any variables and whatever the program's path.
	ourCommand = regexp.MustCompile(`(?:^|[$|;&(]|\b(?:sudo|exec|time)) *(?:\w+=\S* +)*(?:[\w.~/]*/)?((?:pupil|coordinator|worker) +[a-z-].*)`)
	// otherCommand matches the other commands that a reader types in an indented block next to ours. Those that build and install are left to the tests
	// of packaging.
	otherCommand = regexp.MustCompile(`^(export|curl|openssl|exiftool) `)
)

// stepsOf reads a page. An sh block is one step. In a console block or an indented one, each command is a step, and the lines under it are its sample. A
// text block right after a block is the sample of its last step.
func stepsOf(page string) (steps []step) {
	for _, block := range codeBlock.FindAllStringSubmatch(page, -1) {
		language, lines := block[1], regexp.MustCompile(`\\\n *`).ReplaceAllString(block[2]+block[3], "")
		var found []step
		switch language {
		case "sh", "bash", "shell":
			found = []step{{commands: lines}}
		case "", "console":
			for line := range strings.Lines(lines) {
				line = strings.TrimLeft(line, " ")
				if shellPrompt.MatchString(line) || language == "" && (ourCommand.MatchString(line) || otherCommand.MatchString(line)) {
					found = append(found, step{commands: shellPrompt.ReplaceAllString(line, "")})
				} else if len(found) > 0 && !strings.HasPrefix(line, "kubectl ") { // That command needs Kubernetes, and is no sample either.
					found[len(found)-1].sample += line
				}
			}
		}
		if len(found) > 0 {
			found[len(found)-1].sample += block[4]
		}
		steps = append(steps, found...)
	}
	return steps
}

// missedIn returns the lines in a page's blocks that call one of the programs, but are in none of its steps. It reads the page line by line, so that it
// does not share the faults of [stepsOf].
func missedIn(page string, steps []step) (missed []string) {
	fenced := false
	for line := range strings.Lines(page) {
		text := strings.TrimRight(strings.TrimSpace(line), `\`)
		if strings.HasPrefix(text, "```") || strings.HasPrefix(text, "~~~") {
			fenced = !fenced
		}
		call := ourCommand.FindStringSubmatch(text)
		if call == nil || !fenced && !strings.HasPrefix(line, "    ") && !strings.HasPrefix(line, "\t") {
			continue
		}
		if !slices.ContainsFunc(steps, func(s step) bool { return strings.Contains(s.commands+s.sample, call[1]) }) {
			missed = append(missed, text)
		}
	}
	return missed
}

func TestStepsOfGuides(t *testing.T) {
	for page, want := range map[string][]step{
		"```sh\na\nb\n```\n\n```text\nB\n```\n":                                {{"a\nb\n", "B\n"}},
		"```console\n$ b\nB\nhost$ c\n```\n":                                   {{"b\n", "B\n"}, {"c\n", ""}},
		"Run:\n\n    pupil a\n    A\n    cat x | pupil b\n\n```text\nB\n```\n": {{"pupil a\n", "A\n"}, {"cat x | pupil b\n", "B\n"}},
		"1. Run:\n\n       worker a \\\n         --b\n":                        {{"worker a --b\n", ""}},
		"Run:\n\n    export A=1\n    B=2 bin/coordinator a\n":                  {{"export A=1\n", ""}, {"B=2 bin/coordinator a\n", ""}},
		"Run:\n\n    A=/srv/pupil docker up\n":                                 nil,
		"Files:\n\n    photos/1.jpg\n\nThen `pupil a`.\n":                      nil,
		"```go\nfunc f() {\n\n    pupil := 1\n}\n```\n":                        nil,
	} {
		if steps := stepsOf(page); !slices.Equal(steps, want) || missedIn(page, steps) != nil {
			t.Errorf("%q has the steps %q, and misses %q", page, steps, missedIn(page, steps))
		}
	}
	for _, page := range []string{
		"```zsh\npupil a\n```\n", "```text\n$ worker a\n```\n", "~~~\npupil a\n~~~\n", "- Run:\n    pupil a\n", "Run:\n\n\tsudo pupil a\n",
	} {
		if missedIn(page, stepsOf(page)) == nil {
			t.Errorf("the command in %q goes unnoticed", page)
		}
	}
}
