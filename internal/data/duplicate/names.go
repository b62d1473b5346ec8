package duplicate

import (
	"path"
	"regexp"
	"slices"
	"strings"
)

// The names that tools give to augmented copies, without the extension. The first group is the photo's own.
var (
	roboflow  = regexp.MustCompile(`^(.+?)(?:_(?i:jpe?g|png|bmp|webp|tiff?|heic|avif))?\.rf\.[0-9A-Za-z]{16,}$`)
	augmentor = regexp.MustCompile(`^(?:.*_)?original_(.+)\.\w{3,4}_[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}$`)
)

// edit matches a word that people add to the name of a copy, with its number: aug3, flipLR, rot_90, 180deg.
const edit = `(?:(?:aug(?:mented)?|[hv]?flip(?:ped)?(?:[hv]|lr|tb|ud)?|mirror(?:ed)?|rot(?:ated?)?|bright(?:er|ened|ness)?|dark(?:er|ened)?|contrast|blur(?:red)?|` +
	`nois[ey]|crop(?:ped)?|zoom(?:ed)?|shear(?:ed)?|shift(?:ed)?|copy)(?:[-_ ]?\d{1,3})?|\d{1,3}deg)`

var (
	editStems  = strings.Fields("aug flip mirror rot bright dark contrast blur nois crop zoom shear shift copy deg") // spare most names the patterns
	editSuffix = regexp.MustCompile(`^(?i)(.+?)(?:[-_ .]+` + edit + `)+$`)
	editPrefix = regexp.MustCompile(`^(?i)` + edit + `[-_ ]+(.+)$`)
)

// mostNamed is the largest number of copies of one photo. More images with one name are different photos that were all called image.jpg.
const mostNamed = 64

// Original returns a slash-separated name without its extension, and without what Roboflow or Augmentor has added to it.
func Original(name string) string {
	folder, file := path.Split(strings.TrimSuffix(name, path.Ext(name)))
	if strings.Contains(file, ".rf.") || strings.Contains(file, "original_") { // which is much quicker than the patterns
		for _, pattern := range []*regexp.Regexp{roboflow, augmentor} {
			if found := pattern.FindStringSubmatch(file); found != nil {
				return folder + found[1]
			}
		}
	}
	return folder + file
}

// Named groups those of n images whose names say that they are one photo and its augmented copies. image also returns the scope in which a name is
// unique, such as its class. A name like cat_flip.jpg counts only if there is a cat.jpg too.
func Named[Scope comparable](n int, image func(i int) (name string, in Scope)) (groups [][]int) {
	type key struct {
		photo string
		in    Scope
	}
	keys, copied, there := make([]key, n), map[key]bool{}, make(map[key]bool, n)
	for i := range keys {
		name, in := image(i)
		keys[i] = key{Original(name), in}
		if there[keys[i]] = true; keys[i].photo != strings.TrimSuffix(name, path.Ext(name)) {
			copied[keys[i]] = true
		}
	}
	for i, k := range keys {
		folder, file := path.Split(k.photo)
		for _, photo := range unedited(file) {
			if original := (key{folder + photo, k.in}); there[original] {
				keys[i], copied[original] = original, true
				break
			}
		}
	}
	place := map[key]int{}
	for i, k := range keys {
		if !copied[k] { // 1.jpg and 1.png, or the 1.jpg of two splits, are different photos
			continue
		}
		if _, known := place[k]; !known {
			place[k], groups = len(groups), append(groups, nil)
		}
		groups[place[k]] = append(groups[place[k]], i)
	}
	return slices.DeleteFunc(groups, func(group []int) bool { return len(group) < 2 || len(group) > mostNamed || 5*len(group) > 4*n })
}

// unedited returns the names that a file's original may have.
func unedited(file string) (names []string) {
	lower := strings.ToLower(file)
	if !slices.ContainsFunc(editStems, func(stem string) bool { return strings.Contains(lower, stem) }) {
		return nil
	}
	for _, pattern := range []*regexp.Regexp{editSuffix, editPrefix} {
		if found := pattern.FindStringSubmatch(file); found != nil {
			names = append(names, found[1])
		}
	}
	return names
}
