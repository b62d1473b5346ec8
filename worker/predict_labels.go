package main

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

	"github.com/spf13/cobra"

	"pupil/internal/base/disk"
	"pupil/internal/base/plain"
	"pupil/internal/cli/config"
	"pupil/internal/data/annotation"
	"pupil/internal/data/pairing"
	"pupil/internal/data/target"
	"pupil/internal/task"
	"pupil/internal/task/boxes"
	"pupil/internal/task/coco"
	"pupil/internal/task/masks"
	"pupil/storage"
	"pupil/storage/location"
	"pupil/worker/student/images"
)

// classesFile names the classes of the masks or YOLO files next to it, one per line.
const classesFile = "classes.txt"

// labelFlags say where predicted masks and boxes are saved, in the forms in which labels are read.
type labelFlags struct{ masks, yolo, coco string }

func (l *labelFlags) flags(cmd *cobra.Command) {
	f := cmd.Flags()
	f.StringVar(&l.masks, "masks", "", "folder or URL to save each image's mask to, as NAME.png with a class's index as each pixel, and "+classesFile)
	f.StringVar(&l.yolo, "yolo", "", "folder or URL to save each image's boxes to in YOLO's format, as NAME.txt, and "+classesFile)
	f.StringVar(&l.coco, "coco", "", "file to save all boxes or masks to in COCO's format")
}

// check refuses the flags that the task has nothing for, and a file that must not be replaced.
func (l *labelFlags) check(t task.Task, inputs []string) error {
	switch name := t.Name(); {
	case l.masks != "" && name != target.Masks:
		return config.Usagef("--masks needs a student for masks, and this one's task is %s; leave it out", name)
	case l.yolo != "" && name != target.Boxes:
		return config.Usagef("--yolo needs a student for boxes, and this one's task is %s; leave it out", name)
	case l.coco == "":
		return nil
	case !target.Dense(name):
		return config.Usagef("--coco needs a student for masks or boxes, and this one's task is %s; leave it out", name)
	case l.coco == "-" || strings.Contains(l.coco, "://") || isFolder(l.coco):
		return config.Usagef("--coco is %s; give a local file, such as predicted.json", location.Redact(l.coco))
	}
	if info, err := os.Stat(l.coco); err != nil || info.Size() == 0 || begins(l.coco, coco.Opening) && !within(l.coco, inputs) {
		return nil
	}
	return config.Usagef("--coco is %s, which exists and may hold labels; give another name, or remove it", l.coco)
}

func begins(name, opening string) bool {
	f, err := os.Open(name)
	if err != nil {
		return false
	}
	defer f.Close()
	head := make([]byte, len(opening))
	_, err = io.ReadFull(f, head)
	return err == nil && string(head) == opening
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
		if parent, _ := os.Stat(filepath.Dir(input)); !isFolder(input) && os.SameFile(parent, own) {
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

// labelFolder receives a mask or a YOLO file for each image. It replaces nothing but masks that were predicted, away from the inputs.
type labelFolder struct {
	*imageFolder
	flag        string
	amongInputs bool
	planned     map[string]string // the files' names, by the images'
}

// openFolder returns nil without --masks and --yolo.
func (l *labelFlags) openFolder(cmd *cobra.Command, classes, inputs []string) (_ *labelFolder, err error) {
	f, place, suffix := &labelFolder{flag: "--masks"}, l.masks, ".png"
	if l.yolo != "" {
		f.flag, place, suffix = "--yolo", l.yolo, ".txt"
	}
	if place == "" {
		return nil, nil
	}
	if f.imageFolder, err = openImageFolder(cmd, place, suffix); err != nil {
		return nil, config.Usagef("%s: %w", f.flag, err)
	}
	f.amongInputs, f.taken[classesFile] = within(place, inputs), 1
	var names bytes.Buffer
	for _, name := range classes {
		fmt.Fprintln(&names, plain.Line(name))
	}
	_, err = f.add(cmd.Context(), classesFile, names.Bytes())
	return f, err
}

// save stores an image's prediction, and returns it with its file where it has a field for that.
func (f *labelFolder) save(ctx context.Context, image string, prediction task.Prediction) (task.Prediction, error) {
	p, isMask := prediction.(masks.Prediction)
	if !isMask {
		_, err := f.add(ctx, f.pairedName(image), prediction.(boxes.Prediction).YOLO())
		return prediction, err
	}
	data, err := p.PNG()
	if err == nil {
		p.File, err = f.add(ctx, f.pairedName(image), data)
	}
	return p, err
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
			f.taken[strings.ToLower(name)] = 1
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
	name, key := stem+f.suffix, strings.ToLower(stem+f.suffix)
	for f.taken[strings.ToLower(name)] > 0 {
		f.taken[key]++
		name = fmt.Sprintf("%s.%d%s", stem, f.taken[key], f.suffix)
	}
	f.taken[strings.ToLower(name)] = 1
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
	case f.amongInputs || !(masks.Task{}).Uncorrected(old):
		return "", config.Usagef("%s: %s already has another %s, which may be an image or its labels; give a new folder", f.flag, location.Redact(f.place), name)
	}
	file, err := f.store(ctx, name, data)
	if err != nil {
		return "", fmt.Errorf("%s: %w", f.flag, err)
	}
	return file, nil
}

// withCOCO collects the predictions of run in a file, which appears only if run succeeds.
func (o *predictionOutput) withCOCO(file string, classes []string, run func() error) error {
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
