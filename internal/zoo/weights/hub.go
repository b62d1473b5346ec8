package weights

import (
	"fmt"
	"slices"
	"strings"

	"pupil/internal/zoo/hubref"
	"pupil/storage"
)

// Repository is a folder of the Hugging Face hub at one commit. Only LocalFile and Get download a file.
type Repository interface {
	storage.Bucket
	localFiles
	Has(key string) error
	Files() []string
	Uncertain(key string) bool // the hub could not be asked whether it has the file
}

// InRepository returns the model in a file of a repository or, if file is "", in its usual or only file of weights. pinned names it by its commit.
func InRepository(r Repository, file, pinned string) (m *Model, err error) {
	m = &Model{Folder: r, File: file, folder: file == "", pinned: pinned}
	if !m.folder {
		return m, r.Has(file)
	}
	m.File, err = choose(r)
	return m, err
}

// Uncertain reports whether a repository may have files that describe the model, of which nothing is known. Those of timm need no preprocessor's.
func Uncertain(r Repository, timm bool) bool {
	return r.Uncertain(ConfigFile) || r.Uncertain(preprocessorFile) && !timm
}

// choose finds the file of the weights: the first of the candidates that exists, or else the only one.
func choose(r Repository) (string, error) {
	for _, name := range candidates {
		if r.Has(name) == nil {
			return name, nil
		}
	}
	switch found := preferred(slices.DeleteFunc(r.Files(), func(name string) bool { return !IsFile(name) })); len(found) {
	case 0:
		return "", fmt.Errorf("%s contains no weights, such as %s: %w", r.URL(), candidates[0], storage.ErrNotFound)
	case 1:
		return found[0], nil
	default:
		return "", fmt.Errorf("%w: %s has no %s; choose one of its other files after a slash: %s", ErrUnknown, r.URL(), candidates[0],
			strings.Join(found[:min(len(found), 8)], ", "))
	}
}

// LicenceNote reports the licence of a model of the hub in a sentence; "": it is not known.
func (m *Model) LicenceNote() string {
	ref, err := hubref.Parse(m.pinned)
	if err != nil || m.Licence == "" {
		return ""
	}
	return fmt.Sprintf("the licence of %s is %s", ref.Repo, m.Licence)
}

// mark is an error that counts as one of a kind without saying so again.
type mark struct {
	error
	kind error
}

func (m mark) Unwrap() []error { return []error{m.error, m.kind} }
