package remote

import (
	"archive/zip"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"

	"pupil/coordinator/plan"
	"pupil/internal/data/dataset"
	"pupil/internal/data/imagefile"
	"pupil/internal/data/source"
	"pupil/internal/job"
	"pupil/internal/learn/facecrop"
	"pupil/storage"
	"pupil/storage/dir"
	"pupil/storage/location"
)

// photosFile holds the photographs of a round, named by their numbers. Each worker reads only its own parts of it.
const photosFile = "photos.zip"

// photoName finds a photograph's number in the name of one of its faces.
var photoName = regexp.MustCompile(`(\d+)\.jpg(?:#\d+)?$`)

// PrepareFaces lets the workers cut out a job's faces if its photographs are in a bucket, so that this machine needs no keys. The client's Release must follow.
func (c *Client) PrepareFaces(config *plan.Config) {
	if c.lease == nil {
		*c = c.withLease()
	}
	if workersRead(*config) {
		config.PackFaces = c.packFaces
	}
}

// packFaces is newjob.Config.PackFaces.
func (c Client) packFaces(ctx context.Context, images plan.Config, cropper *facecrop.Cropper) (*plan.Packed, error) {
	info, err := c.API.Storage(ctx)
	if err != nil {
		return nil, err
	}
	work, err := os.MkdirTemp("", "pupil-upload-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(work)
	here, err := dir.New(work)
	if err == nil {
		err = cropper.Save(ctx, here)
	}
	if err != nil {
		return nil, err
	}
	images.HoldOut = -1
	section := packSection(images, "")
	if section.Faces, err = c.uploader(info, true).Files(ctx, "the face finder", here, []string{facecrop.ConfigFile, facecrop.FinderFile}); err != nil {
		return nil, err
	}
	return c.readBucket(ctx, "faces", section)
}

// findFaces is newjob.Config.FindFaces. Each round has its own lease, so its photographs leave the cluster before the next ones come.
func (c Client) findFaces(ctx context.Context, round plan.FaceRound) (images int, err error) {
	info, err := c.API.Storage(ctx)
	if err != nil {
		return 0, err
	}
	if err := c.checkFree(ctx); err != nil {
		return 0, err
	}
	c = c.withLease()
	defer c.Release(ctx)
	work, err := os.MkdirTemp(round.Folder, "round")
	if err != nil {
		return 0, err
	}
	defer os.RemoveAll(work)
	here, err := dir.New(work)
	if err != nil {
		return 0, err
	}
	round.Bytes = min(round.Bytes, info.MaxUpload/2)
	if images, err = zipPhotos(ctx, round, filepath.Join(work, photosFile)); err != nil {
		return 0, err
	}
	if err := round.Cropper.Save(ctx, here); err != nil {
		return 0, err
	}
	folder, err := c.uploader(info, true).Images(ctx, "the photographs", here, []string{facecrop.ConfigFile, facecrop.FinderFile, photosFile})
	if err != nil {
		return 0, err
	}
	photos, _ := location.Join(folder, photosFile) // the folder is a URL
	spec, err := packingJob(&job.Pack{Images: photos, Labels: source.None, HoldOut: -1, Faces: folder}, info.URL)
	if err != nil {
		return 0, err
	}
	name, err := c.runShort(ctx, shortRun{kind: "faces", spec: spec, observe: countImages(func(done, _ int) { round.Progress(done) })})
	if err != nil {
		return 0, err
	}
	round.Images = round.Images[:images]
	faces := storage.Prefix(here, "faces")
	if err := storage.Copy(ctx, c.opener(info)(spec.Dataset.Train), faces, "", func(int64, int64) {}); err != nil {
		return 0, err
	}
	return images, takeFaces(ctx, round, faces, c.Storage(name))
}

// zipPhotos writes the first images of a round to a file, and returns how many it has come through. It leaves out those that cannot be read.
func zipPhotos(ctx context.Context, round plan.FaceRound, path string) (images int, err error) {
	const most = 50_000 // every worker holds their list
	file, err := os.Create(path)
	if err != nil {
		return 0, err
	}
	archive := zip.NewWriter(file)
	defer func() { err = errors.Join(err, archive.Close(), file.Close()) }()
	for size := int64(0); images < min(len(round.Images), most) && size < round.Bytes; images++ {
		data, err := round.Images[images].Read(ctx)
		if errors.Is(err, imagefile.ErrImage) {
			continue
		} else if err != nil {
			return 0, err
		}
		entry, err := archive.CreateHeader(&zip.FileHeader{Name: fmt.Sprintf("%d.jpg", images), Method: zip.Store}) // a format is told by its content
		if err != nil {
			return 0, err
		}
		if _, err := entry.Write(data); err != nil {
			return 0, err
		}
		size += int64(len(data))
	}
	return images, ctx.Err()
}

// takeFaces passes on what a run has found: the faces in its dataset, and the reasons in its report.
func takeFaces(ctx context.Context, round plan.FaceRound, packed, run storage.Bucket) error {
	report, err := packReport(ctx, run)
	if err != nil {
		return err
	}
	d, err := dataset.Open(ctx, packed)
	if err != nil {
		return err
	}
	s, err := d.Source(ctx)
	if err != nil {
		return err
	}
	faces, reasons := map[int][]dataset.Image{}, map[int]string{}
	for _, face := range s.Images {
		faces[photoNumber(face.Name)] = append(faces[photoNumber(face.Name)], face)
	}
	for _, l := range report.LeftOut {
		if l.Reason == facecrop.NoFace || l.Reason == facecrop.TooSmall { // else this machine tries the image itself
			reasons[photoNumber(l.Origin)] = l.Reason
		}
	}
	for i := range round.Images {
		r := facecrop.Result{Reason: reasons[i]}
		for _, face := range faces[i] {
			data, err := face.Read(ctx)
			if err != nil {
				return err
			}
			r.Faces = append(r.Faces, data)
		}
		if err := round.Take(i, r); err != nil {
			return err
		}
	}
	return nil
}

// photoNumber is -1 for a name that zipPhotos has not given.
func photoNumber(name string) int {
	if m := photoName.FindStringSubmatch(name); m != nil {
		if n, err := strconv.Atoi(m[1]); err == nil {
			return n
		}
	}
	return -1
}
