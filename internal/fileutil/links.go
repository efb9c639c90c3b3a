package fileutil

import (
	"fmt"
	"os"
	"path/filepath"

	"github.com/slotdiff/slotdiff/internal/lazyre"
)

const latest = "latest"

// PointLatest makes root/latest a link to the entry of root with that name. It fails if [CheckLatest] does.
func PointLatest(root, name string) error {
	if err := CheckLatest(root); err != nil {
		return err
	}
	tmp := filepath.Join(root, ".latest-"+name)
	if err := os.Symlink(name, tmp); err != nil {
		return err
	}
	return rename(tmp, filepath.Join(root, latest))
}

// runName matches the names that slotdiff gives to the directories of runs and campaigns.
var runName = lazyre.New(`^\d{8}T\d{6}Z-[^/]*$`)

// IsRunName reports whether a name is of the kind that slotdiff gives to the directory of a run or a campaign.
func IsRunName(name string) bool { return runName.MatchString(name) }

// CheckLatest returns an error if root/latest exists and is anything but a link to a run or a campaign in root.
func CheckLatest(root string) error {
	link := filepath.Join(root, latest)
	if _, err := os.Lstat(link); err != nil {
		return nil //nolint:nilerr // there is nothing to lose
	}
	to, err := os.Readlink(link)
	if err == nil && runName.MatchString(to) {
		return nil
	}
	if err == nil && to == filepath.Base(to) && isRun(link) { // a campaign that was renamed, and then resumed
		return nil
	}
	return fmt.Errorf("%s is not a link that slotdiff has made; move it, or choose another directory with --out", link)
}

func isRun(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, "summary.json"))
	_, stateErr := os.Stat(filepath.Join(dir, "state.json"))
	return err == nil || stateErr == nil
}
