package source

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"image"
	"image/png"
	"io"
	"iter"
	"path"
	"regexp"
	"strconv"
	"strings"

	"pupil/augment/filetype"
	"pupil/internal/base/bounded"
	"pupil/internal/base/plural"
	"pupil/internal/data/imagefile"
	"pupil/storage/archive"
	"pupil/storage/location"
)

// maxIDXSide bounds the width and the height of images in IDX files.
const maxIDXSide = 1 << 12

// IDX reads a pair of IDX files, the format of MNIST and its kin: a file of 8-bit grey images and a label file.
//
//	images: 0x00000803, count, height, width (32-bit, big-endian), then count * height * width bytes
//	labels: 0x00000801, count, then count bytes
//
// Either file may be compressed with gzip.
type IDX struct {
	Count, Width, Height int

	images, labels io.Reader // labels is nil when there are none
}

// ReadIDX reads the headers of two IDX files. labels is nil for images without labels.
func ReadIDX(images, labels io.Reader) (*IDX, error) {
	in, header, err := openIDX(images, 0x803, 3)
	if err != nil {
		return nil, fmt.Errorf("read IDX images: %w", err)
	}
	x := &IDX{Count: int(header[0]), Height: int(header[1]), Width: int(header[2]), images: in}
	if x.Height < 1 || x.Height > maxIDXSide || x.Width < 1 || x.Width > maxIDXSide {
		return nil, fmt.Errorf("read IDX images: images of %d x %d pixels, want 1 to %d", x.Width, x.Height, maxIDXSide)
	}
	if labels == nil {
		return x, nil
	}
	if x.labels, header, err = openIDX(labels, 0x801, 1); err != nil {
		return nil, fmt.Errorf("read IDX labels: %w", err)
	}
	if int(header[0]) != x.Count {
		return nil, fmt.Errorf("read IDX: %s, but %s: the files do not belong together",
			plural.Count(x.Count, "image"), plural.Count(header[0], "label"))
	}
	return x, nil
}

// openIDX unpacks a file if need be, and reads its magic number and dimensions.
func openIDX(r io.Reader, magic uint32, dimensions int) (io.Reader, []uint32, error) {
	content, err := archive.Unpack(r)
	if err != nil {
		return nil, nil, err
	}
	in := bufio.NewReader(content)
	header := make([]byte, 4+4*dimensions)
	if _, err := io.ReadFull(in, header); err != nil {
		return nil, nil, fmt.Errorf("header: %w", cut(err))
	}
	if got := binary.BigEndian.Uint32(header); got != magic {
		return nil, nil, fmt.Errorf("the file starts with %#08x instead of %#08x: it is another kind of file", got, magic)
	}
	out := make([]uint32, dimensions)
	for i := range out {
		out[i] = binary.BigEndian.Uint32(header[4+4*i:])
		if out[i] > 1<<31-1 {
			return nil, nil, fmt.Errorf("dimension %d is %d, out of range", i, out[i])
		}
	}
	return in, out, nil
}

// Example is an image and its label, -1 for none.
type Example struct {
	Image *image.Gray
	Label int
}

// All yields the examples in file order, each with a new image. It ends with an error if a file is truncated or has trailing data. It can be used only
// once.
func (x *IDX) All() iter.Seq2[Example, error] {
	return func(yield func(Example, error) bool) {
		for i := range x.Count {
			e, err := x.next()
			if err != nil {
				yield(Example{}, fmt.Errorf("read IDX example %d: %w", i, err))
				return
			}
			if !yield(e, nil) {
				return
			}
		}
		if err := x.end(); err != nil {
			yield(Example{}, fmt.Errorf("read IDX: %w", err))
		}
	}
}

func (x *IDX) next() (Example, error) {
	e := Example{image.NewGray(image.Rect(0, 0, x.Width, x.Height)), -1}
	if _, err := io.ReadFull(x.images, e.Image.Pix); err != nil {
		return e, fmt.Errorf("image: %w", cut(err))
	}
	if x.labels != nil {
		var label [1]byte
		if _, err := io.ReadFull(x.labels, label[:]); err != nil {
			return e, fmt.Errorf("label: %w", cut(err))
		}
		e.Label = int(label[0])
	}
	return e, nil
}

// end checks that both files end; with gzip that also checks their sums.
func (x *IDX) end() error {
	for _, r := range []io.Reader{x.images, x.labels} {
		if r == nil {
			continue
		}
		var more [1]byte
		if n, err := io.ReadFull(r, more[:]); n > 0 {
			return errors.New("a file has extra data after the last example that its header declares")
		} else if !errors.Is(err, io.EOF) {
			return err
		}
	}
	return nil
}

// cut explains an unexpected end of file.
func cut(err error) error {
	if errors.Is(err, io.EOF) {
		return io.ErrUnexpectedEOF
	}
	return err
}

var idxFiles = regexp.MustCompile(`idx[13]`)

// isIDX accepts any otherwise unknown file that starts with two zeros, so that ReadIDX can say what is wrong with it.
func isIDX(_ string, head []byte) bool {
	return bytes.HasPrefix(head, []byte{0, 0}) && !filetype.Recognise(head) && filetype.Foreign(head) == ""
}

func isIDXSet(name string, _ []byte) bool {
	return strings.Contains(lowerBase(name), "images") && strings.Contains(lowerBase(name), "idx")
}

// fromIDX reads a pair of IDX files, which may be gzipped. The images become PNGs named by their index. Classes are numbered unless names are given.
func fromIDX(ctx context.Context, t tree, name string, o Options) (_ *Source, err error) {
	in, err := t.open(ctx, name, 0, -1)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, in.Close()) }()
	labels, sibling := o.Labels, ""
	if labels == "" {
		sibling = findIDXLabels(ctx, t, name)
	}
	var labelReader io.Reader // stays nil without labels
	if labels != "" || sibling != "" {
		data, err := readLabels(ctx, t, sibling, labels)
		if err != nil {
			return nil, fmt.Errorf("labels %s: %w", location.Redact(cmp.Or(labels, sibling)), imagefile.Reason(err))
		}
		labelReader = bytes.NewReader(data)
	} else if len(o.Classes) > 0 {
		return nil, errors.New("class names were given, but there is no label file")
	}
	x, err := ReadIDX(in, labelReader)
	if err != nil {
		return nil, err
	}
	s, err := fromExamples(t.origin(name), x.Count, x.All(), o.Classes)
	if err != nil {
		return nil, err
	}
	if labelReader == nil {
		s.Notes = append(s.Notes, "there is no label file next to it, so the images are unlabelled; give one with --labels")
	}
	return s, nil
}

// readLabels reads the label file, from the tree or from its own path or URL.
func readLabels(ctx context.Context, t tree, name, place string) (_ []byte, err error) {
	if name == "" {
		if t, name, err = openFile(ctx, place, "label file"); err != nil {
			return nil, err
		}
	}
	return t.read(ctx, name, tableLimit)
}

// idxLabels derives the label file's name from one such as train-images-idx3-ubyte, train-images.idx3-ubyte or images.idx.
var idxLabels = strings.NewReplacer("images", "labels", "Images", "Labels", "IMAGES", "LABELS", "idx3", "idx1")

// labelFiles lists the possible label files next to IDX images, compressed or not.
func labelFiles(name string) []string {
	folder, base := path.Split(name)
	labels := idxLabels.Replace(base)
	if labels == base || !strings.Contains(strings.ToLower(base), "idx") {
		return nil
	}
	plain := strings.TrimSuffix(labels, ".gz")
	files := []string{labels, plain, plain + ".gz", strings.Replace(plain, "-idx", ".idx", 1), strings.Replace(plain, ".idx", "-idx", 1)}
	for i := range files {
		files[i] = folder + files[i]
	}
	return files
}

// findIDXLabels finds the label file next to IDX images, or "" if there is none.
func findIDXLabels(ctx context.Context, t tree, name string) string {
	for _, candidate := range labelFiles(name) {
		if size, err := t.size(ctx, candidate); err == nil && size > 0 {
			return candidate
		}
	}
	return ""
}

// An example takes some hundred bytes besides its pixels, so that many tiny ones would need a hundred times their file's size.
const (
	manyExamples = 200_000
	fewPixels    = 64
)

// fromExamples makes a source that keeps the examples in memory, at one byte per pixel.
func fromExamples(place string, count int, all iter.Seq2[Example, error], classes []string) (*Source, error) {
	s := &Source{Place: place, Classes: classes, Ordered: true}
	digits := max(5, len(strconv.Itoa(max(count-1, 0))))
	largest, pixels := -1, 0
	for e, err := range all {
		if err != nil {
			return nil, err
		}
		number := len(s.Images)
		if pixels += len(e.Image.Pix); number >= manyExamples && pixels < number*fewPixels {
			return nil, fmt.Errorf("%w: it has more than %d images of fewer than %d pixels; is it the right file?", bounded.ErrTooLarge, manyExamples, fewPixels)
		}
		largest = max(largest, e.Label)
		s.Images = append(s.Images, Image{
			Name: fmt.Sprintf("%0*d.png", digits, number), Label: e.Label, Origin: fmt.Sprintf("%s: example %d", path.Base(place), number),
			Stamp: fmt.Sprintf("%08x", crc32.ChecksumIEEE(e.Image.Pix)),
			Read:  func(context.Context) ([]byte, error) { return encodePNG(e.Image) },
		})
	}
	if len(classes) == 0 {
		s.Classes = numberedClasses(largest + 1)
	}
	return s, nil
}

// encodePNG returns the smallest PNG that the standard library makes.
func encodePNG(m image.Image) ([]byte, error) {
	var b bytes.Buffer
	if err := (&png.Encoder{CompressionLevel: png.BestCompression}).Encode(&b, m); err != nil {
		return nil, fmt.Errorf("encode PNG: %w", err)
	}
	return b.Bytes(), nil
}
