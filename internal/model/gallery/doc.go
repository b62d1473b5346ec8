// Package gallery stores the features of known identities, and matches an image to one of them or reports it as unknown.
//
//	g := gallery.New(model.Digest, model.Network.Features())
//	added, err := g.Add("anna", "anna/1.jpg", features)
//	g.Calibrate(0.01)                 // chooses the threshold for "unknown" from the gallery itself; Choose also minds what the student saw
//	answer, err := g.Identify(features, 5)
//
// A gallery is one safetensors file (tensor features [entries, width], unit rows) whose metadata has the identities, the
// threshold, the student's digest, and a SHA-256 over all of these: a damaged file is refused. It is written whole or not at
// all; Update holds a lock from reading to writing, so that nobody's entries are lost.
//
// With 10,000 entries or more, a gallery uses the large format, which has the features in half precision, a sketch of each entry (see sketchWidth), by
// which the nearest are found, and what has chosen the threshold (see calibration). The file is mapped, so that memory holds what is used.
//
// A gallery of faces has an entry for a face of each photograph, and says how faces are aligned (see Faces). It compares a face with the mean of
// each identity, and without strangers it estimates its threshold from the entries (see estimate).
package gallery
