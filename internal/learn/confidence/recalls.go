package confidence

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"pupil/internal/base/charset"
)

// Recalls says what share of some classes, tags or kinds of box must be found, by their names. It is the value of --min-recall.
// A nil map leaves the choice to the model, and an empty one asks for no recall.
type Recalls map[string]float64

// NoRecalls is the text of an empty Recalls.
const NoRecalls = "none"

// firstRecall matches the start of a list. A name may have commas and equals signs, since only a share ends it.
var firstRecall = regexp.MustCompile(`^\s*(.+?)\s*=\s*([0-9.]+)(%?)\s*(?:,|$)`)

// Set adds a list such as "scratch=0.98,dent=90%". NoRecalls empties the map.
func (r *Recalls) Set(list string) error {
	if *r == nil || list == NoRecalls {
		*r = Recalls{}
	}
	for rest := list; rest != NoRecalls; {
		match := firstRecall.FindStringSubmatch(rest)
		if match == nil {
			return fmt.Errorf("give a name and a share, such as defective=0.98, or %s", NoRecalls)
		}
		if match[3] != "" {
			match[2] += "e-2"
		}
		share, err := strconv.ParseFloat(match[2], 64)
		if err != nil {
			return fmt.Errorf("%.40q is not a share, such as 0.98 or 98%%", match[2])
		}
		name := charset.Compose(match[1])
		if before, twice := (*r)[name]; twice && before != share {
			return fmt.Errorf("%.80q has two recalls, %v and %v", name, before, share)
		}
		if (*r)[name], rest = share, rest[len(match[0]):]; rest == "" {
			break
		}
	}
	return r.Check()
}

// Check refuses a share that no threshold can promise.
func (r Recalls) Check() error {
	for _, name := range r.Names() {
		if share := r[name]; share == 1 {
			return fmt.Errorf("no number of images can show that all of %.80q are found; give a share below 1, such as 0.99", name)
		} else if !(share > 0 && share < 1) {
			return fmt.Errorf("the recall of %.80q is %v; give a share between 0 and 1, such as 0.98 or 98%%", name, share)
		}
	}
	return nil
}

// Of returns the recalls of those answers that are among some names. It is never nil.
func (r Recalls) Of(names []string) Recalls {
	some := Recalls{}
	for _, name := range names {
		if recall, wanted := r[name]; wanted {
			some[name] = recall
		}
	}
	return some
}

// Names returns the names in their order.
func (r Recalls) Names() []string { return slices.Sorted(maps.Keys(r)) }

// String returns a list that Set takes, or "" if there is no recall.
func (r Recalls) String() string {
	var pairs []string
	for _, name := range r.Names() {
		pairs = append(pairs, name+"="+strconv.FormatFloat(r[name], 'f', -1, 64))
	}
	return strings.Join(pairs, ",")
}

// Type is the flag's placeholder in help.
func (*Recalls) Type() string { return "class=share" }

// Among refuses a name that is not among those of a model's answers.
func (r Recalls) Among(names []string) error {
	const listed = 12
	for _, name := range r.Names() {
		if slices.Contains(names, name) {
			continue
		}
		known := fmt.Sprintf("%.80q", names[:min(listed, len(names))])
		if known = known[1 : len(known)-1]; len(names) > listed {
			known += fmt.Sprintf(" and %d more", len(names)-listed)
		}
		return fmt.Errorf("there is no class %.80q; the names are %s", name, known)
	}
	return nil
}
