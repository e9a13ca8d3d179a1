# promtool test rules alerts_test.yml
# Each server is well for nine minutes, and then is not.
rule_files: [alerts.yml]
tests:
  - interval: 1m
    input_series:
      - {series: 'up{job="aergo"}', values: 1x9 0x30}
    promql_expr_test:
      - {eval_time: 9m, expr: ALERTS, exp_samples: []}
      - {eval_time: 20m, expr: 'count(ALERTS{alertname="AergoDown", alertstate="firing"})', exp_samples: [{labels: '{}', value: 1}]}
  - interval: 1m
    input_series:
      - {series: 'aergo_ready', values: 1x9 0x30}
    promql_expr_test:
      - {eval_time: 9m, expr: ALERTS, exp_samples: []}
      - {eval_time: 20m, expr: 'count(ALERTS{alertname="AergoNotReady", alertstate="firing"})', exp_samples: [{labels: '{}', value: 1}]}
  - interval: 1m
    input_series:
      - {series: 'aergo_host_unwritable_ledgers', values: 0x9 1x30}
    promql_expr_test:
      - {eval_time: 9m, expr: ALERTS, exp_samples: []}
      - {eval_time: 20m, expr: 'count(ALERTS{alertname="AergoLedgerUnwritable", alertstate="firing"})', exp_samples: [{labels: '{}', value: 1}]}
  - interval: 1m
    input_series:
      - {series: 'aergo_validators_voting', values: 4x9 3x30}
      - {series: 'aergo_validators', values: 4x40}
    promql_expr_test:
      - {eval_time: 9m, expr: ALERTS, exp_samples: []}
      - {eval_time: 20m, expr: 'count(ALERTS{alertname="AergoValidatorMissing", alertstate="firing"})', exp_samples: [{labels: '{}', value: 1}]}
  - interval: 1m
    input_series:
      - {series: 'aergo_validators_voting', values: 3x9 2x30}
      - {series: 'aergo_validators_quorum', values: 3x40}
    promql_expr_test:
      - {eval_time: 9m, expr: ALERTS, exp_samples: []}
      - {eval_time: 20m, expr: 'count(ALERTS{alertname="AergoQuorumLost", alertstate="firing"})', exp_samples: [{labels: '{}', value: 1}]}
  - interval: 1m
    input_series:
      - {series: 'aergo_replication_lag_blocks', values: 2x40}
      - {series: 'aergo_head_number', values: 0+1x9 9x30}
    promql_expr_test:
      - {eval_time: 9m, expr: ALERTS, exp_samples: []}
      - {eval_time: 20m, expr: 'count(ALERTS{alertname="AergoReplicaLags", alertstate="firing"})', exp_samples: [{labels: '{}', value: 1}]}
  - interval: 1m
    input_series:
      - {series: 'aergo_queued_calls', values: 10x9 2000x30}
      - {series: 'aergo_waiting_requests', values: 0x40}
    promql_expr_test:
      - {eval_time: 9m, expr: ALERTS, exp_samples: []}
      - {eval_time: 20m, expr: 'count(ALERTS{alertname="AergoQueueLong", alertstate="firing"})', exp_samples: [{labels: '{}', value: 1}]}
  - interval: 1m
    input_series:
      - {series: 'aergo_disk_free_bytes', values: 50x9 5x30}
      - {series: 'aergo_disk_size_bytes', values: 100x40}
    promql_expr_test:
      - {eval_time: 9m, expr: ALERTS, exp_samples: []}
      - {eval_time: 20m, expr: 'count(ALERTS{alertname="AergoDiskLow", alertstate="firing"})', exp_samples: [{labels: '{}', value: 1}]}
  - interval: 1m
    input_series:
      - {series: 'aergo_failing_tasks{kind="store"}', values: 0x9 1x30}
    promql_expr_test:
      - {eval_time: 9m, expr: ALERTS, exp_samples: []}
      - {eval_time: 20m, expr: 'count(ALERTS{alertname="AergoStoreFails", alertstate="firing"})', exp_samples: [{labels: '{}', value: 1}]}
  - interval: 1m
    input_series:
      - {series: 'aergo_failing_tasks{kind="hook"}', values: 0x9 1x30}
    promql_expr_test:
      - {eval_time: 9m, expr: ALERTS, exp_samples: []}
      - {eval_time: 20m, expr: 'count(ALERTS{alertname="AergoTaskFails", alertstate="firing"})', exp_samples: [{labels: '{}', value: 1}]}
  - interval: 1m
    input_series:
      - {series: 'aergo_request_seconds_count{status="500"}', values: 0x9 1+1x30}
    promql_expr_test:
      - {eval_time: 9m, expr: ALERTS, exp_samples: []}
      - {eval_time: 20m, expr: 'count(ALERTS{alertname="AergoServerErrors", alertstate="firing"})', exp_samples: [{labels: '{}', value: 1}]}
  - interval: 1m
    input_series:
      - {series: 'aergo_logins_total{result="failed"}', values: 0x9 1+1x30}
    promql_expr_test:
      - {eval_time: 9m, expr: ALERTS, exp_samples: []}
      - {eval_time: 20m, expr: 'count(ALERTS{alertname="AergoLoginsFail", alertstate="firing"})', exp_samples: [{labels: '{}', value: 1}]}
  - interval: 1m
    input_series:
      - {series: 'aergo_logins_total{result="refused"}', values: 0+1x9 20+10x30}
    promql_expr_test:
      - {eval_time: 9m, expr: ALERTS, exp_samples: []}
      - {eval_time: 20m, expr: 'count(ALERTS{alertname="AergoLoginsRefused", alertstate="firing"})', exp_samples: [{labels: '{}', value: 1}]}
  - interval: 1m
    input_series:
      - {series: 'aergo_refused_connections_total', values: 0x9 1+1x30}
    promql_expr_test:
      - {eval_time: 9m, expr: ALERTS, exp_samples: []}
      - {eval_time: 20m, expr: 'count(ALERTS{alertname="AergoConnectionsRefused", alertstate="firing"})', exp_samples: [{labels: '{}', value: 1}]}
  - interval: 1m
    input_series:
      - {series: 'aergo_longest_query_seconds', values: 0x9 60+60x30}
    promql_expr_test:
      - {eval_time: 9m, expr: ALERTS, exp_samples: []}
      - {eval_time: 20m, expr: 'count(ALERTS{alertname="AergoLongQuery", alertstate="firing"})', exp_samples: [{labels: '{}', value: 1}]}
  - interval: 1m
    input_series:
      - {series: 'aergo_deleted_rows_total', values: 0+10x9 2000+2000x30}
    promql_expr_test:
      - {eval_time: 9m, expr: ALERTS, exp_samples: []}
      - {eval_time: 20m, expr: 'count(ALERTS{alertname="AergoManyRowsDeleted", alertstate="firing"})', exp_samples: [{labels: '{}', value: 1}]}
