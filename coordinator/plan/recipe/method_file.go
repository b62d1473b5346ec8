package recipe

import (
	"bytes"
	"cmp"
	"embed"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"strings"
	"sync"

	"go.yaml.in/yaml/v3"

	"pupil/coordinator/plan/threshold"
	"pupil/internal/job"
)

//go:embed methods exceptions.yaml
var embedded embed.FS

// section is a document in a method's file. The first is a part of a job file. Each further one is an exception, which overrides keys if some facts hold.
type section struct {
	When, Unless []string
	keys         file
}

// readMethods returns the sections of each method's file, and under "" the exceptions that follow them all.
var readMethods = sync.OnceValues(func() (all map[string][]section, err error) {
	all = map[string][]section{}
	all[""], err = readSections("exceptions.yaml")
	for i := 0; i < len(methods) && err == nil; i++ {
		all[methods[i].name], err = readSections("methods/" + methods[i].name + ".yaml")
	}
	return all, err
})

func readSections(name string) (all []section, err error) {
	data, err := embedded.ReadFile(name)
	for decoder := yaml.NewDecoder(bytes.NewReader(data)); err == nil; {
		var document yaml.Node
		var s section
		if err = decoder.Decode(&document); err == io.EOF {
			return all, nil
		}
		err = errors.Join(err, document.Decode(&s))
		walk("", &document, func(_ int, term *yaml.Node) string { return term.Content[1].Value }, func(path string, n *yaml.Node, why string) {
			k := key{path, n, why}
			if n.LineComment = ""; n.Kind == yaml.ScalarNode {
				err = errors.Join(err, n.Decode(&k.value))
			}
			if path != "when" && path != "unless" {
				s.keys = append(s.keys, k)
			}
		})
		all = append(all, s)
	}
	return nil, fmt.Errorf("read the embedded %s: %w", name, err)
}

// apply gives a file the section's keys, with a view's prefix in place of the student's. A null takes away the keys at its path and below. A new key goes
// before the section's next one that the file has already.
func (s section) apply(f *file, view string) {
	keys := slices.Clone(s.keys)
	for i := range keys {
		keys[i].path = strings.Replace(keys[i].path, studentView, view, 1)
	}
	for i, k := range keys {
		for j, old := range *f {
			if k.value == nil && old.within(k.path) {
				(*f)[j].value = nil
			}
		}
		later := append(slices.Clip(keys[i+1:]), key{path: "schedule"}) // which ends a method
		next := slices.IndexFunc(later, func(k key) bool { return f.index(k.path) >= 0 })
		f.setBefore(later[max(0, next)].path, k)
	}
}

// The prefixes of the views' keys.
const studentView, teacherView = "views.student.", "views.teacher."

// augmented is the view that the augmentations belong to. A live teacher sees them too.
func (w brief) augmented() string {
	if w.live {
		return teacherView
	}
	return studentView
}

// otherStudent is the fact that follows from a method's tunedIf.
const otherStudent = "the method was tuned on another student"

// writeMethod writes the job's method with the exceptions that apply, and then the values that have to be computed.
func (r *Recipe) writeMethod() {
	known, view := r.facts(), r.request.augmented()
	m := chooseMethod(known)
	r.method = m
	files, _ := readMethods() // Choose has checked them
	if known[otherStudent] = !known[m.tunedIf]; get[string](files[m.name][0].keys, "views.policy") == job.PolicyNested {
		view = studentView // the file has both views
	}
	for _, s := range slices.Concat(files[m.name], files[""]) {
		if known.all(s.When) && !slices.ContainsFunc(s.Unless, known.hold) {
			s.apply(&r.file, view)
		}
	}
	if n := r.rung.views; n > 0 {
		why := "so many; more of them teach more, and take the teacher longer"
		if n > threshold.MeasuredViews {
			why += fmt.Sprintf("; the gain from more than %d is extrapolated", threshold.MeasuredViews)
		}
		r.file.set("views.repeat", n, why)
	}
	r.file = slices.DeleteFunc(r.file, func(k key) bool { return k.value == nil })
	r.weighTerms()
	r.scaleRate()
}

// weighTerms sets the weights that follow from the numbers of images.
func (r *Recipe) weighTerms() {
	w, p, f := r.request, r.request.Pictures, &r.file
	if w.keepsPrior() && f.index("loss.cross_entropy") >= 0 {
		f.setBefore("loss.cross_entropy.weight", key{"loss.cross_entropy.label_prior", true, rareNote})
	}
	if balance := w.balance(); balance > 0 && f.index("loss.cross_entropy") >= 0 {
		f.setBefore("loss.cross_entropy.weight", key{"loss.cross_entropy.balance", balance, "images of rare classes count more"})
	}
	// Each of a detector's terms is a mean over its own objects. A class may be in only one of them, so neither goes below a quarter.
	share := func(images, others int) float64 {
		return max(0.25, math.Round(100*float64(images)/float64(others))/100)
	}
	if taught := cmp.Or(w.Unlabelled, p.Train-p.Targets); w.Detects && 0 < p.Targets && p.Targets < taught {
		f.set("loss.cross_entropy.weight", share(p.Targets, taught), "they are in fewer views than the teacher's boxes")
	} else if w.Detects && taught < p.Targets {
		f.setBefore("loss.pseudo_labels.confidence", key{"loss.pseudo_labels.weight", share(taught, p.Targets), "they are in fewer views than the annotations"})
	}
}

// scaleRate multiplies the method's learning rate by the square root of the batch's growth, as is usual for Adam, up to the highest rates that were tried.
func (r *Recipe) scaleRate() {
	const path, highestMuon, highestAdam = "optimizer.learning_rate", 0.12, 0.004
	w, k := r.request, &r.file[r.file.index(path)]
	rate, relative := k.value.(float64), get[bool](r.file, "optimizer.relative")
	if factor := math.Sqrt(float64(r.plan.batch()) / float64(w.smallest.batch())); factor > 1 {
		k.why += fmt.Sprintf("; %g for a batch of %d, scaled by the square root of the batch size", rate, w.smallest.batch())
		rate = short(rate * factor)
	}
	highest := highestAdam
	if relative {
		highest = highestMuon
	}
	if k.value = rate; w.steady && rate > highest {
		k.value, k.why = highest, k.why+", up to the highest rate that was tried"
	}
}

// short rounds to five decimals.
func short(v float64) float64 { return math.Round(v*1e5) / 1e5 }
