package studio

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"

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
	Have  int64  `json:"have"`            // bytes; what follows is to be sent
	Done  bool   `json:"done"`            // nothing is to be sent
	Known bool   `json:"known,omitempty"` // it was here before
	Name  string `json:"name,omitempty"`  // that an image has got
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
	if u.Class == "" && u.Archive {
		return nil
	}
	if name, err := className(u.Class); err != nil || name != u.Class {
		return refuse("%q is not a valid class name", u.Class)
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
		_, name, there, err := p.place(u)
		if there || err != nil {
			return Arrival{Have: u.Size, Done: true, Known: true, Name: name}, err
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
	here := Arrival{Have: u.Size, Done: true}
	u, err := u.convert(part)
	if err != nil {
		return Arrival{}, errors.Join(refuse("%w", err), disk.Remove(part))
	}
	here.Name, here.Known, err = p.keep(part, u)
	return here, err
}

// convert refuses a file that is not an image, makes a JPEG or PNG of a HEIC or AVIF image in its file, and returns what is there then.
func (u Upload) convert(file string) (Upload, error) {
	data, err := imagefile.ReadFile(file, imagefile.Packed)
	if err != nil {
		return u, err
	}
	if !filetype.Phone(data) {
		return u, legible(data)
	}
	if data, err = heif.Convert(context.Background(), data); err != nil {
		return u, err
	}
	if err := legible(data); err != nil {
		return u, err
	}
	u.Name, u.Size = u.Name+heif.Ending(data), int64(len(data))
	if u.Mark, err = markOf(bytes.NewReader(data), u.Size); err != nil {
		return u, err
	}
	return u, disk.Write(file, 0o644, disk.Bytes(data))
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

// place finds the folder and the name of an uploaded image. It is there already if the user has moved it to some class since.
func (p *Project) place(u Upload) (folder, name string, there bool, err error) {
	folder, taken := p.path(imagesFolder, u.Class), func(string) bool { return false }
	if p.located.Load() {
		folder, taken = p.path(imagesFolder, boxedFolder), labelTaken
	}
	if name, there, err = place(folder, u.Name, u.Size, u.Mark, taken); there || err != nil || p.located.Load() {
		return folder, name, there, err
	}
	entries, err := os.ReadDir(p.path(imagesFolder))
	for _, e := range entries {
		if other := p.path(imagesFolder, e.Name()); !album.IsUnsorted(e.Name()) && other != folder { // an unsorted image is to get the label
			if moved, there, _ := place(other, u.Name, u.Size, u.Mark, taken); there { // what is no folder has no images
				return other, moved, true, nil
			}
		}
	}
	return folder, name, false, err
}

// keep moves a file into the folder of its class.
func (p *Project) keep(file string, u Upload) (name string, known bool, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	folder, name, known, err := p.place(u)
	if err != nil {
		return "", false, err
	}
	if known {
		return name, true, disk.Remove(file)
	}
	return name, false, p.upload(func(e *edit) error {
		if err := e.makeFolder(folder); err != nil {
			return err
		}
		return e.add(file, filepath.Join(folder, name))
	})
}
