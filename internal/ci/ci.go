// Package ci says whether this process runs in a job of a CI system. Nobody watches such a job, and anybody may be able to read its log.
package ci

import (
	"os"
	"slices"
	"strings"
)

// PipelineVariable is the variable in which the user names the pipeline on a CI system that slotdiff does not know.
const PipelineVariable = "SLOTDIFF_PIPELINE"

// Variables returns the names of the environment variables that mark a CI job. Most systems set CI. Those that may not are Jenkins, Azure
// Pipelines, TeamCity, AWS CodeBuild and Bamboo.
func Variables() []string {
	return []string{
		"CI", PipelineVariable, "GITHUB_RUN_ID", "GITHUB_STEP_SUMMARY", "CI_PIPELINE_ID",
		"JENKINS_URL", "TF_BUILD", "TEAMCITY_VERSION", "CODEBUILD_BUILD_ID", "bamboo_planKey",
	}
}

// InJob reports whether this process runs in a CI job. CI=false and CI=0 count as not set.
func InJob() bool {
	return slices.ContainsFunc(Variables(), func(name string) bool {
		value := os.Getenv(name)
		isDenial := name == "CI" && (value == "0" || strings.EqualFold(value, "false"))
		return value != "" && !isDenial
	})
}
