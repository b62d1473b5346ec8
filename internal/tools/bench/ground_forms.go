package main

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"time"

	"pupil/internal/base/subset"
	"pupil/internal/job"
	"pupil/internal/job/wire"
	"pupil/internal/net/nn"
	"pupil/worker/student"
)

// This file sets the models of a whole set's run beside the PyTorch fine-tune in OpenVINO, from a file to its answer.

// form is one of those models.
type form struct {
	Score   float64 `json:"score,omitempty"` // That of PyTorch is in its own attempt.
	MS      float64 `json:"ms"`
	Slowest float64 `json:"slowest_ms"`
}

// runForm names the model that a run's own folder is.
const runForm = "run"

// pupilForms are in the order of the tables.
var pupilForms = []string{job.BestStudent, runForm, job.BestInt8, job.BestQuicker}

// measureForms scores the models of a finished run on a situation's test images, and times them in turns with the peer.
func (g *ground) measureForms(ctx context.Context, r runSituation, run string) (map[string]form, error) {
	const rounds, timed = 8, 120         // images
	ctx, stop := context.WithCancel(ctx) // which ends the peer, and closes the models
	defer stop()
	test, err := g.folder(r.Test)
	if err != nil {
		return nil, err
	}
	files, _ := filepath.Glob(filepath.Join(test, "*", "*"))
	classes, _ := filepath.Glob(filepath.Join(test, "*"))
	forms, ways := map[string]form{}, map[string]answerer{}
	for name, peer := range r.peers() {
		if ways[name], err = g.inOpenVINO(ctx, peer.Size, len(classes), files[0]); err != nil {
			return nil, err
		}
	}
	for _, name := range slices.Backward(pupilForms) { // Writing a model also renews the run's own quick student.
		var scored attempt
		folder, err := g.writeForm(ctx, run, name)
		if err == nil {
			err = r.score(ctx, &scored, training{}, folder, test)
		}
		if err == nil {
			ways[name], err = inPupil(ctx, folder)
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		forms[name] = form{Score: scored.Score}
	}
	files = subset.Spread(files, timed)
	shortest := map[string][]float64{} // seconds, by way and file
	for range rounds {
		for name, answer := range ways {
			seconds, err := answer(files)
			if err != nil {
				return nil, fmt.Errorf("%s: %w", name, err)
			}
			for i, before := range shortest[name] {
				seconds[i] = min(seconds[i], before)
			}
			shortest[name] = seconds
		}
	}
	for name, seconds := range shortest {
		forms[name] = form{forms[name].Score, math.Round(1e5*mean(seconds)) / 100, math.Round(1e5*slices.Max(seconds)) / 100}
	}
	return forms, nil
}

// writeForm returns the folder of one of a run's models. The run is left without a best one, which would take its place.
func (g *ground) writeForm(ctx context.Context, run, name string) (string, error) {
	switch name {
	case runForm:
		return run, nil
	case job.BestStudent:
		return filepath.Join(run, wire.StudentFolder), nil
	}
	folder, cmd := run+"-"+name, exec.CommandContext(ctx, "bin/worker", "eval", run, "--best="+name)
	cmd.Env = append(os.Environ(), g.sharedCache())
	if out, err := cmd.CombinedOutput(); err != nil {
		return "", fmt.Errorf("%s: %w\n%s", cmd, err, out)
	}
	if err := os.RemoveAll(folder); err != nil {
		return "", err
	}
	return folder, os.Rename(filepath.Join(run, wire.BestFolder), folder)
}

// answerer returns the seconds from each of some files to its answer.
type answerer func(files []string) ([]float64, error)

func inPupil(ctx context.Context, folder string) (answerer, error) {
	m, err := student.Open(ctx, folder, student.Threads(1))
	if err != nil {
		return nil, err
	}
	context.AfterFunc(ctx, func() { _ = m.Close() })
	return func(files []string) (seconds []float64, _ error) {
		for _, file := range files {
			began := time.Now()
			data, err := os.ReadFile(file)
			if err == nil {
				_, err = m.Predict(ctx, bytes.NewReader(data))
			}
			if err != nil {
				return nil, err
			}
			seconds = append(seconds, time.Since(began).Seconds())
		}
		return seconds, nil
	}, nil
}

// inOpenVINO runs the peer's network with random weights, which cost as much as trained ones.
func (g *ground) inOpenVINO(ctx context.Context, size, classes int, sample string) (answerer, error) {
	if _, err := untrained(nn.ModelConfig{Config: network("mobilenet_v3_large", 1, classes, size)}, g.work); err != nil {
		return nil, err
	}
	if err := g.peers.findPython(ctx); err != nil {
		return nil, err
	}
	p, err := g.peers.start(ctx, g.peers.script("answers.py"), 1)
	if err != nil {
		return nil, err
	}
	context.AfterFunc(ctx, p.close)
	return func(files []string) (seconds []float64, err error) {
		err = p.call("each", object{"files": files}, &seconds)
		return seconds, err
	}, p.call("openvino", object{"model": filepath.Join(g.work, "float32.onnx"), "file": sample}, nil)
}

// withForms returns the defaults that have today's recipe and Forms. Each has the peer's scores among them, which are 0 for a size that was only timed.
func (all attempts) withForms() (found attempts) {
	for _, row := range all.rows() {
		for _, a := range row.by(byDefault).fresh().where(func(a attempt) bool { return a.Forms != nil }) {
			a.Forms = maps.Clone(a.Forms)
			for name, peer := range a.Forms {
				if tried := row.by(name); len(tried) > 0 {
					peer.Score = tried.score()
					a.Forms[name] = peer
				}
			}
			found = append(found, a)
		}
	}
	return found
}

// peerSizes are the peer's ways, the quickest first.
var peerSizes = []string{peerAt(128), peerAt(160), inPyTorch}

// sizeTable sets each run from withForms beside the quickest peer that is as accurate, or else beside the largest.
func (all attempts) sizeTable() string {
	rows := [][]string{{"set", "PyTorch at 128 pixels", "at 160", "at 224", "`RUN`", "times as fast as the peer in bold"}}
	var logs []float64
	for _, a := range all {
		own, row := a.Forms[runForm], []string{a.Name}
		chosen := slices.IndexFunc(peerSizes, func(name string) bool { return a.Forms[name].Score >= own.Score || name == inPyTorch })
		for _, name := range append(slices.Clip(peerSizes), runForm) {
			f, cell := a.Forms[name], ""
			if f.Score > 0 {
				cell = fmt.Sprintf("%.1f in %.1f ms", f.Score, f.MS)
			}
			if name == peerSizes[chosen] {
				cell = "**" + cell + "**"
			}
			row = append(row, cell)
		}
		ratio := a.Forms[peerSizes[chosen]].MS / own.MS
		rows, logs = append(rows, append(row, fmt.Sprintf("%.2f", ratio))), append(logs, math.Log(ratio))
	}
	return table(append(rows, []string{"**mean**", "", "", "", "", fmt.Sprintf("%.2f", math.Exp(mean(logs)))}))
}

// meanForm has a model's mean score over some attempts, and the geometric means of its times.
func (all attempts) meanForm(name string) form {
	geometric := func(of func(form) float64) float64 {
		return math.Exp(all.mean(func(a attempt) float64 { return math.Log(of(a.Forms[name])) }))
	}
	score := all.mean(func(a attempt) float64 { return a.Forms[name].Score })
	return form{score, geometric(func(f form) float64 { return f.MS }), geometric(func(f form) float64 { return f.Slowest })}
}

// formTable has a row for each attempt from withForms, and one for their means.
func (all attempts) formTable() string {
	rows := [][]string{{"set", "PyTorch in OpenVINO", "`RUN/student`", "`RUN`", "`--best=int8`", "`--best=quicker`"}}
	add := func(title string, of attempts) {
		row := []string{title}
		for _, name := range slices.Concat([]string{inPyTorch}, pupilForms) {
			f := of.meanForm(name)
			row = append(row, fmt.Sprintf("%.1f in %.1f ms (%.1f)", f.Score, f.MS, f.Slowest))
		}
		rows = append(rows, row)
	}
	for _, a := range all {
		add(a.Name, attempts{a})
	}
	add("**mean**", all)
	speeds := []string{"**times as fast as the peer**", "1"}
	for _, name := range pupilForms {
		speeds = append(speeds, fmt.Sprintf("%.2f", all.meanForm(inPyTorch).MS/all.meanForm(name).MS))
	}
	return table(append(rows, speeds))
}
