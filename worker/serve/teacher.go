package serve

import (
	"cmp"
	"context"
	"errors"
	"sync/atomic"
	"time"

	"pupil/internal/data/images"
	"pupil/internal/learn/face"
	"pupil/internal/model"
)

// Why the student answers for an image that it is unsure of.
const (
	overflowFull    = "full"    // the teacher's queue has no room
	overflowTimeout = "timeout" // the teacher's answer would come too late
	overflowError   = "error"   // the teacher has failed
)

// teacher computes the images that a cascade's student is unsure of. It shares no queue, engine or decoder with the student, so sure images never wait for it.
type teacher struct {
	model   *model.Model
	engines []*model.Consultant // of its workers
	queue   chan *referral      // has room for all that are pending
	pending atomic.Int64        // images that wait or are being computed
	pace    atomic.Int64        // the nanoseconds that a worker has recently taken for an image
	closing chan struct{}       // closed when a shutdown has no more time to wait for the teacher
	metrics *teacherMetrics
}

// referral is one image on its way through the teacher.
type referral struct {
	ctx   context.Context // of its request; the teacher passes over an image whose request has ended
	image []byte
	faces *face.Search       // nil: the image counts as a whole
	done  chan *model.Result // has room for one; nil: there is no result
}

// openTeacher readies the teacher of a classifier that has one.
func (s *Server) openTeacher(classifier *model.Classifier) error {
	if classifier == nil || classifier.Cascade() == nil {
		return nil
	}
	t := &teacher{model: classifier.Cascade().Teacher.Model, queue: make(chan *referral, s.config.Threads+s.config.TeacherQueue), closing: make(chan struct{})}
	for range s.config.Threads {
		e, err := classifier.Cascade().NewConsultant(s.model, s.config.Keep)
		if err != nil {
			return err
		}
		t.engines = append(t.engines, e)
	}
	t.metrics = newTeacherMetrics(s.metrics.registry, &s.metrics.stages, func() float64 { return float64(t.pending.Load()) })
	s.teacher = t
	return nil
}

// adopt lets a cascade that was read again use the teacher's weights that are in memory already. t may be nil.
func (t *teacher) adopt(c *model.Cascade) error {
	switch {
	case c == nil || t != nil && c.Teacher.Model == t.model:
	case t == nil || c.Teacher.Model.Digest != t.model.Digest:
		return errors.New("the cascade has a teacher that the server did not start with; restart the server to use it")
	default:
		c.Teacher.Model = t.model
	}
	return nil
}

// refer queues an image, and reports whether the teacher has room and time for it.
func (t *teacher) refer(r *referral) bool {
	deadline, _ := r.ctx.Deadline()
	if reason := t.admit(time.Until(deadline)); reason != "" {
		t.metrics.overflows.WithLabelValues(reason).Inc()
		return false
	}
	t.queue <- r
	return true
}

// admit takes a place for an image that has some time left, or says why it does not. An idle worker always takes the image, which keeps the pace up to date.
func (t *teacher) admit(left time.Duration) (overflow string) {
	for {
		ahead := t.pending.Load()
		switch rounds := ahead / int64(len(t.engines)); {
		case ahead == int64(cap(t.queue)):
			return overflowFull
		case rounds > 0 && time.Duration((rounds+1)*t.pace.Load()) > left:
			return overflowTimeout
		case t.pending.CompareAndSwap(ahead, ahead+1):
			return ""
		}
	}
}

// await adds the teacher's results to the student's answers. Those that do not come in time leave the answer to the student.
func (t *teacher) await(ctx context.Context, referrals []*referral, answers []answer) {
	for i, r := range referrals {
		if r == nil {
			continue
		}
		reason := overflowTimeout
		select {
		case answers[i].Teacher = <-r.done:
			if ctx.Err() == nil {
				reason = overflowError
			}
		case <-ctx.Done():
		case <-t.closing:
		}
		if answers[i].Teacher == nil && len(r.done) > 0 { // it came together with the end
			answers[i].Teacher = <-r.done
		}
		if answers[i].Teacher == nil && !errors.Is(ctx.Err(), context.Canceled) {
			t.metrics.overflows.WithLabelValues(reason).Inc()
		}
	}
}

// teach computes referrals with one of the teacher's engines, until ctx ends. It then closes the engine.
func (s *Server) teach(ctx context.Context, e *model.Consultant) {
	defer e.Close()
	for t := s.teacher; ; {
		select {
		case <-ctx.Done():
			return
		case r := <-t.queue:
			result, err := t.compute(e, r, &s.memory)
			if err != nil && r.ctx.Err() == nil {
				s.logger.Error("the teacher failed, so the student answers", "err", err)
			}
			t.pending.Add(-1)
			r.done <- result
		}
	}
}

func (t *teacher) compute(e *model.Consultant, r *referral, m *memory) (_ *model.Result, err error) {
	if err := r.ctx.Err(); err != nil {
		return nil, err
	}
	began := time.Now()
	done, err := m.decoding(r.ctx, r.image)
	if err != nil {
		return nil, err
	}
	defer done()
	results, err := e.Answer(r.ctx, []images.Item{images.Of("an unsure image", -1, r.image)}, r.faces)
	if err != nil {
		return nil, err
	} else if err := cmp.Or(results[0].Broken, checkFinite(results[0].Pooled)); err != nil {
		return nil, err
	}
	took := int64(time.Since(began))
	t.pace.Store((3*cmp.Or(t.pace.Load(), took) + took) / 4)
	return &results[0], nil
}
