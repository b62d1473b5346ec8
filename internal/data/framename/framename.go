// Package framename names the frames of video clips, and finds the clips again among the names of images.
package framename

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"

	"pupil/internal/base/subset"
)

// Of names a frame after its clip and time: fox.mp4@00012.500s.jpg.
func Of(clip string, t time.Duration) string {
	return fmt.Sprintf("%s@%09.3fs.jpg", clip, t.Seconds())
}

// Time returns the time in a frame's name, in seconds.
func Time(name string) float64 {
	seconds, _ := strconv.ParseFloat(strings.TrimSuffix(name[strings.LastIndexByte(name, '@')+1:], "s.jpg"), 64)
	return seconds
}

var frameEnding = regexp.MustCompile(`^@\d{5,}\.\d{3}s\.jpg$`)

// Clip returns the clip in a frame's name, and any other name as it is.
func Clip(name string) string {
	if at := strings.LastIndexByte(name, '@'); at >= 0 && frameEnding.MatchString(name[at:]) {
		return name[:at]
	}
	return name
}

// Clips groups those of n images that have a frame's name by their clips. image also returns the scope in which a name is unique, such as its class.
func Clips[Scope comparable](n int, image func(i int) (name string, in Scope)) (clips [][]int) {
	type key struct {
		clip string
		in   Scope
	}
	place := map[key]int{}
	for i := range n {
		name, in := image(i)
		k := key{Clip(name), in}
		if k.clip == name {
			continue
		}
		if _, known := place[k]; !known {
			place[k], clips = len(clips), append(clips, nil)
		}
		clips[place[k]] = append(clips[place[k]], i)
	}
	return clips
}

// Anchors returns for each image the one that it must follow in a split: the middle frame of its clip, or else itself.
func Anchors(n int, image func(i int) (name string, label int)) []int {
	anchors := subset.All(n)
	for _, frames := range Clips(n, image) {
		for _, i := range frames {
			anchors[i] = frames[len(frames)/2]
		}
	}
	return anchors
}
