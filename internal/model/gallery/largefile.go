package gallery

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"unsafe"

	"pupil/internal/base/schema"
	"pupil/storage/safetensors"
)

// largeVersion is that of a large gallery's file. Its tensors are, besides features and sketches of each block, lists of texts one after the
// other with their ends, and what calibrates it. The metadata have the SHA-256 of each, so that what has not changed is not summed again.
const largeVersion = 2

// encodeLarge is a large gallery's file. Its data are the gallery's own.
func (g *Gallery) encodeLarge() (*safetensors.File, error) {
	g.pack()
	l, c := &g.large, &g.calibration
	f, sums := &safetensors.File{}, map[string]string{}
	add := func(t safetensors.Tensor, sum string) string {
		if sum == "" {
			sum = hexSum(t.Data)
		}
		f.Tensors, sums[t.Name] = append(f.Tensors, t), sum
		return sum
	}
	for i := range l.blocks {
		b := &l.blocks[i]
		b.sums[0] = add(safetensors.Tensor{Name: fmt.Sprint("features.", i), DType: safetensors.F16, Shape: []int{b.rows, g.Width}, Data: b.features}, b.sums[0])
		b.sums[1] = add(safetensors.Tensor{Name: fmt.Sprint("sketches.", i), DType: safetensors.I8, Shape: []int{b.rows, sketchWidth}, Data: bytesOf(b.sketches)}, b.sums[1])
	}
	s := l.sketcher
	add(safetensors.FromFloat32("axes", []int{g.Width, sketchWidth}, s.axes), "")
	add(safetensors.FromFloat32("centre", []int{sketchWidth}, s.centre), "")
	add(safetensors.FromFloat32("steps", []int{sketchWidth}, s.steps), "")
	for _, t := range slices.Concat(texts("identities", g.Identities), texts("images", g.Images), texts("strangers.identities", c.names),
		compared("sampled", c.sampled), compared("strangers", c.strangers), g.Faces.tensors()) {
		add(t, "")
	}
	add(safetensors.FromFloat32("strangers.features", []int{len(c.names), g.Width}, c.features), "")
	head := header{versioned: versioned{largeVersion, g.Faces}, Axes: s.entries, Compared: c.entries, Threshold: g.Threshold, Unseen: g.Unseen, Sums: sums}
	if g.Faces != nil {
		head.Version = facesVersion
	}
	text, err := json.Marshal(head)
	if err != nil {
		return nil, err
	}
	f.Metadata = map[string]string{"kind": kind, "student": g.Student, versionKey: string(text)}
	f.Metadata["sha256"] = largeDigest(f.Metadata)
	return f, nil
}

// texts are the tensors of a list, see reader.texts.
func texts(name string, list []string) []safetensors.Tensor {
	text, ends, end := strings.Join(list, ""), make([]int64, len(list)), 0
	for i, s := range list {
		end += len(s)
		ends[i] = int64(end)
	}
	return []safetensors.Tensor{
		{Name: name, DType: safetensors.U8, Shape: []int{len(text)}, Data: []byte(text)},
		safetensors.FromInt64(name+".ends", []int{len(ends)}, ends),
	}
}

// compared are the tensors of probes, see reader.probes.
func compared(name string, probes []probe) []safetensors.Tensor {
	entries, cosines := make([]int64, len(probes)), make([]float64, 0, 2*len(probes))
	for i, p := range probes {
		entries[i], cosines = int64(p.entry), append(cosines, p.own, p.other)
	}
	return []safetensors.Tensor{
		safetensors.FromInt64(name+".entries", []int{len(probes)}, entries), safetensors.FromFloat64(name+".cosines", []int{len(probes), 2}, cosines),
	}
}

// header is what a large gallery's metadata say of it.
type header struct {
	versioned
	Axes      int               `json:"axes"`     // entries when they were chosen
	Compared  int               `json:"compared"` // entries that the probes were compared with
	Threshold *Threshold        `json:"threshold"`
	Unseen    bool              `json:"unseen,omitempty"`
	Sums      map[string]string `json:"sums"` // SHA-256 of the tensors' data
}

func largeDigest(meta map[string]string) string {
	return hexSum(fmt.Appendf(nil, "%d\n%s\n%s", len(meta["student"]), meta["student"], meta[versionKey]))
}

func hexSum(data []byte) string {
	sum := sha256.Sum256(data)
	return hex.EncodeToString(sum[:])
}

// bytesOf and signed are the same memory.
func bytesOf(v []int8) []byte {
	return unsafe.Slice((*byte)(unsafe.Pointer(unsafe.SliceData(v))), len(v))
}

func signed(v []byte) []int8 {
	return unsafe.Slice((*int8)(unsafe.Pointer(unsafe.SliceData(v))), len(v))
}

// decodeLarge reads a large gallery's file, whose blocks stay where they are.
func decodeLarge(f *safetensors.File) (*Gallery, error) {
	var h header
	if err := schema.One([]byte(f.Metadata[versionKey]), &h); err != nil {
		return nil, err
	}
	if got := largeDigest(f.Metadata); got != f.Metadata["sha256"] {
		return nil, damaged(got, f.Metadata["sha256"])
	}
	if err := checkSums(f, h.Sums); err != nil {
		return nil, err
	}
	r := &reader{tensors: map[string]safetensors.Tensor{}}
	for _, t := range f.Tensors {
		r.tensors[t.Name] = t
	}
	axes := r.tensor("axes", safetensors.F32, -1, sketchWidth)
	if r.err != nil {
		return nil, r.err
	}
	g := &Gallery{Student: f.Metadata["student"], Width: axes.Shape[0], Threshold: h.Threshold, Unseen: h.Unseen}
	l, c := &g.large, &g.calibration
	l.sketcher = &sketcher{
		axes: r.floats("axes", -1, sketchWidth), centre: r.floats("centre", sketchWidth), steps: r.floats("steps", sketchWidth), entries: h.Axes,
	}
	for i := 0; r.has(fmt.Sprint("features.", i)); i++ {
		features := r.tensor(fmt.Sprint("features.", i), safetensors.F16, -1, g.Width)
		if r.err != nil {
			return nil, r.err
		}
		rows := features.Shape[0]
		sketches := r.tensor(fmt.Sprint("sketches.", i), safetensors.I8, rows, sketchWidth)
		l.blocks = append(l.blocks, block{
			rows: rows, features: features.Data, sketches: signed(sketches.Data), sums: [2]string{h.Sums[features.Name], h.Sums[sketches.Name]},
		})
		if rows < 1 || rows > blockRows {
			return nil, fmt.Errorf("%s has %d rows", features.Name, rows)
		}
	}
	l.count()
	g.Identities, g.Images, c.names = r.texts("identities"), r.texts("images"), r.texts("strangers.identities")
	c.entries, c.sampled, c.strangers = h.Compared, r.probes("sampled", l.len()), r.probes("strangers", 0)
	c.features = r.floats("strangers.features", len(c.names), g.Width)
	if r.err == nil && (len(g.Identities) != l.len() || len(g.Images) != l.len() || len(c.names) != len(c.strangers) || c.entries < 0 || c.entries > l.len()) {
		return nil, fmt.Errorf("it has %d identities, %d images and %d entries", len(g.Identities), len(g.Images), l.len())
	}
	return g, r.err
}

// checkSums reads all data once.
func checkSums(f *safetensors.File, sums map[string]string) error {
	wrong := make([]error, len(f.Tensors))
	divide(len(f.Tensors), func(next func() (int, bool)) {
		for i, ok := next(); ok; i, ok = next() {
			if t := f.Tensors[i]; hexSum(t.Data) != sums[t.Name] {
				wrong[i] = fmt.Errorf("%s: %w", t.Name, damaged(hexSum(t.Data), sums[t.Name]))
			}
		}
	})
	for _, err := range wrong {
		if err != nil {
			return err
		}
	}
	return nil
}

// reader reads tensors up to the first error.
type reader struct {
	tensors map[string]safetensors.Tensor
	err     error
}

func (r *reader) has(name string) bool { _, ok := r.tensors[name]; return ok }

// tensor is one of a type and shape, in which -1 is any length.
func (r *reader) tensor(name string, kind safetensors.DType, shape ...int) safetensors.Tensor {
	t := r.tensors[name]
	fits := t.DType == kind && len(t.Shape) == len(shape)
	for i := 0; fits && i < len(shape); i++ {
		fits = t.Shape[i] == shape[i] || shape[i] < 0
	}
	if !fits && r.err == nil {
		r.err = fmt.Errorf("its tensor %s is %s %v, not %s %v", name, t.DType, t.Shape, kind, shape)
	}
	return t
}

func (r *reader) floats(name string, shape ...int) []float32 {
	if t := r.tensor(name, safetensors.F32, shape...); r.err == nil {
		var v []float32
		v, r.err = t.Float32()
		return v
	}
	return nil
}

func (r *reader) integers(name string) []int64 {
	if t := r.tensor(name, safetensors.I64, -1); r.err == nil {
		var v []int64
		v, r.err = t.Int64()
		return v
	}
	return nil
}

// texts are parts of one text, by their ends.
func (r *reader) texts(name string) []string {
	text, ends := string(r.tensor(name, safetensors.U8, -1).Data), r.integers(name+".ends")
	out, from := make([]string, len(ends)), int64(0)
	for i, end := range ends {
		if end < from || end > int64(len(text)) {
			r.err = fmt.Errorf("text %d of %s ends at %d, after %d", i, name, end, from)
			return nil
		}
		out[i], from = text[from:end], end
	}
	return out
}

// probes are those of entries below a number, or of none.
func (r *reader) probes(name string, entries int) []probe {
	places, cosines := r.integers(name+".entries"), r.tensor(name+".cosines", safetensors.F64, -1, 2)
	if r.err != nil || cosines.Shape[0] != len(places) {
		r.err = cmp.Or(r.err, fmt.Errorf("%s: %d entries with %d cosines", name, len(places), cosines.Shape[0]))
		return nil
	}
	var values []float64
	values, r.err = cosines.Float64()
	out := make([]probe, len(places))
	for i, entry := range places {
		if entry >= int64(entries) || entry < -1 || entry < 0 && entries > 0 {
			r.err = fmt.Errorf("%s: there is no entry %d", name, entry)
			return nil
		}
		out[i] = probe{int(entry), values[2*i], values[2*i+1]}
	}
	return out
}
