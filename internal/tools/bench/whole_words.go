//go:build linux

package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// boxesFromWords copies the set that the first argument names into a folder, without its training labels. It returns the arguments of a job that learns
// the copy from some words.
func boxesFromWords(args []string, words, folder string) ([]string, error) {
	if err := os.RemoveAll(folder); err != nil {
		return nil, err
	}
	for _, part := range [][2]string{{"train/images", "train"}, {"test/images", "test/images"}, {"test/labels", "test/labels"}} {
		from := filepath.Join(args[0], part[0])
		if err := os.CopyFS(filepath.Join(folder, part[1]), os.DirFS(from)); err != nil {
			return nil, fmt.Errorf("--boxes-from-words needs the folders train/images, test/images and test/labels: copy %s: %w", from, err)
		}
	}
	var names []byte
	for word := range strings.SplitSeq(words, ",") {
		name, _, _ := strings.Cut(word, "=") // a description may follow
		names = fmt.Appendln(names, strings.TrimSpace(name))
	}
	return append([]string{folder, "--task", "boxes", "--classes", words}, args[1:]...), os.WriteFile(filepath.Join(folder, "test", "classes.txt"), names, 0o644)
}
