package pause

import "os"

// Windows has no job control.

func catchJobControl(chan<- os.Signal)  {}
func relay(os.Signal, <-chan os.Signal) {}
