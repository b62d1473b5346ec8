package studio

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"strings"

	"pupil/coordinator/plan"
	"pupil/coordinator/studio/album"
	"pupil/internal/cli/workercmd"
	"pupil/internal/data/partition"
	"pupil/internal/data/splitname"
	"pupil/internal/learn/confidence"
	"pupil/internal/learn/featurecache"
	"pupil/internal/model"
)

// This file gives a model the scores that a recall is set from: those of its job's held-out images, and of the test set.

// takesRecall reports whether the page offers a recall for a classifier, which may be nil.
func (s *Studio) takesRecall(c *model.Classifier) bool {
	return c != nil && !s.project.located.Load() && (len(c.Classes) == 2 || len(c.Recalls()) > 0)
}

// planRecall has a job hold out what a recall needs beside the test images that are not among the used ones. The job itself gets no recall, since it does not
// know the test set.
func (s *Studio) planRecall(ctx context.Context, c *plan.Config, listing *album.Listing, used map[album.Sum]bool) error {
	shown, err := s.project.shown()
	wanted, _ := s.recallsOf(ctx, shown) // carryRecalls reports a damaged student.
	tested := map[string]int{}
	for _, m := range s.album.TestImages() {
		if !used[m.Sum] {
			tested[m.Label]++
		}
	}
	c.MinRecall, c.HoldOut = confidence.Recalls{}, holdOutFor(listing, tested, wanted)
	return err
}

// holdOutFor returns the share of its labels that a job must hold out, so that a recall can be set; 0: the usual one is enough. tested counts each class's test
// images. Unless a recall is wanted, only two classes get one, and only if they have labels to spare.
func holdOutFor(listing *album.Listing, tested map[string]int, wanted confidence.Recalls) (share float64) {
	const most = 3 // It holds out at most one image in three.
	counts, unsorted := listing.Counts()
	for i, class := range listing.Classes {
		least := confidence.Least(max(lowestRecall/100.0, wanted[class]), false)
		if wanted[class] > 0 || len(counts) == 2 && counts[i] >= most*least {
			share = max(share, min(1.0/most, float64(least-tested[class])/float64(max(1, counts[i]))))
		}
	}
	if share == 0 || len(wanted) == 0 && share <= partition.UsualShare(len(listing.Files)-unsorted) {
		return 0
	}
	return max(share, partition.UsualShare(len(listing.Files)-unsorted))
}

// calibrate runs pupil calibrate for a training's models, if the test set has something to add. wanted says that they are about to get a recall.
// The caller holds s.choosing.
func (s *Studio) calibrate(ctx context.Context, number int, wanted bool) error {
	for _, folder := range s.project.modelFolders(number) {
		_, c, err := openClassifier(ctx, folder)
		if err != nil || c == nil || !wanted && !s.takesRecall(c) {
			return err
		}
		links, err := s.evidence(ctx, number)
		if err != nil {
			return err
		}
		key := fmt.Sprint(links)
		if len(links) == 0 || s.calibrated[folder] == key || c.Confidence != nil && len(c.Confidence.Rows) > len(links) { // The user may have calibrated it on more.
			continue
		}
		if err := s.calibrateOn(ctx, folder, links); err != nil {
			return err
		}
		s.calibrated[folder] = key
	}
	return nil
}

// evidence returns the labelled test images and the images that a training has held out, by the paths of their links. It returns none without the former.
func (s *Studio) evidence(ctx context.Context, number int) (map[string]album.Path, error) {
	p, links := s.project, map[string]album.Path{}
	test, err := s.testImages(ctx)
	if err != nil || len(test) == 0 {
		return nil, err
	}
	names, err := p.names(number)
	if err != nil {
		return nil, err
	}
	own := map[string]string{}
	for class, now := range names {
		if own[now] != "" { // Two classes have been merged, so the labels no longer say what is right.
			return nil, nil
		}
		own[now] = class
	}
	held := snapshot{map[album.Sum]string{}, map[album.Sum]bool{}}
	if packed := p.training(number, jobFolder, splitname.Test); isFolder(packed) {
		if err := held.addPacked(ctx, packed); err != nil {
			return nil, err
		}
	}
	for _, m := range test {
		held.Used[m.Sum] = m.Label != ""
	}
	files := s.album.Listing().Files
	for i, sum := range s.album.SumsSoFar(files) {
		if f := files[i]; held.Used[sum] && own[f.Class] != "" {
			links[own[f.Class]+"/"+linkName(sum, f.Path)] = f.Path
		}
	}
	return links, nil
}

// calibrateOn leaves a model as it is if the command refuses, which it does when too few of the images are new to the model.
func (s *Studio) calibrateOn(ctx context.Context, model string, links map[string]album.Path) error {
	images, err := s.project.linked(links)
	if err != nil {
		return err
	}
	defer os.RemoveAll(images)
	worker := workercmd.Command{Binary: s.config.Worker, Args: []string{"calibrate", model, images}, Env: []string{featurecache.SizeVariable + "=0"}, Detached: true}
	err = worker.Run(ctx)
	if refusal, refused := errors.AsType[*workercmd.Refusal](err); refused {
		s.config.Logger.Debug("calibrate on the test set", "err", refusal)
		return nil
	}
	return err
}

// forgetCalibration is for a training whose models have been written anew. The caller holds s.choosing.
func (s *Studio) forgetCalibration(number int) {
	maps.DeleteFunc(s.calibrated, func(folder, _ string) bool { return strings.HasPrefix(folder, s.project.training(number, runFolder)) })
}
