package observe

import (
	"bytes"
	"context"
	"log/slog"
	"slices"
	"strings"

	"pupil/internal/job/wire"
)

// Logger returns a logger that writes to the one given to Start, and from the level info up also to the current run's log.
func (o *Observer) Logger() *slog.Logger {
	return slog.New(slog.NewMultiHandler(o.base.Handler(), handler{observer: o}))
}

// handler takes the records that name the current run as their job, and those that name none while the worker is at it. Groups are flattened.
type handler struct {
	observer *Observer
	attrs    []slog.Attr
}

func (handler) Enabled(_ context.Context, level slog.Level) bool { return level >= slog.LevelInfo }
func (h handler) WithGroup(string) slog.Handler                  { return h }

func (h handler) WithAttrs(attrs []slog.Attr) slog.Handler {
	return handler{h.observer, slices.Concat(h.attrs, attrs)}
}

func (h handler) Handle(ctx context.Context, record slog.Record) error {
	var line bytes.Buffer
	job := ""
	format := slog.NewJSONHandler(&line, &slog.HandlerOptions{ReplaceAttr: func(_ []string, a slog.Attr) slog.Attr {
		const most = 2000 // bytes of a value
		switch text := a.Value.String(); {
		case a.Key == "job":
			job = text
			return slog.Attr{}
		case len(text) > most:
			return slog.String(a.Key, strings.ToValidUTF8(text[:most], "")+"...")
		}
		return a
	}})
	if err := format.WithAttrs(h.attrs).Handle(ctx, record); err != nil || line.Len() > wire.MaxLogFile {
		return err
	}
	o := h.observer
	o.mu.Lock()
	defer o.mu.Unlock()
	if r := o.current; r != nil && (job == r.name || job == "" && r.active > 0) {
		r.log.add(line.Bytes())
	}
	return nil
}
