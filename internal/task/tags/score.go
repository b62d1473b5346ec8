package tags

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"

	"pupil/internal/base/plain"
	"pupil/internal/base/plural"
	"pupil/internal/data/target"
	"pupil/internal/learn/confidence"
	"pupil/internal/task"
)

// NewScorer measures the mean average precision (mAP) over the tags that some images have and others do not.
func (Task) NewScorer() task.Scorer { return &scorer{} }

// TagScore is how well one tag is predicted. It is the type of Score.Details' elements.
type TagScore struct {
	Tag              string   `json:"tag"`
	Images           int      `json:"images"` // that have the tag
	AveragePrecision float64  `json:"average_precision"`
	Precision        *float64 `json:"precision"` // nil: no image was given the tag
	Recall           float64  `json:"recall"`
}

type scorer struct {
	names   []string
	seen    [][]observation // by tag
	images  int
	groups  confidence.Groups
	groupOf []string        // by image
	others  map[string]bool // tags of the labels that have no logit
}

// observation is a prediction of a tag whose truth is known.
type observation struct {
	score      float64
	image      int32
	has, given bool
}

func (s *scorer) Add(prediction task.Prediction, truth task.Truth) error {
	if truth.Target == "" {
		return nil
	}
	p := prediction.(Prediction)
	t, err := target.DecodeTags(truth.Target)
	if err != nil {
		return err
	}
	if s.images == 0 {
		s.names, s.seen, s.others = p.names, make([][]observation, len(p.names)), map[string]bool{}
	}
	yes, unknown, given := set(t.Yes), set(t.Unknown), set(p.Tags)
	wrong := 0.0
	for k, name := range s.names {
		if unknown[name] {
			continue
		}
		s.seen[k] = append(s.seen[k], observation{p.Scores[name], int32(s.images), yes[name], given[name]})
		if yes[name] != given[name] {
			wrong++
		}
	}
	s.groups.Add(truth.Group, wrong)
	for _, tag := range t.Yes {
		if _, known := p.Scores[tag]; !known {
			s.others[tag] = true
		}
	}
	s.images, s.groupOf = s.images+1, append(s.groupOf, truth.Group)
	return nil
}

func set(tags []string) map[string]bool {
	has := make(map[string]bool, len(tags))
	for _, tag := range tags {
		has[tag] = true
	}
	return has
}

func (s *scorer) Score() task.Score {
	const listed = 8
	var scores []TagScore
	var ranked [][]observation
	var skipped []string
	score, positives := task.Score{Name: "mAP", Perfect: 1}, 0
	for k, seen := range s.seen {
		slices.SortFunc(seen, func(a, b observation) int { return cmp.Compare(b.score, a.score) })
		t := scoreTag(s.names[k], seen)
		if t.Images == 0 || t.Images == len(seen) {
			skipped = append(skipped, t.Tag)
			continue
		}
		scores, ranked, positives = append(scores, t), append(ranked, seen), positives+t.Images
		score.Value += t.AveragePrecision
		score.Guessing += float64(t.Images) / float64(len(seen))
	}
	if scores == nil {
		score.Text = "mAP: not measured, because no tag applies to some of the images and not to others"
		return score
	}
	score.Value, score.Guessing = score.Value/float64(len(scores)), score.Guessing/float64(len(scores))
	score.Images, score.Details = s.images, scores
	score.SetMargin(max(jackknife(ranked, s.images), confidence.Margin(score.Value, positives)), &s.groups) // the former is 0 without mistakes
	score.Figure = fmt.Sprintf("mAP %.1f%%", 100*score.Value)
	score.Text = fmt.Sprintf("mAP: %.1f%% (± %.1f) on %s with %s; guessing gets %.1f%%",
		100*score.Value, 100*score.Margin, plural.Count(s.images, "image"), plural.Count(len(scores), "tag"), 100*score.Guessing)
	score.Notes = weakest(scores)
	if skipped != nil {
		score.Notes = append(score.Notes, "not measured, because all or none of the images have them: "+task.Some(skipped, listed))
	}
	if len(s.others) > 0 {
		score.Notes = append(score.Notes, "not measured, because the model does not know them: "+task.Some(slices.Sorted(maps.Keys(s.others)), listed))
	}
	return score
}

// Parts implements task.Itemiser, for images that count at most once.
func (s *scorer) Parts(times []int) map[string]task.Part {
	parts, counts := map[string]task.Part{}, func(o observation) bool { return times[o.image] > 0 }
	for k, ranked := range s.seen {
		p := tally(ranked, counts)
		if p.Count > 0 && p.Others > 0 {
			p.Value, _ = averagePrecision(ranked, counts)
			parts[s.names[k]] = p
		}
	}
	return parts
}

// tally counts the right and the wrong answers among the observations that keep accepts.
func tally(seen []observation, keep func(observation) bool) (p task.Part) {
	for _, o := range seen {
		if !keep(o) {
			continue
		}
		images, given := &p.Others, &p.False
		if o.has {
			images, given = &p.Count, &p.Found
		}
		if *images++; o.given {
			*given++
		}
	}
	return p
}

// scoreTag takes the observations from the highest score to the lowest.
func scoreTag(name string, ranked []observation) TagScore {
	all := func(observation) bool { return true }
	p := tally(ranked, all)
	t := TagScore{Tag: name, Images: p.Count, Recall: float64(p.Found) / float64(max(1, p.Count))}
	if given := p.Found + p.False; given > 0 {
		t.Precision = new(float64(p.Found) / float64(given))
	}
	t.AveragePrecision, _ = averagePrecision(ranked, all)
	return t
}

// averagePrecision is the mean precision at each image that has the tag, as in scikit-learn: equal scores share their lowest rank.
// It counts only the observations that keep accepts, and ok is false if none of them has the tag.
func averagePrecision(ranked []observation, keep func(observation) bool) (ap float64, ok bool) {
	var rank, found, before float64
	for i, o := range ranked {
		if keep(o) {
			rank++
			if o.has {
				found++
			}
		}
		if found > before && (i+1 == len(ranked) || ranked[i+1].score != o.score) {
			ap, before = ap+(found-before)*found/rank, found
		}
	}
	return ap / max(1, found), found > 0
}

// jackknife estimates half the 95% interval of the mAP, by leaving out one group of images at a time.
func jackknife(tags [][]observation, images int) float64 {
	const quantile = 2.0 // of Student's t, with this many groups
	groups := min(images, 60)
	var sum, squares float64
	whole := make([]float64, len(tags))
	for k, ranked := range tags {
		whole[k], _ = averagePrecision(ranked, func(observation) bool { return true })
	}
	for group := range groups {
		change := 0.0
		for k, ranked := range tags {
			if ap, ok := averagePrecision(ranked, func(o observation) bool { return int(o.image)%groups != group }); ok {
				change += (ap - whole[k]) / float64(len(tags))
			}
		}
		sum, squares = sum+change, squares+change*change
	}
	n := float64(groups)
	return quantile * math.Sqrt(max(0, (n-1)/n*(squares-sum*sum/n)))
}

// weakest describes the tags with the lowest average precision.
func weakest(scores []TagScore) (lines []string) {
	const most = 3
	sorted := slices.SortedStableFunc(slices.Values(scores), func(a, b TagScore) int { return cmp.Compare(a.AveragePrecision, b.AveragePrecision) })
	for i, t := range sorted[:min(most, len(sorted))] {
		precision := "never predicted"
		if t.Precision != nil {
			precision = fmt.Sprintf("precision %.0f%%", 100**t.Precision)
		}
		lines = append(lines, fmt.Sprintf("%s %s: %s, recall %.0f%% of %s",
			[]string{"weakest tag", "then", "then"}[i], plain.Text(t.Tag), precision, 100*t.Recall, plural.Count(t.Images, "image")))
	}
	return lines
}
