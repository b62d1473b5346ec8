package main

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"

	"github.com/spf13/cobra"

	"pupil/internal/base/random"
	"pupil/internal/cli/config"
	"pupil/internal/data/target"
	"pupil/internal/learn/fewshot"
	"pupil/internal/task"
	"pupil/internal/task/tasks"
	"pupil/storage/dataset"
)

// doubtsCommand is check for tags and numbers.
func doubtsCommand() *cobra.Command {
	var labels config.Labels
	cmd := &cobra.Command{
		Use: "doubts IMAGES FEATURES.npy", Short: "Change some tags or grades, and count how many coordinator check finds",
		Args: config.Args(2, "images and their features"),
		RunE: func(cmd *cobra.Command, args []string) error {
			columns, err := labels.Columns()
			if err != nil {
				return err
			}
			f, err := readRows(args[1])
			if err != nil {
				return err
			}
			parts, err := tasks.Read(cmd.Context(), args[0], dataset.SourceOptions{Labels: labels.From, Columns: columns, Task: labels.Task})
			if err != nil {
				return err
			}
			return errors.Join(doubts(cmd.Context(), parts[0], f), parts.Close())
		},
	}
	labels.Add(cmd.Flags())
	labels.AddTask(cmd.Flags())
	return cmd
}

// doubts changes 5% of the labels, and prints the precision and recall of the doubts over five draws.
func doubts(ctx context.Context, s *dataset.Source, f *featureSet) error {
	found, _ := tasks.Find(s.Task)
	t, ok := found.(task.Targeted)
	if !ok {
		return errors.New("the labels are classes; use bench check")
	}
	byName := map[string]string{}
	for _, m := range s.Images {
		byName[path.Base(m.Name)] = m.Target
	}
	var truth []string
	for _, name := range f.Names {
		truth = append(truth, byName[path.Base(name)])
	}
	var hits, reported, changed float64
	for draw := range uint64(5) {
		chance, given := random.New(random.PurposeTest, draw), slices.Clone(truth)
		for _, i := range chance.Perm(len(given))[:len(given)/20] {
			for given[i] != "" && given[i] == truth[i] && len(s.Classes) > 1 {
				given[i] = change(truth[i], s.Classes[chance.IntN(len(s.Classes))])
			}
			if given[i] != truth[i] {
				changed++
			}
		}
		h, err := t.Fit(ctx, s.Classes, given, fewshot.Problem{Width: f.Width, Features: f.Values})
		if err != nil {
			return err
		}
		all, err := t.Doubts(s.Classes, h.Validated)
		if err != nil {
			return err
		}
		for _, d := range all {
			if reported++; given[d.Image] != truth[d.Image] {
				hits++
			}
		}
	}
	fmt.Printf("precision %.0f%%, recall %.0f%%\n", 100*hits/reported, 100*hits/changed)
	return nil
}

// change flips a tag, or replaces a number by a bin's.
func change(label, name string) string {
	t, err := target.DecodeTags(label)
	if err != nil {
		return name
	}
	if at := slices.Index(t.Yes, name); at >= 0 {
		return target.Tagging{Yes: slices.Delete(t.Yes, at, at+1), Unknown: t.Unknown}.Encode()
	}
	return target.Tagging{Yes: append(t.Yes, name), Unknown: t.Unknown}.Encode()
}
