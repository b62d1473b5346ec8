package gallery

import (
	"fmt"
	"math"

	"pupil/internal/model"
	"pupil/storage/safetensors"
)

// Faces says how the entries of a gallery of faces were made. Photographs must be searched and aligned in the same way.
type Faces struct {
	Landmarks [5][2]float64 `json:"landmarks"` // in the pixels of the model's input
	Finder    string        `json:"finder"`    // SHA-256 of the first face finder's file

	// FinderFile is the contents of that file, so that the gallery works offline and on other machines; "": the gallery does not keep it.
	FinderFile string `json:"-"`
}

// finderTensor holds Faces.FinderFile. Builds that do not know the tensor ignore it.
const finderTensor = "finder"

// tensors are those that Faces, which may be nil, adds to a gallery's file.
func (f *Faces) tensors() []safetensors.Tensor {
	if f == nil || f.FinderFile == "" {
		return nil
	}
	return []safetensors.Tensor{{Name: finderTensor, DType: safetensors.U8, Shape: []int{len(f.FinderFile)}, Data: []byte(f.FinderFile)}}
}

// readFinder is the inverse of tensors.
func (f *Faces) readFinder(file *safetensors.File) error {
	t, ok := file.Lookup(finderTensor)
	if f == nil || !ok {
		return nil
	}
	if got := hexSum(t.Data); got != f.Finder {
		return fmt.Errorf("its face finder: %w", damaged(got, f.Finder))
	}
	f.FinderFile = string(t.Data)
	return nil
}

// FaceAnswer is whose face it is. Places are in the pixels of the upright photograph.
type FaceAnswer struct {
	Box    [4]float64    `json:"box"`    // left, top, right and bottom
	Points [5][2]float64 `json:"points"` // eyes, nose and corners of the mouth
	Score  float64       `json:"score"`  // the finder's
	Answer
}

// FacesAnswer is who is in a photograph. Its own Answer is that of the largest face; without a face, it is unknown and has no candidates.
type FacesAnswer struct {
	Answer
	Faces []FaceAnswer `json:"faces"` // the largest first
}

// IdentifyFaces is Identify for each face of a photograph; see model.StreamConfig.Faces.
func (g *Gallery) IdentifyFaces(r model.Result, k int) (FacesAnswer, error) {
	if err := g.Ready(); err != nil {
		return FacesAnswer{}, err
	}
	all := FacesAnswer{Answer{Threshold: g.Threshold.Cosine, Candidates: []Candidate{}}, make([]FaceAnswer, len(r.Faces))}
	round := func(v float64) float64 { return math.Round(100*v) / 100 }
	for i, f := range r.Faces {
		a, width := &all.Faces[i], len(r.Pooled)/len(r.Faces)
		var err error
		if a.Answer, err = g.Identify(r.Pooled[i*width:][:width], k); err != nil {
			return FacesAnswer{}, err
		}
		a.Box = f.RoundedBox()
		for j, p := range f.Points {
			a.Points[j] = [2]float64{round(p[0]), round(p[1])}
		}
		a.Score, all.Answer = math.Round(1e4*f.Score)/1e4, all.Faces[0].Answer
	}
	return all, nil
}
