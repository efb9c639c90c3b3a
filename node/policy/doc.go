// Package policy decides how a node handles input that crashes or corrupts Redis.
//
// In strict mode the node behaves as Redis does where Redis survives, and fails closed where it would not. In hardened mode the policy
// applies Bayes' rule to the [Evidence] in an input to estimate its [State], and takes the [Action] with the least expected loss. Priors,
// likelihoods and losses are constants. A defense ([A1]) must belong to one of three allowlisted classes ([Class]), and each class has a
// budget. If there is no class or no budget left, the node fails closed, as in strict mode.
//
// Two things turn the defenses off until a restart ([Policy.Off]): one input whose probability of unsafe divergence, P(S2), is at least
// [fallback.UnsafeAt], or two consecutive windows in which too many defended inputs still did something unsafe.
//
// Every decision of hardened mode is a [Record]. The package has no files and no clock: the caller stores the records and supplies the
// time.
package policy
