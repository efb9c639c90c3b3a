# The Job that merges the shards. kubernetes.sh creates it after slotdiff-cases finishes; its pod exits with the overall exit code.
apiVersion: batch/v1
kind: Job
metadata:
  name: slotdiff-result
spec:
  backoffLimit: 0
  activeDeadlineSeconds: 600
  template:
    spec:
      restartPolicy: Never
      containers:
        - name: slotdiff
          image: my-server-ci # as in kubernetes.yaml
          command: [sh, -c]
          args:
            - slotdiff merge --new /results/[0-9]* --junit /results/junit.xml --out /results/merged
          env:
            - name: SLOTDIFF_PIPELINE
              value: "PIPELINE_ID" # kubernetes.sh fills it in
          volumeMounts:
            - name: results
              mountPath: /results
      volumes:
        - name: results
          persistentVolumeClaim:
            claimName: slotdiff-results
