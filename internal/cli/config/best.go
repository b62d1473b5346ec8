package config

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"pupil/internal/job"
)

// BestFlag declares --best, whose values are those of evaluate.best. what begins its help.
func BestFlag(flags *pflag.FlagSet, to *string, what string) {
	flags.Var((*bestValue)(to), "best", what+". --best=quick, --best=student, --best=cascade or --best=teacher takes that one")
	flags.Lookup("best").NoOptDefVal = job.BestAuto
}

type bestValue string

func (b *bestValue) String() string { return string(*b) }
func (*bestValue) Type() string     { return "model" }

func (b *bestValue) Set(text string) error {
	switch {
	case text == "true":
		*b = job.BestAuto
	case text == "false":
		*b = ""
	case slices.Contains(job.BestValues(), text):
		*b = bestValue(text)
	default:
		return fmt.Errorf("use one of %s", strings.Join(job.BestValues(), ", "))
	}
	return nil
}
