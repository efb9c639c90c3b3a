package clock

import "errors"

// Choice is the value of --clock. The zero value leaves it to a probe.
type Choice string

// The choices.
const (
	Real    Choice = "real"
	Virtual Choice = "virtual"
)

func (c Choice) String() string { return string(c) }

// Type implements pflag.Value.
func (Choice) Type() string { return "string" }

// Set implements pflag.Value.
func (c *Choice) Set(value string) error {
	if *c = Choice(value); *c != Real && *c != Virtual {
		return errors.New("want real or virtual")
	}
	return nil
}

const (
	// LeftOut begins the line that says why a swarm has stayed in real time.
	LeftOut = "virtual time, because "
	// OnlyTargetIsReal is in that line if the reference could have left it. A report repeats it in its headline.
	OnlyTargetIsReal = "only the reference can run in virtual time"
	// CannotTakeTurns precedes the reason in the title of a finding, and in the first line of its trace.
	CannotTakeTurns = "the target cannot take turns: "
)

// ErrOnlyTargetIsReal is in the error of a command that needs virtual time, if the target is why there is none.
var ErrOnlyTargetIsReal = errors.New(OnlyTargetIsReal)
