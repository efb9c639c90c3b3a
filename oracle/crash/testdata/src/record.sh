#!/bin/sh
# Builds the programs in this directory and saves what they print as ../NAME.log.
# Needs gcc, g++, libgoogle-glog-dev, rustc, go, a JDK, mono-mcs and mono-runtime.
set -eu
out=$(cd "$(dirname "$0")/.." && pwd)
tmp=$(mktemp -d)
trap 'rm -rf "$tmp"' EXIT
cp "$out"/src/* "$tmp"
cd "$tmp"

record() {
	name=$1
	shift
	env "$@" 2>&1 | sed "s|$tmp|/src|g" | head -n 90 >"$out/$name.log"
}

gcc -w -g -fsanitize=address bus.c -o asan
gcc -w -g -fsanitize=undefined bus.c -o ubsan
gcc -w -g -fsanitize=thread bus.c -o tsan
gcc -w bus.c -o plain
for bug in use-after-free double-free overflow null recursion; do record "asan-$bug" ./asan $bug; done
record asan-unsymbolized ASAN_OPTIONS=symbolize=0 ./asan use-after-free
record asan-color ASAN_OPTIONS=color=always ./asan use-after-free
record lsan ./asan leak
record ubsan ./ubsan undefined
record ubsan-stack UBSAN_OPTIONS=print_stacktrace=1 ./ubsan undefined
record tsan setarch -R ./tsan race
record glibc-assert ./plain assert
record glibc-double-free ./plain double-free

g++ -g -fsanitize=address -rdynamic bus.cc -lglog -o cxx
record asan-cxx ./cxx overflow
record cxx-terminate ./cxx throw
record glog-terminate ./cxx throw handler
for bug in check fatal null; do record "glog-$bug" ./cxx $bug handler; done

rustc -g bus.rs -o rust
for bug in index unwrap recursion allocation nounwind; do record "rust-$bug" RUST_BACKTRACE=1 ./rust $bug; done
record rust-full RUST_BACKTRACE=full ./rust index
record rust-thread RUST_BACKTRACE=1 ./rust index thread
record rust-no-backtrace RUST_BACKTRACE=0 ./rust index thread

go mod init example.org/server 2>/dev/null
mkdir go && mv bus.go go
go build -trimpath -o gobus ./go
go build -trimpath -race -o gorace ./go
for bug in index nil unlock; do record "go-$bug" ./gobus $bug; done
record go-race ./gorace race

javac -nowarn Bus.java 2>/dev/null
for bug in main thread handled native; do record "java-$bug" java -XX:-CreateCoredumpOnCrash Bus $bug; done

mcs -debug Bus.cs
record mono mono --debug -O=-inline Bus.exe
