package main

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"pupil/augment/filetype"
	"pupil/internal/base/plain"
	"pupil/internal/base/plural"
	"pupil/internal/cli/config"
	"pupil/internal/data/source"
	"pupil/internal/data/video"
	"pupil/internal/task"
	"pupil/internal/task/tasks"
	"pupil/internal/task/timeline"
	"pupil/worker/student"
	"pupil/worker/student/images"
)

const videoHelp = "With ffmpeg installed, IMAGES can also be video clips, folders with clips, or one stream: a URL, or - for standard\n" +
	"input. A clip's summary looks like the answer for an image, and adds what was seen when; --sort and --xmp go by it.\n" +
	"Whatever appears in any frame counts, and a class such as \"empty\" wins only if nothing else does. Ctrl-C ends a\n" +
	"stream with its summary.\n\n"

// The values of --video.
const (
	videoFrames  = "frames"
	videoSummary = "summary"
	videoSkip    = "skip"
)

// videos are the flags about video, and the clips or the stream among the arguments.
type videos struct {
	mode       string
	rate       float64
	background []string
	authority  string
	verify     bool
	trust      video.Trust // by those two

	clips   []clip
	alone   bool     // there are no images
	endings []string // of the files next to images that are accounted for here
	stalled error    // is reported once the summary is saved
}

// clip is a video file or a stream.
type clip struct {
	name   string
	named  bool // it is an argument, and was not found in one
	file   source.Clip
	stream *video.Input // in place of the file
}

func (c clip) read(ctx context.Context, use func(video.Input) error) error {
	if c.stream != nil {
		return use(*c.stream)
	}
	return c.file.WithFile(ctx, func(file string) error { return use(video.File(file)) })
}

func (v *videos) flags(cmd *cobra.Command) {
	f := cmd.Flags()
	f.StringVar(&v.mode, "video", "", "what to report of a video: frames (and the summary), summary, or skip\n"+
		"(default: frames, but summary for the clips in a folder)")
	f.Float64Var(&v.rate, "fps", video.Rate, "frames to take from each second of video")
	f.StringSliceVar(&v.background, "background", nil, "classes that mean an empty scene in a video (default: names such as empty, blank or no_animal)")
	f.StringVar(&v.authority, "stream-ca", "", "PEM certificate to trust for a stream over TLS: the camera's own, or its CA's (default: the system's CAs)")
	f.BoolVar(&v.verify, "stream-verify", true, "verify the certificate of a stream over TLS")
}

func (v *videos) check(cmd *cobra.Command, c *student.Classifier) error {
	if !slices.Contains([]string{"", videoFrames, videoSummary, videoSkip}, v.mode) {
		return config.Usagef("--video is %q; give frames, summary or skip", v.mode)
	}
	if !(v.rate >= 0.001 && v.rate <= 1000) {
		return config.Usagef("--fps is %v; it must be 0.001 to 1000", v.rate)
	}
	if err := v.chooseTrust(); err != nil {
		return err
	}
	if err := onlyForClasses(cmd, c.Task(), "background"); err != nil {
		return err
	}
	for i, at := range images.Match(v.background, c.Classes) {
		if at < 0 {
			return config.Usagef("--background: %q is not one of the classes %s", v.background[i], task.Some(c.Classes, 10))
		}
		v.background[i] = c.Classes[at]
	}
	if !cmd.Flags().Changed("background") && c.Task() == tasks.Default {
		v.background = timeline.Background(c.Classes)
	}
	return nil
}

func (v *videos) chooseTrust() (err error) {
	switch v.trust.Everyone = !v.verify; {
	case v.authority == "":
	case !v.verify:
		return config.Usagef("give either --stream-ca or --stream-verify=false")
	default:
		if v.trust, err = video.ReadTrust(v.authority); err != nil {
			return config.Usagef("--stream-ca: %w", err)
		}
	}
	return nil
}

// openInputs sets the videos among the arguments aside, and opens the images.
func (p *prediction) openInputs(cmd *cobra.Command, c *student.Classifier, args []string) (*images.Set, error) {
	v := &p.videos
	if !p.onlyClasses {
		if err := v.check(cmd, c); err != nil {
			return nil, err
		}
		args = slices.DeleteFunc(expandClips(args), func(arg string) bool { return v.takeStream(cmd, arg) || v.takeClips(cmd, arg) })
	}
	if v.mode == videoSkip && len(v.clips) > 0 {
		printLine(cmd)("left out: " + plural.Count(len(v.clips), "video"))
		v.clips = nil
	}
	for _, c := range v.clips {
		switch {
		case c.named && !video.Installed():
			return nil, config.Usagef("%s: %w", c.name, video.ErrMissing)
		case c.stream != nil && len(v.clips)+len(args) > 1:
			return nil, config.Usagef("%s is a stream, which may never end; give it on its own", c.name)
		case v.mode == videoSummary && p.savesFrames():
			return nil, config.Usagef("--draw, --explain, --masks, --yolo and --coco need the frames; leave out --video summary")
		}
	}
	if v.alone = len(args) == 0; v.alone {
		return images.FromItems(nil), nil
	}
	set, err := openFor(cmd, c.Task(), args, &p.labels)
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

func (p *prediction) savesFrames() bool {
	return p.draw != "" || p.explain != "" || p.saved != labelFlags{}
}

// expandClips replaces the patterns that match clips by their files.
func expandClips(args []string) (expanded []string) {
	for _, arg := range args {
		files := []string{arg}
		if _, err := os.Stat(arg); err != nil {
			if matches, _ := filepath.Glob(arg); slices.ContainsFunc(matches, video.Named) {
				files = slices.DeleteFunc(matches, isFolder)
			}
		}
		expanded = append(expanded, files...)
	}
	return expanded
}

// takeStream adds an argument if it is a stream, and reports whether it is.
func (v *videos) takeStream(cmd *cobra.Command, arg string) bool {
	if video.IsURL(arg) && !images.IsImage(arg) {
		v.clips = append(v.clips, clip{name: video.Redact(arg), named: true, stream: new(video.URL(arg, v.trust))})
		return true
	}
	if arg != "-" {
		return false
	}
	stdin, isVideo := video.Sniff(cmd.InOrStdin())
	if cmd.SetIn(stdin); !isVideo {
		return false
	}
	v.clips = append(v.clips, clip{name: arg, named: true, stream: new(video.Pipe(stdin))})
	return true
}

// takeClips adds the clips of an argument, and reports whether it has nothing else.
func (v *videos) takeClips(cmd *cobra.Command, arg string) bool {
	if info, err := os.Stat(arg); arg == "-" || !isFolder(arg) && (images.IsImage(arg) || err == nil && !info.Mode().IsRegular()) {
		return false
	}
	found, err := source.ListClips(cmd.Context(), arg)
	if err != nil { // opening its images reports that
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
		printLine(cmd)(plain.Text(note))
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
func (v *videos) leaveOutSorted(cmd *cobra.Command, s *sorter) {
	all := len(v.clips)
	if v.clips = slices.DeleteFunc(v.clips, func(c clip) bool { return s.holds(c.name) }); len(v.clips) < all {
		printLine(cmd)("left out: " + plural.Count(all-len(v.clips), "clip") + " already in " + plain.Text(s.folder))
	}
}
