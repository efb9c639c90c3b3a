#!/bin/sh
# Runs the two Jobs and exits with the exit code of the merge. Keep it next to kubernetes.yaml and kubernetes-merge.yaml.
set -eu
cd "$(dirname "$0")"
pipeline="$(date +%Y%m%d%H%M%S)-$$"

# run FILE JOB creates a Job and waits until it has ended, successfully or not.
run() {
    sed "s/PIPELINE_ID/$pipeline/" "$1" | kubectl apply -f -
    while true; do
        conditions=$(kubectl get job "$2" -o 'jsonpath={.status.conditions[*].type}')
        case "$conditions" in *Complete* | *Failed*) return ;; esac
        sleep 5
    done
}

kubectl delete job slotdiff-cases slotdiff-result --ignore-not-found --cascade=foreground
run kubernetes.yaml slotdiff-cases
run kubernetes-merge.yaml slotdiff-result
kubectl logs job/slotdiff-result || true
code=$(kubectl get pods -l job-name=slotdiff-result -o 'jsonpath={.items[0].status.containerStatuses[0].state.terminated.exitCode}') || true
exit "${code:-3}"
