package acl

import (
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/node/internal/cstr"
)

// merge joins the words of a parenthesized selector into one rule. bad is the index of an unmatched "(", or -1. Mirrors
// acl.c:ACLMergeSelectorArguments.
func merge(words []string) (rules []string, bad int) {
	bad = -1
	for i, w := range words {
		opens := bad < 0 && strings.HasPrefix(w, "(") && !strings.HasSuffix(w, ")")
		switch {
		case opens:
			bad = i
			rules = append(rules, w)
		case bad >= 0:
			rules[len(rules)-1] += " " + w
			if strings.HasSuffix(w, ")") {
				bad = -1
			}
		default:
			rules = append(rules, w)
		}
	}
	return rules, bad
}

// With returns a copy of u with the ACL SETUSER rules applied, or an error text. Mirrors acl.c:ACLStringSetUser.
func (u *User) With(words []string, allChannels bool) (changed *User, wrong string) {
	rules, bad := merge(words)
	if bad >= 0 {
		return nil, "Unmatched parenthesis in acl selector starting at '" + cstr.String(words[bad]) + "'."
	}
	c := u.Clone()
	for _, r := range rules {
		if fault := c.apply(r, allChannels); fault != "" {
			return nil, "Error in ACL SETUSER modifier '" + cstr.String(r) + "': " + string(fault)
		}
	}
	return c, ""
}

// CheckLine validates the arguments of a "user" line in redis.conf and returns an error text or "". Unknown commands are only rejected at
// startup, because modules load later. Mirrors acl.c:ACLAppendUserForLoading.
func CheckLine(words []string) string {
	rules, bad := merge(words[1:])
	if bad >= 0 {
		return "Error in user declaration '" + words[bad+1] + "': Unmatched parenthesis in selector definition"
	}
	u := New(words[0], false)
	for _, r := range rules {
		if fault := u.apply(r, false); fault != "" && fault != unknown {
			return "Error in user declaration '" + r + "': " + string(fault)
		}
	}
	return ""
}

// FromLine creates a user from the arguments of a "user" line. Mirrors acl.c:ACLLoadConfiguredUsers.
func FromLine(words []string, allChannels bool) (*User, error) {
	if HasSpaces(words[0]) {
		return nil, fmt.Errorf("spaces are not allowed in the name of a user: %q", words[0])
	}
	u := New(words[0], allChannels)
	rules, _ := merge(words[1:])
	for _, r := range rules {
		if fault := u.apply(r, allChannels); fault != "" {
			return nil, fmt.Errorf("ACL rule %q of user %q: %s", r, u.Name, fault)
		}
	}
	return u, nil
}

// ParseFile parses an ACL file. name is used only in the error text. Mirrors acl.c:ACLLoadFromFile.
func ParseFile(name, text string, allChannels bool) (users map[string]*User, wrong string) {
	users = map[string]*User{}
	var faults strings.Builder
	for i, line := range strings.Split(text, "\n") {
		place := fmt.Sprintf("%s:%d", name, i+1)
		line = strings.Trim(line, " \t\r\n")
		if line == "" {
			continue
		}
		words := strings.Split(line, " ")
		switch {
		case words[0] != "user" || len(words) < 2:
			fmt.Fprintf(&faults, "%s should start with user keyword followed by the username. ", place)
			continue
		case HasSpaces(words[1]):
			fmt.Fprintf(&faults, "'%s: username '%s' contains invalid characters. ", place, words[1])
			continue
		case users[words[1]] != nil:
			fmt.Fprintf(&faults, "WARNING: Duplicate user '%s' found on line %d. ", words[1], i+1)
			continue
		}
		u := New(words[1], allChannels)
		users[u.Name] = u
		rules, bad := merge(words[2:])
		if bad >= 0 {
			fmt.Fprintf(&faults, "%s: Unmatched parenthesis in selector definition.", place)
			continue
		}
		reported := false
		for _, r := range rules {
			r = strings.Trim(r, "\t\r\n")
			switch fault := u.apply(r, allChannels); {
			case fault == unknown: // safe to quote: the rule is not a password
				fmt.Fprintf(&faults, "%s: Error in applying operation '%s': %s. ", place, r, fault)
			case fault != "" && !reported:
				fmt.Fprintf(&faults, "%s: %s. ", place, fault)
				reported = true
			}
		}
	}
	if faults.Len() > 0 {
		return nil, faults.String() + "WARNING: ACL errors detected, no change to the previously active ACL rules was performed"
	}
	if users["default"] == nil {
		users["default"] = Default()
	}
	return users, ""
}

// Lines returns the users' ACL file lines, sorted by name.
func Lines(users map[string]*User) []string {
	var out []string
	for _, u := range users {
		out = append(out, u.String())
	}
	slices.SortFunc(out, func(a, b string) int { return strings.Compare(nameOf(a), nameOf(b)) })
	return out
}

func nameOf(line string) string { return strings.SplitN(line, " ", 3)[1] }
