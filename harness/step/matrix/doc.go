// Package matrix describes the cells of the cases in cases/matrix, which send every command in every cluster situation.
//
// Such a case is a sheet. Its step "columns" names situations, and each step "row" after it stands for all calls of one command in them. A
// cell is one call in one column. It has its own keys, so it depends on no other cell and can be written as a small case of its own.
//
// Package cmdgen enumerates the calls. The runner starts the nodes, opens the connections and judges the answers.
package matrix
