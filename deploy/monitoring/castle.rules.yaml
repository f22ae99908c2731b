# What to be told of, and when. Each alert is a heading in docs/OPERATOR.md, which says what customers notice, what to
# look at and what to type. `page` wakes somebody, `ticket` waits until the morning.
#
# One exchange is one Prometheus job, named castle (see prometheus.yaml).
groups:
  - name: castle-trading
    rules:
      - alert: CastleNoLeader
        expr: sum by (job) (castle_is_leader) < 1 or absent(castle_is_leader)
        for: 30s
        labels: {severity: page}
        annotations:
          summary: Nothing is traded, as no node leads.

      # Three voters. With five it is "< 4".
      - alert: CastleNextFailureStopsTrading
        expr: sum by (job) (castle_ready) < 3
        for: 5m
        labels: {severity: page}
        annotations:
          summary: Only {{ $value }} nodes serve customers. If another one fails, nothing is traded.

      - alert: CastleSlowAnswers
        expr: histogram_quantile(0.99, sum by (job, le) (rate(castle_request_seconds_bucket[5m]))) > 0.25
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: One request in a hundred takes longer than {{ $value | humanizeDuration }}.

      - alert: CastleSlowCommits
        expr: histogram_quantile(0.99, sum by (job, le) (rate(castle_commit_seconds_bucket[5m]))) > 0.1
        for: 5m
        labels: {severity: page}
        annotations:
          summary: One order in a hundred waits longer than {{ $value | humanizeDuration }} for its second disk.

      - alert: CastleShedding
        expr: sum by (job) (rate(castle_write_outcomes_total{outcome=~"overloaded|unknown"}[5m])) > 0.1
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: Orders are refused for want of room, or end without a known outcome.

  - name: castle-customers
    rules:
      - alert: CastleWalletsShort
        expr: max by (job, asset) (castle_holdings_missing) > 0
        for: 10m
        labels: {severity: page}
        annotations:
          summary: The wallets hold {{ $value }} {{ $labels.asset }} less than customers are owed.

      - alert: CastleDepositReversed
        expr: max by (job) (castle_deposits_reversed) > 0
        labels: {severity: page}
        annotations:
          summary: "Credited deposits that the chain reversed and that need review: {{ $value }}."

      - alert: CastleWithdrawalsWait
        expr: |
          max by (job, state) (castle_withdrawals_oldest_seconds{state="requested"}) > 3600
            or max by (job, state) (castle_withdrawals_oldest_seconds{state=~"approved|sending"}) > 900
            or max by (job, state) (castle_withdrawals_oldest_seconds{state="sent"}) > 86400
        labels: {severity: ticket}
        annotations:
          summary: A withdrawal has been {{ $labels.state }} for {{ $value | humanizeDuration }}.

      - alert: CastleMailsWait
        expr: max by (job) (castle_mail_waiting) > 0
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $value }} mails cannot be sent."

  - name: castle-nodes
    rules:
      - alert: CastleNodeDown
        expr: up{job="castle"} == 0
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} does not answer."

      - alert: CastleNodeNotReady
        expr: castle_ready == 0
        for: 2m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} runs and serves nobody."

      - alert: CastleWrongState
        expr: castle_fenced == 1 or castle_hash_mismatches > 0
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} has, or sees, a state that differs from the majority's."

      - alert: CastleFault
        expr: castle_faults > 0
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} needs an operator."

      - alert: CastleRestarts
        expr: changes(castle_start_time_seconds[30m]) > 2
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} started {{ $value }} times in half an hour."

      - alert: CastleElections
        expr: changes(castle_term[15m]) > 3
        labels: {severity: ticket}
        annotations:
          summary: The nodes chose a leader {{ $value }} times in a quarter of an hour.

      - alert: CastleCutOff
        expr: castle_peers_connected < 2
        for: 2m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} reaches {{ $value }} other nodes."

      - alert: CastleLagging
        expr: castle_peer_match_lag > 100000
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: Node {{ $labels.peer }} lacks {{ $value }} log entries.

      - alert: CastleLogUnderRepair
        expr: castle_suspect_log == 1
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} waits for a part of its log that was damaged."

  - name: castle-machines
    rules:
      - alert: CastleDiskFull
        expr: castle_low_space == 1
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} refuses orders for want of disk space."

      - alert: CastleDiskFillsUp
        expr: predict_linear(castle_free_bytes[6h], 3 * 86400) < 0
        for: 30m
        labels: {severity: ticket}
        annotations:
          summary: The disk of {{ $labels.instance }} is full within three days.

      - alert: CastleSlowDisk
        expr: histogram_quantile(0.99, rate(castle_log_sync_seconds_bucket[5m])) > 0.05
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: One write in a hundred takes the disk of {{ $labels.instance }} {{ $value | humanizeDuration }}.

      - alert: CastleManyFiles
        expr: castle_open_files > 0.8 * castle_open_files_max
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} has {{ $value }} files and connections open, near its limit."

      - alert: CastleManyMovements
        expr: max by (job) (castle_movements) > 0.8 * max by (job) (castle_movements_max)
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $value | humanize }} movements of money are booked, near the limit of the policy."

      - alert: CastleClockOff
        expr: abs(castle_clock_offset_seconds) > 0.5
        for: 2m
        labels: {severity: ticket}
        annotations:
          summary: The clock of {{ $labels.instance }} differs by {{ $value | humanizeDuration }} from the others'.

      - alert: CastleTimeAhead
        expr: castle_time_ahead_seconds > 0
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: The exchange's time is {{ $value | humanizeDuration }} ahead of all clocks.

      - alert: CastleCertificate
        expr: castle_tls_certificate_end_seconds - time() < 14 * 86400 or castle_tls_certificate_refused == 1
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: The certificate of {{ $labels.instance }} ends within two weeks, or a new one cannot be used.

      # Object stores fail a request now and then, and a node tries each twice; what is counted has reached somebody.
      - alert: CastleHistoryArchive
        expr: increase(castle_history_failures_total[1h]) > 0
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} cannot read or write the archive of old orders and trades."

      # What a node knows of it ends with its process. Before the exchange is a day old nothing is missing.
      - alert: CastleNoBackup
        expr: |
          time() - max by (job) (max_over_time(castle_backup_time_seconds[3d])) > 26 * 3600
            and time() - min by (job) (min_over_time(castle_start_time_seconds[3d])) > 26 * 3600
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: No backup has left the nodes' disks for more than a day.
