package main

import (
	"bytes"
	"cmp"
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

	"pupil/coordinator/plan"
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
	Speeds      plan.Speeds
	Sites       [][]labelledSet
	Foreign     string
	Homes       []labelledSet
	Folders     map[string][]cut
	Short, Long []runSituation
}

// runs returns the situations of both tiers of runs.
func (s situations) runs() []runSituation { return slices.Concat(s.Short, s.Long) }

// labelledSet is a folder with a subfolder for each class.
type labelledSet struct {
	Name, Images string
	Apart        bool
}

func readSituations() (s situations, err error) {
	decoder := yaml.NewDecoder(bytes.NewReader(groundYAML))
	decoder.KnownFields(true)
	err = decoder.Decode(&s)
	for i := range s.Short {
		s.Short[i].minutes = shortMinutes
	}
	for i := range s.Long {
		s.Long[i].minutes = longMinutes
	}
	return s, err
}

// at returns the attempts at a tier's situations, in their order. It marks those that today's ground and the recipes of a source tree would not repeat.
func (s situations) at(tier []runSituation, all attempts, tree fs.FS) (found attempts, err error) {
	recipes := map[string]string{}
	for task := range recordedPlans {
		if recipes[task], err = fingerprint(tree, task); err != nil {
			return nil, err
		}
	}
	for _, r := range tier {
		for _, a := range all.where(func(a attempt) bool { return a.situation == r.situation() && slices.Contains(r.ways(), a.Way) }) {
			a.stale = a.Setup != s.setup(r, a.Way, a.Seed) || a.Recipe != "" && a.Recipe != recipes[cmp.Or(a.Task, "classes")]
			found = append(found, a)
		}
	}
	return found, nil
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
	Setup string `json:"setup,omitempty"` // a checksum of a run's command, images, time and speeds

	Score   float64            `json:"score"`
	Worst   float64            `json:"worst,omitempty"`   // the lowest recall of a class
	Recalls map[string]float64 `json:"recalls,omitempty"` // of a whole run
	Range   []float64          `json:"range,omitempty"`   // that the run has printed for such images
	Missed  float64            `json:"missed,omitempty"`  // by how much the figure that the Range is about lies outside it

	Task    string  `json:"task,omitempty"` // "": classes
	Teacher string  `json:"teacher,omitempty"`
	Pixels  int     `json:"pixels,omitempty"`
	Steps   int     `json:"steps,omitempty"`
	MS      float64 `json:"ms,omitempty"`      // that the student takes for an image, on one core of a quiet machine; 0: not timed yet
	Weights string  `json:"weights,omitempty"` // the start of their SHA-256, which any machine of the kernel class repeats
	Recipe  string  `json:"recipe,omitempty"`  // the task's fingerprint

	Forms map[string]form `json:"forms,omitempty"` // of the default's first seed, where PyTorch is among the ways; nil: not timed yet

	stale bool
}

// replaces reports whether two attempts are of the same thing.
func (a attempt) replaces(old attempt) bool {
	return a.Kind == old.Kind && a.Name == old.Name && a.Way == old.Way && a.Seed == old.Seed
}

// ground is a run of the benchmark.
type ground struct {
	situations
	peers            contest
	sets, work, file string
	only, ways       *regexp.Regexp
	seeds            []int
	again            bool
	trial            string   // the name of a candidate for the default, or ""
	with             []string // its further arguments

	build uint32 // a checksum of the programs
	kept  attempts
}

const groundHelp = `Try the default in many situations, against simpler ways.

The tier heads fits the teachers' heads to cached features. The tier short trains students for two minutes on parts of the sets, and the tier long for ten
on whole sets. Runs are planned for the speeds in ground.yaml, so a busy or slow machine only takes longer. The word speeds checks these, and
times measures the milliseconds of the recorded students, and of a whole set's other models beside OpenVINO. Those two need a quiet machine.

A result is kept until its situation, the speeds or the recipe change. To judge a change before you adopt it, give it a name with --trial. That runs only the
default, and compares it with the recorded one seed by seed.`

func groundCommand() *cobra.Command {
	g := ground{peers: contest{keepMemory: true}}
	var only, ways string
	cmd := &cobra.Command{
		Use: "ground {heads|short|long|speeds|times}...", Short: "Try the default in many situations, against simpler ways (resumable)", Long: groundHelp,
		Args: cobra.MatchAll(cobra.MinimumNArgs(1), cobra.OnlyValidArgs), ValidArgs: []string{"heads", "short", "long", "speeds", "times"},
		Example: "  bench ground heads --sets ~/sets\n  bench ground short --sets ~/sets --only 'update|tiles'\n" +
			"  bench ground short --sets ~/sets --trial average --with --set=average.decay=0.97",
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			if g.only, err = regexp.Compile(only); err != nil {
				return config.Usagef("--only: %w", err)
			}
			if g.ways, err = regexp.Compile(ways); err != nil {
				return config.Usagef("--ways: %w", err)
			}
			if g.with != nil && g.trial == "" {
				return config.Usagef("--with changes the default, so it needs a --trial with a name")
			}
			return g.run(cmd.Context(), args)
		},
	}
	f := cmd.Flags()
	f.StringVar(&g.sets, "sets", "", "folder with the sets that docs/results.md lists (required)")
	f.StringVar(&g.work, "work", "runs/ground", "folder for the trainings")
	f.StringVar(&g.file, "results", groundFile, "file that keeps the results")
	f.StringVar(&only, "only", "", "try only the situations whose `KIND: NAME` matches this regular expression")
	f.StringVar(&ways, "ways", "", "try only the ways whose names match this one, such as default")
	f.IntSliceVar(&g.seeds, "seeds", []int{1, 2, 3}, "of each run; processes with different seeds can share a machine")
	f.BoolVar(&g.again, "again", false, "measure again what is not stale")
	f.StringVar(&g.trial, "trial", "", "compare this build's default with the recorded one, and keep its results under this `NAME` in the folder for the trainings")
	f.StringArrayVar(&g.with, "with", nil, "an argument that the trial adds to the default (repeatable)")
	f.StringVar(&g.peers.python, "python", "", "a Python that has PyTorch (default: that of .ci/peers)")
	cmd.MarkFlagsOneRequired("sets")
	return cmd
}

func (g *ground) run(ctx context.Context, tiers []string) (err error) {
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
	if err := os.MkdirAll(g.work, 0o755); err != nil {
		return err
	}
	if g.kept, err = readLines[attempt](g.file); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	for _, tier := range tiers {
		switch runs := (map[string][]runSituation{"short": g.Short, "long": g.Long})[tier]; {
		case tier == "speeds":
			err = g.checkSpeeds(ctx)
		case tier == "times":
			err = g.timeStudents(ctx)
		case tier == "heads" && g.trial != "":
			err = config.Usagef("--trial is for the tiers short and long; to try other heads, give --results a copy of %s", groundFile)
		case tier == "heads":
			err = g.tryHeads(ctx)
			shown := g.kept.heads().where(func(a attempt) bool { return g.only.MatchString(a.String()) })
			fmt.Print(shown.headTable(), "\n", shown.regrets())
		case g.trial != "":
			err = g.tryCandidate(ctx, g.chosen(runs))
		default:
			err = g.tryTier(ctx, g.chosen(runs))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// chosen returns the situations of a tier that were asked for.
func (g *ground) chosen(tier []runSituation) []runSituation {
	return slices.DeleteFunc(slices.Clone(tier), func(r runSituation) bool { return !g.only.MatchString(r.situation().String()) })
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
