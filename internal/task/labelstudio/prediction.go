package labelstudio

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"pupil/internal/data/classname"
	"pupil/internal/task"
)

// Picture is an image of a task that takes predictions.
type Picture struct {
	Address string // as the task has it

	image   *image
	page    *int // its place in the image's list; nil: the image has one URL
	places  map[string]place
	aliases []classname.Alias // some of the image's, which differ from task to task
}

// Pictures returns those of a task, of which there is at least one.
func (p *Project) Pictures(t Task) (all []Picture, _ error) {
	for i, m := range p.images {
		var addresses []string
		if value := t.value(m.value); m.pages {
			_ = json.Unmarshal(value, &addresses) // what is no string stays empty
		} else {
			addresses = make([]string, 1)
			_ = json.Unmarshal(value, &addresses[0])
		}
		places := m.places(t, p.classes)
		aliases := p.someAliases(places, t.ID)
		for page, address := range addresses {
			picture := Picture{Address: address, image: &p.images[i], places: places, aliases: aliases}
			if m.pages {
				picture.page = &page
			}
			if address != "" {
				all = append(all, picture)
			}
		}
	}
	if len(all) == 0 {
		return nil, fmt.Errorf("the task has no URL for %.100q", p.images[0].value)
	}
	return all, nil
}

// someAliases takes turns among the labels that are not named as their classes. So an export also explains those that only people have chosen.
func (p *Project) someAliases(places map[string]place, turn int64) []classname.Alias {
	const most = 8 // which keeps an ID short
	var all []classname.Alias
	for _, class := range p.classes {
		if to, ok := places[class]; ok && to.label() != class {
			all = append(all, classname.Alias{Label: to.label(), Class: class})
		}
	}
	if len(all) <= most {
		return all
	}
	first := uint64(turn) * most % uint64(len(all))
	return slices.Concat(all[first:], all[:first])[:most]
}

// Prediction is the answer for one task.
type Prediction struct {
	Result  []Region `json:"result"`
	Score   float64  `json:"score"` // of the least certain region, so that sorting by it brings up the doubtful images; 0: there is none
	Version string   `json:"model_version"`
}

// NewPrediction returns one without regions.
func NewPrediction(version string) *Prediction {
	return &Prediction{Result: []Region{}, Version: version}
}

// Region is a box, the label of a box with the same ID, or the choices for a whole image.
type Region struct {
	ID     string         `json:"id"` // which an annotation keeps, so it tells an update what the labels stand for
	Type   string         `json:"type"`
	From   string         `json:"from_name"`
	To     string         `json:"to_name"`
	Page   *int           `json:"item_index,omitempty"`
	Value  map[string]any `json:"value"`
	Score  float64        `json:"score"`
	Width  int            `json:"original_width,omitempty"`
	Height int            `json:"original_height,omitempty"`
}

// Add takes a model's answer for a picture, without the classes that the project lacks.
func (p *Prediction) Add(to Picture, answer task.Prediction) {
	if located, ok := answer.(task.Locator); ok {
		p.addBoxes(to, located)
	} else {
		p.addChoices(to, answer.(task.Sortable).Labels().Labels)
	}
}

// begin returns the next region, which is for some classes of one control.
func (p *Prediction) begin(to Picture, score float64, classes ...string) Region {
	var aliases []classname.Alias
	if len(p.Result) == 0 {
		aliases = slices.Clone(to.aliases)
	}
	for _, class := range classes {
		if own := (classname.Alias{Label: to.places[class].label(), Class: class}); own.Label != class && !slices.Contains(aliases, own) {
			aliases = append(aliases, own)
		}
	}
	p.Score = min(cmp.Or(p.Score, 1), score)
	c := to.places[classes[0]].control
	return Region{ID: classname.RegionID(len(p.Result), aliases), Type: c.kind, From: c.name(), To: to.image.name, Page: to.page, Score: score}
}

func (p *Prediction) addBoxes(to Picture, located task.Locator) {
	objects, width, height := located.Objects()
	for _, o := range objects {
		place, known := to.places[o.Name]
		if !known {
			continue
		}
		r, b := p.begin(to, o.Confidence, o.Name), o.Box.Scaled(100, 100)
		r.Value, r.Width, r.Height = map[string]any{"x": b[0], "y": b[1], "width": b.Width(), "height": b.Height(), "rotation": 0}, width, height
		if r.Type == labelsTag {
			box := r
			box.Type, box.From, box.Value = rectangleTag, to.image.rectangle, maps.Clone(r.Value)
			p.Result = append(p.Result, box)
		}
		if r.Type != rectangleTag {
			r.Value[r.Type] = []string{place.label()}
		}
		p.Result = append(p.Result, r)
	}
}

// addChoices gives each control its share of some findings, which have the most certain first.
func (p *Prediction) addChoices(to Picture, found []task.Label) {
	for i := range to.image.controls {
		c := &to.image.controls[i]
		var classes, chosen []string
		var paths [][]string
		several, score := c.kind == taxonomyTag || c.attributes["choice"] == "multiple", 1.0
		for _, l := range found {
			if place := to.places[l.Name]; place.control == c && (several || chosen == nil) && !slices.Contains(chosen, place.label()) {
				classes, chosen, paths, score = append(classes, l.Name), append(chosen, place.label()), append(paths, place.path), min(score, l.Confidence)
			}
		}
		if chosen == nil {
			continue
		}
		r := p.begin(to, score, classes...)
		if r.Value = map[string]any{c.kind: chosen}; c.kind == taxonomyTag {
			r.Value[c.kind] = paths
		}
		p.Result = append(p.Result, r)
	}
}
