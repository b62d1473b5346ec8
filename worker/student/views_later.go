package student

import (
	"context"
	"slices"

	"pupil/internal/data/viewset"
	"pupil/internal/learn/feature"
)

// ViewWriter returns what stores the teachers' features of the views that views.interval leaves for later. It may run beside a ViewReader.
func (x *Extractor) ViewWriter() (_ viewset.Writer, err error) {
	var w viewWriter
	for ; x != nil && err == nil; x = x.second {
		own := *x.views
		own.store, err = feature.NewStore(x.bucket, own.function, x.layout())
		w = append(w, &own)
	}
	return w, err
}

// viewWriter has a store for each teacher.
type viewWriter []*viewStore

func (w viewWriter) Has(v viewset.View) bool {
	return !slices.ContainsFunc(w, func(s *viewStore) bool { return !s.store.Has(s.set.Key(v)) })
}

func (w viewWriter) Add(ctx context.Context, views []viewset.View) error {
	for _, s := range w {
		if err := s.see(ctx, views, func(v viewset.View, features []float32) { s.store.Add(s.set.Key(v), features) }); err != nil {
			return err
		}
	}
	return nil
}

func (w viewWriter) Sync(ctx context.Context) error {
	for _, s := range w {
		if err := s.store.Flush(ctx); err != nil {
			return err
		}
		if err := s.store.Refresh(ctx); err != nil {
			return err
		}
	}
	return nil
}
