package serve

import (
	"fmt"
	"strings"

	"pupil/coordinator/api"
	"pupil/coordinator/cluster"
	"pupil/internal/job/wire"
	"pupil/internal/zoo/hubref"
	"pupil/storage/location"
)

// allowed refuses a run that would read or write where this cluster's jobs may not: outside of Config.Allow and of the
// coordinators' own storage. Without Config.Allow a job may name any place that the processes reach.
func (s *server) allowed(sub cluster.Submission) error {
	if len(s.config.Allow) == 0 {
		return nil
	}
	places := []struct{ what, url string }{
		{"storage", sub.Storage},
		{"dataset.train", sub.Spec.Dataset.Train},
		{"dataset.validation", sub.Spec.Dataset.Validation},
		{"dataset.test", sub.Spec.Dataset.Test},
		{"student.init", sub.Spec.Student.Init},
	}
	if sub.Spec.Teacher != nil {
		places = append(places, struct{ what, url string }{"teacher.model", sub.Spec.Teacher.Model})
		places = append(places, struct{ what, url string }{"teacher.second.model", sub.Spec.Teacher.Second.Model})
		places = append(places, struct{ what, url string }{"teacher.kept.features", sub.Spec.Teacher.Kept.Features})
		places = append(places, struct{ what, url string }{"teacher.store", sub.Spec.Teacher.Store})
	}
	if p := sub.Spec.Pack; p != nil {
		places = append(places, []struct{ what, url string }{
			{"pack.images", p.Images},
			{"pack.unlabelled", p.Unlabelled},
			{"pack.labels", p.LabelFile()},
			{"pack.faces", p.Faces},
			{"pack.listing", wire.ListingFolder(sub.Spec)},
		}...)
		for _, site := range p.SiteList() {
			places = append(places, struct{ what, url string }{"pack.sites", site.URL})
		}
	}
	for _, p := range places {
		if p.url == "" || s.within(p.url) {
			continue
		}
		return refuse(api.Invalid, fmt.Sprintf("%s is %s, which this cluster's jobs may not read or write; they are limited to %s",
			p.what, location.Redact(p.url), strings.Join(s.config.Allow, ", ")))
	}
	return nil
}

func (s *server) within(url string) bool {
	for _, prefix := range append([]string{s.config.Storage}, s.config.Allow...) {
		if strings.HasPrefix(prefix, hubref.Scheme) {
			if hubref.Within(url, prefix) {
				return true
			}
		} else if ok, err := location.Within(url, prefix); ok && err == nil {
			return true
		}
	}
	return false
}
