package plan

import (
	"cmp"
	"fmt"
	"image"
	"image/color"
	"path/filepath"
	"strings"
	"testing"

	"pupil/coordinator/plan/check"
	"pupil/internal/data/dataset"
	"pupil/internal/job"
	"pupil/internal/task"
	"pupil/internal/tools/testfile"
)

// img writes a PNG of one colour.
func img(t *testing.T, path string, c color.Color) {
	t.Helper()
	m := image.NewRGBA(image.Rect(0, 0, 40, 30))
	for i := range 40 * 30 {
		m.Set(i%40, i/40, c)
	}
	testfile.Write(t, path, testfile.PNG(t, m))
}

// album writes images into a new folder. Each folder in it gets those of a range of numbers, and a number always gives the same image.
func album(t *testing.T, folders map[string][2]int) string {
	t.Helper()
	root := t.TempDir()
	for folder, numbers := range folders {
		for i := numbers[0]; i < numbers[1]; i++ {
			img(t, filepath.Join(root, folder, fmt.Sprint(i-numbers[0], ".png")), color.RGBA{uint8(40 * i), uint8(67 * i), uint8(5 * i), 255})
		}
	}
	return root
}

type noProgress struct{}

func (noProgress) Set(int, int) {}
func (noProgress) Close()       {}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// stages lets a test run single stages of a plan on this machine.
type stages struct {
	planner
	t       *testing.T
	d       draft
	packer  *splitter
	notices []string
}

func newStages(t *testing.T, c Config) *stages {
	m := &stages{t: t}
	c.Notice, c.Progress = func(text string) { m.notices = append(m.notices, text) }, func(string, string) task.Progress { return noProgress{} }
	m.planner = newPlanner(c, workspace(t.TempDir()), newLocalMachine)
	m.packer = &splitter{planner: m.planner}
	return m
}

// packed surveys and packs a job's images.
func packed(t *testing.T, c Config) *stages {
	t.Helper()
	m := newStages(t, c)
	if err := m.pack(); err != nil {
		t.Fatal(err)
	}
	return m
}

func (m *stages) pack() error {
	found, err := m.takeSurvey(m.t.Context())
	if m.t.Cleanup(found.close); err != nil {
		return err
	}
	m.d = m.newDraft(found)
	m.split()
	return nil
}

func (m *stages) split() { m.d.split = must(m.packer.split(m.t.Context(), m.d)) }

// count gives the stages a draft without images, whose classes have so many labels.
func (m *stages) count(byClass ...int) *stages {
	classes := make([]string, len(byClass))
	m.d = m.newDraft(&survey{labelled: &dataset.Source{Classes: classes}})
	m.d.split = split{classes: classes, byClass: byClass}
	for _, n := range byClass {
		m.d.split.train.images += n
	}
	return m
}

// reviewed runs the stages from the review to the record of leaks.
func (m *stages) reviewed() *Result {
	m.d.findings = must(m.review(m.t.Context(), m.d))
	m.split()
	m.d.leaks = must(m.recordLeaks(m.t.Context(), m.d))
	return m.made()
}

// made is the result as far as the stages have come.
func (m *stages) made() *Result {
	m.d.findings = cmp.Or(m.d.findings, &check.Result{})
	return m.result(m.d, timing{}, &job.Spec{})
}

func (m *stages) selector() *selector         { return &selector{planner: m.planner} }
func (m *stages) said() string                { return strings.Join(m.notices, "\n") }
func (m *stages) sums(folder string) []string { return must(m.open(folder).Sums(m.t.Context())) }

func (m *stages) open(folder string) *dataset.Dataset {
	return must(dataset.Open(m.t.Context(), must(m.work.bucket(folder))))
}
