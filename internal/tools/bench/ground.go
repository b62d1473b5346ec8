package main

import (
	"bytes"
	"context"
	_ "embed"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"

	"github.com/spf13/cobra"
	"go.yaml.in/yaml/v3"

	"pupil/internal/cli/config"
)

// This file holds the proving ground, which tries the default in many situations and compares it with simpler ways.

// groundFile has a line for each attempt. The ground's tables in the manual are generated from it.
const groundFile = "docs/ground.jsonl"

// byDefault is the way of an attempt that passes no flag.
const byDefault = "default"

//go:embed ground.yaml
var groundYAML []byte

// situations are the contents of ground.yaml.
type situations struct {
	Sites   [][]labelledSet
	Foreign string
	Homes   []labelledSet
	Folders map[string][]cut
	Runs    []runSituation
}

// labelledSet is a folder with a subfolder for each class.
type labelledSet struct {
	Name, Images string
	Apart        bool
}

func readSituations() (s situations, err error) {
	decoder := yaml.NewDecoder(bytes.NewReader(groundYAML))
	decoder.KnownFields(true)
	return s, decoder.Decode(&s)
}

// sort puts the attempts at whole runs into the order of their situations.
func (s situations) sort(all attempts) attempts {
	place := func(a attempt) int {
		return slices.IndexFunc(s.Runs, func(r runSituation) bool { return r.situation() == a.situation })
	}
	slices.SortStableFunc(all, func(a, b attempt) int { return place(a) - place(b) })
	return all
}

// situation is a row of the ground.
type situation struct {
	Kind  string `json:"kind"`
	Name  string `json:"name"`
	Apart bool   `json:"apart,omitempty"` // no default was chosen by it
}

func (s situation) String() string { return s.Kind + ": " + s.Name }

// attempt is one way of dealing with a situation, and how it did. Scores are in points.
type attempt struct {
	situation
	Way   string `json:"way"`
	Seed  int    `json:"seed,omitempty"`
	Setup string `json:"setup,omitempty"` // a checksum of a run's command, images and time, and for the default of the programs too

	Score   float64            `json:"score"`
	Worst   float64            `json:"worst,omitempty"`   // the lowest recall of a class
	Recalls map[string]float64 `json:"recalls,omitempty"` // of a whole run
	Range   []float64          `json:"range,omitempty"`   // that the run has printed for such images
	Missed  float64            `json:"missed,omitempty"`  // by how much the figure that the Range is about lies outside it

	Task    string  `json:"task,omitempty"` // "": classes
	Teacher string  `json:"teacher,omitempty"`
	Seconds float64 `json:"seconds,omitempty"`
	GB      float64 `json:"gb,omitempty"`
	Recipe  string  `json:"recipe,omitempty"` // the task's fingerprint
}

// replaces reports whether two attempts are of the same thing.
func (a attempt) replaces(old attempt) bool {
	return a.Kind == old.Kind && a.Name == old.Name && a.Way == old.Way && a.Seed == old.Seed
}

// ground is a run of the benchmark.
type ground struct {
	situations
	sets, work, file string
	only, ways       *regexp.Regexp
	minutes          float64
	seed             int
	again            bool

	kept attempts
}

func groundCommand() *cobra.Command {
	var g ground
	var only, ways string
	cmd := &cobra.Command{
		Use: "ground [heads|runs]", Short: "Try the default in many situations, against simpler ways (resumable)",
		Long: "Try the default in many situations, against simpler ways.\nThe tier heads fits the teachers' heads to cached features, and the tier runs trains students.\n" +
			"The simpler ways' results are kept, so a new build repeats only the default.",
		Args: cobra.MatchAll(cobra.MaximumNArgs(1), cobra.OnlyValidArgs), ValidArgs: []string{"heads", "runs"},
		Example: "  bench ground heads --sets ~/sets\n  bench ground runs --sets ~/sets --only 'update|tiles' --seed 1",
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			if g.only, err = regexp.Compile(only); err != nil {
				return config.Usagef("--only: %w", err)
			}
			if g.ways, err = regexp.Compile(ways); err != nil {
				return config.Usagef("--ways: %w", err)
			}
			return g.run(cmd.Context(), !slices.Contains(args, "runs"), !slices.Contains(args, "heads"))
		},
	}
	f := cmd.Flags()
	f.StringVar(&g.sets, "sets", "", "folder with the sets that docs/results.md lists (required)")
	f.StringVar(&g.work, "work", "runs/ground", "folder for the trainings")
	f.StringVar(&g.file, "results", groundFile, "file that keeps the results")
	f.StringVar(&only, "only", "", "try only the situations whose `KIND: NAME` matches this regular expression")
	f.StringVar(&ways, "ways", "", "try only the ways whose names match this one, such as default")
	f.Float64Var(&g.minutes, "minutes", 2, "time for each training")
	f.IntVar(&g.seed, "seed", 0, "repeat with this seed; a row has the mean of its seeds")
	f.BoolVar(&g.again, "again", false, "measure the heads' simpler ways again too")
	cmd.MarkFlagsOneRequired("sets")
	return cmd
}

func (g *ground) run(ctx context.Context, heads, runs bool) (err error) {
	if g.situations, err = readSituations(); err != nil {
		return err
	}
	for _, folder := range []*string{&g.sets, &g.work} {
		if *folder, err = filepath.Abs(*folder); err != nil {
			return err
		}
	}
	if _, err := os.Stat(g.sets); err != nil {
		return config.Usagef("--sets: %w", err)
	}
	if g.kept, err = readLines[attempt](g.file); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if heads {
		if err := g.tryHeads(ctx); err != nil {
			return err
		}
		fmt.Print(g.shown().heads().headTable(), "\n", g.shown().heads().regrets())
	}
	if runs {
		if err := g.tryRuns(ctx); err != nil {
			return err
		}
		fmt.Print("\n", g.shown().runs().runTable(), "\n", g.shown().runs().regrets())
	}
	return nil
}

// shown returns the results of the situations that were asked for.
func (g *ground) shown() attempts {
	return g.sort(g.kept.where(func(a attempt) bool { return g.only.MatchString(a.String()) }))
}

// keep records some attempts.
func (g *ground) keep(all ...attempt) (err error) {
	g.kept, err = recordLines(g.file, attempt.replaces, all...)
	return err
}

// missing reports whether an error is that of a set which is not there, and says so. The ground then goes on without the situation.
func missing(what any, err error) bool {
	var lacking *missingSet
	if errors.As(err, &lacking) {
		fmt.Fprintf(os.Stderr, "%v is left out: %v\n", what, err)
	}
	return lacking != nil
}

type missingSet struct{ error }

// set returns the path of one of the sets.
func (g *ground) set(name string) (string, error) {
	path := filepath.Join(g.sets, name)
	if _, err := os.Stat(path); err != nil {
		return "", &missingSet{err}
	}
	return path, nil
}
