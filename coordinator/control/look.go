package control

import (
	"time"

	"pupil/coordinator/cluster"
	"pupil/internal/job/wire"
)

// Look returns a run's look, with what its workers have done of their shards; nil if it has not begun one.
func (s Status) Look(r *cluster.Run, now time.Time) *wire.LookStatus {
	if r == nil || r.Look.Began.IsZero() {
		return nil
	}
	l := &wire.LookStatus{Images: r.Look.Images, Seen: r.Look.Seen, Computed: r.Look.Computed, Done: r.Look.Done, Packs: r.Packs(), Workers: []string{}}
	for _, w := range s.Workers {
		if w.Task.Run != r.Run {
			continue
		}
		l.Workers = append(l.Workers, w.ID)
		if w.Looking.Turn == w.Task.Turn {
			l.Images, l.Seen, l.Computed = max(l.Images, w.Looking.Images), l.Seen+w.Looking.Computed, l.Computed+w.Looking.Computed
		}
	}
	l.Seen = min(l.Seen, l.Images)
	if seconds := now.Sub(r.Look.Began).Seconds(); r.Looking() && l.Seen < l.Images && l.Computed > 0 && seconds > 0 {
		l.ImagesPerSecond = float64(l.Computed) / seconds
		l.ETASeconds = float64(l.Images-l.Seen) / l.ImagesPerSecond
	}
	return l
}
