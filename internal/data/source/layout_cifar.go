package source

import (
	"context"
	"fmt"
	"hash/crc32"
	"image"
	"io"
	"path"
	"regexp"
	"slices"
	"strings"

	"pupil/internal/base/bounded"
	"pupil/internal/base/charset"
	"pupil/internal/data/imagefile"
	"pupil/storage/archive"
)

// CIFAR's file names: the binary version, the Python version, and the lists of class names.
var (
	cifarBatch  = regexp.MustCompile(`^(data_batch_[1-9]|test_batch|train|test)\.bin$`)
	cifarPickle = regexp.MustCompile(`^(data_batch_[1-9]|test_batch|train|test)$`)
	cifarFiles  = regexp.MustCompile(`^(data_batch_[1-9]|test_batch|train|test)(\.bin)?$|^(batches\.)?meta(\.txt)?$|^fine_label_names\.txt$`)
)

func isCIFAR(name string, head []byte) bool {
	return cifarBatch.MatchString(path.Base(name)) || pickled(head)
}

func isCIFARSet(name string, head []byte) bool {
	return cifarBatch.MatchString(lowerBase(name)) || pickled(head) && cifarPickle.MatchString(lowerBase(name))
}

// batch is a file of CIFAR's kind: images of one size, and their classes.
type batch struct {
	pixels string // of all images
	side   int    // of an image, in pixels
	first  int    // where the first image begins
	// The strides of images, colour planes, rows and columns.
	image, plane, row, column int

	labels []int
	fine   bool // the classes are the finer ones of CIFAR-100
}

// Images of CIFAR are 32 x 32 pixels, red, green and blue one after the other.
const cifarSide = 32

// binaryBatch reads the binary version, in which a class byte precedes each image. CIFAR-100 has two, and the second is the fine class.
func binaryBatch(data []byte) (*batch, error) {
	const pixels = 3 * cifarSide * cifarSide
	b := &batch{side: cifarSide, first: 1, image: pixels + 1, plane: cifarSide * cifarSide, row: cifarSide, column: 1}
	if len(data)%b.image != 0 {
		b.first, b.image, b.fine = 2, pixels+2, true
	}
	if len(data) == 0 || len(data)%b.image != 0 {
		return nil, fmt.Errorf("%d bytes is not the size of a CIFAR batch; download it again", len(data))
	}
	b.pixels = string(data)
	for i := b.first - 1; i < len(data); i += b.image {
		b.labels = append(b.labels, int(data[i]))
	}
	return b, nil
}

// draw returns image i.
func (b *batch) draw(i int) image.Image {
	m := image.NewRGBA(image.Rect(0, 0, b.side, b.side))
	for y := range b.side {
		for x := range b.side {
			at := b.first + i*b.image + y*b.row + x*b.column
			copy(m.Pix[m.PixOffset(x, y):], []byte{b.pixels[at], b.pixels[at+b.plane], b.pixels[at+2*b.plane], 255})
		}
	}
	return m
}

// fromCIFAR makes a source of a file of CIFAR, and of the other batches next to it.
func fromCIFAR(ctx context.Context, t tree, name string, o Options) (*Source, error) {
	folder, base := path.Split(name)
	files := []string{name}
	if strings.HasPrefix(base, "data_batch_") {
		files = nil
		for i := 1; i <= 9; i++ {
			batch := fmt.Sprintf("%sdata_batch_%d%s", folder, i, path.Ext(base))
			if size, err := t.size(ctx, batch); err == nil && size > 0 {
				files = append(files, batch)
			}
		}
	}
	s := &Source{Place: t.origin(name), Classes: o.Classes, Ordered: true}
	largest, fine := -1, false
	for _, file := range files {
		data, err := readUnpacked(ctx, t, file)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", file, err)
		}
		read := binaryBatch
		if pickled(data) {
			read = pickledBatch
		}
		b, err := read(data)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", file, err)
		}
		stamp := fmt.Sprintf("%08x", crc32.ChecksumIEEE(data))
		for i, label := range b.labels {
			s.Images = append(s.Images, Image{
				Name: fmt.Sprintf("%05d.png", len(s.Images)), Label: label, Origin: fmt.Sprintf("%s: image %d", t.origin(file), len(s.Images)),
				Stamp: stamp, Read: func(context.Context) ([]byte, error) { return encodePNG(b.draw(i)) },
			})
		}
		largest, fine = max(largest, slices.Max(b.labels)), b.fine
	}
	if len(s.Classes) > 0 {
		return s, nil
	}
	var err error
	s.Classes, err = cifarClasses(ctx, t, folder, largest+1, fine)
	return s, err
}

// readUnpacked reads and decompresses a whole file. A first pass only measures its size.
func readUnpacked(ctx context.Context, t tree, name string) (data []byte, err error) {
	size, err := t.size(ctx, name)
	if err != nil {
		return nil, err
	}
	head, err := readHead(ctx, t, &leaf{path: name, size: size})
	if err == nil && size <= setLimit.Bytes && archive.Compressed(head) {
		err = withContent(ctx, t, name, func(content io.Reader) (err error) {
			size, err = io.Copy(io.Discard, io.LimitReader(whileAlive{ctx, content}, 2*setLimit.Bytes))
			return err
		})
	}
	if err != nil {
		return nil, err
	}
	err = withContent(ctx, t, name, func(content io.Reader) (err error) {
		data, err = setLimit.Read(whileAlive{ctx, content}, size)
		return err
	})
	return data, err
}

// cifarClasses reads at least n class names. If no file lists them, it uses their numbers.
func cifarClasses(ctx context.Context, t tree, folder string, n int, fine bool) ([]string, error) {
	for _, file := range []string{"batches.meta.txt", "fine_label_names.txt"} {
		if data, err := t.read(ctx, folder+file, namesLimit); bounded.Refused(err) {
			return nil, fmt.Errorf("%s: %w", file, imagefile.Reason(err))
		} else if data, err = charset.UTF8(data); err != nil {
			return nil, fmt.Errorf("%s: %w", file, err)
		} else if names := strings.Fields(string(data)); len(names) >= n {
			return names, nil
		}
	}
	for _, file := range []string{"batches.meta", "meta"} {
		if size, err := t.size(ctx, folder+file); err != nil || size == 0 {
			continue
		}
		data, err := t.read(ctx, folder+file, namesLimit)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", file, imagefile.Reason(err))
		}
		names, err := pickledNames(data, fine)
		if err != nil {
			return nil, fmt.Errorf("%s: %w; --classes names them", file, err)
		}
		if len(names) >= n {
			return names, nil
		}
	}
	return numberedClasses(n), nil
}
