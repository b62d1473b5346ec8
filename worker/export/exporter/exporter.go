// Package exporter is what `pupil export` does: it chooses a student's classifier, measures the file on images, and writes it.
package exporter

import (
	"cmp"
	"context"
	"image"
	"path"
	"slices"
	"strings"

	"pupil/internal/base/usage"
	"pupil/internal/base/version"
	"pupil/internal/job/learned"
	"pupil/internal/learn/confidence"
	"pupil/internal/model"
	"pupil/internal/model/inference"
	"pupil/internal/net/target"
	"pupil/internal/task"
	"pupil/storage"
	"pupil/storage/fileset"
	"pupil/storage/location"
	"pupil/worker/export"
)

// Options say what is exported. Errors call them by the command's flags.
type Options struct {
	Out       string   // a file or a URL; a folder for a web page or firmware
	Replace   bool     // Out, whatever it holds
	Target    string   // the runtime; "": plain ONNX or safetensors
	Precision string   // "": float32, or the only one that the target takes
	Fold      *bool    // whether batch norms are folded; nil: all but safetensors files fold them
	Head      string   // as inference.Choice has it, or inference.NoHead
	Rename    []string // OLD=NEW, or JSON objects of old and new names
	Novelty   string   // AsOutput or AsClass; "": only a web page detects novelty
	Shape     string   // of a dense file's input: WIDTHxHEIGHT or AnyShape; "": that of the student's usual images
	Name      string   // of firmware's files, and the prefix of their C names; "": model
	Threshold *float64 // the score below which the file drops answers; nil: the student's
	Quick     bool     // The file has the model's quick student too.

	TeacherShare *float64           // as inference.Choice has it
	Prior        string             // likewise
	MinRecall    confidence.Recalls // likewise

	Images []string // to measure and calibrate with; nil: those of the student's run
	Labels inference.Labels
}

// Values of the Options.
const (
	AsOutput = "output"
	AsClass  = "class"
	AnyShape = "any"
)

// Exporter writes one file, or the files of one folder.
type Exporter struct {
	Options

	console inference.Console
	target  *export.Target // nil: none
	ending  string         // of Out
	phone   string         // Android or IOS, if that was the Target
	task    task.Task      // of the exported classifier
	input   image.Point    // of a dense file's network
	frame   image.Point    // of a file for yolo that halves it; else zero

	head     *model.Head      // nil: the exported classifier is none
	cascade  *model.Predictor // if the file has several stages; else nil
	hasQuick bool             // The model has a quick student, whether or not the file gets it.
}

// New checks what can be checked without the student.
func New(c inference.Console, o Options) (*Exporter, error) {
	e := &Exporter{Options: o, console: c, ending: endingOf(o.Out)}
	if o.Target == Android || o.Target == IOS {
		e.phone = o.Target
	} else if o.Target == "frigate" {
		e.Target = target.YOLO
	}
	if err := e.chooseTarget(); err != nil {
		return nil, err
	}
	precisions, with := []export.Precision{export.Float32}, "without --for"
	if e.target != nil {
		precisions, with = append(precisions, e.target.Shorter...), "with --for "+e.Target
		if e.target.Integer {
			precisions = append(precisions, export.Integer)
		}
		if e.target.Only != "" {
			precisions = []export.Precision{e.target.Only}
		}
	}
	switch e.Precision = cmp.Or(e.Precision, string(precisions[0])); {
	case o.Fold != nil && !*o.Fold && e.target != nil && !e.target.Unfolds():
		return nil, usage.Errorf("--fold=false is only for plain ONNX; --for %s always folds batch norms", e.Target)
	case o.Novelty != "" && o.Novelty != AsOutput && o.Novelty != AsClass:
		return nil, usage.Errorf("--novelty is %q; give %s or %s", o.Novelty, AsOutput, AsClass)
	case !slices.Contains(precisions, export.Precision(e.Precision)):
		return nil, usage.Errorf("--precision is %q; %s it must be one of %v", o.Precision, with, precisions)
	}
	return e, e.checkInteger()
}

// TargetNames lists the runtimes for people.
func TargetNames() string {
	var names []string
	for _, t := range target.All {
		names = append(names, t.Name)
	}
	return strings.Join(append(names, Android, IOS), ", ")
}

// endingOf is the ending of a file's or an object's name.
func endingOf(out string) string {
	url, err := location.FromPath(out)
	if err != nil {
		return ""
	}
	_, key, err := location.Split(url)
	if err != nil {
		return ""
	}
	return path.Ext(key)
}

const safetensors = ".safetensors"

func (e *Exporter) chooseTarget() error {
	t, known := export.TargetOf(e.Target)
	if e.phone != "" {
		t, known = export.TargetOf(phoneTarget)
	}
	switch {
	case e.Target == "" && e.ending != ".onnx" && e.ending != safetensors:
		return usage.Errorf("--out is %q; give a name that ends in .onnx or .safetensors, or choose a runtime with --for: %s", e.Out, TargetNames())
	case e.Target == "":
		return nil
	case !known:
		return usage.Errorf("--for is %q; it must be one of %s", e.Target, TargetNames())
	case e.Out == "":
		return usage.Errorf("--for %s needs --out", e.Target)
	case t.Only != "" && e.ending == ".tflite":
		return usage.Errorf("--out is %q, but --for %s writes a folder; for that file alone, use --for tflite --precision %s", e.Out, e.Target, t.Only)
	case t.Ending != "" && e.ending != t.Ending:
		return usage.Errorf("--out is %q; --for %s writes a file that ends in %s", e.Out, e.Target, t.Ending)
	}
	e.target = &t
	return nil
}

// folder reports whether Out is a folder.
func (e *Exporter) folder() bool { return e.target != nil && e.target.Ending == "" }

// page reports whether the export is a web page.
func (e *Exporter) page() bool { return e.folder() && !e.integer() }

func (e *Exporter) yolo() bool { return e.Target == target.YOLO }

// open returns where the files go: a bucket, and the name of the first file unless they make a folder.
func (e *Exporter) open(ctx context.Context) (b storage.Bucket, key string, err error) {
	if !e.folder() {
		return inference.OpenObject(ctx, e.Out)
	}
	b, err = inference.OpenBucket(ctx, e.Out)
	return b, "", err
}

// Export measures a student's file and writes it.
func (e *Exporter) Export(ctx context.Context, m *model.Model) (*Summary, error) {
	b, key, err := e.open(ctx)
	if err != nil {
		return nil, err
	}
	c, err := e.Config(ctx, m)
	if err != nil {
		return nil, err
	}
	s, trained := &Summary{File: e.Out, Features: m.Network.Features(), Novelty: e.Novelty, page: e.page(), oneShape: e.oneShape()}, c.Classes()
	if s.Classifier, err = e.renameClasses(&c); err != nil {
		return nil, err
	}
	if e.Quick {
		if err := e.checkQuick(c); err != nil {
			return nil, err
		}
	}
	var files []export.File
	if s.unusedQuick = e.hasQuick && !e.Quick && e.singleStaged() == ""; e.cascade != nil {
		files, err = e.cascadeFiles(ctx, key, c, s)
	} else {
		files, err = e.studentFiles(ctx, key, m, &c, trained, s)
	}
	if err != nil {
		return nil, err
	}
	for i, f := range files {
		if files[i].Data = stamped(f); i == 0 || e.page() {
			s.Bytes += len(files[i].Data)
		}
	}
	if net := c.Quantized.Integer(); net != nil {
		if err := e.describeInteger(net, s); err != nil {
			return nil, err
		}
	}
	if !e.folder() && len(files) > 1 { // the second one has the classes' names
		s.Labels = strings.TrimSuffix(s.File, files[0].Name) + files[1].Name
	}
	if files, err = e.spareOwnWork(ctx, b, m, files); err != nil {
		return nil, err
	}
	return s, fileset.Write(ctx, b, func(b storage.Bucket) error {
		for _, f := range files {
			if err := storage.WriteAll(ctx, b, f.Name, f.Data); err != nil {
				return err
			}
		}
		return nil
	})
}

// studentFiles measures and encodes a single network, and completes the summary. trained are the classes' names before any renaming.
func (e *Exporter) studentFiles(ctx context.Context, key string, m *model.Model, c *export.Config, trained []string, s *Summary) (_ []export.File, err error) {
	if s.unusedDetector, err = e.setNovelty(c); err != nil {
		return nil, err
	}
	if s.describe(e.task, *c); e.yolo() {
		s.describeYOLO()
	}
	if e.plainONNX() && m.Network.Graph().Interface != nil {
		s.describeInterface(*c)
	}
	if s.Quality, err = e.measure(ctx, m, c, trained); err != nil {
		return nil, err
	}
	if err := e.checkRecalls(m, c, s.Recalls); err != nil {
		return nil, err
	}
	for _, r := range s.Recalls {
		s.recalls = append(s.recalls, r.text(e.task))
	}
	if s.Usage = export.Usage(key, *c); e.target != nil {
		s.Usage = e.target.Usage(key, *c)
	}
	if e.target != nil && e.target.Name == phoneTarget && !e.integer() {
		e.fitPhones(key, c, s)
	}
	return e.encode(key, m, *c)
}

// Config describes a student's file with its classifier, before classes are renamed or added.
func (e *Exporter) Config(ctx context.Context, m *model.Model) (c export.Config, err error) {
	c = export.Config{Model: m.Config, Student: m.Digest, Version: version.String(), Precision: export.Precision(e.Precision), Fold: e.ending != safetensors}
	if e.Fold != nil {
		c.Fold = *e.Fold
	}
	if e.target != nil {
		c = e.target.Adapt(c)
	}
	if m.State.Ranges != nil && !e.integer() && e.ending != safetensors {
		e.console.Note("the student was trained for integers; to export that network, use --for micro, or --precision integer with tflite or onnxruntime")
	}
	standIn, err := m.StandIn(ctx)
	if err != nil {
		return c, err
	}
	c.StandIn, c.Name = standIn.Encode(), e.Name
	if c.Origin, err = learned.OriginOf(ctx, m); err != nil {
		return c, err
	}
	if err := e.shapeInput(m, &c); err != nil {
		return c, err
	}
	if err := e.addClassifier(ctx, m, &c); err != nil {
		return c, err
	}
	err = e.setThreshold(&c)
	return c, err
}

func (e *Exporter) encode(key string, m *model.Model, c export.Config) ([]export.File, error) {
	if e.target != nil {
		return e.target.Files(key, m.Network, m.State, c)
	}
	if e.ending != safetensors {
		data, err := export.ONNX(m.Network, m.State, c)
		return []export.File{{Name: key, Data: data}}, err
	}
	f, err := export.Safetensors(m.Network, m.State, c)
	if err != nil {
		return nil, err
	}
	data, err := f.Encode()
	return []export.File{{Name: key, Data: data}}, err
}
