package server

import "os"

// RememberEnv is the environment variable that turns the route cache "on" or "off" when a node starts. slotdiff lever measures both.
const RememberEnv = "SLOTNODE_REMEMBER"

// Remember is whether the route cache is on by default. slotdiff lever checks that this agrees with its measurement.
const Remember = true

func remembers() bool {
	switch os.Getenv(RememberEnv) {
	case "on":
		return true
	case "off":
		return false
	}
	return Remember
}
