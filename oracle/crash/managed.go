package crash

import (
	"strings"

	"github.com/slotdiff/slotdiff/internal/lazyre"
)

var (
	javaHead  = lazyre.New(`^Exception in thread ".*?" ([\w.$]+)`)
	javaCause = lazyre.New(`^Caused by: ([\w.$]+)`)
	// javaFrame skips the class loader and the module, as in app//org.example.Bus.read or java.base/java.nio.Buffer.get.
	javaFrame = lazyre.New(`^\tat (?:[\w.@-]*/)*([\w.$<>]+)\(`)
	jvmSignal = lazyre.New(`^#\s+(SIG[A-Z]+|Internal Error)`)
	jvmFrame  = lazyre.New(`^# \w+ +(?:\[([^+\]]+).*?\] *([^+( ]*)|(?:\d+%? +)?(?:[cC]\d +)?([\w.$]+))`)

	dotNetHead  = lazyre.New(`^Unhandled [eE]xception[.:]\s*(.*)`)
	dotNetFatal = lazyre.New(`^(Fatal error|Stack overflow|Process terminated)\.(?: (.*))?$`)
	dotNetType  = lazyre.New(`(?:^|---> )([\w.+]+(?:Exception|Error))\b`)
	dotNetFrame = lazyre.New(`^ +at (?:\(wrapper [^)]*\) )?([^\s(\[]+)`)
)

// managedMessageLines is how many lines the message of an exception may have.
const managedMessageLines = 10

// readJava reads an uncaught exception, and names it by its root cause. One that the program caught and logged is not a report.
func readJava(r *Report, lines []string) int {
	m := javaHead.FindStringSubmatch(lines[0])
	if m == nil {
		return 0
	}
	r.Class, r.Kind = Uncaught, "uncaught "+m[1]
	r.show(lines[0])
	n, message := 1, true
	for i := 1; i < len(lines) && !javaHead.MatchString(lines[i]); i++ {
		line := lines[i]
		if m := javaCause.FindStringSubmatch(line); m != nil {
			r.Kind, r.Frames, r.excerpt = "uncaught "+m[1], nil, []string{lines[0], line}
			n, message = i+1, true
		} else if strings.HasPrefix(line, "\t") {
			if m := javaFrame.FindStringSubmatch(line); m != nil && !hasAnyPrefix(m[1], "java.", "javax.", "jdk.", "sun.", "kotlin.", "scala.") {
				r.addFrame(classAndMethod(m[1]), line)
			}
			n, message = i+1, false
		} else if !message || i-n > managedMessageLines {
			break
		}
	}
	return n
}

// readJVM reads the summary that the Java virtual machine prints when it crashes.
func readJVM(r *Report, lines []string) (n int) {
	r.Kind = "JVM crash"
	for ; n < len(lines) && strings.HasPrefix(lines[n], "#"); n++ {
		if m := jvmSignal.FindStringSubmatch(lines[n]); m != nil {
			r.Kind = "JVM crash: " + m[1]
		} else if n > 0 && lines[n-1] == "# Problematic frame:" {
			if m := jvmFrame.FindStringSubmatch(lines[n]); m != nil && m[2]+m[3] != "" {
				r.Frames = []string{classAndMethod(m[2] + m[3])}
			} else if m != nil {
				r.Place = m[1]
			}
		} else if n > 0 && lines[n] != "# Problematic frame:" {
			continue
		}
		r.show(lines[n])
	}
	return n
}

// readDotNet reads an unhandled exception of .NET or Mono. The innermost exception is named last, and its stack comes first.
func readDotNet(r *Report, lines []string) int {
	head := dotNetHead.FindStringSubmatch(lines[0])
	if head == nil {
		return 0
	}
	r.Class = Uncaught
	n, stack := readDotNetMessage(r, head[1], lines)
	if r.Kind == "" {
		return 0
	}
	return readDotNetStack(r, lines, stack, n)
}

// readDotNetMessage reads the lines before the stack, of which the first says text. It returns how many of them belong to the report, and
// the index of the first frame. That is len(lines) if no stack follows.
func readDotNetMessage(r *Report, text string, lines []string) (n, stack int) {
	for i, line := range lines {
		if dotNetFrame.MatchString(line) {
			return n, i
		}
		if i-n > managedMessageLines {
			break
		}
		if i > 0 {
			text = line
		}
		types := dotNetType.FindAllStringSubmatch(text, -1)
		if types != nil {
			r.Kind = "uncaught " + types[len(types)-1][1]
		}
		if types != nil || i == 0 {
			r.show(line)
			n = i + 1
		}
	}
	return n, len(lines)
}

// readDotNetStack reads the frames from lines[from] on. n is the number of lines in the report so far, and the result is the new number.
func readDotNetStack(r *Report, lines []string, from, n int) int {
	for i := from; i < len(lines); i++ {
		frame := dotNetFrame.FindStringSubmatch(lines[i])
		switch {
		case frame != nil:
			if !hasAnyPrefix(frame[1], dotNetRuntime...) {
				r.addFrame(classAndMethod(frame[1]), lines[i])
			}
			n = i + 1
		case hasAnyPrefix(strings.TrimSpace(lines[i]), "--- End of", "[ERROR] FATAL UNHANDLED"): // another stack follows, after its message
			n = i + 1
		case dotNetFrame.MatchString(lines[i-1]), i-n > managedMessageLines:
			return n
		}
	}
	return n
}

// readDotNetFatal reads an error that ends a .NET process without unwinding: an access violation, a stack overflow, a failed assertion or
// FailFast. Any program may log the same first words, so it is a report only if a stack follows.
func readDotNetFatal(r *Report, lines []string) (n int) {
	head := dotNetFatal.FindStringSubmatch(lines[0])
	if head == nil {
		return 0
	}
	r.Kind = strings.ToLower(head[1])
	if m := dotNetType.FindStringSubmatch(head[2]); m != nil {
		r.Kind += " " + m[1]
	} else if strings.HasPrefix(strings.ToLower(head[2]), "assertion failed") {
		r.Kind, r.Terse = "assertion failed", true
	}
	r.show(lines[0])
	for i := 1; i < len(lines) && i <= managedMessageLines+n; i++ {
		m := dotNetFrame.FindStringSubmatch(lines[i])
		if m == nil && n > 0 && !strings.HasPrefix(lines[i], "----") { // dashes enclose the frames of a recursion
			break
		}
		if m == nil {
			continue
		}
		if n = i + 1; !hasAnyPrefix(m[1], dotNetRuntime...) {
			r.addFrame(classAndMethod(m[1]), lines[i])
		}
	}
	return n
}

// dotNetRuntime begins the names of the runtime's own methods.
var dotNetRuntime = []string{"System.", "Microsoft.", "Mono."}

// classAndMethod removes the package or namespace from a method's name.
func classAndMethod(name string) string {
	method := max(0, strings.LastIndexByte(name, '.'))
	class := strings.LastIndexByte(strings.TrimSuffix(name[:method], "."), '.') // a constructor is Class..ctor
	return name[class+1:]
}
