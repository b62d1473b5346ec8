package serve

import (
	"sync/atomic"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"

	"pupil/internal/learn/cascade"
	"pupil/internal/model"
)

// metrics are what /metrics reports.
type metrics struct {
	stages   stageCounts
	registry *prometheus.Registry
	requests *prometheus.CounterVec
	seconds  *prometheus.HistogramVec
	images   prometheus.Counter
	batch    prometheus.Histogram
	active   prometheus.Gauge
}

func newMetrics() *metrics {
	m := &metrics{
		registry: prometheus.NewRegistry(),
		requests: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "pupil_serve_requests_total", Help: "Requests by path and status.",
		}, []string{"path", "code"}),
		seconds: prometheus.NewHistogramVec(prometheus.HistogramOpts{
			Name: "pupil_serve_request_seconds", Help: "Time from a request's header to the end of its answer.",
			Buckets: []float64{.001, .002, .005, .01, .02, .05, .1, .2, .5, 1, 2, 5, 10},
		}, []string{"path"}),
		images: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "pupil_serve_images_total", Help: "Images that were answered.",
		}),
		batch: prometheus.NewHistogram(prometheus.HistogramOpts{
			Name: "pupil_serve_batch_images", Help: "Images of a batch.", Buckets: []float64{1, 2, 4, 8, 16, 32, 64, 128},
		}),
		active: prometheus.NewGauge(prometheus.GaugeOpts{
			Name: "pupil_serve_requests_active", Help: "Requests that are being answered.",
		}),
	}
	m.registry.MustRegister(m.requests, m.seconds, m.images, m.batch, m.active, collectors.NewGoCollector(),
		collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	return m
}

// addSiteShift registers the gauge that tells another site.
func (m *metrics) addSiteShift(shift func() float64) {
	m.registry.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "pupil_serve_site_shift", Help: "How far the latest images are from the training images: above 1, they are from another site. 0 if that cannot be judged.",
	}, shift))
}

// teacherMetrics are what /metrics adds for a cascade.
// stageCounts are the numbers of predictions that each stage of a cascade has given.
type stageCounts struct{ quick, student, teacher atomic.Int64 }

// addStages publishes the counts of the stages that a classifier has, if there are several. The classifier may be nil.
func (m *metrics) addStages(c *model.Classifier) {
	if c == nil || c.Quick() == nil && c.Cascade() == nil {
		return
	}
	add := func(stage string, count *atomic.Int64) {
		m.registry.MustRegister(prometheus.NewCounterFunc(prometheus.CounterOpts{
			Name: "pupil_serve_answers_total", Help: "Predictions of a cascade, by the network that gave them.", ConstLabels: prometheus.Labels{"answered_by": stage},
		}, func() float64 { return float64(count.Load()) }))
	}
	if add(cascade.Student, &m.stages.student); c.Quick() != nil {
		add(cascade.Quick, &m.stages.quick)
	}
	if c.Cascade() != nil {
		add(cascade.Teacher, &m.stages.teacher)
	}
}

type teacherMetrics struct{ overflows *prometheus.CounterVec }

func newTeacherMetrics(registry *prometheus.Registry, answers *stageCounts, pending func() float64) *teacherMetrics {
	m := &teacherMetrics{overflows: prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "pupil_serve_teacher_overflows_total", Help: "Unsure images that the student answered in the teacher's place, by reason.",
	}, []string{"reason"})}
	for _, reason := range []string{overflowFull, overflowTimeout, overflowError} {
		m.overflows.WithLabelValues(reason)
	}
	share := prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "pupil_serve_teacher_share", Help: "The teacher's share of a cascade's predictions since the server started.",
	}, func() float64 {
		taught := answers.teacher.Load()
		return float64(taught) / float64(max(1, taught+answers.student.Load()+answers.quick.Load()))
	})
	queue := prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "pupil_serve_teacher_queue_images", Help: "Images that wait for the teacher, or that it is computing.",
	}, pending)
	registry.MustRegister(m.overflows, share, queue)
	return m
}

// count records who has given each answer.
func (c *stageCounts) count(answers []answer) {
	for _, a := range answers {
		switch {
		case a.Teacher != nil:
			c.teacher.Add(1)
		case a.ByQuick:
			c.quick.Add(1)
		case a.err == nil:
			c.student.Add(1)
		}
	}
}
