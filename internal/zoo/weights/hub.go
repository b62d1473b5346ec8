package weights

import (
	"context"
	"fmt"
	"path"
	"slices"
	"strings"

	"pupil/internal/zoo/hub"
	"pupil/internal/zoo/hubref"
	"pupil/storage"
)

// locateOnHub resolves a name of the Hugging Face hub to a commit. It downloads no file.
func locateOnHub(ctx context.Context, address string, o Options) (*Model, error) {
	ref, err := hubref.Parse(address)
	if err != nil {
		return nil, err
	}
	client, err := hub.FromEnvironment()
	if err != nil {
		return nil, err
	}
	client.Progress = o.Progress
	if !hubref.Explicit(address) {
		client.Need = hub.Guessed
	}
	names, folder := candidates, !isFile(ref.Path)
	if !folder {
		parent, name := path.Split(ref.Path)
		ref.Path, names = strings.TrimSuffix(parent, "/"), []string{name}
	}
	s, err := client.Open(ctx, ref, func(key string) bool { return folder && isFile(key) || key == names[0] })
	if client.Need == hub.Guessed && hub.Unknown(err) {
		return nil, mark{fmt.Errorf("there is no such file or folder; as %w", err), storage.ErrNotFound}
	}
	if err != nil {
		return nil, err
	}
	m := &Model{Folder: s, Licence: s.Licence(), folder: folder, pinned: s.URL()}
	if !folder {
		file := s.Ref()
		file.Path = path.Join(file.Path, names[0])
		m.pinned = file.String()
	}
	if m.File, err = choose(s, names, folder); err != nil {
		return nil, err
	}
	if !s.Cached(m.File) && m.Licence != "" {
		m.Notes = append(m.Notes, m.LicenceNote())
	}
	if s.Outdated() {
		m.Notes = append(m.Notes, fmt.Sprintf("%s has a newer revision, but the cache cannot be written, so the cached one is used", ref.Repo))
	} else if s.Uncertain(ConfigFile) || s.Uncertain(preprocessorFile) && !strings.HasPrefix(ref.Repo, "timm/") {
		m.Notes = append(m.Notes, fmt.Sprintf("the hub was not contacted for %s, so only its cached files are used: %s", ref.Repo,
			strings.Join(s.Files(), ", ")))
	}
	return m, nil
}

// LicenceNote reports the licence of a model of the hub in a sentence; "": it is not known.
func (m *Model) LicenceNote() string {
	ref, err := hubref.Parse(m.pinned)
	if err != nil || m.Licence == "" {
		return ""
	}
	return fmt.Sprintf("the licence of %s is %s", ref.Repo, m.Licence)
}

// choose finds the file of the weights: the first of names that exists, or the only one of a folder.
func choose(s *hub.Snapshot, names []string, folder bool) (string, error) {
	for _, name := range names {
		if s.Has(name) == nil {
			return name, nil
		}
	}
	if !folder {
		return "", s.Has(names[0])
	}
	switch found := preferred(slices.DeleteFunc(s.Files(), func(name string) bool { return !isFile(name) })); len(found) {
	case 0:
		return "", fmt.Errorf("%s contains no weights, such as %s: %w", s.URL(), candidates[0], storage.ErrNotFound)
	case 1:
		return found[0], nil
	default:
		return "", fmt.Errorf("%w: %s has no %s; choose one of its other files after a slash: %s", ErrUnknown, s.URL(), candidates[0],
			strings.Join(found[:min(len(found), 8)], ", "))
	}
}

// mark is an error that counts as one of a kind without saying so again.
type mark struct {
	error
	kind error
}

func (m mark) Unwrap() []error { return []error{m.error, m.kind} }
