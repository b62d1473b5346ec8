//go:build !linux

package main

import "github.com/spf13/cobra"

// clusterCommands need Linux.
func clusterCommands() []*cobra.Command { return nil }
