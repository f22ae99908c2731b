# Prometheus alert rules for Castle. Each alert has a runbook in docs/operating/alerts.md. Severity `page` needs an
# immediate response; `ticket` can wait for working hours.
#
# The rules expect one Prometheus job per cluster, named castle (see prometheus.yaml).
groups:
  - name: castle-trading
    rules:
      - alert: CastleNoLeader
        expr: sum by (job) (castle_is_leader) < 1 or absent(castle_is_leader)
        for: 30s
        labels: {severity: page}
        annotations:
          summary: "The cluster has no leader, so trading has stopped."

      # A slow voter is not ready, but still counts for a majority. Without a scraped leader, three voters are assumed.
      - alert: CastleNextFailureStopsTrading
        expr: |
          sum by (job) ((castle_ready + sum without (cause) (castle_slow)) unless castle_is_learner == 1)
            <= (floor(max by (job) (castle_voters and castle_is_leader == 1) / 2) + 1 or 2 * group by (job) (castle_ready))
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "Ready voters: {{ $value }}. Another failure will stop trading."

      - alert: CastleSlowAnswers
        expr: histogram_quantile(0.99, sum by (job, le) (rate(castle_request_seconds_bucket[5m]))) > 0.25
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "The p99 request latency is {{ $value | humanizeDuration }}."

      - alert: CastleSlowCommits
        expr: histogram_quantile(0.99, sum by (job, le) (rate(castle_commit_seconds_bucket[5m]))) > 0.1
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "The p99 commit latency is {{ $value | humanizeDuration }}."

      - alert: CastleShedding
        expr: sum by (job) (rate(castle_write_outcomes_total{outcome=~"overloaded|unknown"}[5m])) > 0.1
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "Orders are being rejected due to overload, or ending with an unknown outcome."

      # Any client can send X-Forwarded-For, so public addresses do not count.
      - alert: CastleUntrustedProxy
        expr: sum by (job) (rate(castle_untrusted_proxy_requests_total{address="private"}[5m])) > 0
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "A proxy is not in trusted-proxies, so its customers can be banned together."

  - name: castle-customers
    rules:
      - alert: CastleWalletsShort
        expr: max by (job, asset) (castle_holdings_missing) > 0
        for: 10m
        labels: {severity: page}
        annotations:
          summary: "The wallets hold {{ $value }} {{ $labels.asset }} less than customers are owed."

      - alert: CastleHoldingsStale
        expr: |
          max by (job, asset, network, wallet) (castle_holdings_age_seconds{wallet!=""}) > 3600
            unless on (job, asset, network) castle_network_is_bank
            or max by (job, asset) (castle_holdings_age_seconds{wallet=""}) > 86400
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "A wallet report for {{ $labels.asset }} is {{ $value | humanizeDuration }} old."

      - alert: CastleFeeArrears
        expr: max by (job, asset) (castle_fee_arrears) > 0
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "The fee account cannot pay {{ $value }} {{ $labels.asset }} of network fees."

      - alert: CastleDepositsHeld
        expr: max by (job) (castle_deposits_held) > 0
        for: 1h
        labels: {severity: ticket}
        annotations:
          summary: "Held deposits awaiting review: {{ $value }}."

      - alert: CastleAddressesOut
        expr: max by (job, network) (castle_deposit_addresses_unused) == 0
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "The network {{ $labels.network }} has no unused deposit addresses."

      - alert: CastleDepositReversed
        expr: max by (job) (castle_deposits_reversed) > 0
        labels: {severity: page}
        annotations:
          summary: "Reversed deposits awaiting review: {{ $value }}."

      - alert: CastleBankDiffers
        expr: |
          min by (job, asset, network) (castle_bank_reconciled) == 0
            or min by (job, asset, network) (castle_bank_statement_age_seconds) > 5 * 86400
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "No recent statement confirms the books of {{ $labels.asset }} on {{ $labels.network }}."

      - alert: CastleMoneyUnassigned
        expr: max by (job) (castle_unassigned_items) > 0
        for: 1h
        labels: {severity: ticket}
        annotations:
          summary: "Transfers without an owner: {{ $value }}."

      - alert: CastleWithdrawalsWait
        expr: |
          max by (job, state) (castle_withdrawals_oldest_seconds{state="requested"}) > 3600
            or max by (job, state) (castle_withdrawals_oldest_seconds{state=~"approved|sending"}) > 900
            or max by (job, state) (castle_withdrawals_oldest_seconds{state="sent"}) > 86400
        labels: {severity: ticket}
        annotations:
          summary: "A withdrawal has been in the state {{ $labels.state }} for {{ $value | humanizeDuration }}."

      - alert: CastleEmptyBook
        expr: max by (job, symbol) (castle_market_side_empty) > 0
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.symbol }} is open, but has had no bids or no offers for five minutes."

      - alert: CastleMailsWait
        # Single deferred recipients do not count. The second term finds a server that defers every email.
        expr: >-
          max by (job) (
            castle_mail_waiting - castle_mail_deferred > 0
            or castle_mail_waiting unless castle_mail_deferred
            or castle_mail_deferred and delta(castle_mail_deferred[1h]) > 0 and increase(castle_mails_sent_total[15m]) == 0
          ) > 0
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "Emails waiting to be sent: {{ $value }}."

      - alert: CastleMailsLost
        # The second term finds losses before a process's first scrape, and the third the links that a restart dropped.
        expr: >-
          count by (job) (
            increase(castle_mails_lost_total[1h]) > 0
            or castle_mails_lost_total > 0 and time() - castle_start_time_seconds < 3600
            or max_over_time((
              last_over_time(castle_mail_links_waiting[1h] offset 1m) > 0
              and castle_start_time_seconds != last_over_time(castle_start_time_seconds[1h] offset 1m)
            )[1h:1m])
          )
        labels: {severity: ticket}
        annotations:
          summary: "Emails were lost in the last hour."

      - alert: CastleMailQuota
        expr: max by (job, share) (max_over_time(castle_mail_quota_exhausted[1h])) == 1
        labels: {severity: ticket}
        annotations:
          summary: "The share {{ $labels.share }} of the email quota is used up."

  - name: castle-nodes
    rules:
      - alert: CastleNodeDown
        expr: up{job="castle"} == 0
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} is not responding."

      - alert: CastleNodeNotReady
        expr: castle_ready == 0 unless ignoring (cause) (castle_stale == 1 or castle_slow == 1)
        for: 2m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} is running but not ready."

      # The cause can change, which must not restart the wait.
      - alert: CastleNodeStale
        expr: castle_stale == 1 and ignoring (cause) min_over_time((sum without (cause) (castle_stale))[1m:15s]) == 1
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} is behind the majority and not ready. Likely cause: {{ $labels.cause }}."

      - alert: CastleNodeSlow
        expr: castle_slow == 1 and ignoring (cause) min_over_time((sum without (cause) (castle_slow))[1m:15s]) == 1
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} is much slower than the other voters and not ready. Likely cause: {{ $labels.cause }}."

      - alert: CastleWrongState
        expr: castle_fenced == 1 or castle_hash_mismatches > 0
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} has detected a state hash mismatch, on itself or on a peer."

      # A disk can stall for seconds and recover.
      - alert: CastleFault
        expr: castle_faults > 0
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} reports a fault that needs an operator."

      # A node audits every five minutes, so the second condition means that the audits fail or hang.
      - alert: CastleFundsAudit
        expr: |
          castle_funds_audit_problems > 0
            or time() - castle_funds_audit_time_seconds > 3600 and time() - castle_start_time_seconds > 3600
        labels: {severity: page}
        annotations:
          summary: "The funds audit on {{ $labels.instance }} has found a problem, or has not finished for an hour."

      # Most repairs take seconds, so the alert stays for an hour after one.
      - alert: CastleStoreDamaged
        expr: castle_store_damaged > 0 or increase(castle_store_repairs_total[1h]) > 0
        labels: {severity: ticket}
        annotations:
          summary: "The state store of {{ $labels.instance }} is damaged, or was repaired in the last hour."

      - alert: CastleRestarts
        expr: changes(castle_start_time_seconds[30m]) > 2
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} started {{ $value }} times in 30 minutes."

      - alert: CastleElections
        expr: changes(castle_term[15m]) > 3
        labels: {severity: ticket}
        annotations:
          summary: "The Raft term changed {{ $value }} times in 15 minutes."

      - alert: CastleCutOff
        expr: castle_peers_connected < castle_voters - 1 + castle_is_learner
        for: 2m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} is connected to only {{ $value }} of the voters."

      - alert: CastlePeerName
        expr: castle_peer_name_unresolved == 1
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} cannot resolve the name of node {{ $labels.peer }}."

      - alert: CastleLagging
        expr: castle_peer_match_lag > 100000
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "Node {{ $labels.peer }} is {{ $value }} log entries behind the leader."

      - alert: CastleLogUnderRepair
        expr: castle_suspect_log == 1
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} is waiting for a peer to repair its corrupt log."

  - name: castle-machines
    rules:
      - alert: CastleDiskFull
        expr: castle_low_space == 1
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} is low on disk space and is rejecting orders."

      - alert: CastleDiskFillsUp
        expr: predict_linear(castle_free_bytes[6h], 3 * 86400) < 0
        for: 30m
        labels: {severity: ticket}
        annotations:
          summary: "The disk of {{ $labels.instance }} will be full within three days."

      - alert: CastleSlowDisk
        expr: histogram_quantile(0.99, rate(castle_log_sync_seconds_bucket[5m])) > 0.05
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "The p99 log sync latency of {{ $labels.instance }} is {{ $value | humanizeDuration }}."

      - alert: CastleMemory
        expr: castle_resident_bytes > 0.85 * castle_resident_max_bytes
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} uses {{ $value | humanize1024 }}B of memory, over 85% of its limit."

      - alert: CastleManyFiles
        expr: castle_open_files > 0.8 * castle_open_files_max
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} has {{ $value }} open files and connections, over 80% of its limit."

      - alert: CastleManyMovements
        expr: max by (job) (castle_movements) > 0.8 * max by (job) (castle_movements_max)
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $value | humanize }} funds movements are recorded, over 80% of the movementsMax limit."

      - alert: CastleNearLimit
        expr: |
          max by (job, limit) (
            castle_limit_used{limit!~"funds movements|unused addresses per network"} / castle_limit_max
          ) > 0.8
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the limit of {{ $labels.limit }} is in use."

      - alert: CastleAssetNearCapacity
        expr: max by (job, asset) (castle_asset_capacity_used_ratio) >= 0.8
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the capacity of {{ $labels.asset }} is in use."

      - alert: CastleClockOff
        expr: abs(castle_clock_offset_seconds) > 0.5
        for: 2m
        labels: {severity: ticket}
        annotations:
          summary: "The clock of {{ $labels.instance }} is offset by {{ $value | humanizeDuration }} from the other nodes."

      - alert: CastleTimeAhead
        expr: castle_time_ahead_seconds > 0
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "Cluster time is {{ $value | humanizeDuration }} ahead of the system clocks."

      - alert: CastleRaiseOverdue
        expr: castle_raise_pending_seconds >= 7 * 86400
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} was upgraded a week ago, but the new behaviour version is not active."

      - alert: CastleCertificate
        expr: castle_tls_certificate_end_seconds - time() < 14 * 86400 or castle_tls_certificate_refused == 1
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "The TLS certificate of {{ $labels.instance }} expires within 14 days, or its replacement was rejected."

      # The counter excludes transient object store errors that a retry resolved, so any increase is a real failure.
      - alert: CastleHistoryArchive
        expr: increase(castle_history_failures_total[1h]) > 0
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} cannot read from or write to the history archive."

      - alert: CastleArchiveLost
        expr: max by (job) (castle_archive_lost_objects) > 0
        labels: {severity: page}
        annotations:
          summary: "Missing or corrupt objects in the history archive: at least {{ $value }}."

      # A node forgets the last backup time when it restarts, hence the 3-day window. A new cluster has 26 hours of grace.
      # With a longer interval between snapshots, the alert waits until the next one is two hours overdue.
      - alert: CastleNoBackup
        expr: |
          time() - max by (job) (max_over_time(castle_backup_time_seconds[3d])) > 26 * 3600
            and time() - min by (job) (min_over_time(castle_start_time_seconds[3d])) > 26 * 3600
            unless time() - max by (job) (max_over_time(castle_backup_due_time_seconds[1h])) < 2 * 3600
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "No backup has been saved outside the nodes for more than 26 hours."

      - alert: CastleBackupBehind
        expr: time() - max by (job) (castle_restorable_time_seconds != 0) > 600
        for: 2m
        labels: {severity: ticket}
        annotations:
          summary: "The last point that a backup can restore is more than ten minutes old."

      - alert: CastleBackupDamaged
        expr: max by (job) (castle_backup_damaged) > 0
        labels: {severity: ticket}
        annotations:
          summary: "A file of the backup is missing or corrupt."

  # These rules expect each excustody process in the job castle-custody.
  - name: castle-custody
    rules:
      - alert: CastleConnectorDown
        expr: up{job="castle-custody"} == 0 or time() - excustody_round_time_seconds > 600
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "The connector {{ $labels.instance }} is not running, or is stuck."

      - alert: CastleConnectorPaused
        expr: max without (reason) (excustody_paused{reason!="standby"}) == 1
        for: 10m
        labels: {severity: page}
        annotations:
          summary: "The connector for {{ $labels.network }} is paused."

      - alert: CastleConnectorFindings
        expr: excustody_findings > 0
        for: 10m
        labels: {severity: page}
        annotations:
          summary: "Deposits or payments on {{ $labels.network }} need an operator."

      # The metric exists after the first `exctl backup journal`.
      - alert: CastleJournalBackup
        expr: time() - excustody_journal_backup_time_seconds > 3 * 3600
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "The journal of the connector for {{ $labels.network }} has not been backed up for three hours."

      - alert: CastleHotWalletLow
        expr: excustody_wallet_balance{wallet="hot"} < ignoring (wallet) excustody_hot_minimum
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "The hot wallet for {{ $labels.network }} is below hot-min."

      - alert: CastleWithdrawalsUnfunded
        expr: excustody_withdrawals_unfunded > 0
        for: 1h
        labels: {severity: page}
        annotations:
          summary: "Approved withdrawals on {{ $labels.network }} wait for coins."

      - alert: CastlePaymentStuck
        expr: excustody_payment_overdue_blocks > 12
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "A payment on {{ $labels.network }} is more than 12 blocks late."

      - alert: CastleChainStalled
        expr: changes(excustody_chain_height[2h]) == 0 and excustody_chain_height offset 2h
        for: 10m
        labels: {severity: page}
        annotations:
          summary: "The chain node for {{ $labels.network }} has had no new block for two hours."
