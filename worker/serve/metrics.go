package serve

import (
	"sync/atomic"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"

	"pupil/internal/learn/cascade"
)

// metrics are what /metrics reports.
type metrics struct {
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
type teacherMetrics struct {
	byStudent, byTeacher atomic.Int64 // answers
	overflows            *prometheus.CounterVec
}

func newTeacherMetrics(registry *prometheus.Registry, pending func() float64) *teacherMetrics {
	m := &teacherMetrics{overflows: prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "pupil_serve_teacher_overflows_total", Help: "Unsure images that the student answered in the teacher's place, by reason.",
	}, []string{"reason"})}
	for _, reason := range []string{overflowFull, overflowTimeout, overflowError} {
		m.overflows.WithLabelValues(reason)
	}
	for by, count := range map[string]*atomic.Int64{cascade.Student: &m.byStudent, cascade.Teacher: &m.byTeacher} {
		registry.MustRegister(prometheus.NewCounterFunc(prometheus.CounterOpts{
			Name: "pupil_serve_answers_total", Help: "Predictions of a cascade, by the network that gave them.", ConstLabels: prometheus.Labels{"answered_by": by},
		}, func() float64 { return float64(count.Load()) }))
	}
	share := prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "pupil_serve_teacher_share", Help: "The teacher's share of a cascade's predictions since the server started.",
	}, func() float64 {
		taught := m.byTeacher.Load()
		return float64(taught) / float64(max(1, taught+m.byStudent.Load()))
	})
	queue := prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "pupil_serve_teacher_queue_images", Help: "Images that wait for the teacher, or that it is computing.",
	}, pending)
	registry.MustRegister(m.overflows, share, queue)
	return m
}

// count records who has given each answer.
func (m *teacherMetrics) count(answers []answer) {
	for _, a := range answers {
		if a.Teacher != nil {
			m.byTeacher.Add(1)
		} else if a.err == nil {
			m.byStudent.Add(1)
		}
	}
}
