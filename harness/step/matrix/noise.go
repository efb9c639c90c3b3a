package matrix

import (
	"strings"

	"github.com/slotdiff/slotdiff/harness/answer/noise"
	"github.com/slotdiff/slotdiff/harness/scenario"
)

// Learn is [noise.Learn] for the answers to the step on a line. Each cell of a row gets a mask of its own.
func Learn(c *scenario.Case, line int, blocks [][]string) noise.Mask {
	cells := SheetOf(c).Cells(line)
	if len(cells) == 0 {
		return noise.Learn(blocks)
	}
	answers := make([][][]string, len(cells))
	for _, block := range blocks {
		for i, answer := range Decode(cells, block) {
			answers[i] = append(answers[i], Lines(answer))
		}
	}
	masks := make([]noise.Mask, len(cells))
	for i := range cells {
		masks[i] = noise.Learn(answers[i])
	}
	return func(block []string) []string {
		own := Decode(cells, block)
		for i, answer := range own {
			own[i] = strings.Join(masks[i](Lines(answer)), lineBreak)
		}
		return Encode(cells, own)
	}
}

// Split returns the lines of each cell in the block of a row. It returns nil for any other step.
func (s *Sheet) Split(line int, block []string) (answers [][]string) {
	if cells := s.Cells(line); len(cells) > 0 {
		for _, answer := range Decode(cells, block) {
			answers = append(answers, append([]string{}, Lines(answer)...))
		}
	}
	return answers
}
