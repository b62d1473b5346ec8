package video

import (
	"bytes"
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"
)

// ffmpeg can log only bare numbers, and they may land at the end of another thread's unfinished line. So a time is logged as a negative number of 16 digits:
// its microseconds, counted from an origin.
const (
	origin  = 2e15
	unknown = 1e15 // stands for NaN
)

const invalidData = "Invalid data found when processing input"

var stampLine = regexp.MustCompile(`-(\d{16})\.0{6}\s*$`)

// logged is an expression that logs another, which is in seconds.
func logged(seconds string) string {
	return fmt.Sprintf("print(0-if(isnan(%s),%g,%g+round(1e6*%[1]s)),8)", seconds, unknown, origin)
}

// logWriter divides ffmpeg's log into the stamps of frames and its first complaint.
type logWriter struct {
	address string
	stamps  chan stamp
	done    <-chan struct{}

	fault, demuxer string
	level          string    // of the last line that named one
	numbers        []float64 // of the next stamp
	partial        []byte
}

var (
	logPrefix = regexp.MustCompile(`^(?:\[[^]]* @ \w+\] *)*(?:\[(panic|fatal|error|warning|info)\] *)?`)
	inputLine = regexp.MustCompile(`^Input #0, (\S+), from `)
	// harmless are complaints about cameras' own JPEG segments, and about timestamps in our output, which has none.
	harmless = regexp.MustCompile(`unable to decode APP fields|non monotonically increasing dts|no version information available`)
)

func (w *logWriter) Write(p []byte) (int, error) {
	lines := bytes.Split(append(w.partial, p...), []byte("\n"))
	w.partial = lines[len(lines)-1]
	for _, line := range lines[:len(lines)-1] {
		w.read(string(line))
	}
	return len(p), nil
}

func (w *logWriter) read(line string) {
	prefix := logPrefix.FindStringSubmatch(line)
	text := strings.TrimSpace(line[len(prefix[0]):])
	if prefix[1] != "" {
		w.level = prefix[1]
	}
	switch found := stampLine.FindStringSubmatch(line); {
	case found != nil:
		w.number(found[1])
	case w.level == "info" || w.level == "warning":
		if input := inputLine.FindStringSubmatch(text); input != nil && w.demuxer == "" {
			w.demuxer = input[1]
		}
	case w.demuxer == "mpjpeg" && strings.HasSuffix(text, invalidData): // it says so of the boundary after the last frame
	case w.fault == "" && !harmless.MatchString(text):
		text = strings.NewReplacer(w.address+": ", "", w.address, "the input").Replace(text)
		w.fault = anyURL.ReplaceAllStringFunc(text, Redact)
	}
}

// number takes what the filter has printed: a frame's timestamp, and then its arrival.
func (w *logWriter) number(text string) {
	value, _ := strconv.ParseFloat(text, 64) // stampLine has matched it
	seconds := (value - origin) / 1e6
	if value == unknown {
		seconds = math.NaN()
	}
	if w.numbers = append(w.numbers, seconds); len(w.numbers) < 2 {
		return
	}
	select {
	case w.stamps <- stamp{w.numbers[0], w.numbers[1], w.demuxer}:
	case <-w.done:
	}
	w.numbers = w.numbers[:0]
}
