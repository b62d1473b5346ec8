package predict

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"pupil/augment/filetype"
	"pupil/internal/base/plain"
	"pupil/internal/base/plural"
	"pupil/internal/base/system"
	"pupil/internal/base/usage"
	"pupil/internal/data/argument"
	"pupil/internal/data/glob"
	"pupil/internal/data/images"
	"pupil/internal/data/source"
	"pupil/internal/data/video"
	"pupil/internal/model"
	"pupil/internal/model/inference"
	"pupil/internal/task"
	"pupil/internal/task/timeline"
)

// The values of --video.
const (
	videoFrames  = "frames"
	videoSummary = "summary"
	videoSkip    = "skip"
)

// Video says how videos are read and reported.
type Video struct {
	Mode       string   // frames, summary or skip; "": frames, but summary for the clips in a folder
	Rate       float64  // frames to take from each second
	Background []string // classes that mean an empty scene; nil: those whose names say so
	Authority  string   // file of a certificate that a stream may have; "": the system's
	Verify     bool     // check a stream's certificate
}

// videos are the clips or the stream among the inputs.
type videos struct {
	Video
	console *inference.Console
	trust   video.Trust

	clips    []clip
	alone    bool     // there are no images
	endings  []string // of clips among images, which must not be reported as unread files
	faceless int      // frames that have no prediction for lack of a face
	stalled  error    // a stream's failure, which is reported once its summary is saved
}

// clip is a video file or a stream.
type clip struct {
	name   string
	named  bool // the user named the clip itself, not its folder
	file   source.Clip
	stream *video.Input // in place of the file
}

func (c clip) read(ctx context.Context, use func(video.Input) error) error {
	if c.stream != nil {
		return use(*c.stream)
	}
	return c.file.WithFile(ctx, func(file string) error { return use(video.File(file)) })
}

func (v *videos) check() error {
	if !slices.Contains([]string{"", videoFrames, videoSummary, videoSkip}, v.Mode) {
		return usage.Errorf("--video is %q; give frames, summary or skip", v.Mode)
	}
	if !(v.Rate >= 0.001 && v.Rate <= 1000) {
		return usage.Errorf("--fps is %v; it must be 0.001 to 1000", v.Rate)
	}
	return v.chooseTrust()
}

func (v *videos) chooseBackground(c *model.Classifier) error {
	if byClass := c.Task().Traits().ByClass; byClass && v.Background == nil {
		v.Background = timeline.Background(c.Classes)
		return nil
	} else if !byClass && v.Background != nil {
		return model.Inapplicable("background", c.Task().Name())
	}
	for i, at := range images.Match(v.Background, c.Classes) {
		if at < 0 {
			return usage.Errorf("--background: %q is not one of the classes %s", v.Background[i], task.Some(c.Classes, 10))
		}
		v.Background[i] = c.Classes[at]
	}
	return nil
}

func (v *videos) chooseTrust() (err error) {
	switch v.trust.Everyone = !v.Verify; {
	case v.Authority == "":
	case !v.Verify:
		return usage.Errorf("give either --stream-ca or --stream-verify=false")
	default:
		if v.trust, err = video.ReadTrust(v.Authority); err != nil {
			return usage.Errorf("--stream-ca: %w", err)
		}
	}
	return nil
}

// openInputs sets the videos among the arguments aside, and opens the images.
func (p *run) openInputs(ctx context.Context, args []string) (*images.Set, error) {
	defer system.CollectOften(25)() // a listing is most of what the command ever has in memory
	v := &p.videos
	if !p.OnlyClasses {
		args = slices.DeleteFunc(expandClips(args), func(arg string) bool { return v.takeStream(arg) || v.takeClips(ctx, arg) })
	}
	if v.Mode == videoSkip && len(v.clips) > 0 {
		v.console.Say("left out: " + plural.Count(len(v.clips), "video"))
		v.clips = nil
	}
	for _, c := range v.clips {
		switch {
		case c.named && !video.Installed():
			return nil, usage.Errorf("%s: %w", c.name, video.ErrMissing)
		case c.stream != nil && len(v.clips)+len(args) > 1:
			return nil, usage.Errorf("%s is a stream, which may never end; give it on its own", c.name)
		case v.Mode == videoSummary && p.savesFrames():
			return nil, usage.Errorf("--draw, --explain, --masks, --yolo and --coco need the frames; leave out --video summary")
		}
	}
	if v.alone = len(args) == 0; v.alone {
		return images.FromItems(nil), nil
	}
	set, err := p.source.Open(ctx, args)
	if err != nil {
		return nil, err
	}
	for _, ending := range v.endings {
		if set.Others[ending] > 1 {
			set.Others[ending]--
		} else {
			delete(set.Others, ending)
		}
	}
	return set, nil
}

func (o *Options) savesFrames() bool {
	return o.Draw != "" || o.Explain != "" || o.Saving != Saving{}
}

// expandClips replaces the patterns that match clips by their files.
func expandClips(args []string) (expanded []string) {
	for _, arg := range args {
		files := []string{arg}
		if _, err := os.Stat(arg); err != nil {
			if matches, _ := glob.Expand(arg); slices.ContainsFunc(matches, video.Named) {
				files = matches
			}
		}
		expanded = append(expanded, files...)
	}
	return expanded
}

// takeStream adds an argument if it is a stream, and reports whether it is.
func (v *videos) takeStream(arg string) bool {
	if video.IsURL(arg) && !argument.IsImage(arg) {
		v.clips = append(v.clips, clip{name: video.Redact(arg), named: true, stream: new(video.URL(arg, v.trust))})
		return true
	}
	if arg != "-" {
		return false
	}
	stdin, isVideo := video.Sniff(v.console.In)
	if v.console.In = stdin; !isVideo {
		return false
	}
	v.clips = append(v.clips, clip{name: arg, named: true, stream: new(video.Pipe(stdin))})
	return true
}

// takeClips adds the clips of an argument, and reports whether it has nothing else.
func (v *videos) takeClips(ctx context.Context, arg string) bool {
	if info, err := os.Stat(arg); arg == "-" || !inference.IsFolder(arg) && (argument.IsImage(arg) || err == nil && !info.Mode().IsRegular()) {
		return false
	}
	found, err := source.ListClips(ctx, arg)
	if err != nil { // the error recurs when the images are opened
		return false
	}
	paths := slices.Clone(found.Live)
	for _, file := range found.All {
		below := file.Path
		if found.Single {
			below = ""
		}
		v.clips, paths = append(v.clips, clip{name: nameBelow(arg, below), named: found.Single, file: file}), append(paths, file.Path)
	}
	for _, note := range found.Notes() {
		v.console.Say(plain.Text(note))
	}
	if found.Images {
		for _, path := range paths {
			v.endings = append(v.endings, filetype.Ending(path))
		}
	}
	return !found.Images
}

// nameBelow names a clip as an image in its place would be named.
func nameBelow(arg, path string) string {
	if address, _, _ := strings.Cut(arg, "?"); strings.Contains(address, "://") {
		return strings.TrimSuffix(strings.TrimSuffix(address, "/")+"/"+path, "/")
	}
	if path == "" {
		return arg
	}
	return filepath.Join(arg, filepath.FromSlash(path))
}

// leaveOutSorted drops the clips that are in the sorted folder.
func (v *videos) leaveOutSorted(s *sorter) {
	all := len(v.clips)
	if v.clips = slices.DeleteFunc(v.clips, func(c clip) bool { return s.holds(c.name) }); len(v.clips) < all {
		v.console.Say("left out: " + plural.Count(all-len(v.clips), "clip") + " already in " + plain.Text(s.Folder))
	}
}
