package studio

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"pupil/coordinator/job"
	"pupil/coordinator/local"
	"pupil/coordinator/newjob"
	"pupil/coordinator/recipe"
	"pupil/coordinator/wire"
	"pupil/internal/featurecache"
	"pupil/internal/sleep"
	"pupil/internal/system"
	"pupil/storage"
	"pupil/storage/checkpoint"
	"pupil/storage/dataset"
	"pupil/storage/location"
)

// Guess is a class with its probability.
type Guess struct {
	Class       string  `json:"class"`
	Probability float64 `json:"probability"`
}

// Answer is what a student says to a picture.
type Answer struct {
	Picture
	Guesses []Guess `json:"guesses"`        // the most probable first
	None    bool    `json:"none,omitempty"` // it perhaps shows none of the classes
}

// Result is what a finished training has reached.
type Result struct {
	Number   int              `json:"number"`
	Ended    time.Time        `json:"ended"`
	Train    int              `json:"train"` // pictures
	Accuracy *wire.Classifier `json:"accuracy"`
	Verdict  *wire.Verdict    `json:"verdict"`
	Classes  []Recall         `json:"classes"` // the weakest first
	Mistakes int              `json:"mistakes"`
	Suspects int              `json:"suspects"` // pictures that it was trained on, and takes for another class
	LeftOut  []LeftOut        `json:"left_out"` // pictures that could not be used
	Settings []recipe.Setting `json:"settings"` // what was chosen for it
	Place    string           `json:"place"`    // of the student
}

// Recall is how often pictures of a class are recognised.
type Recall struct {
	Class string `json:"class"`
	Right int    `json:"right"`
	Of    int    `json:"of"`
}

// worker runs the worker's program, and returns what it prints.
func (s *Studio) worker(ctx context.Context, in io.Reader, args ...string) ([]byte, error) {
	cmd := exec.CommandContext(ctx, s.config.Worker, args...)
	cmd.Env, cmd.SysProcAttr, cmd.Stdin = local.WorkerEnvironment(), system.OwnGroup(), in
	cmd.Env = append(cmd.Env, featurecache.SizeVariable+"=0") // pictures that are tried leave nothing on disk
	var messages bytes.Buffer
	cmd.Stderr = &messages
	out, err := cmd.Output()
	var exit *exec.ExitError
	if errors.As(err, &exit) && ctx.Err() == nil {
		return nil, errors.New(strings.TrimPrefix(strings.TrimSpace(messages.String()), "worker: "))
	}
	return out, cmp.Or(context.Cause(ctx), err)
}

// classify is worker classify: what a student says to images.
func (s *Studio) classify(ctx context.Context, in io.Reader, student string, args ...string) ([]Answer, error) {
	out, err := s.worker(ctx, in, append([]string{"classify", "--json", "--broken", "skip", student}, args...)...)
	if err != nil {
		return nil, err
	}
	var answers []Answer
	lines := bufio.NewScanner(bytes.NewReader(out))
	lines.Buffer(nil, 1<<24)
	for lines.Scan() {
		var l struct {
			Name    string
			Label   string
			Classes []Guess
			None    bool
		}
		if err := json.Unmarshal(lines.Bytes(), &l); err != nil {
			return nil, fmt.Errorf("read the answers of worker classify: %w", err)
		}
		answers = append(answers, Answer{Picture{l.Label, strings.TrimPrefix(l.Name, l.Label+"/")}, l.Classes, l.None})
	}
	return answers, lines.Err()
}

// judge asks a finished student about the pictures that were held out, and about those that it was trained on: where it still says another
// class, the picture may lie in the wrong one.
func (s *Studio) judge(ctx context.Context, number int) error {
	p := s.project
	for _, of := range []struct{ split, file string }{{dataset.SplitTrain, suspectsFile}, {dataset.SplitTest, answersFile}} { // with the last one it is finished
		packed := p.training(number, jobFolder, of.split)
		answers := []Answer{}
		if _, err := os.Stat(packed); err == nil {
			if answers, err = s.classify(ctx, nil, p.training(number, runFolder, wire.StudentFolder), "--top", "3", packed); err != nil {
				return err
			}
		}
		if of.file == suspectsFile {
			answers = doubtful(answers)
		}
		if err := writeJSON(p.training(number, of.file), answers); err != nil {
			return err
		}
	}
	return nil
}

// doubtful are the wrong answers about pictures that a student was trained on: none where there are so many that the student is to blame.
func doubtful(answers []Answer) []Answer {
	if out := wrong(answers); len(out) <= len(answers)/5 {
		return out
	}
	return []Answer{}
}

// suspects are the pictures that a finished student was trained on and takes for another class, the surest first.
func (p *Project) suspects(number int) (out []Answer, err error) {
	err = readJSON(p.training(number, suspectsFile), &out)
	if errors.Is(err, fs.ErrNotExist) { // of an earlier build
		err = nil
	}
	return out, err
}

// answers are those of a finished student to the pictures that were held out.
func (p *Project) answers(number int) (out []Answer, err error) {
	return out, readJSON(p.training(number, answersFile), &out)
}

// wrong are the answers that are not the class that the picture had, the surest first.
func wrong(answers []Answer) []Answer {
	answers = slices.DeleteFunc(slices.Clone(answers), func(a Answer) bool { return len(a.Guesses) == 0 || a.Guesses[0].Class == a.Class })
	slices.SortStableFunc(answers, func(a, b Answer) int { return cmp.Compare(b.Guesses[0].Probability, a.Guesses[0].Probability) })
	return answers
}

// Result is that of a finished training.
func (p *Project) Result(number int) (*Result, error) {
	var summary local.Summary
	if err := readJSON(p.training(number, runFolder, wire.SummaryName), &summary); err != nil {
		return nil, err
	}
	var w wish
	if err := readJSON(p.training(number, wishFile), &w); err != nil {
		return nil, err
	}
	answers, err := p.answers(number)
	if err != nil {
		return nil, err
	}
	suspects, err := p.suspects(number)
	if err != nil {
		return nil, err
	}
	r := &Result{
		Number: number, Ended: summary.Ended, Accuracy: summary.Classifier, Verdict: summary.Verdict, Classes: []Recall{}, Mistakes: len(wrong(answers)), Suspects: len(suspects),
		LeftOut: []LeftOut{}, Place: p.training(number, runFolder, wire.StudentFolder),
	}
	if w.Made != nil {
		r.Train = w.Made.Train
		for _, l := range w.Made.LeftOut {
			r.LeftOut = append(r.LeftOut, LeftOut{strings.TrimPrefix(l.Picture, p.path(picturesFolder)+string(filepath.Separator)), l.Reason})
		}
	}
	file, err := os.ReadFile(p.training(number, jobFolder, newjob.File))
	if err != nil {
		return nil, err
	}
	if r.Settings, err = recipe.Settings(file); err != nil {
		return nil, err
	}
	at := map[string]int{}
	for _, a := range answers {
		i, known := at[a.Class]
		if !known {
			i = len(r.Classes)
			at[a.Class], r.Classes = i, append(r.Classes, Recall{Class: a.Class})
		}
		r.Classes[i].Of++
		if len(a.Guesses) > 0 && a.Guesses[0].Class == a.Class {
			r.Classes[i].Right++
		}
	}
	slices.SortStableFunc(r.Classes, func(a, b Recall) int { return cmp.Compare(a.Right*b.Of, b.Right*a.Of) })
	return r, nil
}

// lookOn shows with each new checkpoint of a run, whose storage is at a place, what its student says to some pictures that were held out.
func (s *Studio) lookOn(ctx context.Context, number int, place string) {
	const (
		often    = 2 * time.Second
		pictures = 12
	)
	p := s.project
	var files []string
	var shown []Picture
	last := -1
	for {
		if sleep.For(ctx, often) != nil {
			return
		}
		if len(files) == 0 {
			shown, files = p.examples(ctx, number, pictures)
		}
		run, err := openFolder(ctx, place)
		if err != nil || len(files) == 0 {
			continue
		}
		infos, err := checkpoint.List(ctx, run)
		at := slices.IndexFunc(infos, func(i checkpoint.Info) bool { return i.Manifest != nil })
		if err != nil || at < 0 || infos[at].Step == last {
			continue
		}
		last = infos[at].Step
		if accuracy, judged := infos[at].Manifest.Metrics[job.MetricHeldOut]; judged {
			s.judged(last, accuracy)
		}
		if answers, err := s.soFar(ctx, number, run, last, files); err == nil && len(answers) == len(shown) {
			for i := range answers {
				answers[i].Picture = shown[i]
			}
			s.change(func(t *Training) { t.Samples = answers })
		} else if err != nil && ctx.Err() == nil { // the checkpoint may have gone meanwhile
			s.config.Logger.Debug("the answers so far", "step", last, "err", err)
		}
	}
}

// soFar are the answers of a checkpoint's student.
func (s *Studio) soFar(ctx context.Context, number int, run storage.Bucket, step int, files []string) ([]Answer, error) {
	folder := s.project.training(number, "so-far")
	defer os.RemoveAll(folder)
	to, err := openFolder(ctx, folder)
	if err != nil {
		return nil, err
	}
	if _, err := local.ExportStudent(ctx, run, step, to); err != nil {
		return nil, err
	}
	return s.classify(ctx, nil, folder, append([]string{"--top", "1", "--threads", "1", "--threshold", "0"}, files...)...)
}

// examples are some of the held-out pictures that are still where they were, of all classes.
func (p *Project) examples(ctx context.Context, number, most int) (some []Picture, files []string) {
	b, err := openFolder(ctx, p.training(number, jobFolder, dataset.SplitTest))
	if err != nil {
		return nil, nil
	}
	test, err := dataset.Open(ctx, b)
	if err != nil {
		return nil, nil
	}
	numbers, err := test.Spread(ctx, most)
	if err != nil {
		return nil, nil
	}
	for _, n := range numbers {
		sample, _, err := test.Sample(ctx, n)
		if err != nil {
			return nil, nil
		}
		class, name, _ := strings.Cut(sample.Name, "/")
		picture := Picture{class, name}
		if file, err := p.file(picture); err == nil {
			if _, err := os.Stat(file); err == nil {
				some, files = append(some, picture), append(files, file)
			}
		}
	}
	return some, files
}

func openFolder(ctx context.Context, folder string) (storage.Bucket, error) {
	url, err := location.FromPath(folder)
	if err != nil {
		return nil, err
	}
	return location.Open(ctx, url)
}
