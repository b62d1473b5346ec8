package studio

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"regexp"
	"slices"

	"pupil/augment"
	"pupil/augment/filetype"
	"pupil/coordinator/studio/album"
	"pupil/internal/base/disk"
	"pupil/internal/data/heif"
	"pupil/internal/data/imagefile"
)

// Limits are those of what can be brought, in bytes.
type Limits struct {
	Picture int64 `json:"picture"`
	Archive int64 `json:"archive"`
}

var limits = Limits{Picture: 250e6, Archive: 50e9}

// Upload is a file on its way here. It is known again by all that it says of itself.
type Upload struct {
	Planned
	Size int64  `json:"size"`
	Mark string `json:"mark"` // as markOf gives it
}

// Arrival is how much of an upload is here.
type Arrival struct {
	Have       int64      `json:"have"`           // bytes; what follows is to be sent
	Done       bool       `json:"done"`           // nothing is to be sent
	Fate       Fate       `json:"fate,omitempty"` // of an image
	album.Path `json:"-"` // where that is now
}

// Fate is what has become of an uploaded image. None is stored twice.
type Fate string

// The fates of an image.
const (
	fateAdded    Fate = "added"
	fateKnown    Fate = "known"    // it was here before
	fateLabelled Fate = "labelled" // it was unsorted, and has got the upload's class
	fateDisputed Fate = "disputed" // it has another class, which it keeps
)

// known returns the arrival of an image that is here already, and stays where it is.
func (u Upload) known(at album.Path, located bool) Arrival {
	if located || at.Class == u.Class || album.IsUnsorted(u.Class) {
		return Arrival{u.Size, true, fateKnown, at}
	}
	return Arrival{u.Size, true, fateDisputed, at}
}

// ErrNotTaken is about one file that cannot be taken, whatever is done. Test for it with errors.Is.
var ErrNotTaken = errors.New("rejected")

type rejection struct{ error }

func (rejection) Is(target error) bool { return target == ErrNotTaken }

func refuse(format string, args ...any) error { return rejection{fmt.Errorf(format, args...)} }

var validMark = regexp.MustCompile(`^[0-9a-f]{64}$`)

// check says whether an upload is one that Plan could have made.
func (u Upload) check() error {
	most, what := limits.Picture, "image"
	if u.Archive {
		most, what = limits.Archive, "archive"
	}
	switch {
	case u.Size < 1:
		return refuse("it is empty")
	case u.Size > most:
		return refuse("it has %d MB; the limit per %s is %d MB", u.Size/1e6, what, most/1e6)
	case !validMark.MatchString(u.Mark), u.Name == "", u.Name != imageName(u.Name), filetype.Leftover(u.Name):
		return refuse("its description is damaged")
	}
	class := cmp.Or(u.Class, u.Fallback)
	if class == "" && u.Archive {
		return nil
	}
	if name, err := className(class); err != nil || name != class || u.Fallback != "" && !u.Archive {
		return refuse("%q is not a valid class name", class)
	}
	return nil
}

// part is the file that an upload is collected in.
func (p *Project) part(u Upload) string {
	data, _ := json.Marshal(u) // strings and numbers can be written
	sum := sha256.Sum256(data)
	return p.path(uploadsFolder, hex.EncodeToString(sum[:16]))
}

// Arrived says how much of an upload is here already, by its name and content.
func (p *Project) Arrived(u Upload) (Arrival, error) {
	if err := u.check(); err != nil {
		return Arrival{}, err
	}
	if u.Archive {
		if _, err := os.Stat(p.part(u) + wholeEnding); err == nil {
			return Arrival{Have: u.Size, Done: true}, nil
		}
	} else {
		at, there, err := p.place(u)
		if there || err != nil {
			return u.known(at, p.located.Load()), err
		}
	}
	info, err := os.Stat(p.part(u))
	if errors.Is(err, fs.ErrNotExist) {
		return Arrival{}, nil
	}
	if err != nil {
		return Arrival{}, err
	}
	if info.Size() > u.Size { // a disk has failed
		return Arrival{}, disk.Remove(p.part(u))
	}
	return Arrival{Have: info.Size()}, nil
}

// ErrOffset says that a part does not follow what is here. Test for it with errors.Is.
var ErrOffset = errors.New("this part does not continue the uploaded file")

// Receive takes the next part of an upload, and with the last one puts the file into its place. What came before an error stays.
func (p *Project) Receive(u Upload, offset int64, body io.Reader) (Arrival, error) {
	if err := u.check(); err != nil {
		return Arrival{}, err
	}
	part := p.part(u)
	if !p.take(part) {
		return Arrival{}, fmt.Errorf("%w: another part of it is being uploaded", ErrOffset)
	}
	defer p.release(part)
	f, err := disk.OpenFile(part, os.O_CREATE|os.O_RDWR, 0o644)
	if err != nil {
		return Arrival{}, err
	}
	have, err := f.Seek(0, io.SeekEnd)
	if err == nil && have != offset {
		err = fmt.Errorf("%w: %d bytes have been received", ErrOffset, have)
	}
	if err == nil {
		var n int64
		n, err = io.Copy(f, io.LimitReader(body, u.Size-have))
		have += n
	}
	if err == nil && have == u.Size {
		var mark string
		if mark, err = markOf(f, u.Size); err == nil && mark != u.Mark {
			err = refuse("the file changed during the upload; add it again")
		} else if err == nil {
			err = f.Sync()
		}
	}
	if err = errors.Join(err, f.Close()); errors.Is(err, ErrNotTaken) {
		return Arrival{}, errors.Join(err, disk.Remove(part))
	}
	if err != nil || have < u.Size {
		return Arrival{Have: have}, err
	}
	return p.settle(u, part)
}

func (p *Project) take(part string) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.busy[part] {
		return false
	}
	p.busy[part] = true
	return true
}

func (p *Project) release(part string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.busy, part)
}

// settle puts a file that is here as a whole into its place.
func (p *Project) settle(u Upload, part string) (Arrival, error) {
	if u.Archive { // its images are taken out by unpack
		return Arrival{Have: u.Size, Done: true}, p.collect(u, part)
	}
	u, sum, err := u.convert(part)
	if err != nil {
		return Arrival{}, errors.Join(refuse("%w", err), disk.Remove(part))
	}
	return p.keep(part, u, sum)
}

// convert refuses a file that is not an image, makes a JPEG or PNG of a HEIC or AVIF image in its file, and returns what is there then.
func (u Upload) convert(file string) (Upload, album.Sum, error) {
	data, err := imagefile.ReadFile(file, imagefile.Packed)
	if err != nil {
		return u, 0, err
	}
	if !filetype.Phone(data) {
		return u, album.SumOf(data), legible(data)
	}
	if data, err = heif.Convert(context.Background(), data); err != nil {
		return u, 0, err
	}
	if err := legible(data); err != nil {
		return u, 0, err
	}
	u.Name, u.Size = u.Name+heif.Ending(data), int64(len(data))
	if u.Mark, err = markOf(bytes.NewReader(data), u.Size); err != nil {
		return u, 0, err
	}
	return u, album.SumOf(data), disk.Write(file, 0o644, disk.Bytes(data))
}

// legible says what is wrong with a file that shall be an image. It decodes all of it, as small as can be, so that a file that is cut off is
// refused at once.
func legible(data []byte) error {
	if _, _, _, err := augment.Describe(data); err != nil {
		if what := filetype.Foreign(data[:min(len(data), filetype.HeadSize)]); what != "" {
			return errors.New(what)
		}
		return err
	}
	_, err := augment.DecodeAtLeast(data, 1, 1)
	return err
}

// place finds where an uploaded image goes. It is there already if its name has the same content, also in a class that the user has moved it to since.
func (p *Project) place(u Upload) (at album.Path, there bool, err error) {
	taken := func(string) bool { return false }
	if at.Class = u.Class; p.located.Load() {
		at.Class, taken = boxedFolder, labelTaken
	}
	if at.Name, there, err = place(p.path(imagesFolder, at.Class), u.Name, u.Size, u.Mark, taken); there || err != nil || p.located.Load() {
		return at, there, err
	}
	entries, err := os.ReadDir(p.path(imagesFolder))
	for _, e := range entries {
		if !album.IsUnsorted(e.Name()) && e.Name() != at.Class { // An unsorted image is to get the label.
			if moved, there, _ := place(p.path(imagesFolder, e.Name()), u.Name, u.Size, u.Mark, taken); there { // What is no folder has no images.
				return album.Path{Class: e.Name(), Name: moved}, true, nil
			}
		}
	}
	return at, false, err
}

// keep moves a file into the folder of its class, unless the project has that image. An unsorted one then gets the class.
func (p *Project) keep(file string, u Upload, sum album.Sum) (Arrival, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	at, there, err := p.place(u)
	if err != nil {
		return Arrival{}, err
	}
	copies, located := []album.Path{at}, p.located.Load()
	if !there {
		if copies, err = p.copiesOf(sum, u.Size); err != nil {
			return Arrival{}, err
		}
	}
	switch labelled := slices.IndexFunc(copies, func(c album.Path) bool { return !album.IsUnsorted(c.Class) }); {
	case len(copies) == 0:
		p.index.add(at, sum)
		return Arrival{u.Size, true, fateAdded, at}, p.upload(func(e *edit) error {
			if err := e.makeFolder(p.path(imagesFolder, at.Class)); err != nil {
				return err
			}
			return e.add(file, p.imagePath(at))
		})
	case labelled >= 0 || located || album.IsUnsorted(u.Class):
		return u.known(copies[max(0, labelled)], located), disk.Remove(file)
	}
	err = p.upload(func(e *edit) (err error) {
		at.Name, err = p.giveClass(e, copies, sum, u.Class)
		return err
	})
	return Arrival{u.Size, true, fateLabelled, at}, errors.Join(err, disk.Remove(file))
}

// giveClass labels the copies of an unsorted image, and returns the name of one. A test image then waits no longer, since the label has come without a guess.
func (p *Project) giveClass(e *edit, copies []album.Path, sum album.Sum, class string) (name string, err error) {
	for _, c := range copies {
		if name, err = p.moveOne(e, move{c, class}); err != nil {
			return "", err
		}
		p.index.add(album.Path{Class: class, Name: name}, sum)
	}
	test, err := p.testSet()
	if err != nil || !test.Has(sum) {
		return name, err
	}
	return name, p.markTest(e, []album.Sum{sum}, true)
}
