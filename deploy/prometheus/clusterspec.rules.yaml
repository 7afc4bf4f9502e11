# Alerts about journeys that fail, and nightly runs that fail, have an unknown result, or do not start: docs/nightly.md.
# Set nightly.metrics to /var/lib/clusterspec-nightly/node-exporter, and start node_exporter with
# --collector.textfile.directory=/var/lib/*/node-exporter, which includes Debian's own folder.
# The metrics are timestamps, which age when nothing runs. last_over_time keeps them when the machine is off.
# The newest run across all profiles (the tier label) counts. Alerts wait for a run that started on time.
groups:
  - name: clusterspec
    rules:
      - alert: ClusterspecNightRed
        expr: |
          clusterspec_night_ended_timestamp_seconds{outcome="red"}
            > ignoring (outcome) clusterspec_night_ended_timestamp_seconds{outcome="green"}
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.cluster }}: the specification fails ({{ $labels.tier }})"
          description: "Read the report, or run: clusterspec report compare"
      - alert: ClusterspecNightUnknown
        expr: |
          max without (outcome) (clusterspec_night_ended_timestamp_seconds{outcome=~"unknown|refused"})
            > ignoring (outcome) clusterspec_night_ended_timestamp_seconds{outcome="green"}
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.cluster }}: a nightly run has no verdict ({{ $labels.tier }})"
          description: "The first line of its output has the reason: journalctl -u 'clusterspec-nightly@*'"
      - alert: ClusterspecNoGreenNight
        expr: |
          time() - topk by (cluster) (
            1, last_over_time(clusterspec_night_ended_timestamp_seconds{outcome=~"green|maintenance"}[15d])
          ) > 26 * 3600
          unless on (cluster) (
            clusterspec_night_due_timestamp_seconds > time()
            and ignoring (outcome) (
              clusterspec_night_started_timestamp_seconds
                - ignoring (outcome) group_right clusterspec_night_ended_timestamp_seconds{outcome=~"green|maintenance"}
                < 26 * 3600
            )
          )
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.cluster }}: no nightly run has passed for 26 hours ({{ $labels.tier }})"
      - alert: ClusterspecNoNight
        expr: |
          time() - topk by (cluster) (1, last_over_time(clusterspec_night_finished_timestamp_seconds[15d])) > 26 * 3600
          unless on (cluster) (
            clusterspec_night_due_timestamp_seconds > time()
            and clusterspec_night_started_timestamp_seconds - clusterspec_night_finished_timestamp_seconds < 26 * 3600
          )
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.cluster }}: no nightly run has finished for 26 hours ({{ $labels.tier }})"
          description: "The timer, the machine or the run has stopped: systemctl list-timers 'clusterspec-nightly@*'"
      - alert: ClusterspecNoFigures
        expr: |
          absent(last_over_time(clusterspec_night_finished_timestamp_seconds[26h]))
            unless on () last_over_time(clusterspec_schedule_finished_timestamp_seconds[26h])
        for: 1h
        labels: {severity: critical}
        annotations:
          summary: "Prometheus has no metrics from any nightly run"
          description: "Check that node_exporter is running and its --collector.textfile.directory matches nightly.metrics."
      - alert: ClusterspecPhaseSlow
        expr: clusterspec_night_phase_seconds > clusterspec_night_phase_budget_seconds
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.cluster }}: the phase {{ $labels.phase }} took {{ $value | humanizeDuration }}"
          description: "This is more than nightly.budgets.{{ $labels.phase }} in the inventory."
      - alert: ClusterspecNotDelivered
        expr: |
          clusterspec_night_delivered_timestamp_seconds
            < ignoring (channel) group_left clusterspec_night_finished_timestamp_seconds
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.cluster }}: nightly runs cannot deliver to the {{ $labels.channel }} channel"
          description: "Try every channel: clusterspec nightly --inventory=FILE --test-channels"
      - alert: ClusterspecClockOff
        expr: clusterspec_night_started_timestamp_seconds > time() + 300
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.cluster }}: the start time of the last nightly run is in the future"
          description: "The clock of the nightly runner was ahead; its timer may now wait for that date."
      # If several schedules run a scenario, its newest result counts.
      - alert: ClusterspecJourneyFailing
        expr: |
          max by (cluster, feature, id) (
            clusterspec_scenario_success == 0
            and clusterspec_scenario_watched == 1
            and topk by (cluster, id) (1, clusterspec_scenario_last_run_timestamp_seconds)
          )
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.cluster }}: {{ $labels.id }} of {{ $labels.feature }} did not pass"
          description: "Read the report, or run: clusterspec run '{{ $labels.id }}'"
      - alert: ClusterspecScheduleFailing
        expr: |
          clusterspec_schedule_failing == 1
            unless on (cluster, tier) (clusterspec_scenario_success == 0 and clusterspec_scenario_watched == 1)
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.cluster }}: the schedule {{ $labels.tier }} is not green, although no journey has failed"
          description: "Its output has the reason: journalctl -u 'clusterspec-nightly@*'"
      - alert: ClusterspecScheduleStopped
        expr: |
          time() - max by (cluster, tier) (last_over_time(clusterspec_schedule_finished_timestamp_seconds[3d]))
            > 2 * max by (cluster, tier) (last_over_time(clusterspec_schedule_interval_seconds[3d])) + 1200
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.cluster }}: the schedule {{ $labels.tier }} has not finished a run for {{ $value | humanizeDuration }}"
          description: "The timer, the machine or the run has stopped: systemctl list-timers 'clusterspec-nightly@*'"
