package lookup

import (
	"context"
	"fmt"
	"path"
	"strings"

	"pupil/internal/zoo/hub"
	"pupil/internal/zoo/hubref"
	"pupil/internal/zoo/weights"
)

// onHub resolves a name of the Hugging Face hub to a commit. It downloads no file.
func onHub(ctx context.Context, address string, o weights.Options) (*weights.Model, error) {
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
	var parent, file string
	if weights.IsFile(ref.Path) {
		parent, file = path.Split(ref.Path)
		ref.Path = strings.TrimSuffix(parent, "/")
	}
	s, err := client.Open(ctx, ref, func(key string) bool { return file == "" && weights.IsFile(key) || key == file })
	if client.Need == hub.Guessed && hub.Unknown(err) {
		return nil, notFound{fmt.Errorf("there is no such file or folder; as %w", err)}
	}
	if err != nil {
		return nil, err
	}
	pinned := s.Ref()
	pinned.Path = path.Join(pinned.Path, file)
	m, err := weights.InRepository(s, file, pinned.String())
	if err != nil {
		return nil, err
	}
	if m.Licence = s.Licence(); !s.Cached(m.File) && m.Licence != "" {
		m.Notes = append(m.Notes, m.LicenceNote())
	}
	if s.Outdated() {
		m.Notes = append(m.Notes, fmt.Sprintf("%s has a newer revision, but the cache cannot be written, so the cached one is used", ref.Repo))
	} else if weights.Uncertain(s, strings.HasPrefix(ref.Repo, "timm/")) {
		m.Notes = append(m.Notes, fmt.Sprintf("the hub was not contacted for %s, so only its cached files are used: %s", ref.Repo,
			strings.Join(s.Files(), ", ")))
	}
	return m, nil
}
