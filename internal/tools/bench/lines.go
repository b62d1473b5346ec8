package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"

	"pupil/internal/base/disk"
)

// readLines reads a file with a JSON object on each line.
func readLines[T any](file string) (all []T, err error) {
	data, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	lines := json.NewDecoder(bytes.NewReader(data))
	for lines.DisallowUnknownFields(); lines.More(); {
		var line T
		if err := lines.Decode(&line); err != nil {
			return nil, fmt.Errorf("%s, line %d: %w", file, len(all)+1, err)
		}
		all = append(all, line)
	}
	return all, nil
}

// recordLines puts some lines into such a file, each in place of the one that it replaces or else at the end. It returns all lines.
func recordLines[T any](file string, replaces func(line, old T) bool, lines ...T) ([]T, error) {
	all, err := readLines[T](file)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	for _, line := range lines {
		if i := slices.IndexFunc(all, func(old T) bool { return replaces(line, old) }); i >= 0 {
			all[i] = line
		} else {
			all = append(all, line)
		}
	}
	var text bytes.Buffer
	for _, line := range all {
		if err := json.NewEncoder(&text).Encode(line); err != nil {
			return nil, err
		}
	}
	return all, disk.Write(file, 0o644, disk.Bytes(text.Bytes()))
}
