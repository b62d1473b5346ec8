package config

import (
	"github.com/spf13/pflag"

	"pupil/internal/charset"
	"pupil/internal/plural"
)

// Labels are the flags that say where the classes of pictures are.
type Labels struct {
	From string // a file, or folders, subfolders, names or none; "": the classes are found

	columns  []string
	encoding string
}

// Add declares the flags.
func (l *Labels) Add(flags *pflag.FlagSet) {
	flags.StringVar(&l.From, "labels", "", "file of labels (CSV, JSON, XML, Parquet, a list, IDX); or where the classes are: folders, subfolders,\n"+
		"names (of the files) or none (default: found)")
	flags.StringSliceVar(&l.columns, "label-columns", nil, "columns of --labels that name images and classes, by header or position, as in id,breed (default: found)")
	flags.StringVar(&l.encoding, "label-encoding", "", "encoding of --labels, as windows-1250, shift_jis or gbk (default: found)")
}

// Columns checks the flags, and returns what can be assigned to a labels.Columns.
func (l *Labels) Columns() (c struct{ Image, Label, Encoding string }, err error) {
	if n := len(l.columns); n == 2 {
		c.Image, c.Label = l.columns[0], l.columns[1]
	} else if n != 0 {
		return c, Usagef("--label-columns has %s; give two, as in image,label", plural.Count(n, "name"))
	}
	if c.Encoding = l.encoding; l.encoding != "" {
		if err := charset.Check(l.encoding); err != nil {
			return c, Usagef("--label-encoding: %w", err)
		}
	}
	return c, nil
}
