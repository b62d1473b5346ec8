package studio

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"pupil/augment/filetype"
	"pupil/coordinator/studio/album"
	"pupil/internal/base/system"
	"pupil/internal/data/heif"
	"pupil/internal/data/source"
	"pupil/internal/data/spelling"
)

const longestName = 120 // bytes of a class or an image: with a number and an ending it is one that all systems take

// className is the folder's name for what somebody calls a class. What no name of a file can have is replaced by signs that look alike.
func className(typed string) (string, error) {
	name := fileName(spelling.Class(typed))
	switch {
	case name == "":
		return "", errors.New("a class needs a name")
	case len(name) > longestName:
		return "", fmt.Errorf("a class name can have at most %d characters", longestName)
	case filetype.Leftover(name):
		return "", fmt.Errorf("%q is a reserved file name; choose another", name)
	}
	return name, nil
}

// fileName is a name for one file or folder that reads as the text does.
func fileName(text string) string {
	text = strings.Map(func(r rune) rune {
		switch {
		case r == '/':
			return '\u2215'
		case r == '\\':
			return '\u2216'
		case unicode.IsControl(r) || r == utf8.RuneError:
			return ' '
		}
		return r
	}, text)
	text = strings.TrimSpace(text)
	if strings.HasPrefix(text, ".") { // hidden ones are nobody's images
		text = "\u2024" + text[1:]
	}
	return system.FileName(text)
}

// imageName is the name of an image's file in the folder of its class. below is its path there, or in what it was dropped with.
func imageName(below string) string {
	name := fileName(strings.ReplaceAll(below, "/", "-"))
	ending := path.Ext(name)
	if len(ending) > longestName/2 {
		ending = ""
	}
	stem := strings.TrimSuffix(name, ending)
	if len(stem) > longestName { // the end says more: it has the number
		stem = strings.ToValidUTF8(stem[len(stem)-longestName:], "")
	}
	stem = cmp.Or(stem, "picture")
	return stem + ending
}

// Planned is what becomes of a file that somebody wants to bring.
type Planned struct {
	Class    string `json:"class"`              // "": it has none yet
	Name     string `json:"name"`               // in the class
	Archive  bool   `json:"archive"`            // its images are taken out of it
	Refused  string `json:"refused"`            // why it is not taken; "": it is
	Unsorted bool   `json:"heap,omitempty"`     // of an archive: images outside its folders are unsorted, and not of a class with the archive's name
	Fallback string `json:"fallback,omitempty"` // of an archive: the class of all its images, unless they come with classes of their own
}

// Plan says what becomes of files with these paths: class is that of all, or "" where their folders name it. Files that systems have left among them
// have an empty plan.
func Plan(paths []string, class string) ([]Planned, error) {
	if class != "" {
		var err error
		if class, err = className(class); err != nil {
			return nil, err
		}
	}
	root := rootOf(paths)
	splits := class == "" && onlySplits(paths, root)
	out := make([]Planned, len(paths))
	for i, p := range paths {
		name := path.Base(p)
		switch {
		case filetype.Within(strings.TrimLeft(p, "/")):
			continue
		case source.IsTar(name), isArchive(name):
			out[i] = Planned{Class: class, Name: imageName(name), Archive: true}
			continue
		case !album.IsImage(name):
			out[i].Refused = "it is not an image"
			if advice := filetype.Advice(filetype.Ending(name)); advice != "" {
				out[i].Refused = advice
			}
			continue
		}
		below := strings.TrimPrefix(p, root)
		if splits { // the studio holds images out by itself
			_, below, _ = strings.Cut(below, "/")
		}
		out[i] = Planned{Class: class, Name: imageName(below)}
		if folder, rest, inside := strings.Cut(below, "/"); class == "" && inside {
			of, err := className(folder)
			if err != nil {
				out[i] = Planned{Refused: err.Error()}
				continue
			}
			out[i] = Planned{Class: of, Name: imageName(rest)}
		}
	}
	return out, nil
}

// hasLabels reports whether there are masks among some images, a table, or files that are named like the images.
func hasLabels(paths []string) bool {
	stem := func(p string) string { return strings.TrimSuffix(path.Base(p), path.Ext(p)) }
	images := map[string]bool{}
	for _, p := range paths {
		images[stem(p)] = images[stem(p)] || dropped(p)
	}
	return slices.ContainsFunc(paths, dropped) && slices.ContainsFunc(paths, func(p string) bool {
		switch ending := filetype.Ending(p); {
		case filetype.Within(p):
			return false
		case dropped(p):
			return maskName.MatchString(p)
		case ending == labelEnding:
			return images[stem(p)]
		case ending == ".json":
			return !dropped(stem(p)) // a.jpg.json is what a photo service knows of a.jpg
		default:
			return slices.Contains([]string{".xml", ".csv", ".tsv", ".jsonl", ".xlsx"}, ending)
		}
	})
}

var maskName = regexp.MustCompile(`(?i)(^|/)(masks|annotations|labels|gt|segmentation\w*)/|[_-](mask|seg|segmentation|gt)\.\w+$`)

// dropped says whether a file was surely brought as an image.
func dropped(path string) bool {
	return (filetype.Picture(path) || heif.Named(path)) && !filetype.Within(path)
}

// rootOf is the folder in which the folders of classes lie: that which somebody has dropped, also where single images are next to them.
func rootOf(paths []string) string {
	root := source.CommonRoot(paths)
	first, deeper := "", false
	for _, p := range paths {
		if !dropped(p) {
			continue
		}
		folder, rest, inside := strings.Cut(strings.TrimPrefix(p, root), "/")
		if !inside || first != "" && folder != first {
			return root
		}
		first, deeper = folder, deeper || strings.Contains(rest, "/")
	}
	if deeper {
		root += first + "/"
	}
	return root
}

// onlySplits says whether all images are in folders such as train and test, in which their classes are.
func onlySplits(paths []string, root string) bool {
	found := false
	for _, p := range paths {
		if !dropped(p) {
			continue
		}
		elements := strings.Split(strings.TrimPrefix(p, root), "/")
		if len(elements) < 3 || source.SplitOf(elements[0]) == "" {
			return false
		}
		found = true
	}
	return found
}

func isArchive(name string) bool {
	ending := filetype.Ending(name)
	return ending == ".zip" || ending == teachableEnding
}

// teachableEnding is that of Teachable Machine's projects, which are zip archives.
const teachableEnding = ".tm"
