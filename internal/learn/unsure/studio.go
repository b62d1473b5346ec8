package unsure

import (
	"encoding/json"
	"os"
	"path/filepath"

	"pupil/augment/filetype"
	"pupil/internal/base/disk"
)

// The studio keeps its images in a subfolder, with a folder for each class and one for the others.
const (
	sortedFolder   = "pictures"
	unsortedFolder = "unlabelled"
)

func isFolder(path ...string) bool {
	info, err := os.Stat(filepath.Join(path...))
	return err == nil && info.IsDir()
}

// Find returns the Keeper's folder that some images belong to, or "". The images are that folder itself, or those that Sorted returns.
func Find(images string) string {
	if filepath.Base(images) == sortedFolder && !isFolder(images, featuresFolder) {
		images = filepath.Dir(filepath.Clean(images))
	}
	if images == "" || !isFolder(images, featuresFolder) {
		return ""
	}
	return images
}

// Sorted returns where a Keeper's folder has its images since the studio has opened it. For any other folder, it returns "".
func Sorted(folder string) string {
	if folder == "" || !isFolder(folder, featuresFolder) || !isFolder(folder, sortedFolder) {
		return ""
	}
	return filepath.Join(folder, sortedFolder)
}

// Classes returns those of the model that kept a folder's images, or nil if the folder does not list them.
func Classes(folder string) (classes []string) {
	list, err := os.ReadFile(filepath.Join(folder, featuresFolder, classesFile))
	if err != nil || json.Unmarshal(list, &classes) != nil {
		return nil
	}
	return classes
}

// Arrange moves a Keeper's images to where the studio looks for unlabelled ones. Keepers add to that place from then on. Any other folder stays as it is.
func Arrange(folder string) error {
	if !isFolder(folder, featuresFolder) {
		return nil
	}
	to := filepath.Join(folder, sortedFolder, unsortedFolder)
	if err := disk.MkdirAll(to, 0o755); err != nil {
		return err
	}
	entries, err := os.ReadDir(folder)
	for _, e := range entries {
		if err == nil && !e.IsDir() && filetype.Picture(e.Name()) {
			err = disk.Rename(filepath.Join(folder, e.Name()), filepath.Join(to, e.Name()))
		}
	}
	return err
}

// destination is the folder for a new image.
func (k *Keeper) destination() string {
	if sorted := Sorted(k.folder); sorted != "" {
		return filepath.Join(sorted, unsortedFolder)
	}
	return k.folder
}
