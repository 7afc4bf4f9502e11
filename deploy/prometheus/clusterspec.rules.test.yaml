# promtool test rules clusterspec.rules.test.yaml
# Every series begins at the time 0, which is when the last nightly run ended.
rule_files: [clusterspec.rules.yaml]
evaluation_interval: 10m
tests:
  - name: a green nightly run each day raises no alert
    interval: 10m
    input_series:
      # Ends at 0 h, 24 h and 48 h.
      - {series: 'clusterspec_night_finished_timestamp_seconds{cluster="core"}', values: "0x143 86400x143 172800x10"}
      - {series: 'clusterspec_night_ended_timestamp_seconds{cluster="core",outcome="green"}', values: "0x143 86400x143 172800x10"}
      - {series: 'clusterspec_night_ended_timestamp_seconds{cluster="core",outcome="red"}', values: "0x297"}
      - {series: 'clusterspec_night_ended_timestamp_seconds{cluster="core",outcome="unknown"}', values: "0x297"}
      - {series: 'clusterspec_night_ended_timestamp_seconds{cluster="core",outcome="refused"}', values: "0x297"}
    alert_rule_test:
      - {eval_time: 25h, alertname: ClusterspecNoNight}
      - {eval_time: 47h, alertname: ClusterspecNoGreenNight}
      - {eval_time: 47h, alertname: ClusterspecNightRed}
      - {eval_time: 47h, alertname: ClusterspecNightUnknown}
      - {eval_time: 47h, alertname: ClusterspecNoFigures}
      - {eval_time: 47h, alertname: ClusterspecClockOff}

  - name: a red nightly run is an alert until one is green
    interval: 10m
    input_series:
      - {series: 'clusterspec_night_ended_timestamp_seconds{cluster="core",outcome="green"}', values: "1000x12 9000x12"}
      - {series: 'clusterspec_night_ended_timestamp_seconds{cluster="core",outcome="red"}', values: "2000x24"}
    alert_rule_test:
      - eval_time: 1h
        alertname: ClusterspecNightRed
        exp_alerts:
          - exp_labels: {cluster: core, severity: warning}
            exp_annotations:
              summary: "core: the specification fails ()"
              description: "Read the report, or run: clusterspec report compare"
      - {eval_time: 3h, alertname: ClusterspecNightRed}

  - name: a refused nightly run has no verdict
    interval: 10m
    input_series:
      - {series: 'clusterspec_night_ended_timestamp_seconds{cluster="core",outcome="green"}', values: "1000x12"}
      - {series: 'clusterspec_night_ended_timestamp_seconds{cluster="core",outcome="unknown"}', values: "0x12"}
      - {series: 'clusterspec_night_ended_timestamp_seconds{cluster="core",outcome="refused"}', values: "2000x12"}
    promql_expr_test:
      - expr: count(ALERTS{alertname="ClusterspecNightUnknown", cluster="core"})
        eval_time: 1h
        exp_samples: [{value: 1}]

  - name: the timer is off, and the file stays as it was
    interval: 10m
    input_series:
      - {series: 'clusterspec_night_finished_timestamp_seconds{cluster="core"}', values: "0x200"}
    promql_expr_test: &noticed
      - expr: count(ALERTS{alertname="ClusterspecNoNight", cluster="core"}) or vector(0)
        eval_time: 25h
        exp_samples: [{value: 0}]
      - expr: count(ALERTS{alertname="ClusterspecNoNight", cluster="core"}) or vector(0)
        eval_time: 27h
        exp_samples: [{value: 1}]

  - name: the machine is off, and its series have ended
    interval: 10m
    input_series:
      - {series: 'clusterspec_night_finished_timestamp_seconds{cluster="core"}', values: "0x6"}
    promql_expr_test: *noticed

  - name: Prometheus never had a figure
    interval: 10m
    input_series: [{series: up, values: "1x20"}]
    promql_expr_test:
      - expr: count(ALERTS{alertname="ClusterspecNoFigures", alertstate="firing"})
        eval_time: 2h
        exp_samples: [{value: 1}]

  - name: a phase takes longer than planned, a channel is silent, and the clock is ahead
    interval: 10m
    input_series:
      - {series: 'clusterspec_night_phase_seconds{cluster="core",phase="run"}', values: "7500x3"}
      - {series: 'clusterspec_night_phase_seconds{cluster="core",phase="fault"}', values: "7500x3"}
      - {series: 'clusterspec_night_phase_budget_seconds{cluster="core",phase="run"}', values: "7200x3"}
      - {series: 'clusterspec_night_delivered_timestamp_seconds{cluster="core",channel="issues"}', values: "100x3"}
      - {series: 'clusterspec_night_delivered_timestamp_seconds{cluster="core",channel="heartbeat"}', values: "200x3"}
      - {series: 'clusterspec_night_finished_timestamp_seconds{cluster="core"}', values: "200x3"}
      - {series: 'clusterspec_night_started_timestamp_seconds{cluster="core"}', values: "90000x3"}
    promql_expr_test:
      - expr: count by (phase, channel) (ALERTS{alertname=~"ClusterspecPhaseSlow|ClusterspecNotDelivered|ClusterspecClockOff", alertstate="firing"})
        eval_time: 30m
        exp_samples:
          - {labels: '{phase="run"}', value: 1}
          - {labels: '{channel="issues"}', value: 1}
          - {labels: "{}", value: 1}

  - name: after a change of the profile only the new one counts, and its silence is noticed
    interval: 10m
    input_series:
      - {series: 'clusterspec_night_finished_timestamp_seconds{cluster="core",tier="conformance"}', values: "0x500"}
      - {series: 'clusterspec_night_ended_timestamp_seconds{cluster="core",tier="conformance",outcome="green"}', values: "0x500"}
      - {series: 'clusterspec_night_finished_timestamp_seconds{cluster="core",tier="all"}', values: "_x144 86400x143 172800x210"}
      - {series: 'clusterspec_night_ended_timestamp_seconds{cluster="core",tier="all",outcome="green"}', values: "_x144 86400x143 172800x210"}
    promql_expr_test:
      - {expr: &late 'count by (tier) (ALERTS{alertname=~"ClusterspecNo(Green)?Night"})', eval_time: 27h, exp_samples: []}
      - {expr: *late, eval_time: 73h, exp_samples: []}
      - {expr: *late, eval_time: 75h, exp_samples: [{labels: '{tier="all"}', value: 2}]}

  - name: a long nightly run after a short one is late only after its deadline
    interval: 10m
    input_series:
      - {series: 'clusterspec_night_finished_timestamp_seconds{cluster="core",tier="all"}', values: "0x200"}
      - {series: 'clusterspec_night_ended_timestamp_seconds{cluster="core",tier="all",outcome="green"}', values: "0x200"}
      - {series: 'clusterspec_night_started_timestamp_seconds{cluster="core",tier="all"}', values: "0x143 86400x56"}
      - {series: 'clusterspec_night_due_timestamp_seconds{cluster="core",tier="all"}', values: "0x143 108000x56"}
    promql_expr_test:
      - {expr: *late, eval_time: 29h, exp_samples: []}
      - {expr: *late, eval_time: 31h, exp_samples: [{labels: '{tier="all"}', value: 2}]}

  - name: a nightly run that begins late ends no alert while it runs
    interval: 10m
    input_series:
      - {series: 'clusterspec_night_finished_timestamp_seconds{cluster="core",tier="all"}', values: "0x300"}
      - {series: 'clusterspec_night_ended_timestamp_seconds{cluster="core",tier="all",outcome="green"}', values: "0x300"}
      - {series: 'clusterspec_night_started_timestamp_seconds{cluster="core",tier="all"}', values: "0x287 172800x12"}
      - {series: 'clusterspec_night_due_timestamp_seconds{cluster="core",tier="all"}', values: "0x287 194400x12"}
    promql_expr_test:
      - {expr: *late, eval_time: 49h, exp_samples: [{labels: '{tier="all"}', value: 2}]}

  - name: nightly runs in a maintenance window raise no alert, but the time after it does
    interval: 10m
    input_series:
      - {series: 'clusterspec_night_ended_timestamp_seconds{cluster="core",tier="all",outcome="green"}', values: "0x310"}
      - {series: 'clusterspec_night_ended_timestamp_seconds{cluster="core",tier="all",outcome="maintenance"}', values: "_x144 86400x165"}
    promql_expr_test:
      - {expr: *late, eval_time: 49h, exp_samples: []}
      - {expr: *late, eval_time: 51h, exp_samples: [{labels: '{tier="all"}', value: 1}]}

  - name: a channel that never worked
    interval: 10m
    input_series:
      - {series: 'clusterspec_night_delivered_timestamp_seconds{cluster="core",channel="issues"}', values: "0x3"}
      - {series: 'clusterspec_night_finished_timestamp_seconds{cluster="core"}', values: "200x3"}
    promql_expr_test:
      - expr: count(ALERTS{alertname="ClusterspecNotDelivered", alertstate="firing"})
        eval_time: 30m
        exp_samples: [{value: 1}]

  - name: only the newest result of a watched scenario raises an alert
    interval: 10m
    input_series:
      - {series: 'clusterspec_scenario_success{cluster="core",tier="all",id="login",feature="wiki"}', values: "0x6"}
      - {series: 'clusterspec_scenario_watched{cluster="core",tier="all",id="login",feature="wiki"}', values: "1x6"}
      - {series: 'clusterspec_scenario_last_run_timestamp_seconds{cluster="core",tier="all",id="login",feature="wiki"}', values: "1x6"}
      - {series: 'clusterspec_scenario_success{cluster="core",tier="journeys",id="login",feature="wiki"}', values: "1 1 1 0 0 0"}
      - {series: 'clusterspec_scenario_watched{cluster="core",tier="journeys",id="login",feature="wiki"}', values: "1x6"}
      - {series: 'clusterspec_scenario_last_run_timestamp_seconds{cluster="core",tier="journeys",id="login",feature="wiki"}', values: "2+600x6"}
      - {series: 'clusterspec_schedule_failing{cluster="core",tier="journeys"}', values: "0 0 0 1 1 1"}
      - {series: 'clusterspec_scenario_success{cluster="core",tier="all",id="accepted",feature="dns"}', values: "0x6"}
      - {series: 'clusterspec_scenario_watched{cluster="core",tier="all",id="accepted",feature="dns"}', values: "0x6"}
      - {series: 'clusterspec_scenario_last_run_timestamp_seconds{cluster="core",tier="all",id="accepted",feature="dns"}', values: "1x6"}
    alert_rule_test:
      - {eval_time: 20m, alertname: ClusterspecJourneyFailing}
      - {eval_time: 40m, alertname: ClusterspecScheduleFailing}
      - eval_time: 40m
        alertname: ClusterspecJourneyFailing
        exp_alerts:
          - exp_labels: {cluster: core, feature: wiki, id: login, severity: warning}
            exp_annotations:
              summary: "core: login of wiki did not pass"
              description: "Read the report, or run: clusterspec run 'login'"

  - name: a schedule fails before it has recorded a scenario, and then its machine is switched off
    interval: 10m
    input_series:
      - {series: 'clusterspec_schedule_failing{cluster="core",tier="journeys"}', values: "1x9"}
      - {series: 'clusterspec_schedule_interval_seconds{cluster="core",tier="journeys"}', values: "300x9"}
      - {series: 'clusterspec_schedule_finished_timestamp_seconds{cluster="core",tier="journeys"}', values: "0+600x9"}
    promql_expr_test:
      - expr: &names count by (alertname) (ALERTS)
        eval_time: 90m
        exp_samples: [{labels: '{alertname="ClusterspecScheduleFailing"}', value: 1}]
      - {expr: *names, eval_time: 2h, exp_samples: []}
      - {expr: *names, eval_time: 130m, exp_samples: [{labels: '{alertname="ClusterspecScheduleStopped"}', value: 1}]}
