package source

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"pupil/internal/base/charset"
	"pupil/internal/base/plural"
	"pupil/internal/data/imagefile"
	"pupil/internal/data/labelfile"
	"pupil/internal/data/spelling"
	"pupil/internal/data/splitname"
)

// fromTable takes the classes from a label file. A file that the user did not name must label most images, and overrides the folders only if it declares
// that it has classes.
func fromTable(_ context.Context, c *contents, o Options) (*Source, error) {
	t := c.table
	if t == nil {
		return nil, nil
	}
	named, aside := 0, 0
	for at, i := range c.at {
		if t.Classes[i] != "" || t.Tags[i] != nil {
			named++
		} else if c.setAside(at) {
			aside++
		}
	}
	tops, _ := c.tops()
	switch follows := c.train != nil && c.train.tabled; {
	case named == 0:
		return nil, nil
	case o.Labels != "" || follows, !o.kind().ByClass && len(tops) < 2:
	case !o.kind().ByClass:
		c.note("the %s come from %s, not from the folders %s; to use the folders, pass --labels folders", o.kind().Plural, some(t.files), some(namesOf(tops)))
	case 2*named < len(c.paths)-aside:
		t.unused = fmt.Sprintf("it labels only %d of %s", named, plural.Count(len(c.paths), "image"))
		return nil, nil
	case len(tops) > 1 && c.agrees():
		t.agrees = true
		return nil, nil
	case len(tops) > 1 && !t.Explicit && c.wrapper == "" && c.checkClassFolders() == nil:
		t.unused = fmt.Sprintf("the folders also look like classes, and its %s is not called label or class", t.Format)
		return nil, nil
	case len(tops) > 1:
		c.note("the classes come from %s, not from the folders %s; to use the folders, pass --labels folders", some(t.files), some(namesOf(tops)))
	}
	c.tabled, t.taken, c.source.Aliases = true, true, t.Aliases
	c.source.Layout = fmt.Sprintf("%s in %s (%s)", o.kind().Plural, some(t.files), t.Format)
	if !o.kind().ByClass {
		c.tableTargets()
		return c.source, nil
	}
	return c.source, c.classify(o, c.tableClass)
}

// agrees reports whether the table groups the images as their folders do. The folders' names are then at least as good.
func (c *contents) agrees() bool {
	classes, folders := map[string]string{}, map[string]string{}
	for i, p := range c.paths {
		folder, _, _ := strings.Cut(p, "/")
		class := c.table.Classes[c.at[i]]
		if class == "" {
			continue
		}
		if cmp.Or(classes[folder], class) != class || cmp.Or(folders[class], folder) != folder {
			return false
		}
		classes[folder], folders[class] = class, folder
	}
	for folder, class := range classes {
		if _, err := strconv.Atoi(class); err != nil && class != spelling.Class(folder) {
			return false // the folders are numbers, codes or cameras
		}
	}
	return true
}

// tableClass is the class of image i in the table, or why it has none.
func (c *contents) tableClass(i int) (class, without string) {
	if class = c.table.Classes[c.at[i]]; class != "" {
		return class, ""
	}
	if tags := c.table.Tags[c.at[i]]; tags != nil {
		return "", fmt.Sprintf("%s gives it several classes, %s, but an image can have only one", some(c.table.files), labelfile.Quoted(tags))
	}
	return "", some(c.table.files) + plural.Word(len(c.table.files), " has", " have") + " no class for it"
}

// classify adds the images, with classes from a function. It refuses an unlabelled image, unless its whole split is unlabelled.
func (c *contents) classify(o Options, of func(i int) (class, without string)) error {
	found, labelled := make([]string, len(c.paths)), map[string]bool{"": true, splitname.Train: true}
	for i := range c.paths {
		if found[i], _ = of(i); found[i] != "" {
			labelled[c.splitOf(i)] = true
		}
	}
	classes := o.Classes
	if len(classes) == 0 {
		classes = tableClasses(found)
	}
	s, number, free := c.source, spelling.Labels(classes), spellings{}
	c.brief = c.brief && o.kind().ByClass
	for i, more := range c.runs(func(a, b int) bool { return found[a] == found[b] }) {
		class := found[i]
		label, ok := number[spelling.Class(class)]
		if n, err := strconv.Atoi(class); !ok && err == nil && n >= 0 && n < len(classes) {
			label, ok = n, true // classes are named in the order of their numbers
		}
		switch {
		case class == "" && labelled[c.splitOf(i)] && !c.setAside(i) && o.kind().ByClass && (!o.Loose || c.tabled && c.table.Tags[c.at[i]] != nil):
			_, without := of(i)
			s.Refused = append(s.Refused, imagefile.Refusal{Origin: c.origin(i), Reason: without})
			continue
		case class == "":
			label = -1
		case !ok:
			return fmt.Errorf("the class %q of %s is not one of the %d given classes", class, c.paths[i], len(classes))
		}
		c.addRun(i, more, free.take(label, charset.Escape(strings.TrimPrefix(c.wrapper+"/"+c.paths[i], "/")), c.raw[c.at[i]]), label)
	}
	s.Classes, s.Notes = classes, append(s.Notes, Lookalikes(classes)...)
	return nil
}

// tableClasses returns a table's classes, sorted numerically or else by name.
func tableClasses(of []string) []string {
	var classes []string
	allNumbers := true
	for _, class := range distinct(of) {
		if class != "" {
			_, err := strconv.ParseUint(class, 10, 63)
			allNumbers = allNumbers && err == nil
			classes = append(classes, spelling.Class(class))
		}
	}
	slices.SortFunc(classes, func(a, b string) int {
		if allNumbers {
			x, _ := strconv.ParseUint(a, 10, 63)
			y, _ := strconv.ParseUint(b, 10, 63)
			return cmp.Or(cmp.Compare(x, y), cmp.Compare(a, b))
		}
		return cmp.Compare(a, b)
	})
	return slices.Compact(classes)
}
