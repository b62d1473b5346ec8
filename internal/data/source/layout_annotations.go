package source

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"pupil/augment/filetype"
	"pupil/internal/base/plural"
	"pupil/internal/base/subset"
	"pupil/internal/data/annotation"
	"pupil/internal/data/classname"
	"pupil/internal/data/heif"
	"pupil/internal/data/imagefile"
	"pupil/internal/data/labelfile"
	"pupil/internal/data/splitname"
	"pupil/internal/data/target"
	"pupil/storage/location"
)

// fromAnnotated is fromImages for a folder that may have masks or boxes. It reads them if the options ask for it. Otherwise it returns a
// target.OtherError if they are all the labels there are.
func fromAnnotated(ctx context.Context, c *contents, o Options) ([]*Source, error) {
	var masks []annotation.File
	located := o.kind().Located
	if located || o.from == None || o.divide && o.from != Folders {
		masks = c.takeMasks(ctx, located)
	}
	if located {
		return []*Source{c.source}, c.readAnnotations(ctx, masks, o)
	}
	parts, err := fromImages(ctx, c, o)
	if err == nil && len(parts) == 1 && o.divide && !o.All && o.from != None && !slices.ContainsFunc(c.source.Images, Image.heldOut) {
		if _, err := c.splitByLists(ctx, c.otherFiles(), o.Columns.Encoding); err != nil {
			return nil, err
		}
	}
	if o.anyTask && o.divide && !o.All && o.from == "" && o.Columns.Label == "" && c.lacksClasses(parts, err, masks, o) {
		set, _, failed := c.findAnnotations(ctx, masks, o)
		switch {
		case failed != nil && errors.Is(err, labelfile.ErrBoxes):
			return nil, withoutLabels(failed)
		case failed == nil && !set.Labelled() && len(set.Notes()) > 0 && errors.Is(err, labelfile.ErrBoxes):
			return nil, withoutLabels(fmt.Errorf("it has boxes or outlines, but none for these images: %s", set.Notes()[0]))
		case failed == nil && set.Task() != "":
			err := fmt.Errorf("it is labelled with %s, not with one class per image; `pupil init` and `pupil train` learn them with --task %[1]s", set.Task())
			return nil, &target.OtherError{Task: set.Task(), Err: withoutLabels(err)}
		}
	}
	if n := len(masks); n > 0 {
		advice := "; to learn masks, use --task masks"
		if o.from == None || o.All {
			advice = ""
		}
		c.note("%s %s%s", plural.Count(n, "mask"), plural.Word(n, "is not read as an image", "are not read as images"), advice)
	}
	return parts, err
}

// lacksClasses reports whether masks or boxes would be better labels than what fromImages has found. File names are weak evidence, except next to
// trimaps, which come with sets for classification. So are folders that are named like batches, have one image and its mask each, or come with
// YOLO's data.yaml.
func (c *contents) lacksClasses(parts []*Source, err error, masks []annotation.File, o Options) bool {
	if err != nil {
		_, other := errors.AsType[*target.OtherError](err)
		return !other && (errors.Is(err, labelfile.ErrBoxes) || errors.Is(err, ErrNotClasses) || len(masks) > 0 || o.Labels != "" && !errors.Is(err, labelfile.ErrField))
	}
	s := parts[0]
	switch classes := slices.DeleteFunc(slices.Clone(s.Classes), classname.Unlabelled); {
	case s.kind().ByClass && len(classes) < 2:
		return true
	case strings.HasPrefix(s.Layout, layoutFolders):
		return all(classes, isBatch) || len(masks) > 0 && len(classes) == len(s.Images) ||
			slices.ContainsFunc(c.leaves, func(l leaf) bool { return path.Base(l.path) == "data.yaml" })
	}
	return strings.HasPrefix(s.Layout, LayoutNames) && len(masks) > 0 && !strings.Contains(masks[0].Path, "trimaps/")
}

// annotated is a tree as an annotation.Folder.
type annotated struct{ tree }

func (a annotated) Origin(name string) string { return a.origin(name) }

func (a annotated) Read(ctx context.Context, name string) ([]byte, error) {
	limit := imagefile.Packed
	if slices.Contains(tableEndings, filetype.Ending(name)) {
		limit = annotationsLimit
	} else if !isImage(name) && !filetype.Opaque(name) {
		limit = namesLimit
	}
	data, err := a.read(ctx, name, limit)
	if err == nil && heif.Named(name) {
		return heif.Convert(ctx, data)
	}
	return data, imagefile.Reason(err)
}

func (a annotated) Head(ctx context.Context, name string, n int64) ([]byte, error) {
	in, err := a.open(ctx, name, 0, n)
	if err != nil {
		return nil, err
	}
	data := make([]byte, n)
	_, err = io.ReadFull(in, data)
	return data, errors.Join(err, in.Close())
}

func (c *contents) imageFiles() []annotation.File {
	files, folder := make([]annotation.File, len(c.raw)), annotation.Folder(annotated{c.tree})
	for i, name := range c.raw {
		files[i] = annotation.File{Folder: folder, Path: name, Size: c.found[i].size}
	}
	return files
}

// takeMasks removes the masks from the images of a whole tree.
func (c *contents) takeMasks(ctx context.Context, expected bool) []annotation.File {
	if !annotation.MayHaveMasks(c.raw, expected) {
		return nil
	}
	masks := annotation.Masks(ctx, c.imageFiles(), expected)
	c.without(masks)
	return masks
}

// without removes some files from the images of a whole tree, if they are among them.
func (c *contents) without(files []annotation.File) {
	if len(files) == 0 {
		return
	}
	origins := map[string]bool{}
	for _, f := range files {
		origins[absolute(f.String())] = true
	}
	at := slices.DeleteFunc(slices.Clone(c.at), func(i int) bool { return origins[absolute(c.tree.origin(c.raw[i]))] })
	c.raw, c.full, c.found = subset.Pick(c.raw, at), subset.Pick(c.full, at), subset.Pick(c.found, at)
	c.paths, c.at = c.full, subset.All(len(at))
}

func (c *contents) otherFiles() (files []annotation.File) {
	for _, l := range c.leaves {
		if !l.image {
			files = append(files, annotation.File{Folder: annotated{c.tree}, Path: l.path, Size: l.size})
		}
	}
	return files
}

// findAnnotations matches the images with the labels among them, or with those in the file or folder that the options name. It also returns the files
// that it has looked at.
func (c *contents) findAnnotations(ctx context.Context, masks []annotation.File, o Options) (*annotation.Set, []annotation.File, error) {
	files := annotation.Files{
		Root: c.tree.origin(""), Masks: masks, Others: withoutDetections(ctx, c.otherFiles(), o.Detections), Lists: listsAbove(ctx, c.place), Assume: o.assume,
		Columns: labelfile.Columns{Image: o.Columns.Image, Label: o.Columns.Label, Encoding: o.Columns.Encoding},
	}
	if o.Labels != "" {
		t, leaves, err := listLabels(ctx, o.Labels)
		if errors.Is(err, fs.ErrNotExist) {
			return nil, nil, fmt.Errorf("--labels takes a file or a folder of masks or boxes, or none: %w", err)
		} else if err != nil {
			return nil, nil, err
		}
		files.Chosen, files.Others, files.Lists = true, nil, slices.Concat(listsAbove(ctx, o.Labels), files.Others, files.Lists)
		var pictures []annotation.File
		for _, l := range leaves {
			if f := (annotation.File{Folder: annotated{t}, Path: l.path, Size: l.size}); l.image {
				pictures = append(pictures, f)
			} else {
				files.Others = append(files.Others, f)
			}
		}
		files.Masks = c.masksAmong(ctx, pictures, files.Others)
	}
	files.Images = c.imageFiles()
	set, err := annotation.Find(ctx, files)
	return set, files.Others, err
}

// masksAmong chooses the masks among the images in a folder of labels. That may be a whole export with copies of the images, or be inside their folder.
func (c *contents) masksAmong(ctx context.Context, pictures, others []annotation.File) []annotation.File {
	if masks := annotation.Masks(ctx, pictures, true); len(masks) > 0 || len(pictures) == 0 {
		return masks
	}
	if len(others) > 0 && !annotation.LooksLikeMask(ctx, pictures[0]) {
		return nil
	}
	c.without(pictures)
	return pictures
}

// absolute makes the origins of local files comparable.
func absolute(origin string) string {
	if abs, err := filepath.Abs(origin); err == nil {
		return abs
	}
	return origin
}

// listLabels lists a folder, or a single file.
func listLabels(ctx context.Context, place string) (tree, []leaf, error) {
	t, err := openTree(ctx, place)
	if err != nil {
		return nil, nil, err
	}
	name, single, err := t.single(ctx)
	if err != nil {
		return nil, nil, err
	}
	if single {
		size, err := t.size(ctx, name)
		return t, []leaf{{path: name, size: size, image: isImage(name)}}, err
	}
	leaves, _, err := listFiles(ctx, t)
	return t, leaves, err
}

// listsAbove finds the lists of classes next to a folder that is only a part of a dataset, as train and labels/train are.
func listsAbove(ctx context.Context, place string) (lists []annotation.File) {
	for range 2 {
		parent, base, ok := above(place)
		if !ok || !splitname.Is(base) && !maskName.MatchString(base) && !containerName.MatchString(base) {
			return nil
		}
		t, err := openTree(ctx, parent)
		if err != nil {
			return nil
		}
		for _, f := range existing(ctx, t, "", annotation.ListNames, "") {
			lists = append(lists, annotation.File{Folder: annotated{t}, Path: f.name})
		}
		if place = parent; lists != nil {
			break
		}
	}
	return lists
}

// above splits a path or URL into its folder and its last element.
func above(place string) (parent, base string, ok bool) {
	if strings.Contains(place, "://") {
		parent, base, err := location.Split(place)
		return parent, base, err == nil
	}
	parent, base = filepath.Split(absolute(filepath.Clean(place)))
	return parent, base, true
}

// readAnnotations fills the source of a whole tree with its images and their masks or boxes.
func (c *contents) readAnnotations(ctx context.Context, masks []annotation.File, o Options) error {
	labels, files, err := c.annotations(ctx, masks, o)
	if errors.Is(err, annotation.ErrOtherTask) && o.All {
		c.note("read without labels: %v", err)
	} else if err != nil {
		return withoutLabels(err)
	}
	if labels == nil {
		labels, files = &annotation.Labels{Classes: o.Classes, Images: make([]annotation.Label, len(c.raw))}, nil
	}
	s := c.source
	s.Task, s.Layout, s.Classes, s.findings = o.Task, cmp.Or(labels.Format, "images without labels"), labels.Classes, labels.Findings
	s.Notes, s.Aliases = slices.Concat(s.Notes, labels.Notes, Lookalikes(s.Classes)), labels.Aliases
	c.usedFiles(labels.Used)
	c.brief = c.brief && labels.Format == "" // else lists may give each image a split
	free, splits := spellings{}, annotation.FolderSplits(c.paths)
	bare := func(i int) bool { return labels.Images[i] == annotation.Label{} }
	for i, more := range c.runs(func(a, b int) bool { return bare(a) && bare(b) }) {
		l := labels.Images[i]
		if l.Fault != nil {
			s.Refused = append(s.Refused, imagefile.Refusal{Origin: c.origin(i), Reason: l.Fault.Error()})
			continue
		}
		c.addRun(i, more, free.take(-1, path.Clean(c.paths[i]), c.raw[i]), -1)
		m := &s.Images[len(s.Images)-1]
		m.Target, m.Predicted, m.split = l.Target, l.Predicted, splits[i]
		m.addSplit(l.Split)
	}
	if o.All && labels.Format == "" { // nobody expects labels
		return nil
	}
	lists := except(files, slices.DeleteFunc(slices.Clone(labels.Used), func(f annotation.File) bool { return annotation.IsList(path.Base(f.Path)) }))
	if o.Labels != "" {
		lists = slices.Concat(lists, c.otherFiles())
	}
	lists, err = c.splitByLists(ctx, lists, o.Columns.Encoding)
	c.notePassedOver(except(files, slices.Concat(labels.Used, lists)))
	if o.All { // Every image is taken, whatever its split.
		return nil
	}
	return err
}

// annotations returns no labels if none are wanted, or there can be none.
func (c *contents) annotations(ctx context.Context, masks []annotation.File, o Options) (*annotation.Labels, []annotation.File, error) {
	if o.from == None {
		return nil, nil, nil
	} else if o.from != "" {
		return nil, nil, fmt.Errorf("%s cannot come from --labels %s; leave it out, or give their file or folder", o.Task, o.from)
	}
	if c.brief && o.Labels == "" && len(c.raw) == len(c.leaves) && listsAbove(ctx, c.place) == nil { // All files are images, so no index of them is needed.
		return nil, nil, nil
	}
	set, files, err := c.findAnnotations(ctx, masks, o)
	if err != nil {
		return nil, nil, err
	}
	if !set.Labelled() && o.Labels != "" {
		why := append(set.Notes(), labelfile.BoxFormats)[0]
		return nil, nil, fmt.Errorf("%s has no masks or boxes for these images; %s", location.Redact(o.Labels), why)
	}
	labels, err := set.Read(ctx, o.Task, o.Classes)
	return labels, files, err
}

// shareTask gives all parts the task and classes of the first. Images of a layout that has no masks or boxes become unlabelled.
func shareTask(parts []*Source, o Options) {
	for _, s := range parts {
		if s.Layout == layoutPacked && !s.kind().ByClass {
			continue
		}
		if s.Task != o.Task {
			s.dropLabels()
		}
		s.Task, s.Classes = o.Task, parts[0].Classes
		if len(s.Classes) == 0 {
			s.Classes = o.Classes
		}
	}
}
