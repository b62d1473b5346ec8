package serve

import (
	"context"
	"encoding/json"
	"net/http"
	"strings"
	"time"

	"pupil/internal/base/plain"
	"pupil/internal/data/argument"
	"pupil/internal/data/source"
	"pupil/internal/model"
)

// stream answers for the images of a folder, an archive or whatever else pupil predict reads, and as fast. It is only for a Private server.
//
// The response has a line of JSON for each image. Lines with a "note" are for the user, and one with an "error" but no "name" ends it early.
func (s *Server) stream(ctx context.Context, w http.ResponseWriter, q question, from string) error {
	o := argument.Options{All: true, Loose: true, Labels: "none", Say: func(string) {}}
	set, err := argument.OpenLabelled(ctx, []string{from}, strings.NewReader(""), o)
	if err != nil {
		return &failure{http.StatusBadRequest, "no_images", err.Error()}
	}
	defer set.Close()
	_ = http.NewResponseController(w).SetWriteDeadline(time.Time{}) // the client reads at its own pace
	w.Header().Set("Content-Type", "application/jsonl")
	lines := json.NewEncoder(w)
	site := s.newSiteCheck(q)
	take := func(r model.Result) error {
		if r.Broken != nil {
			return lines.Encode(failed{r.Name, &failure{Code: "broken_image", Message: plain.Short(r.Broken.Error())}})
		}
		if site != nil {
			site.Add(q.predictor.Classifier.SiteFeatures(r), r.Encoded)
		}
		one, err := q.respond(ctx, img{name: r.Name}, answer{Result: r})
		if err != nil {
			one = failed{r.Name, asFailure(err)}
		}
		return lines.Encode(one)
	}
	c := model.StreamConfig{Threads: s.config.Threads, SkipBroken: true, Faces: q.faces, Encoded: site.Keeps(), Keep: s.config.Keep}
	if q.predictor != nil {
		err = q.predictor.Results(ctx, set, c).Each(take)
	} else {
		err = s.model.Stream(ctx, set, c, take)
	}
	notes := source.Unread(set.Others)
	if err == nil && site.Conclude() {
		notes = append(notes, s.siteWarning())
	}
	for _, note := range notes {
		_ = lines.Encode(map[string]string{"note": note}) // if the client is gone, there is nobody to tell
	}
	if err != nil {
		_ = lines.Encode(map[string]*failure{"error": asFailure(err)})
	}
	return nil
}
