package studio

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"pupil/coordinator/plan"
	"pupil/coordinator/plan/recipe"
	"pupil/coordinator/studio/album"
	"pupil/internal/data/splitname"
	"pupil/internal/evaluate"
	"pupil/internal/job/refit"
	"pupil/internal/job/wire"
	"pupil/internal/model"
	"pupil/internal/task"
	"pupil/internal/task/prelabel"
)

// Answer is what a student says to an image.
type Answer struct {
	album.Path
	Guesses []model.Guess `json:"guesses"`        // the most probable first
	None    bool          `json:"none,omitempty"` // it perhaps shows none of the classes

	AnsweredBy string `json:"answered_by,omitempty"` // of a cascade

	Explanation *model.Explanation `json:"explanation,omitempty"` // where it has looked

	Right float64 `json:"right,omitempty"` // the share of it that is right, where that has been judged

	// Of a student for boxes:
	Boxes []prelabel.Box `json:"boxes,omitempty"`
	Truth []prelabel.Box `json:"truth,omitempty"`
	Grade string         `json:"grade,omitempty"` // how many boxes are missed and false
}

// Result is what a finished training has reached.
type Result struct {
	Number   int              `json:"number"`
	Ended    time.Time        `json:"ended"`
	Train    int              `json:"train"` // images
	Accuracy *wire.Classifier `json:"accuracy"`
	Verdict  *wire.Verdict    `json:"verdict"`
	Classes  []Recall         `json:"classes"` // the weakest first
	Mistakes int              `json:"mistakes"`
	Suspects int              `json:"suspects"` // images that it was trained on, and takes for another class
	LeftOut  []LeftOut        `json:"left_out"` // images that could not be used
	Settings []recipe.Setting `json:"settings"` // what was chosen for it
	Place    string           `json:"place"`    // of the student

	Names      []string    `json:"names"`      // of its classes, as they are called now, sorted
	Unlabelled int         `json:"unlabelled"` // of the images that it was trained on
	Assisted   bool        `json:"assisted"`   // some of its labels were given beside a guess, and none of these was held out
	Student    string      `json:"student"`    // its architecture
	Teacher    string      `json:"teacher"`    // likewise; "": it had none
	Costs      *wire.Costs `json:"costs"`      // null: an earlier build has trained it
	Warnings   []string    `json:"warnings"`
	Minutes    float64     `json:"minutes"` // that the user has given it

	Choice *wire.Choice `json:"choice,omitempty"` // whose Chosen is the model in use, and whose Folder has that model

	// Of a student for boxes:
	Score     *task.Score `json:"score,omitempty"`     // on annotated images that the job has held out
	Agreement *task.Score `json:"agreement,omitempty"` // with its teacher, on others
}

func (r *Result) measured() bool { return r.Accuracy != nil && r.Accuracy.Accuracy != nil }

// Recall is how often images of a class are recognised.
type Recall struct {
	Class string `json:"class"`
	Right int    `json:"right"`
	Of    int    `json:"of"`
}

// evaluate asks a finished student about the images that were held out. Without a teacher, who finds wrong labels better, it also asks about those that
// it was trained on: where it still says another class, the label may be wrong.
func (s *Studio) evaluate(ctx context.Context, number int, w request) error {
	p := s.project
	student := p.training(number, runFolder, refit.Folder)
	if !isThere(student) {
		student = p.training(number, runFolder, wire.StudentFolder)
	}
	for _, of := range []struct{ split, file string }{{splitname.Train, suspectsFile}, {splitname.Test, answersFile}} { // with the last one it is finished
		packed := p.training(number, jobFolder, of.split)
		answers := []Answer{}
		if isThere(packed) && !p.located.Load() && (of.split == splitname.Test || w.Made.Teacher == "") {
			var err error
			if answers, err = classify(ctx, student, question{top: 3, folder: packed, labelled: true}); err != nil {
				return err
			}
		}
		if of.file == suspectsFile {
			answers = suspectLabels(answers)
		}
		if err := writeJSON(p.training(number, of.file), answers); err != nil {
			return err
		}
	}
	return nil
}

// suspectLabels are the wrong answers about images that a student was trained on: none where there are so many that the student is to blame.
func suspectLabels(answers []Answer) []Answer {
	if out := wrong(answers); len(out) <= len(answers)/5 {
		return out
	}
	return []Answer{}
}

// suspects are the images that a finished student was trained on and takes for another class, the most confident first.
func (p *Project) suspects(number int) ([]Answer, error) {
	answers, err := p.readAnswers(number, suspectsFile)
	if errors.Is(err, fs.ErrNotExist) { // of an earlier build
		err = nil
	}
	return answers, err
}

// answers are those of a finished student to the images that were held out.
func (p *Project) answers(number int) ([]Answer, error) { return p.readAnswers(number, answersFile) }

func (p *Project) readAnswers(number int, file string) (answers []Answer, err error) {
	if err := readJSON(p.training(number, file), &answers); err != nil {
		return nil, err
	}
	names, err := p.names(number)
	return names.rename(answers), err
}

// wrong are the answers that are not the class that the image had, the most confident first.
func wrong(answers []Answer) []Answer {
	answers = slices.DeleteFunc(slices.Clone(answers), func(a Answer) bool { return len(a.Guesses) == 0 || a.Guesses[0].Class == a.Class })
	slices.SortStableFunc(answers, func(a, b Answer) int { return cmp.Compare(b.Guesses[0].Probability, a.Guesses[0].Probability) })
	return answers
}

// Result is that of a finished training.
func (p *Project) Result(number int) (*Result, error) {
	var summary evaluate.Summary
	if err := readJSON(p.training(number, runFolder, wire.SummaryName), &summary); err != nil {
		return nil, err
	}
	var w request
	if err := readJSON(p.training(number, requestFile), &w); err != nil {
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
		Number: number, Ended: summary.Ended, Accuracy: summary.Classifier, Verdict: summary.Verdict, Classes: recalls(answers), Mistakes: len(wrong(answers)), Suspects: len(suspects),
		LeftOut: []LeftOut{}, Place: p.training(number, runFolder, wire.StudentFolder), Costs: summary.Costs, Score: summary.Score, Agreement: summary.Agreement,
		Minutes: w.Minutes, Choice: summary.Choice,
	}
	if r.Choice != nil {
		r.Choice.Chosen, r.Choice.Folder = p.modelInUse(number)
	}
	names, err := p.names(number)
	if err != nil {
		return nil, err
	}
	if v := r.Verdict; v != nil {
		v.Findings, v.Brief = names.current(v.Findings), names.current(v.Brief)
	}
	if m := w.Made; m != nil {
		r.Train, r.Unlabelled, r.Student, r.Teacher, r.Warnings = m.Train, m.Unlabelled, m.Architecture, m.Teacher, m.Warnings
		r.Warnings, r.Assisted = slices.DeleteFunc(r.Warnings, aboutWaiting), m.Assisted
		for _, class := range m.Classes {
			r.Names = append(r.Names, names.now(class))
		}
		slices.Sort(r.Names)
		for _, l := range w.Made.LeftOut {
			r.LeftOut = append(r.LeftOut, LeftOut{strings.TrimPrefix(l.Picture, p.path(imagesFolder)+string(filepath.Separator)), l.Reason})
		}
	}
	file, err := os.ReadFile(p.training(number, jobFolder, plan.File))
	if err != nil {
		return nil, err
	}
	if r.Settings, err = recipe.Settings(file); err != nil {
		return nil, err
	}
	return r, nil
}

// aboutWaiting reports whether a warning of a job says only how long its run will take, which is of no interest once that is over.
func aboutWaiting(warning string) bool {
	return strings.Contains(warning, "the time estimate") || strings.Contains(warning, "expect to wait")
}

// recalls counts the right answers of each class, and puts the weakest first.
func recalls(answers []Answer) []Recall {
	classes, at := []Recall{}, map[string]int{}
	for _, a := range answers {
		i, known := at[a.Class]
		if !known {
			i = len(classes)
			at[a.Class], classes = i, append(classes, Recall{Class: a.Class})
		}
		classes[i].Of++
		if len(a.Guesses) > 0 && a.Guesses[0].Class == a.Class {
			classes[i].Right++
		}
	}
	slices.SortStableFunc(classes, func(a, b Recall) int { return cmp.Compare(a.Right*b.Of, b.Right*a.Of) })
	return classes
}
