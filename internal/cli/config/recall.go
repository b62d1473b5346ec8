package config

import (
	"github.com/spf13/pflag"

	"pupil/internal/learn/confidence"
)

// AddMinRecall declares --min-recall. usual says what holds without it.
func AddMinRecall(flags *pflag.FlagSet, to *confidence.Recalls, usual string) {
	flags.Var(to, "min-recall", "find at least this share of a class, a tag or a kind of box in new images, e.g. defective=0.98, at the price of\n"+
		"false alarms (repeatable, or none; default: "+usual+"; docs/inspection.md)")
}
