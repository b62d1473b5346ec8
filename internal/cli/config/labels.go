package config

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"pupil/internal/base/charset"
	"pupil/internal/base/plural"
	"pupil/internal/data/assume"
	"pupil/internal/data/labelfile"
	"pupil/internal/data/target"
	"pupil/internal/task/tasks"
)

// Labels are the flags that say where the classes of images are.
type Labels struct {
	From string // a file, or folders, subfolders, names or none; "": the classes are found
	Task string // classes, tags, number, masks or boxes; "": it is detected

	Assume string // words of package assume

	columns  []string
	encoding string
}

// Add declares the flags.
func (l *Labels) Add(flags *pflag.FlagSet) {
	flags.StringVar(&l.From, "labels", "", "label file (CSV, JSON, XML, Parquet, a list, IDX), folder of masks or boxes, or where the classes come from:\n"+
		"folders, subfolders, names (file names) or none (default: auto-detect)")
	flags.StringSliceVar(&l.columns, "label-columns", nil, "image and label columns of --labels, by header or position, e.g. id,breed, or file,sea,trees for a\n"+
		"column per tag (default: auto-detect)")
	flags.StringVar(&l.encoding, "label-encoding", "", "text encoding of --labels, e.g. windows-1250, shift_jis or gbk (default: UTF-8)")
	flags.Var((*assumptions)(&l.Assume), "assume", "what missing annotations mean: empty or unlabelled for images, background or strokes for unpainted pixels;\n"+
		"no-crowds learns crowds as objects, intended accepts implausible labels, and checked lets predicted labels\n"+
		"count in a score (default: see docs/annotations.md)")
}

// assumptions is the value of --assume, which may be repeated.
type assumptions string

func (a *assumptions) String() string { return string(*a) }
func (*assumptions) Type() string     { return "strings" }

func (a *assumptions) Set(words string) error {
	words = strings.Trim(string(*a)+","+words, ",")
	_, err := assume.Parse(words)
	if err == nil {
		*a = assumptions(words)
	}
	return err
}

// AddTask declares --task, for a command that takes labels of any task.
func (l *Labels) AddTask(flags *pflag.FlagSet) {
	flags.Var((*taskName)(&l.Task), "task", "what an image's label is: classes (one of them), tags (any number of them), number, masks (a class for\n"+
		"each pixel) or boxes (around objects) (default: auto-detect)")
}

// taskName is the value of --task.
type taskName string

func (t *taskName) String() string { return string(*t) }
func (*taskName) Type() string     { return "string" }

func (t *taskName) Set(name string) error {
	if names := tasks.Names(); name != "" && name != "auto" && !slices.Contains(names, name) {
		last := len(names) - 1
		return fmt.Errorf("it must be %s or %s", strings.Join(names[:last], ", "), names[last])
	}
	*t = taskName(name)
	if name == "auto" {
		*t = ""
	}
	return nil
}

// Columns checks the flags, and returns the columns that they name.
func (l *Labels) Columns() (c labelfile.Columns, err error) {
	if n := len(l.columns); n == 2 || n > 2 && (l.Task == "" || target.KindOf(l.Task).MultiLabel) {
		c.Image, c.Label = l.columns[0], strings.Join(l.columns[1:], ",")
	} else if n != 0 {
		return c, Usagef("--label-columns has %s; give two, such as image,label", plural.Count(n, "name"))
	}
	c.Encoding = l.encoding
	if _, err := charset.Decode(nil, l.encoding); err != nil {
		return c, Usagef("--label-encoding: %w", err)
	}
	return c, nil
}

// AddGroups declares --groups.
func AddGroups(flags *pflag.FlagSet, rule *string) {
	flags.StringVar(rule, "groups", "", "keep the images of one patient, part or day on one side of the hold-out: a column of a table, or a regular expression\n"+
		"on the path with the group in parentheses, or none (default: a column or name such as patient_id; docs/accuracy.md)")
}
