// Package unsure keeps the images that a cascade has sent to its teacher, or a sample of those from another site, so that an update can
// teach them to the student.
//
//	k, err := unsure.Open("kept", 1e9, teacher, warn)
//	k.Keep(image, features)
//	features := unsure.Features("kept", teacher, sum, width) // later, in any process
//
// The folder is an ordinary one of unlabelled images, each named by its dataset.Sum. The teacher's features are hidden beside them, in
// .pupil-features/TEACHER/SUM.npy, where they stay valid when an image is moved into a class's folder; see Arrange.
package unsure

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"pupil/augment"
	"pupil/internal/base/disk"
	"pupil/internal/base/usage"
	"pupil/internal/data/dataset"
	"pupil/storage/location"
	"pupil/storage/npy"
)

const (
	featuresFolder = ".pupil-features"
	classesFile    = "classes.json" // in featuresFolder
)

// Teacher identifies a teacher's features, apart from their precision.
type Teacher string

// Identify returns the Teacher that sees images in a plain view. Its weights are known by a job's teacher.sha256 or, if the job has none, by their values.
func Identify(pin string, view augment.Config, weights ...[]float32) Teacher {
	const chunk = 1 << 16
	hash := sha256.New()
	_ = json.NewEncoder(hash).Encode([]any{pin, view}) // a valid view has only finite numbers
	for i := 0; pin == "" && i < len(weights); i++ {
		var data []byte
		for some := range slices.Chunk(weights[i], chunk) {
			data = npy.Append(data[:0], some)
			hash.Write(data)
		}
	}
	return Teacher(fmt.Sprintf("%.8x", hash.Sum(nil)))
}

func featuresPath(folder string, t Teacher, sum string) string {
	return filepath.Join(folder, featuresFolder, string(t), sum+".npy")
}

// Features returns a teacher's features of the image with a dataset.Sum. It returns nil if they are missing, damaged or of another width.
func Features(folder string, t Teacher, sum string, width int) []float32 {
	data, err := os.ReadFile(featuresPath(folder, t, sum))
	if err != nil {
		return nil
	}
	file, row := bytes.NewReader(data), make([]float32, width)
	h, err := npy.ReadHeader(file, file.Size())
	if err != nil || h.Rows != 1 || h.Columns != width {
		return nil
	}
	if r := (npy.Reader{Header: h, File: file}); r.Read(row, 0) != nil {
		return nil
	}
	return row
}

// Keeper adds images to a folder, which other processes may add to as well. It is safe for concurrent use.
type Keeper struct {
	Classes []string // the model's, which are saved with the first image so that the studio can offer them

	folder  string
	limit   int64   // bytes
	teacher Teacher // "": the images have no features
	split   bool    // another Keeper has the siteFolder
	warn    func(text string)
	offered chan offer

	mu sync.Mutex // guards the fields below

	// Of the folder, as it was last measured and has been added to since:
	sums     map[string]bool
	size     int64
	measured time.Time
	stale    int64 // the size at which to measure again

	kept         int
	full, failed bool // the user has been told so
}

type offer struct {
	image    []byte
	features []float32
}

// Open returns a Keeper that lets a folder grow to so many bytes. It refuses only a name that cannot be a local folder. Any later trouble goes to warn,
// once for each kind.
func Open(folder string, limit int64, t Teacher, warn func(text string)) (*Keeper, error) {
	if info, err := os.Stat(folder); folder == "" || strings.Contains(folder, "://") || err == nil && !info.IsDir() {
		return nil, usage.Errorf("--keep-unsure is %q, which is no local folder; give one, such as unsure/", location.Redact(folder))
	}
	return newKeeper(folder, limit, t, warn), nil
}

func newKeeper(folder string, limit int64, t Teacher, warn func(text string)) *Keeper {
	const waiting = 16 // images, which may be large
	return &Keeper{folder: folder, limit: limit, teacher: t, warn: warn, offered: make(chan offer, waiting)}
}

// Folder is where the images are kept.
func (k *Keeper) Folder() string { return k.folder }

// Counts returns how many images the Keeper has added, and how many the folder has. The latter is 0 before the first Keep.
func (k *Keeper) Counts() (added, all int) {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.kept, len(k.sums)
}

// Keep adds an encoded image with the teacher's features, unless the folder has it already or is full.
func (k *Keeper) Keep(image []byte, features []float32) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.size >= k.stale || time.Since(k.measured) > time.Minute {
		k.measure()
	}
	sum, row := dataset.Sum(image), []byte(nil)
	if k.teacher != "" {
		row = npy.Append(npy.Encode(1, len(features)), features)
	}
	size := int64(len(image) + len(row))
	if k.sums[sum] {
		return
	}
	if k.size+size > k.limit {
		k.warnOnce(&k.full, fmt.Sprintf("%s has reached its --keep-size, so no more images are kept; raise that, or empty the folder after an update", k.folder))
		return
	}
	switch err := k.write(sum, image, row); {
	case errors.Is(err, fs.ErrExist): // another process was quicker
	case err != nil:
		k.warnOnce(&k.failed, fmt.Sprintf("some images are not kept, because %s cannot be written: %v", k.folder, err))
		return
	default:
		k.kept++
	}
	k.sums[sum], k.size = true, k.size+size
}

func (k *Keeper) warnOnce(told *bool, text string) {
	if !*told {
		*told = true
		k.warn(text)
	}
}

// write saves the features first, so that no image is without them.
func (k *Keeper) write(sum string, image, row []byte) error {
	format, _, _, err := augment.Describe(image)
	if err != nil {
		return err
	}
	features, folder := featuresPath(k.folder, k.teacher, sum), k.destination()
	file := filepath.Join(folder, sum+"."+strings.Replace(strings.ToLower(format), "jpeg", "jpg", 1))
	if row == nil {
		if err := disk.MkdirAll(folder, 0o755); err != nil {
			return err
		}
		return disk.Create(file, 0o644, disk.Bytes(image))
	}
	if err := cmp.Or(disk.MkdirAll(filepath.Dir(features), 0o755), disk.MkdirAll(folder, 0o755)); err != nil {
		return err
	}
	if k.kept == 0 && k.Classes != nil {
		list, _ := json.Marshal(k.Classes)
		_ = disk.Write(filepath.Join(k.folder, featuresFolder, classesFile), 0o644, disk.Bytes(list)) // without the list, the user types the names
	}
	if err = disk.Write(features, 0o644, disk.Bytes(row)); err == nil {
		err = disk.Create(file, 0o644, disk.Bytes(image))
	}
	if _, missing := os.Stat(file); missing != nil {
		_ = disk.Remove(features) // a leftover only takes space
	} else if !errors.Is(err, fs.ErrExist) { // the image is whole, even if its folder could not be synced
		return nil
	}
	return err
}

// measure finds what the folder holds by now, in its subfolders too. Other processes may be filling the same room, so the next measurement is due
// when a small share of that room is used.
func (k *Keeper) measure() {
	const share = 16
	k.sums, k.size, k.measured = map[string]bool{}, 0, time.Now()
	_ = fs.WalkDir(os.DirFS(k.folder), ".", func(path string, entry fs.DirEntry, err error) error {
		if err == nil && k.split && path == siteFolder && entry.IsDir() {
			return fs.SkipDir
		}
		if err != nil || entry.IsDir() { // what cannot be read counts as empty
			return nil
		}
		if info, err := entry.Info(); err == nil {
			k.size += info.Size()
		}
		if sum, _, _ := strings.Cut(entry.Name(), "."); len(sum) == sumDigits && !strings.HasPrefix(path, featuresFolder) {
			k.sums[sum] = true
		}
		return nil
	})
	k.stale = k.size + 1 + max(0, k.limit-k.size)/share
}

var sumDigits = len(dataset.Sum(nil))

// Offer has Run keep an image. It never waits, and so drops the image if the disk is far behind.
func (k *Keeper) Offer(image []byte, features []float32) {
	select {
	case k.offered <- offer{image, features}:
	default:
	}
}

// Sink returns Keep for a caller that can wait for the disk, and Offer for any other.
func (k *Keeper) Sink(waits bool) func(image []byte, features []float32) {
	if waits {
		return k.Keep
	}
	return k.Offer
}

// Run keeps the offered images until ctx ends, and then those that are still waiting.
func (k *Keeper) Run(ctx context.Context) {
	for ctx.Err() == nil || len(k.offered) > 0 {
		select {
		case o := <-k.offered:
			k.Keep(o.image, o.features)
		case <-ctx.Done():
		}
	}
}
