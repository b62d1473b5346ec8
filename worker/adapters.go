package main

import (
	"github.com/spf13/cobra"

	"pupil/internal/app/inference"
	"pupil/internal/cli/config"
	"pupil/internal/task"
	"pupil/storage"
	"pupil/worker/student"
	"pupil/worker/student/images"
)

// This file adapts package inference to the commands that pass a *cobra.Command around.

type unmeasured inference.Unmeasured

const (
	unknownClass = inference.UnknownClass
	noDetector   = inference.NoDetector
)

func (u unmeasured) print(say func(string), measured int, why string) {
	inference.Unmeasured(u).Print(say, measured, why)
}

var (
	className = inference.ClassName
	published = inference.Published
	isFolder  = inference.IsFolder
)

func (u *use) collect(cmd *cobra.Command, m *student.Model, set *images.Set) (student.Features, int, error) {
	return u.configure(cmd).Collect(cmd.Context(), m, set)
}

func openModel(cmd *cobra.Command, address string) (*student.Model, error) {
	return console(cmd).OpenModel(cmd.Context(), address)
}

func openBucket(cmd *cobra.Command, name string) (storage.Bucket, error) {
	return inference.OpenBucket(cmd.Context(), name)
}

func openObject(cmd *cobra.Command, name string) (storage.Bucket, string, error) {
	return inference.OpenObject(cmd.Context(), name)
}

func openClassifier(cmd *cobra.Command, m *student.Model, head string) (*student.Classifier, error) {
	p, err := console(cmd).OpenPredictor(cmd.Context(), m, inference.Choice{Head: head})
	if err != nil {
		return nil, err
	}
	return p.Classifier, nil
}

func openImages(cmd *cobra.Command, args []string, flags *config.Labels, o images.Options) (*images.Set, error) {
	l, err := labelsOf(flags)
	if err != nil {
		return nil, err
	}
	return console(cmd).OpenImages(cmd.Context(), args, l, o)
}

func openFor(cmd *cobra.Command, t task.Task, args []string, flags *config.Labels) (*images.Set, error) {
	l, err := labelsOf(flags)
	if err != nil {
		return nil, err
	}
	return console(cmd).OpenFor(cmd.Context(), t, args, l)
}

func onlyLabelled(cmd *cobra.Command, set *images.Set) (*images.Set, error) {
	return console(cmd).OnlyLabelled(cmd.Context(), set)
}

func onlyForClasses(cmd *cobra.Command, t task.Task, flag string) error {
	if !t.Traits().ByClass && cmd.Flags().Changed(flag) {
		return inference.Inapplicable(flag, t.Name())
	}
	return nil
}
