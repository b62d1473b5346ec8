package loss_test

import (
	"math"
	"slices"
	"testing"

	"pupil/internal/base/random"
	"pupil/internal/base/random/elementary"
	"pupil/loss"
)

// mutualOf is a cold prior mutual information with an update of the prior.
func mutualOf(update string, rate float64) loss.Config {
	c := loss.DefaultConfig(loss.PriorMutualInformation)
	c.Start = loss.Start{}
	c.Prior.Update, c.Prior.Rate = update, rate
	return c
}

func randomBatch(seed uint64, samples, classes int) loss.Batch {
	s := random.New(random.PurposeTest, seed)
	return pair(normals(s, samples*classes, 2), normals(s, samples*classes, 1.5))
}

// TestPriorAtTheMarginal: with eta = 1 the prior is the student's marginal after one step, the loss is minus the mutual
// information, the joint sums to 1, and H(S) - H(S|T) = I.
func TestPriorAtTheMarginal(t *testing.T) {
	for _, form := range []string{loss.JointProduct, loss.JointSymmetric} {
		for _, groups := range []int{1, 3} {
			const samples, classes = 40, 7
			c := mutualOf(loss.UpdateNatural, 1)
			c.Joint, c.Prior.Groups = form, groups
			prior := must(newPrior(c.Prior, classes, 5))
			lane := must(single([]loss.Config{c}, classes, samples)).Lane(0, samples)
			r := must(lane.Evaluate(randomBatch(1, samples, classes), with(prior), 0, alone))

			marginal, sum := make([]float64, classes), 0.0
			for i, p := range r.Joints[0] {
				marginal[i%classes] += p
				sum += p
			}
			within(t, "sum of the joint", []float64{sum}, []float64{1}, 0, 1e-14)
			within(t, "prior", probabilities(r.State.Priors[0]), marginal, 1e-12, 0)
			within(t, "loss", []float64{r.Loss}, []float64{-r.Health.JointInformation}, 0, 1e-12)
			h := r.Health
			within(t, "I", []float64{h.StudentEntropy - h.ConditionalEntropy}, []float64{h.MutualInformation}, 0, 1e-12)
			if h.MutualInformation <= 0 || h.MutualInformation > h.LogClasses {
				t.Errorf("mutual information %v of at most %v", h.MutualInformation, h.LogClasses)
			}
		}
	}
}

// TestExtremePrior: a prior far from the data gives finite numbers or an error, never NaN.
func TestExtremePrior(t *testing.T) {
	const samples, classes = 6, 3
	for _, posterior := range []string{loss.PosteriorConditional, loss.PosteriorSample, loss.PosteriorMixture} {
		for _, far := range []float64{30, 700, 1e5, 1e300, math.MaxFloat64} {
			c := mutualOf(loss.UpdateNone, 0)
			c.Posterior = posterior
			prior := must(newPrior(c.Prior, classes, 5))
			prior.M[0], prior.M[1] = -far, far
			lane := must(single([]loss.Config{c}, classes, samples)).Lane(0, samples)
			r, err := lane.Evaluate(randomBatch(6, samples, classes), with(prior), 0, alone)
			if err != nil {
				continue
			}
			for _, v := range slices.Concat([]float64{r.Loss}, r.Gradients[0], r.GradM[0], r.GradD[0]) {
				if math.IsNaN(v) || math.IsInf(v, 0) {
					t.Fatalf("%s, m of %g: loss %v, gradient %v", posterior, far, r.Loss, r.Gradients[0])
				}
			}
		}
	}
}

// TestNewPrior draws the same from the same seed, and other numbers for other seeds, groups and distributions.
func TestNewPrior(t *testing.T) {
	c := loss.DefaultConfig(loss.PriorMutualInformation).Prior
	c.Groups, c.Weights, c.Mean, c.Deviation = 2, []float64{0.25, 0.75}, []float64{1, 2, 3}, 0.5
	p, again := must(newPrior(c, 3, 9)), must(newPrior(c, 3, 9))
	if !slices.Equal(bits(p.A), bits(again.A)) {
		t.Error("one seed, two draws")
	}
	if !slices.Equal(p.M, []float64{1, 2, 3, 1, 2, 3}) || !slices.Equal(p.W, c.Weights) || p.D[5] != 0.5 {
		t.Errorf("prior %+v", p)
	}
	other := must(newPrior(c, 3, 10))
	c.Distribution = loss.Laplace
	laplace := must(newPrior(c, 3, 9))
	if p.A[0] == p.A[3] || p.A[0] == other.A[0] || p.A[0] == laplace.A[0] {
		t.Errorf("draws repeat: %v, %v, %v", p.A, other.A, laplace.A)
	}
	moments := func(distribution string) (mean, variance float64) {
		c := loss.DefaultConfig(loss.PriorMutualInformation).Prior
		c.Distribution = distribution
		const n = 20000
		for _, a := range must(newPrior(c, n, 1)).A {
			mean += a / n
			variance += a * a / n
		}
		return mean, variance
	}
	for distribution, want := range map[string]float64{loss.Gaussian: 1, loss.Laplace: 2} {
		if mean, variance := moments(distribution); math.Abs(mean) > 0.05 || math.Abs(variance/want-1) > 0.05 {
			t.Errorf("%s: mean %v, variance %v, want 0 and %v", distribution, mean, variance, want)
		}
	}
}

// TestMeanIsALinearReward: to the student, prior.mean is a term sum_j mean_j p_j added to minus the mutual information,
// with p its marginal; so an offset must be small against the mutual information, or outweighs it.
func TestMeanIsALinearReward(t *testing.T) {
	const samples, classes = 50, 4
	mean := []float64{-0.7, 0, 0.4, -0.1}
	b := randomBatch(11, samples, classes)
	for _, joint := range []string{loss.JointProduct, loss.JointSymmetric} {
		c := mutualOf(loss.UpdateNatural, 1)
		c.Joint = joint
		gradient := func(mean []float64) []float64 {
			c.Prior.Mean = mean
			l := must(single([]loss.Config{c}, classes, samples))
			return slices.Clone(must(l.Lane(0, samples).Evaluate(b, must(l.NewState()), 0, alone)).Gradients[0])
		}
		with, without := gradient(mean), gradient(nil)
		factor := 1.0 / samples
		if joint == loss.JointSymmetric { // half of its marginal is the teacher's
			factor /= 2
		}
		got, want := make([]float64, samples*classes), make([]float64, samples*classes)
		for n := range samples {
			s := softmax(b.Heads[0].Student[n*classes:][:classes])
			for j, p := range s {
				got[n*classes+j] = with[n*classes+j] - without[n*classes+j]
				want[n*classes+j] = factor * p * (mean[j] - dot(s, mean))
			}
		}
		within(t, joint+": gradient", got, want, 0, 1e-12)
	}
}

func softmax(x []float64) []float64 {
	out, sum := make([]float64, len(x)), 0.0
	for j, v := range x {
		out[j] = elementary.Exp(v)
		sum += out[j]
	}
	return scaled(out, 1/sum)
}
