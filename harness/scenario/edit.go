package scenario

import "slices"

// Clone returns a copy whose steps can be edited without changing c.
func (c *Case) Clone() *Case {
	out := *c
	out.Sections = slices.Clone(c.Sections)
	for i := range out.Sections {
		sec := &out.Sections[i]
		sec.Steps = slices.Clone(sec.Steps)
		for j := range sec.Steps {
			sec.Steps[j] = sec.Steps[j].Clone()
		}
	}
	return &out
}

// AsWritten returns the case without "conf: native". That is c itself, unless it has that key.
func (c *Case) AsWritten() *Case {
	if !c.Header.NativeConf {
		return c
	}
	out := c.Clone()
	out.Header.NativeConf = false
	return out
}

// Clone returns a copy that can be edited without changing s.
func (s Step) Clone() Step {
	s.Words, s.Input, s.Expect = slices.Clone(s.Words), slices.Clone(s.Input), slices.Clone(s.Expect)
	return s
}

// Keep removes the steps for which keep returns false, and any sections left empty. i counts the steps of the case from 0.
func (c *Case) Keep(keep func(i int, s *Step) bool) {
	i := -1
	for k := range c.Sections {
		sec := &c.Sections[k]
		sec.Steps = slices.DeleteFunc(sec.Steps, func(s Step) bool {
			i++
			return !keep(i, &s)
		})
	}
	c.Sections = slices.DeleteFunc(c.Sections, func(s Section) bool { return len(s.Steps) == 0 })
}

// Reparse formats and parses an edited case, which gives its steps line numbers.
func (c *Case) Reparse() (*Case, error) {
	out, err := Parse(c.Path, Format(c))
	if err != nil {
		return nil, err
	}
	out.Loose = c.Loose
	return out, nil
}

// Conditional reports whether the expected block of the step is what it waits for, and not only an answer.
func (s *Step) Conditional() bool { return s.Actor == "wait" || s.Actor == "hold" }

// Option returns the value of the step's word key=value, and whether there is one.
func (s *Step) Option(key string) (Word, bool) {
	for _, w := range s.Words {
		if k, v, ok := w.KeyValue(); ok && k == key {
			return v, true
		}
	}
	return Word{}, false
}

// SetOption changes the value of the words key=value of the step.
func (s *Step) SetOption(key, value string) {
	for i, w := range s.Words {
		if k, _, ok := w.KeyValue(); ok && k == key {
			s.Words[i] = Lit(key + "=" + value)
		}
	}
}
