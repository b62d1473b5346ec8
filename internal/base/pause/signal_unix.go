//go:build unix

package pause

import (
	"os"
	"os/signal"

	"golang.org/x/sys/unix"
)

// catchJobControl leaves Ctrl-Z alone in the process group that leads its session, as under docker run -t. No shell could continue that group, so the
// kernel ignores the key.
func catchJobControl(to chan<- os.Signal) {
	session, _ := unix.Getsid(0) // neither call fails for the caller's own process
	if group, _ := unix.Getpgid(0); group != session {
		signal.Notify(to, unix.SIGTSTP, unix.SIGCONT)
	}
}

// relay stops or continues the children's groups. This process stops by SIGSTOP, since Go cannot restore the default action of SIGTSTP.
func relay(s os.Signal, later <-chan os.Signal) {
	mu.Lock()
	defer mu.Unlock()
	send := unix.SIGCONT
	if s == unix.SIGTSTP {
		send = unix.SIGSTOP
	}
	for pid := range children {
		_ = unix.Kill(-pid, send) // the child may just have ended
	}
	if send == unix.SIGSTOP && len(later) == 0 { // else the later signal decides
		_ = unix.Kill(os.Getpid(), send)
	}
}
