package modelserver

import (
	"context"
	"fmt"
	"reflect"
	"time"

	"pupil/internal/learn/cascade"
	"pupil/internal/learn/drift"
	"pupil/internal/model"
	"pupil/internal/model/inference"
	"pupil/internal/net/nn"
	"pupil/storage"
)

// change is a file that is read again when it has changed.
type change struct {
	name   string
	bucket storage.Bucket
	key    string
	seen   string       // size and time of what was read last; "": not known
	read   func() error // reads the file, and hands it to the server
}

// mark is the size and time of the file; "": there is none.
func (c *change) mark(ctx context.Context) (string, error) {
	found, err := c.bucket.List(ctx, c.key)
	for _, o := range found {
		if o.Key == c.key {
			return fmt.Sprint(o.Size, o.Modified.UnixNano()), err
		}
	}
	return "", err
}

// changes are the files that a server follows. They are marked before they are read.
func (s *Service) changes(ctx context.Context, m *model.Model) (all []*change, err error) {
	add := func(name string, read func() error) {
		if name == "" || err != nil {
			return
		}
		c := &change{name: name, read: read}
		c.bucket, c.key, err = inference.OpenObject(ctx, name)
		all = append(all, c)
	}
	classifier := func() error {
		next, err := s.classifier(ctx, m)
		if err != nil {
			return err
		}
		if err = s.server.Replace(next, s.present.gallery); err == nil {
			s.present.classifier = next
		}
		return err
	}
	if m.Folder != nil && m.Config.Provenance != nil { // a student's config.json has the checksum of its weights
		all = append(all, &change{name: nn.ConfigFile, bucket: m.Folder, key: nn.ConfigFile, read: func() error { return checkUnchanged(ctx, m) }})
		for _, file := range []string{model.ConfidenceFile, drift.File} {
			all = append(all, &change{name: file, bucket: m.Folder, key: file, read: func() error {
				if err := checkUnchanged(ctx, m); err != nil { // the file is then another student's
					return err
				}
				return classifier()
			}})
		}
	}
	if m.Folder != nil && s.Words.Classes == nil {
		all = append(all, &change{name: cascade.File, bucket: m.Folder, key: cascade.File, read: classifier},
			&change{name: cascade.QuickFile, bucket: m.QuickFolder(), key: cascade.QuickFile, read: classifier})
	}
	switch s.Head {
	case inference.NoHead, inference.OwnHead:
	case "":
		if m.Folder != nil && s.Words.Classes == nil {
			all = append(all, &change{name: model.HeadFile, bucket: m.Folder, key: model.HeadFile, read: classifier})
		}
	default:
		add(s.Head, classifier)
	}
	add(s.Gallery, func() error {
		next, err := s.openGallery(ctx, m)
		if err != nil {
			return err
		}
		if err = s.server.Replace(s.present.classifier, next); err == nil {
			s.present.gallery = next
		}
		return err
	})
	for _, c := range all {
		if err == nil {
			c.seen, err = c.mark(ctx)
		}
	}
	add(s.Certificate, s.readCertificate)
	add(s.Key, s.readCertificate)
	add(s.TokensFile, func() error {
		next, err := readTokens(s.TokensFile)
		if err != nil {
			return err
		}
		return s.server.SetTokens(next)
	})
	return all, err
}

// checkUnchanged returns an error if a student's folder now has another one. The server switches only to a model that is shipped, since the new features
// would not match those that its clients and galleries have stored.
func checkUnchanged(ctx context.Context, m *model.Model) error {
	data, err := storage.ReadAll(ctx, m.Folder, nn.ConfigFile, 16<<20)
	if err != nil {
		return err
	}
	now, err := nn.DecodeModelConfig(data)
	if err == nil && !reflect.DeepEqual(now.Provenance, m.Config.Provenance) {
		err = fmt.Errorf("the student in %s has changed; restart the server to serve the new one", m.Folder.URL())
	}
	return err
}

// follow reloads the files that change, until ctx ends. A file that cannot be used is logged, and the server keeps its previous version.
func (s *Service) follow(ctx context.Context, all []*change) {
	again := time.NewTicker(s.ReloadEvery)
	defer again.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-again.C:
		}
		for _, c := range all {
			now, err := c.mark(ctx)
			if err != nil || now == c.seen {
				continue // a store that does not answer is asked again
			}
			first := c.seen == ""
			c.seen = now
			if err := c.read(); err != nil {
				s.Config.Logger.Warn("a changed file cannot be loaded; keeping the previous version", "file", c.name, "err", err)
			} else if !first {
				s.Config.Logger.Info("reloaded", "file", c.name)
			}
		}
	}
}
