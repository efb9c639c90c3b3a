# golangci-lint v2. What go vet and tests/repotest say already is not said again.
version: "2"

run:
  tests: true
  build-tags: [slow]

linters:
  default: none
  enable:
    - bodyclose
    - copyloopvar
    - durationcheck
    - errcheck
    - errorlint
    - forbidigo
    - gocheckcompilerdirectives
    - godot
    - govet
    - ineffassign
    - intrange
    - makezero
    - mirror
    - misspell
    - modernize
    - nilerr
    - nolintlint
    - nosprintfhostport
    - reassign
    - revive
    - staticcheck
    - testifylint
    - unconvert
    - unparam
    - unused
    - usestdlibvars
    - usetesting
    - wastedassign
    - whitespace
  settings:
    errcheck:
      exclude-functions:
        - fmt.Fprint
        - fmt.Fprintf
        - fmt.Fprintln
        - (io.Closer).Close
        - (net.Conn).Close
        - (*os.File).Close
        - (net.Conn).SetDeadline
        - (net.Conn).SetReadDeadline
        - (net.Conn).SetWriteDeadline
        - os.Remove
        - os.RemoveAll
    errorlint:
      # A comparison with io.EOF straight from a Read is right, and the hot path of the readers.
      comparison: false
      # A type switch on an error that this package has just made is right too.
      asserts: false
    forbidigo:
      forbid:
        - pattern: ^print(ln)?$
          msg: output goes to the writer that the command was given
        - pattern: ^fmt\.Print(f|ln)?$
          msg: output goes to the writer that the command was given
    govet:
      enable-all: true
      disable:
        - fieldalignment # layout follows meaning
        - shadow # err in an inner scope is the language's own manner
    misspell:
      locale: US
      ignore-rules:
        # In tests of unknown keys.
        - clas
        - colour
        # In cause keys and terms, which users have stored.
        - behaviour
        - dialled
        # Redis's own texts.
        - cancelled
        - cancelling
        - serialise
    modernize:
      disable:
        - slicesbackward # its fix shadows the outer value in nested loops
    nolintlint:
      require-explanation: true
      require-specific: true
    revive:
      rules:
        - name: blank-imports
        - name: context-as-argument
        - name: context-keys-type
        - name: dot-imports
        - name: error-naming
        - name: error-return
        - name: error-strings
        - name: errorf
        - name: exported
        - name: if-return
        - name: increment-decrement
        - name: indent-error-flow
        - name: package-comments
        - name: range
        - name: receiver-naming
        - name: superfluous-else
        - name: unexported-return
        - name: unreachable-code
        - name: var-declaration
        - name: waitgroup-by-value
    staticcheck:
      checks:
        - all
        - -ST1000 # revive says it, with the file
        - -ST1020 # a comment may begin with the sentence it needs
        - -ST1021
        - -ST1022
        - -QF1001 # "not a or b" can be the clearer sentence
        - -QF1008 # an embedded field's name may help the reader
  exclusions:
    generated: strict
    presets:
      - std-error-handling
    rules:
      - path: _test\.go
        linters: [unparam, errcheck, forbidigo]
      # Programs that people run by hand print.
      - path: ^(cmd|tools|tests)/
        linters: [forbidigo]

formatters:
  enable:
    - gofumpt
    - gci
  settings:
    gofumpt:
      module-path: github.com/slotdiff/slotdiff
      extra-rules: false
    gci:
      sections: [standard, default, "prefix(github.com/slotdiff/slotdiff)"]

issues:
  max-issues-per-linter: 0
  max-same-issues: 0
