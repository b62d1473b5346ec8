package classname

import (
	"regexp"
	"strings"
)

// The folders and keywords under which pupil predict sets images apart.
const (
	Unsure  = "_unsure"
	None    = "_none-of-these" // unlike the training images
	Nothing = "_nothing-found" // no tag applies, or there is no object
)

// Apart reports whether a name is one of these, and so is no class.
func Apart(name string) bool { return name == Unsure || name == None || name == Nothing }

// Unlabelled reports whether a folder's name says that its images have no label.
func Unlabelled(folder string) bool {
	name := strings.Trim(folder, "_-")
	return Apart(folder) || strings.EqualFold(name, "unlabelled") || strings.EqualFold(name, "unlabeled")
}

var strangers = regexp.MustCompile(`^(unknown|stranger|other|unidentified|unrecogni[sz]ed|unnamed|impost[eo]r|distractor|nobody|not ?known|(someone|everyone) ?else)s?` +
	` *(people|persons?|faces?|photos|images|pictures)?$`)

// MeansStrangers reports whether a folder's name says that its images show none of a gallery's identities. A numbered name, such as unknown_3, is a person's.
func MeansStrangers(folder string) bool {
	name := strings.ToLower(strings.Trim(Spaced(folder), " ()[]!#@"))
	return MeansOther(name) || strangers.MatchString(name)
}
