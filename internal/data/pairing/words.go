package pairing

import (
	"path"
	"regexp"
	"slices"
	"strings"

	"pupil/augment/filetype"
	"pupil/internal/base/charset"
	"pupil/internal/data/splitname"
)

// Words in the names of folders and files that say what is an image and what is its label, and not which image it is.
const (
	imageWords = `(?:all|raw|jpe?g|png)?[ _-]?(?:images?|imgs?|pictures|photos|frames|originals?)|img_dir|leftimg8bit|imgsfine`
	labelWords = `masks?|labels?|annotations?|annot|anns?|ann_dir|ground[ _-]?truths?|gt|gtfine|gtcoarse|segs?|segmentation[a-z]*|trimaps`
	otherWords = `data|dataset|obj|yolo|voc|coco|txt|xmls?|jsons?|jpe?g|png|rgb`
	splitWords = `train|training|val|valid|validation|test|testing`
)

// role matches a folder's name with one of some words: masks, train_masks, masks_hair, trainannot, masks2 and nnU-Net's labelsTr.
func role(words string) *regexp.Regexp {
	return regexp.MustCompile(`^(?:(.*)[ ._-]|(` + splitWords + `))??(?:` + words + `)(?:[ ._-](.*)|(\d+|tr|ts|` + splitWords + `))??$`)
}

var (
	imageFolder, labelFolder = role(imageWords), role(labelWords)
	otherFolder              = regexp.MustCompile(`^(?:obj_(.*)_data|` + otherWords + `)$`) // Darknet has obj_train_data

	labelAffix = regexp.MustCompile(`^(?:mask|seg|label|gt)[ ._-]?(\d)|^(?:mask|seg|label|gt)[ ._-]|` +
		`(?:(\d)|[ ._-])(?:mask(?:_\d{1,2})?|seg|segmentation|labels?|gt|gt(?:fine|coarse)_[a-z]+)$|^(?:mask|seg|segmentation|label|gt)$`)
	imageAffix = regexp.MustCompile(`^(?:image|img|photo|frame)[ ._-]?(\d)|^(?:image|img|photo|frame)[ ._-]|` +
		`(?:(\d)|[ ._-])(?:image|img|sat|rgb|raw|orig|original|input|leftimg8bit)$|^(?:image|img|photo|rgb|original|input)$`)
)

// folder is what the path of a folder says.
type folder struct {
	spelled              []string
	place                []string // in lower case and without the words above, so that images/train and train_masks have the same
	split                string
	forImages, forLabels bool   // it has such a word
	kind                 string // what the folder with the word for labels says besides, unless that is a split: "hair" for masks_hair
	channels             bool   // it is nnU-Net's, whose names end with the number of a channel
	images               []int
}

func newFolder(dir string) *folder {
	const deepest = 32 // folders that are compared
	f := &folder{spelled: strings.FieldsFunc(charset.Compose(charset.Escape(dir)), func(r rune) bool { return r == '/' })}
	f.spelled = slices.DeleteFunc(f.spelled[max(0, len(f.spelled)-deepest):], func(name string) bool { return name == "." || name == ".." })
	for _, name := range f.spelled {
		name = strings.ToLower(name)
		f.channels = name == "imagestr" || name == "imagests"
		if rest, ok := without(labelFolder, name); ok {
			if name, f.forLabels, f.kind = rest, true, rest; splitname.Is(rest) {
				f.kind = ""
			}
		} else if rest, ok := without(imageFolder, name); ok {
			name, f.forImages, f.forLabels = rest, true, f.forLabels && f.kind == "" // skin_segmentation/images has none
		}
		if name, _ = without(otherFolder, name); splitname.Is(name) {
			f.split, _ = splitname.Of(name)
		}
		if name != "" {
			f.place = append(f.place, name)
		}
	}
	return f
}

// without returns what a name says besides a word for its role.
func without(word *regexp.Regexp, name string) (rest string, found bool) {
	m := word.FindStringSubmatch(name)
	if m == nil {
		return name, false
	}
	switch rest = strings.Join(slices.DeleteFunc(m[1:], func(part string) bool { return part == "" }), "_"); rest {
	case "tr":
		return splitname.Train, true
	case "ts":
		return splitname.Test, true
	}
	return rest, true
}

// ForLabels reports whether a folder or one above it is named like a folder of labels. kind is the rest of that name, such as "hair" in masks_hair, or
// "with" in with_mask.
func ForLabels(dir string) (kind string, ok bool) {
	f := newFolder(dir)
	return f.kind, f.forLabels
}

// Place returns the folders of a path in lower case, without words such as "images" and "labels".
func Place(dir string) []string { return newFolder(dir).place }

// Affix returns what marks a file as the label of another, such as "_mask", or "".
func Affix(file string) string {
	name := withoutEnding(strings.ToLower(path.Base(file)))
	if strings.HasSuffix(name, "_l") && filetype.Picture(file) { // CamVid
		return "_l"
	}
	return withoutDigits(labelAffix.FindString(name))
}

// labelCore is the name of a label's image, if that may differ from the label's own. It is "" for mask.png, which belongs to image.png.
func labelCore(name, file string) (core string, differs bool) {
	switch affix := Affix(file); {
	case affix == "_l":
		return strings.TrimSuffix(name, affix), true
	case affix != "":
		return labelAffix.ReplaceAllString(name, "$1$2"), true
	case strings.Contains(strings.ToLower(file), "labelst"): // nnU-Net's images have a suffix, and their labels none
		return name, true
	}
	return "", false
}

func imageCore(name string, in *folder) string {
	if in.channels {
		return strings.TrimSuffix(name, "_0000")
	}
	return imageAffix.ReplaceAllString(name, "$1$2")
}
