package studio

import (
	"bytes"
	"cmp"
	"context"
	"io"
	"strings"

	"pupil/internal/base/system"
	"pupil/internal/data/source"
	"pupil/internal/learn/confidence"
	"pupil/internal/model"
	"pupil/internal/model/inference"
	"pupil/internal/task/classes"
)

// question says which images a student is asked about, and how.
type question struct {
	folder   string // of the images; "": there is only one
	labelled bool   // the answers name the classes that the folder gives them
	image    []byte

	top      int  // classes in each answer
	threads  int  // 0: all
	explain  bool // each answer has its heat map
	atRecall bool // the model's recall holds; else the answer is the likeliest class
}

// classify returns the answers of the model in a folder, as pupil predict would give them. It leaves out the images that cannot be decoded.
func classify(ctx context.Context, folder string, q question) ([]Answer, error) {
	quiet := inference.Console{In: bytes.NewReader(q.image), Out: io.Discard, Err: io.Discard}
	m, err := quiet.OpenModel(ctx, folder)
	if err != nil {
		return nil, err
	}
	var choice inference.Choice
	if !q.atRecall {
		choice.MinRecall = confidence.Recalls{}
	}
	p, err := quiet.OpenPredictor(ctx, m, choice)
	if err != nil {
		return nil, err
	}
	if err := p.UseOwnLimits(ctx, q.top); err != nil {
		return nil, err
	}
	c := model.StreamConfig{Threads: cmp.Or(q.threads, system.Threads()), SkipBroken: true}
	if q.explain {
		if c.Explain, err = m.Explainer(p.Classifier); err != nil {
			return nil, err
		}
	}
	labels := inference.Labels{From: source.None}
	if q.labelled {
		labels.From = ""
	}
	set, err := quiet.OpenFor(ctx, p.Task(), p.Classifier.Classes, []string{cmp.Or(q.folder, "-")}, labels)
	if err != nil {
		return nil, err
	}
	defer set.Close()
	var answers []Answer
	err = p.Results(ctx, set, c).Each(func(r model.Result) error {
		if r.Broken == nil {
			said, label := p.Predict(r).(classes.Prediction), inference.ClassName(set.Classes, r.Label)
			answers = append(answers, Answer{
				Class: label, Name: strings.TrimPrefix(r.Name, label+"/"), Guesses: said.Classes, None: said.None, AnsweredBy: said.AnsweredBy, Explanation: r.Explanation,
			})
		}
		return nil
	})
	return answers, err
}
