# Each nightly run is one Job: pods 1 to 3 each run a shard, and pod 0 waits for them and reports. For another
# number N of shards, change the argument --shard to …/N@…, and completions and parallelism to N + 1.
apiVersion: batch/v1
kind: CronJob
metadata: {name: clusterspec-nightly}
spec:
  schedule: "0 1 * * *"
  timeZone: Etc/UTC
  concurrencyPolicy: Forbid
  startingDeadlineSeconds: 7200
  successfulJobsHistoryLimit: 3
  failedJobsHistoryLimit: 3
  jobTemplate:
    spec:
      completionMode: Indexed
      completions: 4
      parallelism: 4
      activeDeadlineSeconds: 108000 # longer than nightly.deadline, which ends the run with a report
      # Only for pods that ended without an outcome, such as those of a node that was lost.
      backoffLimitPerIndex: 3
      podFailurePolicy:
        rules:
        # The first rule that matches decides: an evicted pod is run again, whatever its exit status.
        - action: Ignore
          onPodConditions: [{type: DisruptionTarget, status: "True"}]
        # Red, unknown, refused and a wrong inventory are outcomes. A scenario is never repeated until it passes.
        - action: FailIndex
          onExitCodes: {containerName: night, operator: In, values: [1, 2, 3, 4]}
      template:
        spec:
          restartPolicy: Never
          serviceAccountName: clusterspec
          automountServiceAccountToken: false
          shareProcessNamespace: true # so that PID 1 reaps orphaned Chromium processes
          terminationGracePeriodSeconds: 960 # to restore what a scenario has changed
          securityContext:
            runAsNonRoot: true
            runAsUser: 10001
            runAsGroup: 10001
            fsGroup: 10001
            fsGroupChangePolicy: OnRootMismatch
            seccompProfile: {type: RuntimeDefault}
          containers:
          - name: night
            image: clusterspec
            args:
            - -m
            - clusterspec.nightly
            - --inventory=/etc/clusterspec/cluster.toml
            - --run-dir=/var/lib/clusterspec-nightly/cluster
            - --shard=$(JOB_COMPLETION_INDEX)/3@$(NIGHT)
            env:
            - name: NIGHT
              valueFrom: {fieldRef: {fieldPath: "metadata.labels['batch.kubernetes.io/controller-uid']"}}
            - {name: KUBECONFIG, value: /run/secrets/clusterspec/kubeconfig}
            - {name: CREDENTIALS_DIRECTORY, value: /run/secrets/credentials}
            - {name: CLUSTERSPEC_CACHE, value: /var/lib/clusterspec-nightly/cache}
            - {name: XDG_STATE_HOME, value: /var/lib/clusterspec-nightly/state}
            - {name: XDG_CACHE_HOME, value: /tmp/cache}
            - {name: HOME, value: /tmp}
            - {name: PYTHONDONTWRITEBYTECODE, value: "1"}
            securityContext:
              allowPrivilegeEscalation: false
              readOnlyRootFilesystem: true
              capabilities: {drop: [ALL]}
            resources:
              requests: {cpu: 500m, memory: 1Gi}
              limits: {memory: 4Gi}
            volumeMounts:
            - {name: runs, mountPath: /var/lib/clusterspec-nightly}
            - {name: scratch, mountPath: /tmp}
            - {name: inventory, mountPath: /etc/clusterspec}
            - {name: access, mountPath: /run/secrets/clusterspec}
            - {name: credentials, mountPath: /run/secrets/credentials}
            - {name: client, mountPath: /etc/ssh/ssh_config.d/clusterspec.conf, subPath: ssh.conf}
          volumes:
          - name: runs
            persistentVolumeClaim: {claimName: clusterspec-nightly}
          - name: scratch
            emptyDir: {}
          - name: inventory
            configMap: {name: clusterspec-inventory}
          - name: client
            configMap: {name: clusterspec-client}
          - name: credentials
            secret: {secretName: clusterspec-credentials, optional: true, defaultMode: 0440}
          - name: access
            projected:
              sources:
              # Valid for longer than a nightly run, since programs read it when they start.
              - serviceAccountToken: {path: token, expirationSeconds: 43200}
              - configMap: {name: kube-root-ca.crt, items: [{key: ca.crt, path: ca.crt}]}
              - configMap: {name: clusterspec-client, items: [{key: kubeconfig, path: kubeconfig}]}
