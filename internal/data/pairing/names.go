package pairing

import (
	"path"
	"strings"
)

// Names returns what to call a label file for each of some distinct images, without its ending, so that Pair finds the image again. That is the image's
// name without its ending, unless two images share one: the files then mirror the images' folders, and keep the ending where that is not enough. So do
// those whose name is reserved.
func Names(images []string, reserved func(name string) bool) []string {
	names, common := make([]string, len(images)), CommonFolder(images)
	count := func(name func(image string) string) (uses map[string]int) {
		uses = map[string]int{}
		for i, image := range images {
			names[i] = withoutEnding(name(image))
			uses[fold(names[i])]++
		}
		return uses
	}
	name := path.Base
	uses := count(name)
	if len(uses) < len(images) {
		name = func(image string) string { return image[len(common):] }
		uses = count(name)
	}
	for i, image := range images {
		if uses[fold(names[i])] > 1 || reserved(path.Base(names[i])) {
			names[i] = name(image)
		}
	}
	return names
}

// CommonFolder returns the longest path, with its final slash, that all files are below.
func CommonFolder(files []string) (common string) {
	for i, file := range files {
		if i == 0 {
			common, _ = path.Split(file)
		}
		for !strings.HasPrefix(file, common) {
			common, _ = path.Split(common[:len(common)-1])
		}
	}
	return common
}
