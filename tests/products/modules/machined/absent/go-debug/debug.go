// Package debug replaces the profiler of Talos' debug builds, which does not compile with this version of Go.
package debug

import "context"

const Enabled, RaceEnabled = false, false

func ListenAndServe(context.Context, string, func(string)) error { return nil }
