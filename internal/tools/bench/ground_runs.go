package main

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"hash/crc32"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"pupil/coordinator/plan"
	"pupil/internal/job/wire"
	"pupil/internal/learn/featurecache"
	"pupil/internal/zoo/stock"
)

// This file holds the ground's tiers of runs.

const shortMinutes, longMinutes = 2, 10

const (
	oldStudent   = "old student"    // the way of an update that does nothing
	teachersHead = "teacher's head" // the way without a student, whose words are the arguments of fit-head
	inPyTorch    = "PyTorch"        // the way of peers/finetune.py
)

// runSituation is an entry of short or long in ground.yaml.
type runSituation struct {
	Kind, Name   string
	Apart, Timed bool

	First, Train string            // the arguments of train; with a First, Train has those of update
	Ways         map[string]string // those of train too; "..." stands for Train
	PyTorch      peerSettings
	Smaller      map[int]float64 // PyTorch also tries these sizes, whose steps take so many seconds.
	Test         string
	Judged       string  // byMeanRecall, byAUC, or "" for the task's usual score
	Span         float64 // of a number, whose score is the share of this that its mean error leaves

	minutes float64
}

// peerSettings say how PyTorch fine-tunes in a situation. Without a Step it does not.
type peerSettings struct {
	Size, Frozen int
	Whole        bool
	Step         float64 // seconds
}

// peerAt names the way of PyTorch at one of the smaller sizes.
func peerAt(size int) string { return fmt.Sprint(inPyTorch, " at ", size) }

// peers returns the settings of each way that PyTorch takes.
func (r runSituation) peers() map[string]peerSettings {
	all := map[string]peerSettings{}
	if r.PyTorch.Step > 0 {
		all[inPyTorch] = r.PyTorch
	}
	for size, step := range r.Smaller {
		all[peerAt(size)] = peerSettings{size, r.PyTorch.Frozen, r.PyTorch.Whole, step}
	}
	return all
}

func (r runSituation) situation() situation { return situation{r.Kind, r.Name, r.Apart} }

// ways returns the names of its ways, the default first.
func (r runSituation) ways() []string {
	all := []string{byDefault}
	if r.First != "" {
		all = append(all, oldStudent)
	}
	return slices.Concat(all, slices.Sorted(maps.Keys(r.Ways)), slices.Sorted(maps.Keys(r.peers())))
}

// words returns the arguments of a way.
func (r runSituation) words(way string) []string {
	if strings.HasPrefix(way, inPyTorch) {
		way = byDefault
	}
	line := map[string]string{byDefault: r.Train, oldStudent: r.First}[way] + strings.Replace(r.Ways[way], "...", r.Train, 1)
	return strings.Fields(line)
}

// identify returns a checksum of all that decides a training but the programs.
func (s situations) identify(words []string, minutes float64, seed int) string {
	var cuts [][]cut
	for _, word := range words {
		cuts = append(cuts, s.Folders[strings.TrimPrefix(word, "@")])
	}
	return checksum(words, cuts, minutes, seed, s.Speeds)
}

// setup returns a checksum of all that decides an attempt's score but the programs.
func (s situations) setup(r runSituation, way string, seed int) string {
	parts := []any{s.identify(r.words(way), r.minutes, seed), r.Test, s.Folders[r.Test], r.Judged, r.Span}
	if way == byDefault {
		parts = append(parts, s.identify(r.words(oldStudent), r.minutes, seed))
	} else if peer, ok := r.peers()[way]; ok {
		parts = append(parts, peer, usualRate)
	}
	return checksum(parts...)
}

// tryTier measures what is missing or stale in some situations, and prints their tables.
func (g *ground) tryTier(ctx context.Context, tier []runSituation) error {
	found, err := g.complete(ctx, tier)
	if err == nil {
		fmt.Print("\n", found.runTables())
	}
	return err
}

// tryCandidate measures the default of a trial, and compares it with the recorded one.
func (g *ground) tryCandidate(ctx context.Context, tier []runSituation) error {
	recorded, err := g.at(tier, g.kept, os.DirFS("."))
	if err != nil {
		return err
	}
	candidate := *g
	candidate.file, candidate.kept, candidate.ways = filepath.Join(g.work, g.trial+".jsonl"), nil, regexp.MustCompile("^"+byDefault+"$")
	tier = slices.DeleteFunc(tier, func(r runSituation) bool { return r.Apart && g.only.String() == "" })
	for i := range tier {
		tier[i].Train = strings.Join(append([]string{tier[i].Train}, g.with...), " ")
	}
	found, err := candidate.complete(ctx, tier) // Only the trainings are remembered, since they know their build.
	if err == nil {
		fmt.Print("\n", found.gains(recorded.by(byDefault)))
	}
	return err
}

// complete measures what is missing or stale in some situations, and returns all their attempts.
func (g *ground) complete(ctx context.Context, tier []runSituation) (attempts, error) {
	known, err := g.at(tier, g.kept, os.DirFS("."))
	if err == nil {
		err = g.identifyBuild()
	}
	if err != nil {
		return nil, err
	}
situations:
	for _, r := range tier {
		for _, way := range slices.DeleteFunc(r.ways(), func(way string) bool { return !g.ways.MatchString(way) }) {
			for _, seed := range g.seeds {
				a := attempt{situation: r.situation(), Way: way, Seed: seed, Setup: g.setup(r, way, seed)}
				if !g.again && slices.ContainsFunc(known, func(old attempt) bool { return a.replaces(old) && !old.stale }) {
					continue
				}
				fmt.Fprintf(os.Stderr, "\n%v, %s, seed %d\n", a.situation, way, seed)
				if err := g.tryRun(ctx, r, &a); missing(a.situation, err) {
					continue situations
				} else if err != nil {
					return nil, fmt.Errorf("%v, %s: %w", a.situation, way, err)
				}
				if err := g.keep(a); err != nil {
					return nil, err
				}
			}
		}
	}
	return g.at(tier, g.kept, os.DirFS("."))
}

func (g *ground) identifyBuild() error {
	g.build = 0
	for _, program := range []string{"bin/coordinator", "bin/worker"} {
		data, err := os.ReadFile(program)
		if err != nil {
			return err
		}
		g.build = crc32.Update(g.build, crc32.IEEETable, data)
	}
	return nil
}

// tryRun trains in one way, and fills in the attempt.
func (g *ground) tryRun(ctx context.Context, r runSituation, a *attempt) error {
	test, err := g.folder(r.Test)
	if err != nil {
		return err
	}
	var folder string
	var t training
	switch {
	case a.Way == teachersHead:
		return g.tryHead(ctx, r, a, test)
	case strings.HasPrefix(a.Way, inPyTorch):
		return g.tryPyTorch(ctx, r, a, test)
	case a.Way != byDefault || r.First == "":
		folder, t, err = g.train(ctx, r.words(a.Way), r.minutes, a.Seed)
	default:
		if folder, _, err = g.train(ctx, r.words(oldStudent), r.minutes, a.Seed); err == nil {
			folder, t, err = g.update(ctx, folder, r.words(byDefault), *a)
		}
	}
	if err != nil {
		return err
	}
	a.Teacher, a.Pixels, a.Steps, a.Weights, a.Recipe = t.Init.Teacher, cmp.Or(t.ChosenSize, t.Init.Size), t.Steps, t.weights(), t.Recipe
	return r.score(ctx, a, t, filepath.Join(folder, wire.StudentFolder), test)
}

// train runs the command of that name. Situations that give one build the same command share its training.
func (g *ground) train(ctx context.Context, words []string, minutes float64, seed int) (folder string, t training, err error) {
	folder = filepath.Join(g.work, checksum(g.identify(words, minutes, seed), g.build))
	args, err := g.expand(words)
	if err == nil {
		t, err = runOnce(ctx, folder, slices.Concat([]string{"train", fmt.Sprint("--minutes=", minutes), seedFlag(seed)}, args), g.scripted(), g.sharedCache())
	}
	return folder, t, err
}

// update continues a copy of a run, so that other situations still find the run as it was.
func (g *ground) update(ctx context.Context, first string, words []string, a attempt) (folder string, t training, err error) {
	folder = filepath.Join(g.work, checksum(a.Setup, g.build))
	old := folder + "-old"
	args, err := g.expand(words)
	if err == nil {
		err = os.RemoveAll(old)
	}
	if err == nil {
		err = os.CopyFS(old, os.DirFS(first))
	}
	if err == nil {
		t, err = runOnce(ctx, folder, slices.Concat([]string{"update", seedFlag(a.Seed), old}, args), g.scripted(), g.sharedCache())
	}
	return folder, t, err
}

func seedFlag(seed int) string { return fmt.Sprint("--set=seed=", seed) }

// scripted returns the variable that makes a run plan for the ground's speeds.
func (g *ground) scripted() string {
	speeds, _ := json.Marshal(g.Speeds) // They are finite numbers.
	return plan.SpeedsVariable + "=" + string(speeds)
}

// sharedCache returns the variable that lets runs share their teachers' features. Their plans pay for these all the same.
func (g *ground) sharedCache() string {
	return featurecache.FolderVariable + "=" + filepath.Join(g.work, "features")
}

// tryHead fits a head to a teacher's features of the labels, and fills in the attempt.
func (g *ground) tryHead(ctx context.Context, r runSituation, a *attempt, test string) error {
	args, err := g.expand(r.words(a.Way))
	if err != nil {
		return err
	}
	model := filepath.Join(g.work, a.Setup) + "/"
	defer os.RemoveAll(model)
	cmd := exec.CommandContext(ctx, "bin/worker", append([]string{"fit-head", "--out", model}, args...)...)
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w\n%s", cmd, err, out)
	}
	return r.score(ctx, a, training{}, model, test)
}

// tryPyTorch fine-tunes the default's network for as many steps as fit into the minutes, and fills in the attempt.
func (g *ground) tryPyTorch(ctx context.Context, r runSituation, a *attempt, test string) error {
	const starting = 15 // seconds to import PyTorch and decode the images
	p := r.peers()[a.Way]
	peer, err := g.fineTuneIn(ctx, r, p, test, a.Seed, int((60*r.minutes-starting)/p.Step))
	if err == nil {
		a.Pixels, a.Steps = p.Size, peer.Steps
		r.judge(a, peer.testAnswers)
	}
	return err
}

// fineTuneIn lets PyTorch learn all images of a situation, from the weights that Pupil starts with.
func (g *ground) fineTuneIn(ctx context.Context, r runSituation, p peerSettings, test string, seed, steps int) (fineTuning, error) {
	args, err := g.expand(r.words(inPyTorch))
	if err == nil {
		err = g.peers.findPython(ctx)
	}
	if err != nil {
		return fineTuning{}, err
	}
	return g.peers.fineTune(ctx, fineTune{
		Train: args[0], Test: test, Weights: stock.LargeStudent.Name,
		Size: p.Size, Frozen: p.Frozen, Whole: p.Whole, Balanced: r.Judged != "", Rate: usualRate, Seed: seed, Steps: steps,
	})
}

// expand puts paths in place of the folders among some arguments.
func (g *ground) expand(words []string) (args []string, err error) {
	for _, word := range words {
		if name, isFolder := strings.CutPrefix(word, "@"); isFolder {
			if word, err = g.folder(name); err != nil {
				return nil, err
			}
		}
		args = append(args, word)
	}
	return args, nil
}
