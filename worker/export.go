package main

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"image"
	"io"
	"path"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"pupil/augment"
	"pupil/internal/base/plain"
	"pupil/internal/base/plural"
	"pupil/internal/base/version"
	"pupil/internal/cli/config"
	"pupil/internal/data/fileset"
	"pupil/internal/data/target"
	"pupil/internal/task"
	"pupil/storage"
	"pupil/storage/location"
	"pupil/worker/export"
	"pupil/worker/student"
)

// exporting is what the command was asked.
type exporting struct {
	out, head  string
	target     string
	fold, json bool
	precision  string
	novelty    string
	shape      string
	threshold  float64
	images     []string
	labels     config.Labels
	rename     []string

	task  task.Task   // of the exported classifier
	input image.Point // of a file for masks or boxes
}

// noHead leaves classifiers out.
const noHead = "none"

// The values of --novelty.
const (
	asOutput = "output"
	asClass  = "class"
)

func exportCommand() *cobra.Command {
	var e exporting
	var targets strings.Builder
	for _, t := range export.Targets() {
		fmt.Fprintf(&targets, "  --for %-12s %-8s %s\n", t.Name, t.Ending, t.About)
	}
	cmd := &cobra.Command{
		Use:   "export STUDENT --out FILE",
		Short: "Export a student to ONNX, TensorFlow Lite, safetensors or a web page",
		Long: "Export writes a student as FILE.onnx (opset 17, dynamic batch size) or FILE.safetensors. The ONNX model takes\n" +
			"images of shape [N, channels, size, size]. It outputs features, plus logits and probabilities if the student has\n" +
			"a classifier. The preprocessing and the class names are stored in the file's metadata.\n\n" +
			"--for exports for a specific runtime. The model then takes pixel values from 0 to 255 and outputs probabilities,\n" +
			"or features if there is no classifier. The class names are written to a text file next to it.\n\n" +
			targets.String() + "\n" + "--novelty lets the model detect images that belong to none of the classes. --novelty output adds an output named\n" +
			"novelty, which is above 1 for such images. --novelty class adds a class named none to the probabilities, for\n" +
			"runtimes that read only one output. A web page always detects them.\n\n" +
			"For tags, the output scores replaces probabilities, and the metadata has each tag's threshold. For a number, the\n" +
			"outputs are value and range. Neither works with --for photoprism or --novelty class.\n\n" +
			"For masks and boxes, the model takes whole images at one shape: that of the student's usual images, or --shape.\n" +
			"Images of other proportions get squashed, and so get other answers than from predict. That does not happen\n" +
			"in a web page, or with --shape any, which OpenCV and TensorFlow Lite lack.\n" +
			"Masks are each pixel's probabilities. Boxes are decoded, with scores and classes; OpenCV cannot do that.\n\n" +
			"Export prints the file's size, its accuracy on the run's held-out images or on --images, and sample code.\n\n" +
			"STUDENT is the folder or URL of a student (config.json and model.safetensors).",
		Example: "  worker export runs/one/student --out student.onnx\n" +
			"  worker export runs/one/student --out features.onnx --head none --fold=false\n" +
			"  worker export runs/one/student --for opencv --out opencv.onnx\n" +
			"  worker export runs/one/student --for tflite --out model.tflite\n" +
			"  worker export runs/one/student --for tflite --precision int8 --out model.tflite --images photos/\n" +
			"  worker export runs/one/student --for tflite --novelty class --out model.tflite\n" +
			"  worker export runs/cells/student --for tflite --shape 640x480 --out model.tflite\n" +
			"  worker export runs/one/student --rename tulip=Tulpe --rename rose=Rose --out student.onnx\n" +
			"  worker export runs/one/student --for browser --out page/\n" +
			"  worker export runs/one/student --out s3://models/student.safetensors",
		Args: config.Args(1, "a student's folder"),
		RunE: func(cmd *cobra.Command, args []string) error { return e.run(cmd, args[0]) },
	}
	f := cmd.Flags()
	f.StringVar(&e.out, "out", "", "file or URL to write, ending in .onnx, .safetensors or the extension for --for; a folder for browser")
	f.StringVar(&e.head, "head", "", "classifier to include: file or URL of a head, own, or none (default: the one that worker predict uses)")
	f.StringVar(&e.target, "for", "", "target runtime: "+targetNames()+" (default: any that supports ONNX opset 17)")
	f.BoolVar(&e.fold, "fold", true, "fold batch norms into the convolutions; for safetensors, only if this flag is given")
	f.StringVar(&e.precision, "precision", string(export.Float32),
		"float32, or with --for also float16 (half the size) or int8 (under a third of the size, and usually faster)")
	f.StringArrayVar(&e.images, "images", nil, "images for measuring accuracy and calibrating int8 (repeatable; default: those of the student's run)")
	config.Alias(f, "pictures", "images")
	f.StringArrayVar(&e.rename, "rename", nil, `rename a class in the exported file: OLD=NEW, or JSON {"OLD": "NEW", ...} (repeatable)`)
	f.StringVar(&e.novelty, "novelty", "", "detect images of none of the classes, with an extra output or an extra class: output or class (default: off)")
	f.StringVar(&e.shape, "shape", "", "input of a model for masks or boxes, as WIDTHxHEIGHT in multiples of 32, or for ONNX also any\n"+
		"(default: that of the student's usual images; for browser, any)")
	f.Float64Var(&e.threshold, "threshold", 0, "lowest score of the boxes that the model gives (default: the student's)")
	f.BoolVar(&e.json, "json", false, "print JSON")
	e.labels.Add(f)
	sizeFlag(cmd)
	return cmd
}

func targetNames() string {
	var names []string
	for _, t := range export.Targets() {
		names = append(names, t.Name)
	}
	return strings.Join(names, ", ")
}

// exported is the summary that --json prints.
type exported struct {
	File       string    `json:"file"`
	Bytes      int       `json:"bytes"`
	Student    string    `json:"student"` // digest
	Features   int       `json:"features"`
	Classifier string    `json:"classifier"`     // none, own or head
	Task       string    `json:"task,omitempty"` // "": classes
	Classes    []string  `json:"classes,omitempty"`
	Tags       []string  `json:"tags,omitempty"`
	Thresholds []float64 `json:"thresholds,omitempty"` // of the tags
	Folded     bool      `json:"folded"`
	Labels     string    `json:"labels,omitempty"`  // file of the classes' names, one a line
	Novelty    string    `json:"novelty,omitempty"` // output or class
	Whole      bool      `json:"whole,omitempty"`   // images are squashed to a square, and nothing is cut off

	Width     int     `json:"width,omitempty"` // of the input, for masks and boxes
	Height    int     `json:"height,omitempty"`
	Side      int     `json:"shorter_side,omitempty"` // of images in their own proportions, if the file takes any shape; Width and Height are then the usual ones
	Threshold float64 `json:"threshold,omitempty"`    // of the boxes' scores

	augment.Tones

	Precision export.Precision `json:"precision"`
	Usage     string           `json:"usage"` // a few lines that run the file, in its folder
	quality
}

// kindOf is the ending of a file's or an object's name.
func kindOf(out string) string {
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

// chosen is the target that --for names, nil without one.
func (e *exporting) chosen(kind string) (*export.Target, error) {
	if e.target == "" {
		if kind != ".onnx" && kind != ".safetensors" {
			return nil, config.Usagef("--out is %q; give a name that ends in .onnx or .safetensors, or choose a runtime with --for: %s", e.out, targetNames())
		}
		return nil, nil
	}
	t, ok := export.TargetOf(e.target)
	if !ok {
		return nil, config.Usagef("--for is %q; it must be one of %s", e.target, targetNames())
	}
	if e.out == "" {
		return nil, config.Usagef("--for %s needs --out", t.Name)
	}
	if t.Ending != "" && kind != t.Ending {
		return nil, config.Usagef("--out is %q; --for %s writes a file that ends in %s", e.out, t.Name, t.Ending)
	}
	return &t, nil
}

func (e *exporting) check(target *export.Target) error {
	if !e.fold && target != nil && !target.Unfolds() {
		return config.Usagef("--fold=false is only for plain ONNX; --for %s always folds batch norms", target.Name)
	}
	if e.novelty != "" && e.novelty != asOutput && e.novelty != asClass {
		return config.Usagef("--novelty is %q; give %s or %s", e.novelty, asOutput, asClass)
	}
	there := []export.Precision{export.Float32}
	name := "without --for"
	if target != nil {
		there, name = append(there, target.Shorter...), "with --for "+target.Name
	}
	if !slices.Contains(there, export.Precision(e.precision)) {
		return config.Usagef("--precision is %q; %s it must be one of %v", e.precision, name, there)
	}
	return nil
}

func (e *exporting) run(cmd *cobra.Command, from string) error {
	kind := kindOf(e.out)
	target, err := e.chosen(kind)
	if err != nil {
		return err
	}
	if err := e.check(target); err != nil {
		return err
	}
	m, err := openStudent(cmd, from)
	if err != nil {
		return err
	}
	b, key, err := e.place(cmd, target)
	if err != nil {
		return err
	}
	c := export.Config{
		Model: m.Config, Student: m.Digest, Version: version.String(),
		Precision: export.Precision(e.precision),
		Fold:      e.fold && (kind != ".safetensors" || cmd.Flags().Changed("fold")),
	}
	s := exported{File: e.out, Features: m.Network.Features(), Folded: c.Fold, Precision: c.Precision, Novelty: e.novelty}
	if target != nil {
		c = target.Adapt(c)
	}
	if err := e.shapeInput(cmd, m, &c); err != nil {
		return err
	}
	if s.Classifier, err = e.classifier(cmd, m, &c); err != nil {
		return err
	}
	if err := e.setThreshold(cmd, &c); err != nil {
		return err
	}
	trained := c.Classes()
	if err := e.renameClasses(cmd, &c, &s); err != nil {
		return err
	}
	unused, err := e.refuse(&c, target)
	if err != nil {
		return err
	}
	s.Background, s.Levels = c.Model.Background, c.Model.Levels
	s.Student, s.Classes, s.Whole, s.Usage = c.Student, c.Classes(), c.Whole(), export.Usage(key, c)
	s.describeTask(e.task, c)
	if target != nil {
		s.Usage = target.Usage(key, c)
	}
	if s.quality, err = e.measure(cmd, m, &c, trained); err != nil {
		return err
	}
	files, err := e.files(key, target, m, c)
	if err != nil {
		return err
	}
	if err := s.write(cmd.Context(), b, files, target != nil && target.Labels != "" && len(files) > 1); err != nil {
		return err
	}
	if e.json {
		return json.NewEncoder(cmd.OutOrStdout()).Encode(s)
	}
	s.print(cmd.OutOrStdout(), isPage(target), unused)
	return nil
}

// renameClasses applies --rename to the file's classifier.
func (e *exporting) renameClasses(cmd *cobra.Command, c *export.Config, s *exported) error {
	classes, err := rename(c.Classes(), e.rename)
	switch {
	case e.task.Name() == target.Number:
		return onlyForClasses(cmd, e.task, "rename")
	case err != nil:
		return config.Usagef("--rename: %w", err)
	case c.Head != nil:
		c.Head.Classes, s.Classifier = classes, "head of "+strings.Join(classes, ", ")
	case c.Own:
		c.Model.Classes = classes
	}
	return nil
}

// write stores all files or none, and counts their bytes. With labelled the second one has the classes' names, and does not count.
func (s *exported) write(ctx context.Context, b storage.Bucket, files []export.File, labelled bool) error {
	for _, f := range files {
		s.Bytes += len(f.Data)
	}
	if labelled {
		s.Bytes, s.Labels = len(files[0].Data), strings.TrimSuffix(s.File, files[0].Name)+files[1].Name
		if err := spares(ctx, b, files[0], files[1]); err != nil {
			return err
		}
	}
	return fileset.Write(ctx, b, func(b storage.Bucket) error {
		for _, f := range files {
			if err := storage.WriteAll(ctx, b, f.Name, f.Data); err != nil {
				return err
			}
		}
		return nil
	})
}

func isPage(target *export.Target) bool { return target != nil && target.Ending == "" }

// refuse keeps the classifier's detector for a page, or where --novelty asks for it: callers count on the number of outputs and of classes. It says
// whether there is one that stays unused.
func (e *exporting) refuse(c *export.Config, target *export.Target) (unused bool, err error) {
	switch c.NoneClass = e.novelty == asClass; {
	case e.novelty == "" && !isPage(target):
		unused, c.Detector = c.Detector != nil, nil
	case e.novelty != "" && !c.Own && c.Head == nil:
		err = config.Usagef("--novelty requires a classifier, and this export has none")
	case e.novelty != "" && c.Detector == nil:
		err = config.Usagef("--novelty: %s", noDetector)
	}
	return unused, err
}

func (s *exported) print(w io.Writer, page, unusedDetector bool) {
	gives, names := plural.Count(s.Features, "feature")+", classifier: "+plain.Text(s.Classifier), cmp.Or(strings.TrimSuffix(s.Task, "s"), "class")
	if s.Width > 0 {
		gives, names = s.Task+" of "+plural.Count(len(s.Classes), "class"), "class"
	}
	fmt.Fprintf(w, "%s: %.2f MB, %s\n", s.File, float64(s.Bytes)/1e6, gives)
	s.quality.print(w)
	s.printTask(w)
	if page {
		fmt.Fprintln(w, "open index.html from that folder in a browser")
	} else if s.Whole {
		fmt.Fprintln(w, "resize images to a square for this model; do not crop them")
	}
	if s.Background != "" && !page {
		fmt.Fprintf(w, "put transparent images on a %s background first\n", s.Background)
	}
	if s.Levels != [2]float64{} {
		fmt.Fprintf(w, "rescale images with more than 8 bits first: %g becomes 0 and %g becomes 255\n", s.Levels[0], s.Levels[1])
	}
	if s.Labels != "" {
		fmt.Fprintf(w, "%s: %s names\n", s.Labels, names)
	}
	if unusedDetector && s.Task != "" {
		fmt.Fprintln(w, "it answers for every image; use --novelty output to detect images that are unlike the training images")
	} else if unusedDetector {
		fmt.Fprintln(w, "it assigns a class to every image; use --novelty to detect images of none of the classes")
	}
	fmt.Fprintf(w, "\nto use it:\n\n%s\n", s.Usage)
}

// spares refuses to replace a file of names that does not belong to an older file of the model.
func spares(ctx context.Context, b storage.Bucket, model, labels export.File) error {
	there, err := storage.ReadAll(ctx, b, labels.Name, int64(len(labels.Data))+1)
	if errors.Is(err, storage.ErrNotFound) || err == nil && bytes.Equal(there, labels.Data) {
		return nil
	}
	old, err := b.Get(ctx, model.Name, 0, 1)
	if err == nil {
		return old.Close()
	}
	if !errors.Is(err, storage.ErrNotFound) {
		return err
	}
	return config.Usagef("%s already exists and does not contain the class names of %s; choose another folder for --out", labels.Name, model.Name)
}

// place is where the files go: a bucket, and the name of the first file unless the target makes a folder.
func (e *exporting) place(cmd *cobra.Command, target *export.Target) (storage.Bucket, string, error) {
	if target == nil || target.Ending != "" {
		return openObject(cmd, e.out)
	}
	b, err := openBucket(cmd, e.out)
	return b, "", err
}

func (e *exporting) files(key string, target *export.Target, m *student.Model, c export.Config) ([]export.File, error) {
	if target != nil {
		return target.Files(key, m.Network, m.State, c)
	}
	if kindOf(e.out) == ".onnx" {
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
