package main

import (
	"bytes"
	_ "embed" // the page
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

// page is LEGAL.md without its table of modules.
//
//go:embed legal.md
var page string

// writeLegal writes the page with the license of every module in go.mod.
func writeLegal(file string) error {
	cmd := exec.Command("go", "mod", "download", "-json")
	cmd.Stderr = os.Stderr
	out, err := cmd.Output()
	if err != nil {
		return fmt.Errorf("go mod download: %w", err)
	}
	var rows []string
	for d := json.NewDecoder(bytes.NewReader(out)); d.More(); {
		var m struct{ Path, Dir string }
		if err := d.Decode(&m); err != nil {
			return err
		}
		l, err := license(m.Dir)
		if err != nil {
			return fmt.Errorf("%s: %w", m.Path, err)
		}
		rows = append(rows, fmt.Sprintf("| %s | %s |\n", m.Path, l))
	}
	slices.Sort(rows)
	return os.WriteFile(file, []byte(page+strings.Join(rows, "")), 0o644)
}

// licenses are recognized by a characteristic sentence.
var licenses = []struct{ name, sentence string }{
	{"Apache-2.0", "Apache License Version 2.0"},
	{"Apache-2.0", "Licensed under the Apache License, Version 2.0"},
	{"MIT", "is hereby granted, free of charge, to any person obtaining a copy"},
	{"ISC", "Permission to use, copy, modify, and/or distribute this software for any purpose"},
	{"MPL-2.0", "Mozilla Public License Version 2.0"},
	{"BSD-3-Clause", "be used to endorse or promote products derived from"},
	{"BSD-2-Clause", "Redistribution and use in source and binary forms"},
}

// license identifies the license of a module. An unknown one is an error, because it needs a review.
func license(dir string) (string, error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return "", err
	}
	var found []string
	for _, e := range entries {
		name := strings.ToLower(e.Name())
		if e.IsDir() || !strings.HasPrefix(name, "licen") && !strings.HasPrefix(name, "copying") {
			continue
		}
		text, err := os.ReadFile(filepath.Join(dir, e.Name()))
		if err != nil {
			return "", err
		}
		plain := strings.Join(strings.Fields(string(text)), " ")
		for _, l := range licenses {
			bsd3 := l.name == "BSD-2-Clause" && slices.Contains(found, "BSD-3-Clause")
			if strings.Contains(plain, l.sentence) && !bsd3 && !slices.Contains(found, l.name) {
				found = append(found, l.name)
			}
		}
	}
	if found == nil {
		return "", errors.New("unknown license; read it and add it to the list in tools/genpack")
	}
	return strings.Join(found, " and "), nil
}
