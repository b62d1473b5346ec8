// Checkbench measures `coordinator check` on stored features. docs/check.md has the results.
//
//	worker extract hf://facebook/dinov2-small cats/train --out cats.npy
//	go run ./internal/tools/checkbench labels cats.npy ...   # finds labels that were changed
//	go run ./internal/tools/checkbench next cats.npy ...     # chosen labels against random ones
//	go run ./internal/tools/checkbench scale cats.npy        # time and memory for 200,000 blends of them
//	go run ./internal/tools/checkbench sort cats.npy ...     # the studio's estimated accuracy against the true one
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"pupil/internal/learn/review"
	"pupil/internal/tools/stored"
)

var (
	draws  = flag.Int("draws", 5, "draws that are averaged")
	images = flag.Int("pictures", 200_000, "for scale")
	dump   = flag.String("dump", "", "folder for the changed labels of each draw, which cleanlab_peer.py reads")
)

func main() {
	flag.Parse()
	measure := map[string]func(name string, f *stored.Features) error{"labels": labels, "next": next, "scale": scale, "sort": sorting}[flag.Arg(0)]
	if measure == nil || flag.NArg() < 2 {
		fmt.Fprintln(os.Stderr, "usage: checkbench [flags] labels|next|scale|sort FEATURES.npy ...")
		os.Exit(2)
	}
	for _, file := range flag.Args()[1:] {
		f, err := stored.Read(file)
		if err == nil {
			err = measure(strings.TrimSuffix(filepath.Base(file), ".npy"), f)
		}
		if err != nil {
			fmt.Fprintln(os.Stderr, "checkbench:", err)
			os.Exit(1)
		}
	}
}

// run reviews features under some labels. It knows no names, which could give a changed label away.
func run(features []float32, labels []int, classes, next int) (*review.Report, error) {
	set := review.Set{Classes: classes, Features: slices.Clone(features)}
	for _, label := range labels {
		set.Images = append(set.Images, review.Picture{Label: label})
	}
	return review.Run(context.Background(), set, review.Options{Next: next, Threads: runtime.NumCPU()})
}
