//go:build profile && linux

package command

import (
	"fmt"
	"log"
	"os"
	"os/signal"
	"runtime/pprof"
	"syscall"
)

// A worker built with the tag profile writes a CPU profile of the time between two SIGUSR1, into PID.prof in the folder $CPU_PROFILES.
// See internal/tools/bench/cores.go.
func init() {
	signals := make(chan os.Signal, 2)
	signal.Notify(signals, syscall.SIGUSR1)
	go func() {
		if err := profile(signals, fmt.Sprintf("%s/%d.prof", os.Getenv("CPU_PROFILES"), os.Getpid())); err != nil {
			log.Fatal(err)
		}
	}()
}

// profile gives the file its name when it is complete.
func profile(signals <-chan os.Signal, name string) error {
	<-signals
	f, err := os.Create(name + ".part")
	if err != nil {
		return err
	}
	defer f.Close()
	if err := pprof.StartCPUProfile(f); err != nil {
		return err
	}
	<-signals
	pprof.StopCPUProfile()
	return os.Rename(f.Name(), name)
}
