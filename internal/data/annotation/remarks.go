package annotation

import (
	"fmt"
	"maps"
	"slices"
	"sync"
)

// oddity is something that is read all the same, and worth a note.
type oddity struct{ noun, one, more, rest string }

var (
	strayLabel     = oddity{"label", "has", "have", "no image"}
	foreignLabel   = oddity{"label", "has", "have", "no image in the corresponding folder; if a namesake elsewhere is meant, arrange the labels as the images are"}
	unclearLabel   = oddity{"label", "fits", "fit", "several images, and cannot be used; arrange the labels as the images are"}
	secondLabel    = oddity{"label", "is", "are", "ignored, since another file labels the same image; choose a file or folder with --labels"}
	stretched      = oddity{"label", "was", "were", "made for another size of the image, and stretched to fit"}
	turned         = oddity{"label", "was", "were", "made without the image's EXIF rotation, and turned with it"}
	takenUpright   = oddity{"image", "has", "have", "an EXIF rotation, and the labels are taken to be for the upright image"}
	clipped        = oddity{"box", "reaches", "reach", "beyond the image, where they are clipped"}
	outside        = oddity{"object", "is", "are", "left out for being outside the image, or having no area"}
	tiny           = oddity{"object", "is", "are", "about a pixel in size, or smaller"}
	crowded        = oddity{"box", "is", "are", "marked as a crowd or as difficult, and neither learned nor scored; to learn them, pass --assume no-crowds"}
	unsupported    = oddity{"shape", "is", "are", "left out for being neither a box, an area nor a point"}
	unoutlined     = oddity{"object", "has", "have", "only a box or a point, where the mask is left unknown; to learn boxes, use --task boxes"}
	guessedSize    = oddity{"point", "is", "are", "read as squares, whose size is guessed from the distances between points"}
	unchosen       = oddity{"object", "is", "are", "left out for having a class that is not in --classes"}
	unchosenClass  = oddity{"class", "is", "are", "left unknown for not being in --classes"}
	backgroundBox  = oddity{"box", "is", "are", "left out for having the class background; to find such objects, rename it"}
	softEdges      = oddity{"mask", "has", "have", "blurred edges, from JPEG or anti-aliasing, where pixels take the nearest class or are left unknown"}
	unlisted       = oddity{"mask", "has", "have", "a colour that is not in the list of classes, and is left unknown"}
	layerAbsent    = oddity{"image", "has", "have", "no mask for some class, which is learned as absent there; if it is not annotated yet, pass --assume unlabelled"}
	layerUnknown   = oddity{"image", "has", "have", "no mask for some class, so the unpainted pixels are unknown; if that class is absent, pass --assume empty"}
	shortList      = oddity{"image", "comes", "come", "with a list that lacks some classes, which are learned as absent there; to leave them unknown, add such images with update"}
	missingUnknown = oddity{"image", "is", "are", "unlabelled for having no label; to learn such images as empty, pass --assume empty, or give each an empty label"}
	missingEmpty   = oddity{"image", "is", "are", "learned as empty for having no label, as in Ultralytics; if not annotated yet, pass --assume unlabelled"}
	blankUnknown   = oddity{"image", "is", "are", "unlabelled for being listed without any object; to learn such images as empty, pass --assume empty"}
	unlocated      = oddity{"image", "is", "are", "unlabelled for having a class without a box or an outline; draw the object to learn from it"}
	blankEmpty     = oddity{"image", "is", "are", "learned as empty for having a label without any object; if not annotated yet, pass --assume unlabelled"}
	undetected     = oddity{"image", "is", "are", "learned as empty for having no result; to leave such images out, pass --assume unlabelled"}
	falseAlarm     = oddity{"box", "is", "are", "learned as background for having a negative score, which marks a false alarm"}
	unusedMask     = oddity{"image", "has", "have", "a mask, which is not used; to learn masks, use --task masks"}
	unusedShapes   = oddity{"image", "has", "have", "boxes or outlines but no mask, and those are not used; choose their file or folder with --labels"}
)

// remarks collects notes from many goroutines. The result does not depend on their order.
type remarks struct {
	mutex    sync.Mutex
	plain    []string
	counts   map[oddity]int
	examples map[oddity]string
}

// add counts one case of an oddity.
func (r *remarks) add(o oddity, where string) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	if r.counts == nil {
		r.counts, r.examples = map[oddity]int{}, map[oddity]string{}
	}
	if r.counts[o]++; r.counts[o] == 1 || where < r.examples[o] {
		r.examples[o] = where
	}
}

func (r *remarks) tally(o oddity) Tally { return Tally{r.counts[o], r.examples[o]} }

// say adds a note about all labels.
func (r *remarks) say(format string, args ...any) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	if note := fmt.Sprintf(format, args...); !slices.Contains(r.plain, note) {
		r.plain = append(r.plain, note)
	}
}

func (r *remarks) notes() []string {
	var counted []string
	for o := range maps.Keys(r.counts) {
		example := "such as " + r.examples[o]
		if r.counts[o] == 1 {
			example = r.examples[o]
		}
		counted = append(counted, fmt.Sprintf("%s %s (%s)", count(r.counts[o], o.noun, o.one, o.more), o.rest, example))
	}
	slices.Sort(counted)
	return slices.Concat(r.plain, counted)
}
