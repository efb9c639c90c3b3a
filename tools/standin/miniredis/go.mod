module github.com/slotdiff/slotdiff/tools/standin/miniredis

go 1.27.0

require github.com/alicebob/miniredis/v2 v2.41.0

require github.com/yuin/gopher-lua v1.1.2 // indirect
