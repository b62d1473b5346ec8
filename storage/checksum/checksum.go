// Package checksum ties the files of an upload to the name of their folder, @inputs/NAME in a cluster's storage.
//
// NAME is the first half of the SHA-256 of the folder's [List], which has the SHA-256 of each other file. A model of the Hugging Face hub is named by
// its address and the SHA-256 of its weights instead, so that it can be found without the hub, and has the sums in its [Source]. Earlier releases
// gave the same names, but stored no List.
package checksum

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"strings"

	"pupil/storage"
)

// The files that describe a folder.
const (
	List   = "contents.sha256" // a Line for each file
	Source = "source.json"     // see package weights
)

const largestList = 64 << 20

// ErrDamaged says that a file does not have the content that its folder's name stands for. Test for it with errors.Is.
var ErrDamaged = errors.New("the upload is damaged")

// Line is a file's line in a List. sum is its SHA-256, in hex.
func Line(sum, file string) string { return fmt.Sprintf("%s %q\n", sum, file) }

// Name is that of the folder with a List.
func Name(list string) string { return fmt.Sprintf("%.16x", sha256.Sum256([]byte(list))) }

// HubName is that of the folder with a model of the hub.
func HubName(address, weightsSum string) string { return Name(address + " " + weightsSum) }

var upload = regexp.MustCompile(`/@inputs/([0-9a-f]{32})/?$`)

// NameOf returns the name of the upload at a URL without parameters, or "" if that is no folder that is named by its content.
func NameOf(url string) string {
	if m := upload.FindStringSubmatch(url); m != nil {
		return m[1]
	}
	return ""
}

// Listed returns the SHA-256 of each file in a folder's List, after checking the List against the folder's name. It returns nil for a folder that is no
// upload, or has no List.
func Listed(ctx context.Context, folder storage.Bucket) (map[string]string, error) {
	name := NameOf(folder.URL())
	if name == "" {
		return nil, nil
	}
	list, err := storage.ReadAll(ctx, folder, List, largestList)
	switch {
	case errors.Is(err, storage.ErrNotFound):
		return nil, nil
	case errors.Is(err, storage.ErrSize) || err == nil && Name(string(list)) != name:
		return nil, damaged(folder, List)
	case err != nil:
		return nil, err
	}
	sums := map[string]string{}
	for line := range strings.Lines(string(list)) {
		var sum, file string
		if _, err := fmt.Sscanf(line, "%s %q", &sum, &file); err != nil {
			return nil, damaged(folder, List)
		}
		sums[file] = sum
	}
	return sums, nil
}

// OfHubModel returns the SHA-256 of each file in a folder's Source, or nil unless there is one that fits the folder's name.
func OfHubModel(ctx context.Context, folder storage.Bucket) (map[string]string, error) {
	data, err := storage.ReadAll(ctx, folder, Source, largestList)
	if err != nil && !errors.Is(err, storage.ErrNotFound) && !errors.Is(err, storage.ErrSize) {
		return nil, err
	}
	var s struct {
		Model, File string
		SHA256      map[string]string
	}
	if json.Unmarshal(data, &s) != nil || HubName(s.Model, s.SHA256[s.File]) != NameOf(folder.URL()) {
		return nil, nil
	}
	return s.SHA256, nil
}

// Check compares some files of a folder with its List, if it has one. sum returns the SHA-256 that a file has.
func Check(ctx context.Context, folder storage.Bucket, files []string, sum func(file string) (string, error)) error {
	want, err := Listed(ctx, folder)
	if want == nil {
		return err
	}
	for _, file := range files {
		got, err := sum(file)
		if err != nil {
			return err
		}
		if got != want[file] {
			return damaged(folder, file)
		}
	}
	return nil
}

// Of reads a file, and returns its SHA-256 in hex.
func Of(ctx context.Context, folder storage.Bucket, file string) (string, error) {
	r, err := folder.Get(ctx, file, 0, -1)
	if err != nil {
		return "", err
	}
	defer r.Close()
	sum := sha256.New()
	if _, err := storage.CopyBody(ctx, sum, r, -1); err != nil {
		return "", fmt.Errorf("read %s/%s: %w", folder.URL(), file, err)
	}
	return fmt.Sprintf("%x", sum.Sum(nil)), nil
}

func damaged(folder storage.Bucket, file string) error {
	return fmt.Errorf("%w: %s/%s does not match the name of its folder; submit the job again from a machine that has the original, which replaces the file",
		ErrDamaged, folder.URL(), file)
}
