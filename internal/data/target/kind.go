package target

import (
	"cmp"

	"pupil/internal/net/anchor"
)

// Names of the kinds of label. Each is also the name of the task that learns it, as in Source.Task.
const (
	Classes = "classes" // never stored: an empty name means it
	Tags    = "tags"
	Number  = "number"
	Masks   = "masks"
	Boxes   = anchor.Task
)

// Kind describes what the labels of a task are like. Readers, splits and summaries go by these traits, and not by the task's name.
type Kind struct {
	Plural string // what the labels are called in messages

	ByClass    bool // a label is one of the dataset's classes; with all other kinds it is the image's target
	MultiLabel bool // any number of the dataset's names can apply to an image
	Numeric    bool // a label is a quantity
	Located    bool // a label says where things are, and comes from annotations
	PerPixel   bool // a Located label has a class for each pixel, the background included, and not a list of objects

	// Foreign labels are those of a task that reads them itself. Here its targets are JSON that means nothing.
	Foreign bool
}

var kinds = map[string]Kind{
	Classes: {Plural: "classes", ByClass: true},
	Tags:    {Plural: "tags", MultiLabel: true},
	Number:  {Plural: "numbers", Numeric: true},
	Masks:   {Plural: "masks", Located: true, PerPixel: true},
	Boxes:   {Plural: "boxes", Located: true},
}

// KindOf returns the kind of a task's labels, given the task's name as files store it.
func KindOf(task string) Kind {
	return cmp.Or(kinds[cmp.Or(task, Classes)], Kind{Plural: task, Foreign: true})
}

// Dense reports whether a task's labels say where things are.
func Dense(task string) bool { return KindOf(task).Located }
