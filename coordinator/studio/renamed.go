package studio

import (
	"cmp"
	"errors"
	"io/fs"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// namesFile is in a training's folder. It maps the classes of its student to the names that they have now.
const namesFile = "names.json"

type names map[string]string

// ownNames are those of classes that have not been renamed.
func ownNames(classes []string) names {
	n := names{}
	for _, class := range classes {
		n[class] = class
	}
	return n
}

func (n names) now(class string) string { return cmp.Or(n[class], class) }

// own is the inverse of now.
func (n names) own(name string) string {
	for class, now := range n {
		if now == name {
			return class
		}
	}
	return name
}

// names returns those of a training; none for one that is not prepared yet.
func (p *Project) names(number int) (names, error) {
	n := names{}
	err := readJSON(p.training(number, namesFile), &n)
	if !errors.Is(err, fs.ErrNotExist) {
		return n, err
	}
	var w request // an earlier build has made it
	if err := readJSON(p.training(number, requestFile), &w); err == nil && w.Made != nil {
		n = ownNames(w.Made.Classes)
	}
	return n, nil
}

// renameInStudents lets all students follow a class's new name.
func (p *Project) renameInStudents(e *edit, class, name string) error {
	all, err := p.trainings()
	for _, number := range all {
		before, err := p.names(number)
		if err != nil {
			return err
		}
		after := maps.Clone(before)
		for own, now := range before {
			if now == class {
				after[own] = name
			}
		}
		if !maps.Equal(before, after) {
			if err := e.rewrite(p.training(number, namesFile), after); err != nil {
				return err
			}
		}
	}
	return err
}

// renamedOutside is for a folder that the user has renamed without the studio, which is not the studio's to undo.
func (p *Project) renamedOutside(class, name string) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.renameInStudents(&edit{root: p.Folder}, class, name)
}

// changes are the new names for an export. Classes that have been merged since keep their old names, as the student still tells them apart.
func (n names) changes() map[string]string {
	uses, changes := map[string]int{}, map[string]string{}
	for _, now := range n {
		uses[now]++
	}
	for own, now := range n {
		if own != now && uses[now] == 1 {
			changes[own] = now
		}
	}
	return changes
}

// current leaves out the sentences that call a class by an old name.
func (n names) current(sentences []string) []string {
	for own, now := range n {
		if own != now {
			old := regexp.MustCompile(`(^|\s)` + regexp.QuoteMeta(strings.ToValidUTF8(own, "")) + `($|[\s.,])`)
			sentences = slices.DeleteFunc(sentences, old.MatchString)
		}
	}
	return sentences
}

// rename gives answers the present names of their classes.
func (n names) rename(answers []Answer) []Answer {
	for i := range answers {
		a := &answers[i]
		if a.Boxes == nil { // else it is only a folder
			a.Class = n.now(a.Class)
		}
		for k := range a.Guesses {
			a.Guesses[k].Class = n.now(a.Guesses[k].Class)
		}
		for k := range a.Boxes {
			a.Boxes[k].Class = n.now(a.Boxes[k].Class)
		}
	}
	return answers
}
