# An Indexed Job that runs the cases in four pods. JOB_COMPLETION_INDEX selects each pod's shard.
# The image contains slotdiff and the server under test; change the marked lines.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: slotdiff-results
spec:
  accessModes: [ReadWriteMany]
  resources:
    requests:
      storage: 1Gi
---
apiVersion: batch/v1
kind: Job
metadata:
  name: slotdiff-cases
spec:
  completionMode: Indexed
  completions: 4
  parallelism: 4
  activeDeadlineSeconds: 1800 # also if a pod never starts
  backoffLimitPerIndex: 0 # a divergence neither retries this shard nor stops the others
  template:
    spec:
      restartPolicy: Never
      containers:
        - name: slotdiff
          image: my-server-ci # yours
          command: [sh, -c]
          args:
            - slotdiff run --new --oracle "$ORACLE" --target "$TARGET" --shard "$((JOB_COMPLETION_INDEX + 1))/$SHARDS" --max-time 20m --out "/results/$JOB_COMPLETION_INDEX"
          env:
            - name: SLOTDIFF_PIPELINE
              value: "PIPELINE_ID" # kubernetes.sh fills it in
            - name: TARGET
              value: "cmd:/usr/local/bin/my-server" # the server under test
            - name: ORACLE
              value: auto # Redis; a fork names its last release
            - name: SHARDS
              value: "4" # must equal completions
          resources:
            requests:
              cpu: "2"
              memory: 2Gi
            limits:
              cpu: "2" # slotdiff sizes itself by the limit, or else by the whole node
          volumeMounts:
            - name: results
              mountPath: /results
      volumes:
        - name: results
          persistentVolumeClaim:
            claimName: slotdiff-results
