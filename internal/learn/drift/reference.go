package drift

import (
	"math"
	"slices"

	"pupil/internal/base/random"
	"pupil/internal/kernel/vector"
	"pupil/internal/learn/kmeans"
)

// LeastTraining is the number of training images that a site needs to be part of a Reference.
const LeastTraining = 20

const (
	mostClusters   = 128 // of a site
	clusterImages  = 5   // on average, at least
	mostComponents = 16
)

// Reference describes the features of the training images. It is immutable.
type Reference struct {
	mean, scale []float32 // [width], which standardise the features
	centres     []float32 // [clusters, width], of the standardised features
	members     []float32 // [clusters], the training images of each
	components  []float32 // [any, width], orthonormal
	spread      float32   // the mean squared distance of a training image from its centre
	noise       float32   // the root mean square of the cosine between two training images' residuals

	units []float32 // the centres at length 1
}

// Fit returns the Reference for the training images of some sites, each of which gets clusters of its own. It returns nil if no site has enough images,
// or if these hardly differ.
func Fit(sites ...vector.Rows) *Reference {
	sites = slices.DeleteFunc(slices.Clone(sites), func(s vector.Rows) bool { return s.Len < LeastTraining || s.Width == 0 })
	if len(sites) == 0 {
		return nil
	}
	var values []float32
	for _, s := range sites {
		values = append(values, s.Copy(nil)...)
	}
	all := vector.Flat(values, sites[0].Width)
	r := &Reference{mean: all.Mean()}
	if r.scale = scales(all, r.mean); r.scale == nil {
		return nil
	}
	for _, s := range sites {
		r.addClusters(s.Map(r.standardise))
	}
	r.units = vector.Flat(r.centres, all.Width).Map(vector.Normalise).Copy(nil)
	all = vector.Flat(all.Map(r.standardise).Copy(nil), all.Width)
	for range min(mostComponents, all.Len/4, all.Width/4) {
		r.components = vector.Orthonormal(append(r.components, all.Map(r.dropComponents).Axis()...), all.Width)
	}
	if r.measure(all); r.check() != nil {
		return nil
	}
	return r
}

// Tolerating returns a Reference that ignores one more direction: that in which some harmless change has moved the features of the same images.
func (r *Reference) Tolerating(before, after vector.Rows) *Reference {
	direction := after.Mean()
	for j, v := range before.Mean() {
		direction[j] = (direction[j] - v) * r.scale[j]
	}
	tolerant := *r
	tolerant.components = vector.Orthonormal(slices.Concat(r.components, direction), len(direction))
	return &tolerant
}

// scales returns the inverse deviation of each feature, or nil if none varies. A floor keeps the features that hardly vary from dominating.
func scales(all vector.Rows, mean []float32) []float32 {
	const floor = 0.1 // of the mean variance
	variances, total := make([]float64, all.Width), 0.0
	for _, row := range all.All {
		for j, v := range row {
			square := math.Pow(float64(v-mean[j]), 2) / float64(all.Len)
			variances[j], total = variances[j]+square, total+square
		}
	}
	if total <= 1e-10*vector.Dot(mean, mean) {
		return nil
	}
	for j, v := range variances {
		variances[j] = 1 / math.Sqrt(v+floor*total/float64(all.Width))
	}
	return vector.Convert[float32](variances)
}

// addClusters clusters one site's standardised features.
func (r *Reference) addClusters(site vector.Rows) {
	const rounds = 10
	k, units := min(mostClusters, site.Len/clusterImages), vector.Flat(site.Map(vector.Normalise).Copy(nil), site.Width)
	clusters, _ := kmeans.Assign(units, kmeans.Fit(units, k, rounds, random.New(random.PurposeNovelty, 1)))
	members := make([][]int, k)
	for i, c := range clusters {
		members[c] = append(members[c], i)
	}
	for _, images := range members {
		if len(images) > 0 {
			r.centres, r.members = append(r.centres, site.Pick(images).Mean()...), append(r.members, float32(len(images)))
		}
	}
}

// measure sets the spread and the noise from the training images' standardised features.
func (r *Reference) measure(all vector.Rows) {
	const partners = 8 // of each image
	var spread, noise float64
	residuals := make([][]float32, all.Len)
	for i, row := range all.All {
		var distance float64
		residuals[i], _, distance = r.residual(row)
		spread += distance
	}
	order := random.New(random.PurposeNovelty, 2).Perm(all.Len)
	for at, i := range order {
		for step := 1; step <= partners; step++ {
			noise += math.Pow(vector.Dot(residuals[i], residuals[order[(at+step)%all.Len]]), 2)
		}
	}
	r.spread, r.noise = float32(spread/float64(all.Len)), float32(math.Sqrt(noise/float64(partners*all.Len)))
}

func (r *Reference) standardise(features []float32) {
	for j, v := range features {
		features[j] = (v - r.mean[j]) * r.scale[j]
	}
}

func (r *Reference) dropComponents(v []float32) {
	for component := range slices.Chunk(r.components, len(v)) {
		along := vector.Dot32(component, v)
		for j, c := range component {
			v[j] -= along * c
		}
	}
}

// residual returns that of some standardised features at length 1, their cluster, and their squared distance from its centre.
func (r *Reference) residual(features []float32) (unit []float32, cluster int, distance float64) {
	cosines := make([]float32, len(r.members))
	for c := range cosines {
		cosines[c] = vector.Dot32(features, r.row(r.units, c))
	}
	unit, cluster = slices.Clone(features), vector.Argmax(cosines)
	for j, v := range r.row(r.centres, cluster) {
		unit[j] -= v
	}
	distance = vector.Dot(unit, unit)
	r.dropComponents(unit)
	vector.Normalise(unit)
	return unit, cluster, distance
}

func (r *Reference) row(matrix []float32, i int) []float32 {
	return matrix[i*len(r.mean):][:len(r.mean)]
}
