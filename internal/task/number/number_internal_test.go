package number

import (
	"bytes"
	"encoding/xml"
	"fmt"
	"math"
	"regexp"
	"slices"
	"testing"

	"pupil/internal/base/random"
	"pupil/internal/data/target"
	"pupil/internal/kernel/vector"
	"pupil/internal/net/graph"
	"pupil/internal/task"
	"pupil/internal/tools/testfile"
)

// quantities turn a standard normal value into a label.
var quantities = map[string]func(z float64) float64{
	"grades":       func(z float64) float64 { return min(4, max(0, math.Round(1.5+z))) },
	"ages":         func(z float64) float64 { return max(1, math.Round(40+13*z)) },
	"log-normal":   func(z float64) float64 { return math.Exp(1.5 * z) },
	"outliers":     func(z float64) float64 { return 20 + z + 1e6*max(0, z-2.5) },
	"mostly zeros": func(z float64) float64 { return 50 * max(0, z-0.8) },
	"negative":     func(z float64) float64 { return 3*z - 4 },
	"offset":       func(z float64) float64 { return 1.7e9 + 100*z },
	"tiny":         func(z float64) float64 { return 1e-20 * (5 + z) },
	"huge":         func(z float64) float64 { return 1e28 * z },
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func drawn(n int, quantity func(float64) float64) (values []float64) {
	r := random.New(random.PurposeTest)
	for range n {
		values = append(values, quantity(r.Normal()))
	}
	return values
}

func predict(s scale, logits []float64, c task.Calibration) Prediction {
	return Task{}.Predict(task.Outputs{Names: s.names(), Logits: slices.Clone(logits), Calibration: c}, task.Options{}).(Prediction)
}

// TestScales: a model that has learnt its targets exactly is far better than the median, whatever the quantity.
func TestScales(t *testing.T) {
	for name, quantity := range quantities {
		values := drawn(400, quantity)
		s := choose(values)
		if !slices.Equal(must(parse(s.names())), s) || len(s) > mostBins || s[0] != slices.Min(values) || s[len(s)-1] != slices.Max(values) {
			t.Errorf("%s: %v", name, s)
		}
		encode, p, median := Task{}.Encoder(s.names()), make([]float64, len(s)), vector.Median(values)
		var misses, distances []float64
		for _, v := range values {
			if err := encode(target.EncodeNumber(v), p); err != nil || math.Abs(mean(p)*float64(len(p))-1) > 1e-12 || slices.Min(p) < 0 {
				t.Fatalf("%s: %g is encoded as %v, %v", name, v, p, err)
			}
			misses, distances = append(misses, math.Abs(s.quantile(p, s.band(0.5))-v)), append(distances, math.Abs(median-v))
		}
		slices.Sort(misses)
		slices.Sort(distances)
		if miss, distance := mean(misses[:390]), mean(distances[:390]); miss > 0.1*distance || name == "grades" && misses[399] > 0 {
			t.Errorf("%s: a mean error of %g, and %g for the median; bins %v", name, miss, distance, s)
		}
	}
	for want, values := range map[string][]float64{"[0 1 2 3 4]": {4, 0, 1, 1}, "[0.5 2]": {2, 0.5}, "[10 50]": {10, 50}, "[7]": {7, 7}, "[]": nil} {
		if s := choose(values); fmt.Sprint(s) != want || (Task{}.Check(s.names(), nil) == nil) != (len(s) > 1) {
			t.Errorf("%v: %v, want %s", values, s, want)
		}
	}
}

func TestValueAndRange(t *testing.T) {
	logits := []float64{0.01, 0.2, 0.5, 0.28, 0.01}
	for k, p := range logits {
		logits[k] = math.Log(p)
	}
	got := testfile.Marshal(t, task.Record{Name: "b.jpg", Prediction: predict(scale{10, 24, 31.5, 39.5, 50}, logits, nil)})
	if want := `{"name":"b.jpg","value":31.5,"range":[24,39.5]}`; string(got) != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

// TestRangesHold calibrates models that misjudge their own error.
func TestRangesHold(t *testing.T) {
	for _, name := range []string{"ages", "log-normal"} {
		quantity := quantities[name]
		s := choose(drawn(400, quantity))
		for _, believed := range []float64{0.7, 12} { // in bins; the true error is about 4
			r, examples := random.New(random.PurposeTest, 1), make([]task.Example, 2000)
			for i := range examples {
				v := quantity(r.Normal())
				examples[i].Target = target.EncodeNumber(v)
				centre := s.position(v) + 4*r.Normal()
				for k := range s {
					examples[i].Logits = append(examples[i].Logits, -math.Pow((float64(k)-centre)/believed, 2)/2)
				}
			}
			c, scorer := must(Task{}.Calibrate(s.names(), examples[:1000])), Task{}.NewScorer()
			for _, e := range examples[1000:] {
				_ = scorer.Add(predict(s, e.Logits, c), task.Truth{Target: e.Target})
			}
			if got := scorer.Score().Details.(Details).Coverage; math.Abs(got-0.9) > 0.04 || (Task{}).Check(s.names(), c) != nil {
				t.Errorf("%s, an error of %g is believed: %v covers %g", name, believed, c, got)
			}
		}
	}
}

// outputs runs a readout in float32, as an exported file does.
func outputs(g *graph.Graph, logits []float64) map[string][]float32 {
	values, named := map[int][]float32{0: vector.Convert[float32](logits)}, map[string][]float32{}
	for _, o := range g.Ops {
		x, y := values[o.In[0]], []float32(nil)
		if o.Type == graph.Softmax {
			y = probabilities(vector.Convert[float64](x))
		} else {
			for row := range slices.Chunk(o.Weight.Outward(o.Weight.Data), len(x)) {
				v := vector.Dot32(row, x) + o.Bias.Data[len(y)]
				if o.Act == graph.HardSigmoid {
					v = min(1, max(0, 0.5+v/6))
				}
				y = append(y, v)
			}
		}
		values[o.Out], named[o.Name] = y, y
	}
	return named
}

func TestReadout(t *testing.T) {
	r := random.New(random.PurposeTest)
	for name, quantity := range quantities {
		s := choose(drawn(400, quantity))
		for _, c := range []task.Calibration{nil, {0.3, 1}, {0.02, 7}} {
			g := Task{}.Readout(s.names(), c)
			for range 20 {
				centre, logits := r.Uniform(0, float64(len(s))), make([]float64, len(s))
				for k := range logits {
					logits[k] = r.Normal() - 20*math.Abs(float64(k)-centre)/float64(len(s))
				}
				out, p := outputs(g, logits), predict(s, logits, c)
				got, want := slices.Concat(out["value"], out["range"]), []float64{p.Value, p.Range[0], p.Range[1]}
				for i, w := range want {
					if !(math.Abs(float64(got[i])-w) <= 1e-3*(p.Range[1]-p.Range[0])+1e-5*(math.Abs(w)+math.Abs(s[0]))) {
						t.Fatalf("%s, %v: the readout gives %v, Predict %v", name, c, got, want)
					}
				}
			}
		}
	}
}

func TestPlot(t *testing.T) {
	all := [][]float64{{0}, {5, 5, 5}, {-1e30, 1e30}, {1e-300, 2e-300}, {1e15, 1e15 + 1}}
	for _, quantity := range quantities {
		all = append(all, drawn(200, quantity))
	}
	for _, values := range all {
		s := Task{}.NewScorer()
		for i, v := range values {
			guess := values[i/2*2]
			_ = s.Add(Prediction{Value: guess, Range: [2]float64{guess, guess}}, task.Truth{Target: target.EncodeNumber(v)})
		}
		var svg bytes.Buffer
		if err := s.(task.Plotter).Plot(&svg); err != nil {
			t.Fatal(err)
		}
		testfile.Marshal(t, s.Score()) // fails on NaN
		err := xml.Unmarshal(svg.Bytes(), new(struct{}))
		if err != nil || regexp.MustCompile(`NaN|Inf|%!|--`).Match(svg.Bytes()) || !bytes.Contains(svg.Bytes(), []byte("<circle")) {
			t.Errorf("%v: %v\n%s", values[0], err, &svg)
		}
	}
}
