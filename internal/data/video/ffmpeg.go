package video

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"strconv"
	"strings"
	"sync"
	"time"

	"pupil/augment"
	"pupil/internal/base/system"
)

// helps has what help has returned, by topic.
var helps sync.Map

// help returns ffmpeg's help on a topic, which shows what the installed version can do; "": it gives none.
func help(topic string) string {
	text, _ := helps.LoadOrStore(topic, sync.OnceValue(func() string {
		ctx, cancel := context.WithTimeout(context.Background(), usualPatience)
		defer cancel()
		out, _ := exec.CommandContext(ctx, program, "-h", topic).Output() // decode reports an ffmpeg that does not run
		return string(out)
	}))
	return text.(func() string)()
}

// syncFlag is the option that decides whether ffmpeg repeats frames to fill gaps. Version 5.1 renamed it.
func syncFlag() string {
	if text := help("long"); text != "" && !strings.Contains(text, "-fps_mode") {
		return "-vsync"
	}
	return "-fps_mode"
}

// arguments make ffmpeg write frames to standard output as PPM. It turns them upright by itself.
func (in Input) arguments(o Options) []string {
	args := []string{
		"-nostdin", "-nostats", "-protocol_whitelist", in.protocols,
		"-flags", "+bitexact", "-max_pixels", strconv.Itoa(augment.MaxPixels), "-threads", strconv.Itoa(o.Threads),
	}
	if in.formats != "" {
		args = append(args, "-format_whitelist", in.formats)
	}
	if strings.HasPrefix(in.address, "rtsp") {
		args = append(args, "-rtsp_flags", "prefer_tcp") // UDP loses packets while the machine is busy
	}
	if in.stream { // the level info names the demuxer, and frames that wait for the probe would lose their time of arrival
		args = append(args, "-hide_banner", "-loglevel", "repeat+level+info", "-fpsprobesize", "0")
	} else {
		args = append(args, "-loglevel", "repeat+error")
	}
	return append(args, "-i", in.address, "-map", "0:V:0", "-vf", in.selection(o.Rate)+","+scaling(o.Side), syncFlag(), "passthrough", "-threads", "1",
		"-pix_fmt", "rgb24", "-c:v", "ppm", "-flush_packets", "1", "-f", "image2pipe", "pipe:1")
}

// selection is a filter that takes the first frame of each interval, and logs its stamp. For a stream it does so both by timestamp and by arrival,
// which leaves the choice to the clock. Variables 0 and 1 are the arrivals of this frame and the first, 2 and 3 this frame's intervals, and 4 and 5 those
// of the last one taken.
func (in Input) selection(rate float64) string {
	now := "0"
	if in.stream {
		now = "time(0)"
	}
	return fmt.Sprintf("select='st(0,%s);ifnot(n,st(1,ld(0)));st(2,floor((t-start_t)*%g+1e-6));st(3,floor((ld(0)-ld(1))*%[2]g+1e-6));"+
		"ifnot(gt(n,0)*eq(ld(2),ld(4))*eq(ld(3),ld(5)),st(4,ld(2));st(5,ld(3));%s;%s;1)'", now, rate, logged("t"), logged("ld(0)"))
}

// scaling is a filter that gives a frame square pixels, and at most some shorter side.
func scaling(side int) string {
	shrink := "1"
	if side > 0 {
		shrink = fmt.Sprintf("min(1,%d/min(iw*sar,ih))", side)
	}
	return fmt.Sprintf("scale='max(1,round(iw*sar*%s))':'max(1,round(ih*%[1]s))':flags=bicubic+bitexact+accurate_rnd+full_chroma_int", shrink)
}

// decode runs ffmpeg, and hands each frame to take.
func (in Input) decode(ctx context.Context, o Options, take func(Frame, stamp)) error {
	if !Installed() {
		return ErrMissing
	}
	secure, err := in.tlsOptions(ctx)
	if err != nil {
		return cmp.Or(context.Cause(ctx), err)
	}
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	log := &logWriter{address: in.address, stamps: make(chan stamp, 1024), done: ctx.Done()}
	cmd := exec.CommandContext(ctx, program, append(secure, in.arguments(o)...)...)
	cmd.Env = append(cmd.Environ(), "AV_LOG_FORCE_NOCOLOR=1")
	cmd.Stderr, cmd.SysProcAttr = log, system.OwnGroup()
	out, err := in.start(cmd)
	if err != nil {
		return fmt.Errorf("start %s: %w", program, err)
	}
	patience := cmp.Or(o.patience, usualPatience+time.Duration(1/o.Rate)*time.Second)
	watchdog := time.AfterFunc(patience, func() { stop(fmt.Errorf("%w: no frame for %.0f seconds", ErrStalled, patience.Seconds())) })
	defer watchdog.Stop()
	frames := 0
	for r := bufio.NewReader(out); ctx.Err() == nil; frames++ {
		f, err := readFrame(r)
		if err != nil {
			if errors.Is(err, ErrUnreadable) {
				stop(err)
			}
			break
		}
		select {
		case s := <-log.stamps:
			watchdog.Stop()
			take(f, s)
			watchdog.Reset(patience)
		case <-ctx.Done():
		}
	}
	exit := cmd.Wait()
	return cmp.Or(context.Cause(ctx), in.verdict(frames, log.fault, exit))
}

// start starts ffmpeg, and returns its output.
func (in Input) start(cmd *exec.Cmd) (io.Reader, error) {
	out, err := cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if in.stdin != nil {
		pipe, err := cmd.StdinPipe()
		if err != nil {
			return nil, err
		}
		go func() { // nobody waits for it, since a read of standard input cannot be interrupted
			defer pipe.Close()
			_, _ = io.Copy(pipe, in.stdin) // ffmpeg reports an input that breaks off
		}()
	}
	return out, cmd.Start()
}

// readFrame reads a PPM image as ffmpeg writes it.
func readFrame(r *bufio.Reader) (f Frame, err error) {
	const header = "P6\n%d %d\n255\n"
	if _, err := fmt.Fscanf(r, header, &f.Width, &f.Height); err != nil {
		return f, err
	}
	if min(f.Width, f.Height) < 1 || f.Width > augment.MaxPixels/f.Height {
		return f, fmt.Errorf("%w: its frames have %d x %d pixels; the limit is %d million", ErrUnreadable, f.Width, f.Height, augment.MaxPixels/1_000_000)
	}
	f.PPM = append(fmt.Appendf(nil, header, f.Width, f.Height), make([]byte, 3*f.Width*f.Height)...)
	_, err = io.ReadFull(r, f.pixels())
	return f, err
}

// verdict explains how ffmpeg ended. Its exit status is not enough: that is 0 for most truncated files.
func (in Input) verdict(frames int, fault string, exit error) error {
	why := "it has no frames"
	switch {
	case frames == 0 && strings.Contains(fault, "certificate"):
		return fmt.Errorf("%w: %w (%s says %.200q)", ErrUnreadable, ErrUntrusted, program, fault)
	case frames == 0 && in.stdin != nil && strings.HasSuffix(fault, invalidData):
		why = "it is not in a format that ffmpeg reads, nor an image or a tar file"
	case strings.Contains(fault, "matches no streams"):
		why = "it has no video track"
	case strings.Contains(fault, "not on whitelist"):
		why = "it is a playlist, or in a format that is not supported; give the clip itself, as MP4, AVI or MKV"
	case strings.Contains(fault, "moov atom not found"):
		why = "it has no index, as when a recording or a copy is interrupted"
	case strings.Contains(fault, "partial file") && in.stream && frames == 0:
		why = "an MP4 with its index at the end cannot be streamed; give it as a file"
	case fault != "":
		why = fmt.Sprintf("%s says %.200q", program, fault)
	case exit != nil:
		why = fmt.Sprintf("%s ended with %v", program, exit)
	case frames > 0:
		return nil
	}
	if frames > 0 {
		return fmt.Errorf("%w: %s", ErrDamaged, why)
	}
	return fmt.Errorf("%w: %s", ErrUnreadable, why)
}
