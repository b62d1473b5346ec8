package config

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/pflag"

	"pupil/internal/job"
)

// BestFlag declares --best, whose values are those of evaluate.best. what begins its help.
func BestFlag(flags *pflag.FlagSet, to *string, what string) {
	flags.Var((*bestValue)(to), "best", what+". --best=MODEL takes one of "+strings.Join(job.BestValues()[1:], ", "))
	flags.Lookup("best").NoOptDefVal = job.BestAuto
}

// MinAccuracyFlag declares --min-accuracy. what begins its help.
func MinAccuracyFlag(flags *pflag.FlagSet, to *float64, what string) {
	flags.Var((*accuracyValue)(to), "min-accuracy", what+" the fastest model that should have this accuracy on new images, e.g. 0.9;\n"+
		"if none has, it is the most accurate one, and the exit code is 5")
}

type accuracyValue float64

func (a *accuracyValue) String() string { return fmt.Sprint(float64(*a)) }
func (*accuracyValue) Type() string     { return "share" }

func (a *accuracyValue) Set(text string) error {
	share, err := strconv.ParseFloat(text, 64)
	if err != nil || !(share >= 0 && share < 1) {
		return errors.New("give a share below 1, such as 0.9 for 90%, or 0 for none")
	}
	*a = accuracyValue(share)
	return nil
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

// MaxLossFlag adds --max-loss, which stays nil unless it is given. when says with which other flag it applies.
func MaxLossFlag(flags *pflag.FlagSet, to **float64, when string) {
	flags.Var(lossValue{to}, "max-loss", when+", the points that the new model may lose, in all and on each class, e.g. 2.5\n(default: 1, and none that is clear unless it is much cheaper)")
}

type lossValue struct{ to **float64 }

func (lossValue) Type() string { return "points" }

func (v lossValue) String() string {
	if v.to == nil || *v.to == nil {
		return ""
	}
	return fmt.Sprint(**v.to)
}

func (v lossValue) Set(text string) error {
	points, err := strconv.ParseFloat(text, 64)
	if err != nil || !(points >= 0 && points <= 100) {
		return errors.New("give percentage points from 0 to 100, such as 2.5")
	}
	*v.to = &points
	return nil
}
