package novelty_test

import (
	"math"
	"slices"
	"strings"
	"testing"

	"pupil/internal/base/random"
	"pupil/internal/net/novelty"
	"pupil/storage/safetensors"
)

const width = 48

// cloud are features near a subspace of 6 dimensions that kind chooses.
func cloud(kind, seed uint64, n int, noise float64) (features []float32) {
	var directions [6][width]float64
	r := random.New(random.PurposeTest, kind)
	for k := range directions {
		for j := range width {
			directions[k][j] = r.Normal()
		}
	}
	r = random.New(random.PurposeTest, 1000+seed)
	for range n {
		row := make([]float32, width)
		for _, d := range directions {
			along := r.Normal()
			for j := range row {
				row[j] += float32(along*d[j] + noise*r.Normal())
			}
		}
		features = append(features, row...)
	}
	return features
}

func passing(d *novelty.Detector, features []float32) float64 {
	scores := d.Scores(features)
	n := len(scores)
	return float64(len(slices.DeleteFunc(scores, func(s float64) bool { return s > 1 }))) / float64(n)
}

func TestKnownKindPassesAndOthersDoNot(t *testing.T) {
	for _, c := range []struct {
		name           string
		known, heldOut int
		noise          float64 // of new images; that of the known ones is 0.2
	}{
		{"cross-validated", 600, 0, 0.2},
		{"new images differ", 600, 400, 0.3},
		{"few held-out ones show that", 600, 80, 0.3},
		{"more than are used", 2500, 400, 0.2},
	} {
		d := novelty.Fit(cloud(1, 1, c.known, 0.2), cloud(1, 2, c.heldOut, c.noise), width)
		if own, other := passing(d, cloud(1, 3, 1000, c.noise)), passing(d, cloud(2, 4, 1000, 0.2)); own < 0.9 || own > 0.99 || other > 0.02 {
			t.Errorf("%s: %v of the known kind pass, and %v of another", c.name, own, other)
		}
	}
}

// The limit of few images varies, and is right on average.
func TestFewImages(t *testing.T) {
	const draws = 20
	mean, fresh := 0.0, cloud(1, 0, 300, 0.2)
	for seed := range uint64(draws) {
		mean += passing(novelty.Fit(cloud(1, 1+seed, 40, 0.2), nil, width), fresh) / draws
	}
	if mean < 0.93 || mean > 0.98 {
		t.Errorf("%v of the known kind pass", mean)
	}
}

// A dataset has its classes in turn. If a fold held whole classes, they would look strange, and the limit would let everything pass.
func TestClassesInTurn(t *testing.T) {
	var known []float32
	for i := range uint64(200) {
		known = append(known, point(i%10, i)...)
	}
	if d := novelty.Fit(known, nil, width); d.Score(point(10, 1)) < 10 || d.Score(point(3, 1000)) > 2 {
		t.Errorf("another class scores %v, and a known one %v", d.Score(point(10, 1)), d.Score(point(3, 1000)))
	}
}

// point is near the centre of a class.
func point(class, seed uint64) []float32 {
	centre, noise, row := random.New(random.PurposeTest, class), random.New(random.PurposeTest, class, seed), make([]float32, width)
	for i := range row {
		row[i] = float32(centre.Normal() + 0.1*noise.Normal())
	}
	return row
}

func TestScore(t *testing.T) {
	d := &novelty.Detector{Width: 3, Basis: []float32{1, 0, 0, 0.6, 0, 0.8}, Limit: 2}
	// 1, 4, -3 has 1 and 0 along the directions.
	if got, want := d.Score([]float32{1, 4, -3}), 25*math.Pow(26, novelty.Power)/2; math.Abs(got-want) > 1e-6 {
		t.Errorf("score %v, want %v", got, want)
	}
	if got := d.Score(make([]float32, 3)); !(got >= 0 && got < 1) {
		t.Errorf("features of 0 score %v", got)
	}
}

func TestNothingToFit(t *testing.T) {
	for name, features := range map[string][]float32{
		"too few": cloud(1, 1, novelty.LeastImages-1, 0.2), "copies": slices.Repeat(cloud(1, 1, 1, 0.2), 50), "zeros": make([]float32, 50*width),
	} {
		if d := novelty.Fit(features, nil, width); d != nil {
			t.Errorf("%s: a detector of rank %d with the limit %v", name, d.Rank(), d.Limit)
		}
	}
}

func TestShifted(t *testing.T) {
	d, exact, noisy := novelty.Fit(cloud(1, 1, 600, 0.2), nil, width), cloud(1, 2, 500, 0.2), cloud(1, 2, 500, 0.35)
	if before, after := passing(d, noisy), passing(d.Shifted(exact, noisy), noisy); before > 0.8 || after < 0.85 {
		t.Errorf("%v pass with the old limit, and %v with the new", before, after)
	}
	if d.Shifted(noisy, exact).Limit != d.Limit || d.Shifted(nil, nil).Limit != d.Limit {
		t.Error("the limit moves without a rise")
	}
}

func TestFile(t *testing.T) {
	d := novelty.Fit(cloud(1, 1, 40, 0.2), nil, width)
	file := func(d *novelty.Detector) *safetensors.File {
		f := &safetensors.File{Metadata: map[string]string{}}
		d.Put(f)
		return f
	}
	if got, err := novelty.Get(file(d), width); err != nil || got.Limit != d.Limit || !slices.Equal(got.Basis, d.Basis) {
		t.Errorf("it does not come back: %v", err)
	}
	if got, err := novelty.Get(&safetensors.File{}, width); got != nil || err != nil {
		t.Errorf("an empty file has %v, %v", got, err)
	}
	for want, f := range map[string]*safetensors.File{
		"has the shape": file(&novelty.Detector{Width: 2, Basis: []float32{1, 0}, Limit: 1}),
		"out of range":  file(&novelty.Detector{Width: width, Basis: d.Basis, Limit: math.NaN()}),
		"longer than 1": file(&novelty.Detector{Width: width, Basis: slices.Repeat([]float32{float32(math.NaN())}, width), Limit: 1}),
		"not a number":  {Tensors: file(d).Tensors},
	} {
		if _, err := novelty.Get(f, width); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

// Whatever bytes of a file change, it is refused or gives finite scores.
func TestDamagedFile(t *testing.T) {
	features, f := cloud(1, 1, 20, 0.2), &safetensors.File{Metadata: map[string]string{}}
	novelty.Fit(features, nil, width).Put(f)
	whole, err := f.Encode()
	if err != nil {
		t.Fatal(err)
	}
	r := random.New(random.PurposeTest, 5)
	for i := range 2000 {
		data := slices.Clone(whole)
		data[r.IntN([]int{160, len(data)}[i%2])] = byte(r.IntN(256))
		f, err := safetensors.Decode(data)
		if err != nil {
			continue
		}
		if d, err := novelty.Get(f, width); err == nil && d != nil {
			if s := d.Score(features[:width]); !(s >= 0 && s < math.MaxFloat32) {
				t.Fatalf("change %d: score %v", i, s)
			}
		}
	}
}

// A network that has learned its images by heart scatters them more than new ones. Any evidence of how new ones score keeps the limit from following that.
func TestLearnedByHeart(t *testing.T) {
	const learned, usual, strange = 0.27, 0.2, 0.3
	for name, c := range map[string]struct {
		evidence novelty.Evidence
		catches  bool
	}{
		"none":                 {novelty.Evidence{}, false},
		"a few held-out ones":  {novelty.Evidence{HeldOut: cloud(1, 2, 10, usual)}, true},
		"unsorted, with junk":  {novelty.Evidence{Unsorted: slices.Concat(cloud(1, 2, 50, usual), cloud(2, 3, 8, usual))}, true},
		"the initial features": {novelty.Evidence{Initial: cloud(1, 1, 50, usual)}, true},
	} {
		d := novelty.FitWith(cloud(1, 1, 50, learned), width, c.evidence)
		if own, other := passing(d, cloud(1, 4, 500, usual)), passing(d, cloud(1, 5, 500, strange)); own < 0.85 || (other < 0.7) != c.catches {
			t.Errorf("%s: %v of the known kind pass, and %v of the others", name, own, other)
		}
	}
}

// A refitted network keeps the limit that held-out images have set, unless all its scores have risen.
func TestInherit(t *testing.T) {
	measured := novelty.Fit(cloud(1, 1, 200, 0.3), cloud(1, 2, 200, 0.2), width)
	same, wider := novelty.Fit(cloud(1, 1, 200, 0.3), nil, width), novelty.Fit(cloud(1, 1, 200, 0.45), nil, width)
	same.Inherit(measured)
	if wider.Inherit(measured); same.Limit != measured.Limit || wider.Limit < 1.5*measured.Limit {
		t.Errorf("the limit %v became %v and %v", measured.Limit, same.Limit, wider.Limit)
	}
}

// The images of a site may vary more than those from home, and are known all the same.
func TestTheLimitHoldsAtEachSite(t *testing.T) {
	known := slices.Concat(cloud(1, 1, 600, 0.2), cloud(1, 2, 100, 0.3))
	d := novelty.FitWith(known, width, novelty.Evidence{HeldOut: cloud(1, 3, 400, 0.2), Sites: [][]float32{nil, cloud(1, 4, 80, 0.3)}})
	if site, other := passing(d, cloud(1, 5, 1000, 0.3)), passing(d, cloud(2, 6, 1000, 0.2)); site < 0.9 || other > 0.02 {
		t.Errorf("%v of the site's images pass, and %v of another kind", site, other)
	}
}
