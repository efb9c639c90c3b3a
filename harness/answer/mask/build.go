package mask

import (
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/internal/lazyre"
)

const (
	ofProduct = "The name of the product is not behavior."
	ofVersion = "The version is not behavior."
	ofModules = "Which modules are loaded depends on the build and its configuration."
	ofTLS     = "Builds with and without TLS support give different errors when there is no certificate."

	noTLS = "<TLS is unavailable>"
)

// buildMasks hide what differs between two correct builds. Each leaves a value of the wrong shape as it is. They also apply to
// expected blocks, see [Expected].
var buildMasks = []Mask{
	{
		Name: "hello-server", Field: "the product name in HELLO, if it is one word", Reason: ofProduct,
		Kinds:  []string{"HELLO"},
		Before: "%1\n  \"server\"\n  \"redis\"", After: "%1\n  \"server\"\n  \"<product>\"", Leaves: "%1\n  \"server\"\n  \"\"",
		apply: memberString("server", product, "<product>"),
	},
	{
		Name: "hello-version", Field: "the version in HELLO, if it starts with MAJOR.MINOR.PATCH", Reason: ofVersion,
		Kinds:  []string{"HELLO"},
		Before: "%1\n  \"version\"\n  \"8.6.3\"", After: "%1\n  \"version\"\n  \"<version>\"", Leaves: "%1\n  \"version\"\n  \"latest\"",
		apply: memberString("version", version, "<version>"),
	},
	{
		Name: "hello-modules", Field: "the module list in HELLO, if it is an array whose entries have a name and a version",
		Reason: ofModules,
		Kinds:  []string{"HELLO"},
		Before: "%1\n  \"modules\"\n  *1\n    %2\n      \"name\"\n      \"vectorset\"\n      \"ver\"\n      :1",
		After:  "%1\n  \"modules\"\n  *<modules>",
		Leaves: "%1\n  \"modules\"\n  *1\n    \"vectorset\"",
		apply: eachTree(func(reply *block) {
			if list := reply.member("modules"); list != nil {
				hideModules(list)
			}
		}),
	},
	{
		Name: "module-list", Field: "the reply to MODULE LIST, if it is an array whose entries have a name and a version",
		Reason: ofModules,
		Kinds:  []string{"MODULE LIST"},
		Before: "*0", After: "*<modules>", Leaves: "*-1",
		apply: eachTree(hideModules),
	},
	{
		Name: "info-modules", Field: "INFO's module lines", Reason: ofModules,
		Kinds:  []string{"INFO"},
		Before: "$crlf\n| # Modules\n| module:name=vectorset,ver=1,api=1,filters=0", After: "$crlf\n| # Modules",
		Leaves: "$crlf\n| module:vectorset",
		apply: func(lines []string) []string {
			return slices.DeleteFunc(lines, moduleLine.MatchString)
		},
	},
	{
		Name: "info-redis-version", Field: "INFO's redis_version, if it starts with MAJOR.MINOR.PATCH", Reason: ofVersion,
		Kinds:  []string{"INFO"},
		Before: "redis_version:8.6.3", After: "redis_version:<version>", Leaves: "redis_version:8",
		apply: replaceText(`redis_version:`+version, "redis_version:<version>"),
	},
	{
		Name: "info-avg-ttl", Field: "INFO's avg_ttl, if a key has an expiry",
		Reason: "It depends on the clock, and Redis estimates it from random samples.",
		Kinds:  []string{"INFO"},
		Before: "db0:keys=3,expires=1,avg_ttl=9950,subexpiry=0", After: "db0:keys=3,expires=1,avg_ttl=<ms>,subexpiry=0",
		Leaves: "db0:keys=3,expires=0,avg_ttl=0,subexpiry=0",
		apply:  replaceText(`(db\d+:keys=\d+,expires=[1-9]\d*,avg_ttl=)\d+(,.*)?`, "${1}<ms>${2}"),
	},
	{
		Name: "lolwut-version", Field: "the product and version at the end of LOLWUT", Reason: ofVersion,
		Kinds:  []string{"LOLWUT"},
		Before: "$text\n| Redis ver. 8.6.3", After: "$text\n| <product> ver. <version>", Leaves: "$text\n| Redis ver.",
		apply: replaceText(`(.* )?`+product+` ver\. `+version, "${1}<product> ver. <version>"),
	},
	{
		Name: "memory-usage", Field: "the reply to MEMORY USAGE, if it is above 0", Reason: ofMemory,
		Kinds:  []string{"MEMORY USAGE"},
		Before: ":32", After: ":<bytes>", Leaves: ":0",
		apply: replaceText(`:[1-9]\d*`, ":<bytes>"),
	},
	{
		Name: "slot-stats-memory-bytes", Field: "memory-bytes of a slot, if it is above 0", Reason: ofMemory,
		Kinds:  []string{"CLUSTER SLOT-STATS"},
		Before: "%1\n  \"memory-bytes\"\n  :32", After: "%1\n  \"memory-bytes\"\n  :<bytes>", Leaves: "%1\n  \"memory-bytes\"\n  :0",
		apply: eachMember("memory-bytes", ":<bytes>", isPositive),
	},
	{
		Name: "slot-stats-cpu-usec", Field: "cpu-usec of a slot, if it is above 0", Reason: "It is a measured time.",
		Kinds:  []string{"CLUSTER SLOT-STATS"},
		Before: "%1\n  \"cpu-usec\"\n  :32", After: "%1\n  \"cpu-usec\"\n  :<usec>", Leaves: "%1\n  \"cpu-usec\"\n  :0",
		apply: eachMember("cpu-usec", ":<usec>", isPositive),
	},
	{
		Name: "expiretime-overflow", Field: "the reply to EXPIRETIME for the last half second of the 64-bit range",
		Reason: "Rounding overflows a signed integer, which is undefined in C (expire.c:ttlGenericCommand). No other time gives either " +
			"of the two results.",
		Kinds:  []string{"EXPIRETIME"},
		Before: ":-9223372036854775", After: ":<overflow>", Leaves: ":9223372036854775",
		apply: replaceText(`:(9223372036854776|-9223372036854775)`, ":<overflow>"),
	},
	{
		Name: "tls-config-set", Field: "the reason why CONFIG SET cannot enable TLS", Reason: ofTLS,
		Kinds:  []string{"CONFIG SET"},
		Before: "-ERR Unknown option or number of arguments for CONFIG SET - 'tls-cluster'", After: "-ERR tls-cluster: " + noTLS,
		Leaves: "-ERR CONFIG SET failed (possibly related to argument 'tls-cluster') - argument must be 'yes' or 'no'",
		apply: replaceText(`-ERR (?:Unknown option or number of arguments for CONFIG SET - '(tls-(?:cluster|replication|port))'`+
			`|CONFIG SET failed \(possibly related to argument '(tls-(?:cluster|replication|port))'\) - Unable to update TLS configuration\. Check server logs\.)`,
			"-ERR ${1}${2}: "+noTLS),
	},
	{
		Name: "tls-start", Field: "the reason why a server does not start with TLS enabled", Reason: ofTLS,
		Kinds:  []string{"start"},
		Before: "refused to start at tls-cluster yes", After: "refused to start\n" + noTLS, Leaves: "refused to start at tls-cluster maybe",
		apply: func(lines []string) []string {
			if tlsRefusal.MatchString(strings.Join(lines, "\n")) {
				return []string{"refused to start", noTLS}
			}
			return lines
		},
	},
}

// product and version are the shapes of these values, as regular expressions.
const (
	product = `[A-Za-z][\w.-]*`
	version = `\d+\.\d+\.\d+[\w.+-]*`
)

var (
	moduleLine = lazyre.New(`^\| module:name=[^,]+,ver=\d+(,|$)`)
	tlsRefusal = lazyre.New(`^refused to start( at tls-(cluster|replication) yes` +
		`|\nFailed to configure TLS\. Check logs for more info\.|\nFailed finding TLS support\.)$`)
)

// Expected returns an expected block without what depends on the build that it was recorded from, so that it can be compared with
// the result of [Apply]. The other masks do not apply: a recording has them already, and a wait condition written by hand must not
// become true for every value.
func Expected(ctx Context, lines []string) []string {
	for _, m := range buildMasks {
		if lines != nil && slices.Contains(m.Kinds, ctx.Kind) {
			lines = m.apply(slices.Clone(lines))
		}
	}
	return lines
}

// replaceText replaces every text line that matches pattern from start to end.
func replaceText(pattern, template string) func([]string) []string {
	re := lazyre.New(`^(?:` + pattern + `)$`)
	return eachText(func(text string) string { return re.ReplaceAllString(text, template) })
}

// memberString hides the string under a key of a reply if it matches pattern.
func memberString(key, pattern, placeholder string) func([]string) []string {
	re := lazyre.New(`^"(?:` + pattern + `)"$`)
	return eachTree(func(reply *block) {
		if v := reply.member(key); v != nil && re.MatchString(v.head()) {
			v.replace(`"` + placeholder + `"`)
		}
	})
}

// hideModules hides a well-formed module list (module.c:addReplyLoadedModules).
func hideModules(list *block) {
	if count, ok := strings.CutPrefix(list.head(), "*"); !ok || !isNumber(count) {
		return
	}
	for _, module := range list.children {
		name, ver := module.member("name"), module.member("ver")
		if name == nil || ver == nil || !strings.HasPrefix(name.head(), `"`) || !isInteger(ver.head()) {
			return
		}
	}
	list.replace("*<modules>")
	list.children = nil
}
