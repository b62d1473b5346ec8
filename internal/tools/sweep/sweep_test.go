package sweep

import (
	"bytes"
	"errors"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"pupil/internal/tools/testfile"
)

// TestFiles: the sweeps here can be run, and no two of their settings are the same job.
func TestFiles(t *testing.T) {
	files, err := filepath.Glob("*.yaml")
	if err != nil {
		t.Fatal(err)
	}
	sweeps := 0
	for _, file := range files {
		if strings.HasSuffix(file, ".job.yaml") {
			continue
		}
		sweeps++
		s, err := open(file)
		if err != nil {
			t.Error(err)
			continue
		}
		tasks, err := s.tasks(regexp.MustCompile(""), nil)
		if err != nil {
			t.Errorf("%s: %v", file, err)
		}
		jobs := map[key]task{}
		for _, task := range tasks {
			if task.teacher != nil {
				task.Inputs = task.teacher.JobDigest
			}
			if same, ok := jobs[task.key]; ok {
				t.Errorf("%s: %s is the same job as %s", file, task.setting, same.setting)
			}
			jobs[task.key] = task
		}
		if _, err := load(strings.TrimSuffix(file, ".yaml") + ".jsonl"); err != nil {
			t.Error(err)
		}
	}
	if sweeps < 2 {
		t.Errorf("%d sweep files", sweeps)
	}
}

// two is a sweep of two settings and as many seeds.
func two(t *testing.T) *sweep {
	t.Helper()
	folder := t.TempDir()
	path := filepath.Join(folder, "two.yaml")
	const text = "{seeds: 2, compare: a, settings: {a: {batch: 16}, b: {batch: 24, dataset.train: 'folds/{seed}'}}, job: "
	here, err := filepath.Abs("cifar10.job.yaml")
	if err != nil {
		t.Fatal(err)
	}
	testfile.Write(t, path, []byte(text+here+"}"))
	s, err := open(path)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestStudentStartsFromTheTeacher(t *testing.T) {
	s, err := open("flowers-long.yaml")
	if err != nil {
		t.Fatal(err)
	}
	s.teacher = "s3://models/{seed}"
	tasks, err := s.tasks(regexp.MustCompile("teacher_tuned"), nil)
	if err != nil {
		t.Fatal(err)
	}
	if got := tasks[1].spec.Student.Init; got != "s3://models/2" {
		t.Errorf("student.init of the second seed is %s", got)
	}
}

func tasksOf(t *testing.T, s *sweep) []task {
	t.Helper()
	all, err := s.tasks(regexp.MustCompile(""), nil)
	if err != nil {
		t.Fatal(err)
	}
	return all
}

func TestResultsSurviveAnyEnd(t *testing.T) {
	path := filepath.Join(t.TempDir(), "sweep.jsonl")
	first, second := result{Setting: "a", Seed: 1, JobDigest: "1"}, result{Setting: "a", Seed: 2, JobDigest: "2"}
	if err := errors.Join(add(path, first), add(path, second)); err != nil {
		t.Fatal(err)
	}
	whole := testfile.Read(t, path)
	for end := range whole { // a program that was killed while it wrote
		testfile.Write(t, path, whole[:end])
		want := bytes.Count(whole[:end], []byte("\n"))
		if all, err := load(path); err != nil || len(all) != want {
			t.Fatalf("cut at %d: %d results, %v; want %d", end, len(all), err, want)
		}
		if err := add(path, second); err != nil {
			t.Fatal(err)
		}
		if all, err := load(path); err != nil || all[second.key] != second {
			t.Fatalf("cut at %d and continued: %+v, %v", end, all, err)
		}
	}
	testfile.Write(t, path, []byte("{}\n"))
	if _, err := load(path); err == nil || !strings.Contains(err.Error(), "sweep.jsonl:1") {
		t.Errorf("no result: %v", err)
	}
}

func TestTable(t *testing.T) {
	s := two(t)
	tasks := tasksOf(t, s)
	have := results{}
	for i, accuracy := range []float64{0.80, 0.83, 0.82, 0.84} { // a and b with seed 1, then with 2
		have[tasks[i].key] = result{Accuracy: accuracy, Seconds: 90}
	}
	const want = `| setting | seeds | accuracy, % | above ` + "`a`" + ` | minutes |
| --- | --- | --- | --- | --- |
| ` + "`b`" + ` | 2 | 83.50 ± 0.50 | +2.50 ± 0.50 | 2 |
| ` + "`a`" + ` | 2 | 81.00 ± 1.00 | – | 2 |
`
	if got := s.table(tasks, have); got != want {
		t.Errorf("table\n%s\nwant\n%s", got, want)
	}
}
