package verdict

import (
	"slices"
	"strings"

	"pupil/internal/job/wire"
	"pupil/internal/task"
)

// draft holds the sentences that a task contributes to a verdict.
type draft struct {
	figures  []string // open the findings, and are left out of the brief form
	findings []string
	caveats  []string // the findings that qualify the student's score
	closing  []string // follow the note on excluded images
}

// build makes the verdict for any task. judge sets the verdict's state and advice, and returns the task's sentences.
func build(missing []string, known int, mistakes string, judge func(*wire.Verdict) draft) *wire.Verdict {
	v := &wire.Verdict{State: wire.StateUnknown, Compared: map[string]string{}, Next: []string{}, MissingClasses: missing, KnownImages: known, Mistakes: mistakes}
	d, notes := judge(v), excluded(missing, known)
	v.Brief = slices.Concat(d.findings, notes, d.closing)
	v.Findings, v.Caveats = slices.Concat(d.figures, v.Brief), slices.Concat(d.caveats, notes)
	return v
}

// rank says whether a is better or worse than b by more than a margin. Higher values are better.
func rank(a, b, margin float64) string {
	switch {
	case a > b+margin:
		return better
	case a < b-margin:
		return worse
	}
	return alike
}

// judgeGuessing sets a verdict's state by how a score ranks against guessing. It returns a finding unless the student is better. advice is for a tie.
func judgeGuessing(v *wire.Verdict, ranked, advice string) []string {
	switch v.Compared["guessing"] = ranked; ranked {
	case worse:
		v.State, v.Next = wire.StateFailed, append(v.Next, "Check that the labels belong to these images, with pupil check.")
		return []string{"That is worse than guessing: do not use this student."}
	case alike:
		v.State, v.Next = wire.StateUnknown, append(v.Next, advice)
		return []string{"The held-out images do not show that the student beats guessing."}
	}
	v.State = wire.StateSettled
	return nil
}

// sentences words a score and its notes, after some opening words. Each line must begin in ASCII.
func sentences(opening string, s *task.Score) []string {
	lines := append([]string{opening + s.Text}, s.Notes...)
	for i, line := range lines {
		lines[i] = strings.ToUpper(line[:1]) + line[1:] + "."
	}
	return lines
}

// shows says what a file of the run shows. It returns nil if the file's name is empty.
func shows(file, what string) []string {
	if file == "" {
		return nil
	}
	return []string{file + " shows " + what + "."}
}
