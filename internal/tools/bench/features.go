package main

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"strings"

	"github.com/spf13/cobra"

	"pupil/internal/cli/config"
	"pupil/internal/review"
)

// featureBench holds the flags of the benchmarks on stored features.
type featureBench struct {
	draws, labels, images int
	dump                  string
}

func featureCommands() []*cobra.Command {
	var b featureBench
	command := func(name, short string, measure func(context.Context, string, *featureSet) error) *cobra.Command {
		return forEach(name+" FEATURES.npy...", short, func(ctx context.Context, file string) error {
			if min(b.draws, b.labels, b.images) < 1 {
				return config.Usagef("--draws, --labels and --images must be at least 1")
			}
			f, err := readFeatures(file)
			if err != nil {
				return err
			}
			return measure(ctx, strings.TrimSuffix(filepath.Base(file), ".npy"), f)
		})
	}
	head := command("head", "Measure what unlabelled images add to a head with few labels", b.head)
	head.Flags().IntVar(&b.labels, "labels", 5, "labelled images of each class")
	check := command("check", "Change some labels, and count how many coordinator check finds", b.check)
	check.Flags().StringVar(&b.dump, "dump", "", "folder for the changed labels, which cleanlab_peer.py reads")
	next := command("next", "Compare the labels that check --next chooses with random ones", b.next)
	for _, cmd := range []*cobra.Command{head, check, next} {
		cmd.Flags().IntVar(&b.draws, "draws", 5, "random draws to average")
	}
	scale := command("scale", "Measure the time and memory of coordinator check on many images", b.scale)
	scale.Flags().IntVar(&b.images, "images", 200_000, "images to simulate")
	return []*cobra.Command{head, teachersCommand(), check, next, scale, doubtsCommand(), command("sort", "Compare the studio's estimated accuracy with the true one", sorting)}
}

// featureSet holds the features of images that are sorted into a folder for each class.
type featureSet struct {
	Width, Classes int
	Values         []float32 // [images, Width]
	Labels         []int
	Names          []string
}

// Row returns an image's features.
func (f *featureSet) Row(i int) []float32 { return f.Values[i*f.Width:][:f.Width] }

// readRows reads the .npy file and the names that `worker extract` writes.
func readRows(file string) (*featureSet, error) {
	names, err := os.ReadFile(strings.TrimSuffix(file, ".npy") + ".names.txt")
	if err != nil {
		return nil, err
	}
	data, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	_, data, _ = bytes.Cut(data, []byte(" \n")) // the header is padded with spaces
	f := &featureSet{Values: make([]float32, len(data)/4), Names: strings.Split(strings.TrimSpace(string(names)), "\n")}
	if _, err := binary.Decode(data, binary.LittleEndian, f.Values); err != nil {
		return nil, err
	}
	if len(f.Values) == 0 || len(f.Values)%len(f.Names) != 0 {
		return nil, errors.New("the features do not match their names")
	}
	f.Width = len(f.Values) / len(f.Names)
	return f, nil
}

// readFeatures is readRows with the images' folders as their classes.
func readFeatures(file string) (*featureSet, error) {
	f, err := readRows(file)
	if err != nil {
		return nil, err
	}
	folders := map[string]int{}
	for _, name := range f.Names {
		if _, known := folders[filepath.Dir(name)]; !known {
			folders[filepath.Dir(name)] = len(folders)
		}
		f.Labels = append(f.Labels, folders[filepath.Dir(name)])
	}
	if len(folders) < 2 {
		return nil, errors.New("it has no features of images in the folders of two or more classes")
	}
	f.Classes = len(folders)
	return f, nil
}

// runReview reviews features under some labels. It knows no names, which could give a changed label away.
func runReview(ctx context.Context, features []float32, labels []int, classes, next int) (*review.Report, error) {
	set := review.Set{Classes: classes, Features: features}
	for _, label := range labels {
		set.Images = append(set.Images, review.Picture{Label: label})
	}
	return review.Run(ctx, set, review.Options{Next: next, Threads: runtime.NumCPU()})
}
