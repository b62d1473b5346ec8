package predict

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"pupil/internal/base/disk"
	"pupil/internal/base/plain"
	"pupil/internal/base/stamp"
	"pupil/internal/base/usage"
	"pupil/internal/data/annotation"
	"pupil/internal/data/images"
	"pupil/internal/data/pairing"
	"pupil/internal/model"
	"pupil/internal/model/inference"
	"pupil/internal/task"
	"pupil/internal/task/coco"
	"pupil/storage"
	"pupil/storage/location"
)

// ClassesFile names the classes of the masks or YOLO files next to it, one per line.
const ClassesFile = "classes.txt"

// Saving says where predictions are saved in the forms in which labels are read; "": nowhere.
type Saving struct {
	Masks, YOLO string // folders
	COCO        string // a file
}

// check refuses the formats that the task has nothing for, and a file that must not be replaced.
func (l *Saving) check(t task.Task, inputs []string) error {
	var format string
	if writer, ok := t.(task.LabelWriter); ok {
		format, _ = writer.LabelFormat()
	}
	switch {
	case l.Masks != "" && format != "masks":
		return usage.Errorf("--masks needs a student for masks, and this one's task is %s; leave it out", t.Name())
	case l.YOLO != "" && format != "yolo":
		return usage.Errorf("--yolo needs a student for boxes, and this one's task is %s; leave it out", t.Name())
	case l.COCO == "":
		return nil
	case format == "":
		return usage.Errorf("--coco needs a student for masks or boxes, and this one's task is %s; leave it out", t.Name())
	case l.COCO == "-" || strings.Contains(l.COCO, "://") || inference.IsFolder(l.COCO):
		return usage.Errorf("--coco is %s; give a local file, such as predicted.json", location.Redact(l.COCO))
	}
	return inference.CheckRewritable("--coco", l.COCO, func(start []byte) bool {
		whole, _ := os.ReadFile(l.COCO)
		return bytes.HasPrefix(start, []byte(coco.Opening)) && (stamp.Has(whole) || !within(l.COCO, inputs)) // Without a stamp, it may have been corrected.
	})
}

// within reports whether a local path is one of the inputs, lies in one, or is the folder of one.
func within(name string, inputs []string) bool {
	name, _ = filepath.Abs(name)
	own, _ := os.Stat(name)
	var around []os.FileInfo
	for last := ""; name != last; last, name = name, filepath.Dir(name) {
		if info, err := os.Stat(name); err == nil {
			around = append(around, info)
		}
	}
	for _, input := range inputs {
		info, _ := os.Stat(input)
		if parent, _ := os.Stat(filepath.Dir(input)); !inference.IsFolder(input) && os.SameFile(parent, own) {
			return true
		}
		for _, folder := range around {
			if os.SameFile(info, folder) {
				return true
			}
		}
	}
	return false
}

// labelFolder receives a label file for each image. It replaces only uncorrected predictions, and none among the inputs.
type labelFolder struct {
	*imageFolder
	writer      task.LabelWriter
	flag        string
	amongInputs bool
	planned     map[string]string // the files' names, by the images'
}

// openFolder returns nil without --masks and --yolo.
func (l *Saving) openFolder(ctx context.Context, c *model.Classifier, inputs []string) (_ *labelFolder, err error) {
	place := cmp.Or(l.Masks, l.YOLO)
	if place == "" {
		return nil, nil
	}
	f := &labelFolder{writer: c.Task().(task.LabelWriter)} // see check
	format, suffix := f.writer.LabelFormat()
	f.flag = "--" + format
	if f.imageFolder, err = openImageFolder(ctx, place, suffix); err != nil {
		return nil, usage.Errorf("%s: %w", f.flag, err)
	}
	f.amongInputs, f.taken[keyOf(ClassesFile)] = within(place, inputs), 1
	var names bytes.Buffer
	for _, name := range c.Classes {
		fmt.Fprintln(&names, plain.Line(name))
	}
	_, err = f.add(ctx, ClassesFile, names.Bytes())
	return f, err
}

// save stores an image's prediction, and returns it with its file where it has a field for that.
func (f *labelFolder) save(ctx context.Context, image string, prediction task.Prediction) (task.Prediction, error) {
	return f.writer.WriteLabel(prediction, func(data []byte) (string, error) { return f.add(ctx, f.pairedName(image), data) })
}

// plan names the files for a set's images, so that they read back as these images' labels.
func (f *labelFolder) plan(ctx context.Context, set *images.Set) {
	if f == nil {
		return
	}
	byPath := map[string][]string{} // an image may be given twice
	for _, image := range set.Listed(ctx) {
		whole, err := filepath.Abs(image)
		if err != nil || strings.Contains(image, "://") {
			whole = image
		}
		byPath[filepath.ToSlash(whole)] = append(byPath[filepath.ToSlash(whole)], image)
	}
	paths := slices.Sorted(maps.Keys(byPath))
	f.planned = map[string]string{}
	for i, name := range pairing.Names(paths, func(name string) bool { return annotation.IsList(name + f.suffix) }) {
		if name += f.suffix; len(path.Base(name)) <= longestName && storage.ValidateKey(name) == nil {
			f.taken[keyOf(name)] = 1
			for _, image := range byPath[paths[i]] {
				f.planned[image] = name
			}
		}
	}
}

// longestName leaves room for the name of a temporary file. It is in bytes.
const longestName = 200

// pairedName returns the planned name. An image of a stream keeps its own if it can, and a second one of that name gets NAME.2.
func (f *labelFolder) pairedName(image string) string {
	if name := f.planned[image]; name != "" {
		return name
	}
	base := path.Base(filepath.ToSlash(image))
	stem := strings.TrimSuffix(base, path.Ext(base))
	if stem == "" || stem == "-" || len(stem) > longestName || storage.ValidateKey(stem+f.suffix) != nil {
		stem = safeStem(image)
	}
	name, key := stem+f.suffix, keyOf(stem+f.suffix)
	for f.taken[keyOf(name)] > 0 {
		f.taken[key]++
		name = fmt.Sprintf("%s.%d%s", stem, f.taken[key], f.suffix)
	}
	f.taken[keyOf(name)] = 1
	return name
}

func (f *labelFolder) add(ctx context.Context, name string, data []byte) (string, error) {
	const largest = 256 << 20
	old, err := storage.ReadAll(ctx, f.bucket, name, largest)
	switch {
	case errors.Is(err, storage.ErrNotFound):
	case err != nil:
		return "", fmt.Errorf("%s: %w", f.flag, err)
	case bytes.Equal(old, data):
		return f.file(name)
	case f.amongInputs || !f.writer.Uncorrected(old):
		return "", usage.Errorf("%s: %s already has another %s, which may be an image or its labels; give a new folder", f.flag, location.Redact(f.place), name)
	}
	file, err := f.store(ctx, name, data)
	if err != nil {
		return "", fmt.Errorf("%s: %w", f.flag, err)
	}
	return file, nil
}

// withCOCO collects the predictions of run in a file, which appears only if run succeeds.
func (o *output) withCOCO(file string, classes []string, run func() error) error {
	var failed error // of run, which is no fault of the file
	err := disk.Write(file, 0o644, func(w io.Writer) error {
		o.coco = coco.NewWriter(w, classes)
		if failed = run(); failed != nil {
			return failed
		}
		return o.coco.Close()
	})
	return cmp.Or(failed, err)
}
