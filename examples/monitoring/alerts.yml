# Alert rules for Prometheus. They expect the servers in a job named aergo. Adjust the thresholds to your workload.
groups:
  - name: aergo
    interval: 10s
    rules:
      - alert: AergoDown
        expr: up{job="aergo"} == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: The server does not answer.
          runbook: docs/how-to/operate-a-server.md#a-server-is-down
      - alert: AergoNotReady
        expr: aergo_ready == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: Writes cannot succeed on this server.
          runbook: docs/how-to/operate-a-server.md#writes-fail
      - alert: AergoLedgerUnwritable
        expr: aergo_host_unwritable_ledgers > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: A ledger of this host cannot take writes.
          runbook: docs/how-to/operate-a-server.md#a-hosted-ledger-takes-no-writes
      - alert: AergoValidatorMissing
        expr: aergo_validators_voting < aergo_validators
        for: 30s
        labels: {severity: warning}
        annotations:
          summary: A validator does not vote.
          runbook: docs/how-to/operate-a-server.md#a-server-is-down
      - alert: AergoQuorumLost
        expr: aergo_validators_voting < aergo_validators_quorum
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: Too few validators vote, so no block becomes final.
          runbook: docs/how-to/operate-a-server.md#a-server-is-down
      - alert: AergoReplicaLags
        expr: aergo_replication_lag_blocks > 100 or (aergo_replication_lag_blocks > 0 and changes(aergo_head_number[2m]) == 0)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: This replica does not catch up.
          runbook: docs/how-to/operate-a-server.md#background-work-fails
      - alert: AergoQueueLong
        expr: aergo_queued_calls + aergo_waiting_requests > 1000
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Calls arrive faster than they are committed.
          runbook: docs/how-to/operate-a-server.md#the-server-is-slow-or-refuses-clients
      - alert: AergoDiskLow
        expr: aergo_disk_free_bytes / aergo_disk_size_bytes < 0.1
        labels: {severity: warning}
        annotations:
          summary: Less than a tenth of the disk is free.
          runbook: docs/how-to/operate-a-server.md#the-disk-is-full
      - alert: AergoStoreFails
        expr: aergo_failing_tasks{kind="store"} > 0
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: The bucket cannot be read or written.
          runbook: docs/how-to/operate-a-server.md#credentials-have-expired
      - alert: AergoTaskFails
        expr: aergo_failing_tasks{kind!="store"} > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: A hook, a followed remote or other background work fails.
          runbook: docs/how-to/operate-a-server.md#background-work-fails
      - alert: AergoServerErrors
        expr: increase(aergo_request_seconds_count{status="500"}[5m]) > 0
        labels: {severity: warning}
        annotations:
          summary: Requests fail with an error of the server.
          runbook: docs/how-to/operate-a-server.md#writes-fail
      - alert: AergoLoginsFail
        expr: increase(aergo_logins_total{result="failed"}[5m]) > 0
        labels: {severity: warning}
        annotations:
          summary: The server cannot check logins.
          runbook: docs/how-to/operate-a-server.md#credentials-have-expired
      - alert: AergoLoginsRefused
        expr: increase(aergo_logins_total{result="refused"}[5m]) > 20
        labels: {severity: warning}
        annotations:
          summary: Many clients have wrong or expired credentials.
          runbook: docs/how-to/operate-a-server.md#credentials-have-expired
      - alert: AergoConnectionsRefused
        expr: increase(aergo_refused_connections_total[5m]) > 0
        labels: {severity: warning}
        annotations:
          summary: A client has too many connections.
          runbook: docs/how-to/operate-a-server.md#the-server-is-slow-or-refuses-clients
      - alert: AergoLongQuery
        expr: aergo_longest_query_seconds > 300
        labels: {severity: warning}
        annotations:
          summary: A query has run for five minutes.
          runbook: docs/how-to/operate-a-server.md#the-server-is-slow-or-refuses-clients
      - alert: AergoManyRowsDeleted
        expr: increase(aergo_deleted_rows_total[5m]) > 1000
        labels: {severity: warning}
        annotations:
          summary: Many rows of main were deleted.
          runbook: docs/how-to/operate-a-server.md#rows-were-deleted-by-mistake
