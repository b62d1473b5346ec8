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
	strayLabel   = oddity{"label", "has", "have", "no image"}
	unclearLabel = oddity{"label", "fits", "fit", "several images, and cannot be used"}
	secondLabel  = oddity{"label", "is", "are", "ignored, since another file labels the same image"}
	stretched    = oddity{"label", "was", "were", "made for another size of the image, and stretched to fit"}
	turned       = oddity{"label", "was", "were", "made without the image's EXIF rotation, and turned with it"}
	takenUpright = oddity{"image", "has", "have", "an EXIF rotation, and the labels are taken to be for the upright image"}
	clipped      = oddity{"box", "reaches", "reach", "beyond the image, where they are clipped"}
	outside      = oddity{"object", "is", "are", "left out for being outside the image, or having no area"}
	unsupported  = oddity{"shape", "is", "are", "left out for being neither a box, an area nor a point"}
	unoutlined   = oddity{"object", "has", "have", "only a box or a point, where the mask is left unknown"}
	guessedSize  = oddity{"point", "is", "are", "read as squares, whose size is guessed from the distances between points"}
	unchosen     = oddity{"label", "is", "are", "ignored for having a class that is not among the given ones"}
	softEdges    = oddity{"mask", "has", "have", "blurred edges, from JPEG or anti-aliasing, where pixels take the nearest class or are left unknown"}
	unlisted     = oddity{"mask", "has", "have", "a colour that is not in the list of classes, and is left unknown"}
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
