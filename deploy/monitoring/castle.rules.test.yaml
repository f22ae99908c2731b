# Unit tests of castle.rules.yaml: promtool test rules castle.rules.test.yaml
#
# The first test checks that a healthy cluster fires no alert. The others fire one alert each.
rule_files: [castle.rules.yaml]
evaluation_interval: 1m
tests:
  - name: healthy cluster
    interval: 1m
    input_series:
      - {series: 'up{job="castle", instance="n1"}', values: "1+0x60"}
      - {series: 'castle_ready{job="castle", instance="n1"}', values: "1+0x60"}
      - {series: 'castle_is_leader{job="castle", instance="n1"}', values: "1+0x60"}
      - {series: 'castle_term{job="castle", instance="n1"}', values: "4+0x60"}
      - {series: 'castle_fenced{job="castle", instance="n1"}', values: "0+0x60"}
      - {series: 'castle_hash_mismatches{job="castle", instance="n1"}', values: "0+0x60"}
      - {series: 'castle_faults{job="castle", instance="n1"}', values: "0+0x60"}
      - {series: 'castle_peers_connected{job="castle", instance="n1"}', values: "2+0x60"}
      - {series: 'castle_suspect_log{job="castle", instance="n1"}', values: "0+0x60"}
      - {series: 'castle_low_space{job="castle", instance="n1"}', values: "0+0x60"}
      - {series: 'castle_free_bytes{job="castle", instance="n1"}', values: "50e9-1e6x60"}
      - {series: 'castle_movements{job="castle", instance="n1"}', values: "12000000+10x60"}
      - {series: 'castle_movements_max{job="castle", instance="n1"}', values: "16000000+0x60"}
      - {series: 'castle_history_failures_total{job="castle", instance="n1"}', values: "2+0x60"}
      - {series: 'castle_open_files{job="castle", instance="n1"}', values: "200+0x60"}
      - {series: 'castle_open_files_max{job="castle", instance="n1"}', values: "65536+0x60"}
      - {series: 'castle_clock_offset_seconds{job="castle", instance="n1"}', values: "-0.002+0x60"}
      - {series: 'castle_time_ahead_seconds{job="castle", instance="n1"}', values: "0+0x60"}
      - {series: 'castle_start_time_seconds{job="castle", instance="n1"}', values: "-200000+0x60"}
      - {series: 'castle_peer_match_lag{job="castle", instance="n1", peer="1"}', values: "12+0x60"}
      - {series: 'castle_request_seconds_bucket{job="castle", instance="n1", le="0.025"}', values: "0+9000x60"}
      - {series: 'castle_request_seconds_bucket{job="castle", instance="n1", le="+Inf"}', values: "0+9000x60"}
      - {series: 'castle_commit_seconds_bucket{job="castle", instance="n1", le="0.01"}', values: "0+9000x60"}
      - {series: 'castle_commit_seconds_bucket{job="castle", instance="n1", le="+Inf"}', values: "0+9000x60"}
      - {series: 'castle_log_sync_seconds_bucket{job="castle", instance="n1", le="0.005"}', values: "0+9000x60"}
      - {series: 'castle_log_sync_seconds_bucket{job="castle", instance="n1", le="+Inf"}', values: "0+9000x60"}
      - {series: 'castle_write_outcomes_total{job="castle", instance="n1", outcome="reply"}', values: "0+9000x60"}
      - {series: 'castle_write_outcomes_total{job="castle", instance="n1", outcome="unknown"}', values: "0+1x60"}
      - {series: 'up{job="castle", instance="n2"}', values: "1+0x60"}
      - {series: 'castle_ready{job="castle", instance="n2"}', values: "1+0x60"}
      - {series: 'castle_is_leader{job="castle", instance="n2"}', values: "0+0x60"}
      - {series: 'castle_term{job="castle", instance="n2"}', values: "4+0x60"}
      - {series: 'castle_fenced{job="castle", instance="n2"}', values: "0+0x60"}
      - {series: 'castle_hash_mismatches{job="castle", instance="n2"}', values: "0+0x60"}
      - {series: 'castle_faults{job="castle", instance="n2"}', values: "0+0x60"}
      - {series: 'castle_peers_connected{job="castle", instance="n2"}', values: "2+0x60"}
      - {series: 'castle_suspect_log{job="castle", instance="n2"}', values: "0+0x60"}
      - {series: 'castle_low_space{job="castle", instance="n2"}', values: "0+0x60"}
      - {series: 'castle_free_bytes{job="castle", instance="n2"}', values: "50e9-1e6x60"}
      - {series: 'castle_open_files{job="castle", instance="n2"}', values: "200+0x60"}
      - {series: 'castle_open_files_max{job="castle", instance="n2"}', values: "65536+0x60"}
      - {series: 'castle_clock_offset_seconds{job="castle", instance="n2"}', values: "-0.002+0x60"}
      - {series: 'castle_time_ahead_seconds{job="castle", instance="n2"}', values: "0+0x60"}
      - {series: 'castle_start_time_seconds{job="castle", instance="n2"}', values: "-200000+0x60"}
      - {series: 'castle_peer_match_lag{job="castle", instance="n2", peer="2"}', values: "12+0x60"}
      - {series: 'castle_request_seconds_bucket{job="castle", instance="n2", le="0.025"}', values: "0+9000x60"}
      - {series: 'castle_request_seconds_bucket{job="castle", instance="n2", le="+Inf"}', values: "0+9000x60"}
      - {series: 'castle_commit_seconds_bucket{job="castle", instance="n2", le="0.01"}', values: "0+9000x60"}
      - {series: 'castle_commit_seconds_bucket{job="castle", instance="n2", le="+Inf"}', values: "0+9000x60"}
      - {series: 'castle_log_sync_seconds_bucket{job="castle", instance="n2", le="0.005"}', values: "0+9000x60"}
      - {series: 'castle_log_sync_seconds_bucket{job="castle", instance="n2", le="+Inf"}', values: "0+9000x60"}
      - {series: 'castle_write_outcomes_total{job="castle", instance="n2", outcome="reply"}', values: "0+9000x60"}
      - {series: 'castle_write_outcomes_total{job="castle", instance="n2", outcome="unknown"}', values: "0+1x60"}
      - {series: 'up{job="castle", instance="n3"}', values: "1+0x60"}
      - {series: 'castle_ready{job="castle", instance="n3"}', values: "1+0x60"}
      - {series: 'castle_is_leader{job="castle", instance="n3"}', values: "0+0x60"}
      - {series: 'castle_term{job="castle", instance="n3"}', values: "4+0x60"}
      - {series: 'castle_fenced{job="castle", instance="n3"}', values: "0+0x60"}
      - {series: 'castle_hash_mismatches{job="castle", instance="n3"}', values: "0+0x60"}
      - {series: 'castle_faults{job="castle", instance="n3"}', values: "0+0x60"}
      - {series: 'castle_peers_connected{job="castle", instance="n3"}', values: "2+0x60"}
      - {series: 'castle_suspect_log{job="castle", instance="n3"}', values: "0+0x60"}
      - {series: 'castle_low_space{job="castle", instance="n3"}', values: "0+0x60"}
      - {series: 'castle_free_bytes{job="castle", instance="n3"}', values: "50e9-1e6x60"}
      - {series: 'castle_open_files{job="castle", instance="n3"}', values: "200+0x60"}
      - {series: 'castle_open_files_max{job="castle", instance="n3"}', values: "65536+0x60"}
      - {series: 'castle_clock_offset_seconds{job="castle", instance="n3"}', values: "-0.002+0x60"}
      - {series: 'castle_time_ahead_seconds{job="castle", instance="n3"}', values: "0+0x60"}
      - {series: 'castle_start_time_seconds{job="castle", instance="n3"}', values: "-200000+0x60"}
      - {series: 'castle_peer_match_lag{job="castle", instance="n3", peer="3"}', values: "12+0x60"}
      - {series: 'castle_request_seconds_bucket{job="castle", instance="n3", le="0.025"}', values: "0+9000x60"}
      - {series: 'castle_request_seconds_bucket{job="castle", instance="n3", le="+Inf"}', values: "0+9000x60"}
      - {series: 'castle_commit_seconds_bucket{job="castle", instance="n3", le="0.01"}', values: "0+9000x60"}
      - {series: 'castle_commit_seconds_bucket{job="castle", instance="n3", le="+Inf"}', values: "0+9000x60"}
      - {series: 'castle_log_sync_seconds_bucket{job="castle", instance="n3", le="0.005"}', values: "0+9000x60"}
      - {series: 'castle_log_sync_seconds_bucket{job="castle", instance="n3", le="+Inf"}', values: "0+9000x60"}
      - {series: 'castle_write_outcomes_total{job="castle", instance="n3", outcome="reply"}', values: "0+9000x60"}
      - {series: 'castle_write_outcomes_total{job="castle", instance="n3", outcome="unknown"}', values: "0+1x60"}
      - {series: 'castle_backup_time_seconds{job="castle", instance="n1"}', values: "-3600+0x60"}
      - {series: 'castle_restorable_time_seconds{job="castle", instance="n1"}', values: "0+60x60"}
      - {series: 'castle_store_damaged{job="castle", instance="n1"}', values: "0+0x60"}
      - {series: 'castle_store_repairs_total{job="castle", instance="n1"}', values: "0+0x60"}
      - {series: 'castle_tls_certificate_end_seconds{job="castle", instance="n1"}', values: "7776000+0x60"}
      - {series: 'castle_tls_certificate_refused{job="castle", instance="n1"}', values: "0+0x60"}
      - {series: 'castle_holdings_missing{job="castle", instance="n1", asset="BTC"}', values: "0+0x60"}
      - {series: 'castle_deposits_reversed{job="castle", instance="n1"}', values: "0+0x60"}
      - {series: 'castle_withdrawals_oldest_seconds{job="castle", instance="n1", state="requested"}', values: "600+0x60"}
      - {series: 'castle_withdrawals_oldest_seconds{job="castle", instance="n1", state="sent"}', values: "7200+0x60"}
      - {series: 'castle_mail_waiting{job="castle", instance="n1"}', values: "0+0x60"}
    alert_rule_test:
      - {eval_time: 1h, alertname: CastleNoLeader}
      - {eval_time: 1h, alertname: CastleMailsWait}
      - {eval_time: 1h, alertname: CastleMailsLost}
      - {eval_time: 1h, alertname: CastleMailQuota}
      - {eval_time: 1h, alertname: CastleHistoryArchive}
      - {eval_time: 1h, alertname: CastleWalletsShort}
      - {eval_time: 1h, alertname: CastleHoldingsStale}
      - {eval_time: 1h, alertname: CastleFeeArrears}
      - {eval_time: 1h, alertname: CastleDepositsHeld}
      - {eval_time: 1h, alertname: CastleAddressesOut}
      - {eval_time: 1h, alertname: CastleDepositReversed}
      - {eval_time: 1h, alertname: CastleBankDiffers}
      - {eval_time: 1h, alertname: CastleMoneyUnassigned}
      - {eval_time: 1h, alertname: CastleWithdrawalsWait}
      - {eval_time: 1h, alertname: CastleNextFailureStopsTrading}
      - {eval_time: 1h, alertname: CastleSlowAnswers}
      - {eval_time: 1h, alertname: CastleSlowCommits}
      - {eval_time: 1h, alertname: CastleShedding}
      - {eval_time: 1h, alertname: CastleNodeDown}
      - {eval_time: 1h, alertname: CastleNodeNotReady}
      - {eval_time: 1h, alertname: CastleWrongState}
      - {eval_time: 1h, alertname: CastleFault}
      - {eval_time: 1h, alertname: CastleFundsAudit}
      - {eval_time: 1h, alertname: CastleStoreDamaged}
      - {eval_time: 1h, alertname: CastleRestarts}
      - {eval_time: 1h, alertname: CastleElections}
      - {eval_time: 1h, alertname: CastleCutOff}
      - {eval_time: 1h, alertname: CastlePeerName}
      - {eval_time: 1h, alertname: CastleLagging}
      - {eval_time: 1h, alertname: CastleLogUnderRepair}
      - {eval_time: 1h, alertname: CastleDiskFull}
      - {eval_time: 1h, alertname: CastleDiskFillsUp}
      - {eval_time: 1h, alertname: CastleSlowDisk}
      - {eval_time: 1h, alertname: CastleManyFiles}
      - {eval_time: 1h, alertname: CastleManyMovements}
      - {eval_time: 1h, alertname: CastleClockOff}
      - {eval_time: 1h, alertname: CastleTimeAhead}
      - {eval_time: 1h, alertname: CastleRaiseOverdue}
      - {eval_time: 1h, alertname: CastleCertificate}
      - {eval_time: 1h, alertname: CastleNoBackup}
      - {eval_time: 1h, alertname: CastleBackupBehind}

  - name: CastleNoLeader
    interval: 5m
    input_series:
      - {series: 'castle_is_leader{job="castle", instance="n1"}', values: "0+0x400"}
      - {series: 'castle_is_leader{job="castle", instance="n2"}', values: "0+0x400"}
      - {series: 'castle_is_leader{job="castle", instance="n3"}', values: "0+0x400"}
    alert_rule_test:
      - {eval_time: 0m, alertname: CastleNoLeader}
      - eval_time: 1m
        alertname: CastleNoLeader
        exp_alerts:
          - exp_labels: {severity: page, job: "castle"}
            exp_annotations: {summary: "The cluster has no leader, so trading has stopped."}

  - name: CastleNoLeader, no node runs
    interval: 15s
    input_series:
      - {series: 'up{job="castle", instance="n1"}', values: "0x20"}
    alert_rule_test:
      - eval_time: 1m
        alertname: CastleNoLeader
        exp_alerts:
          - exp_labels: {severity: page}
            exp_annotations: {summary: "The cluster has no leader, so trading has stopped."}

  - name: CastleNextFailureStopsTrading
    interval: 15s
    input_series:
      - {series: 'castle_ready{job="castle", instance="n1"}', values: "1x40"}
      - {series: 'castle_ready{job="castle", instance="n2"}', values: "1x40"}
      - {series: 'castle_ready{job="castle", instance="n3"}', values: "1x4 stale"}
      - {series: 'castle_slow{job="castle", instance="n1", cause="loss"}', values: "0x40"}
      - {series: 'castle_slow{job="castle", instance="n2", cause="loss"}', values: "0x40"}
      - {series: 'castle_slow{job="castle", instance="replica", cause="loss"}', values: "0x40"}
      - {series: 'castle_slow{job="castle", instance="n3", cause="loss"}', values: "0x4 stale"}
      - {series: 'castle_is_learner{job="castle", instance="n1"}', values: "0x40"}
      - {series: 'castle_ready{job="castle", instance="replica"}', values: "1x40"}
      - {series: 'castle_is_learner{job="castle", instance="replica"}', values: "1x40"}
    alert_rule_test:
      - {eval_time: 5m, alertname: CastleNextFailureStopsTrading}
      - eval_time: 7m
        alertname: CastleNextFailureStopsTrading
        exp_alerts:
          - exp_labels: {severity: page, job: "castle"}
            exp_annotations: {summary: "Ready voters: 2. Another failure will stop trading."}

  - name: CastleSlowAnswers
    interval: 15s
    input_series:
      - {series: 'castle_request_seconds_bucket{job="castle", instance="n1", le="0.25"}', values: "0+90x60"}
      - {series: 'castle_request_seconds_bucket{job="castle", instance="n1", le="0.5"}', values: "0+100x60"}
      - {series: 'castle_request_seconds_bucket{job="castle", instance="n1", le="+Inf"}', values: "0+100x60"}
    alert_rule_test:
      - {eval_time: 4m, alertname: CastleSlowAnswers}
      - eval_time: 11m
        alertname: CastleSlowAnswers
        exp_alerts:
          - exp_labels: {severity: ticket, job: "castle"}
            exp_annotations: {summary: "The p99 request latency is 475ms."}

  - name: CastleSlowCommits
    interval: 15s
    input_series:
      - {series: 'castle_commit_seconds_bucket{job="castle", instance="n1", le="0.1"}', values: "0+90x60"}
      - {series: 'castle_commit_seconds_bucket{job="castle", instance="n1", le="0.25"}', values: "0+100x60"}
      - {series: 'castle_commit_seconds_bucket{job="castle", instance="n1", le="+Inf"}', values: "0+100x60"}
    alert_rule_test:
      - {eval_time: 4m, alertname: CastleSlowCommits}
      - eval_time: 11m
        alertname: CastleSlowCommits
        exp_alerts:
          - exp_labels: {severity: page, job: "castle"}
            exp_annotations: {summary: "The p99 commit latency is 235ms."}

  - name: CastleShedding
    interval: 15s
    input_series:
      - {series: 'castle_write_outcomes_total{job="castle", instance="n1", outcome="overloaded"}', values: "0+3x60"}
    alert_rule_test:
      - {eval_time: 4m, alertname: CastleShedding}
      - eval_time: 11m
        alertname: CastleShedding
        exp_alerts:
          - exp_labels: {severity: ticket, job: "castle"}
            exp_annotations: {summary: "Orders are being rejected due to overload, or ending with an unknown outcome."}

  - name: CastleWalletsShort
    interval: 15s
    input_series:
      - {series: 'castle_holdings_missing{job="castle", instance="n1", asset="BTC"}', values: "0.5x80"}
      - {series: 'castle_holdings_missing{job="castle", instance="n1", asset="ETH"}', values: "0x80"}
    alert_rule_test:
      - {eval_time: 9m, alertname: CastleWalletsShort}
      - eval_time: 11m
        alertname: CastleWalletsShort
        exp_alerts:
          - exp_labels: {severity: page, job: "castle", asset: "BTC"}
            exp_annotations: {summary: "The wallets hold 0.5 BTC less than customers are owed."}

  - name: CastleHoldingsStale
    interval: 1m
    input_series:
      - {series: 'castle_holdings_age_seconds{job="castle", instance="n1", asset="BTC", network="BTC", wallet="hot"}', values: "7200x9"}
      - {series: 'castle_holdings_age_seconds{job="castle", instance="n1", asset="ETH"}', values: "7200x9"}
      - {series: 'castle_holdings_age_seconds{job="castle", instance="n1", asset="EUR", network="SEPA", wallet="bank"}', values: "259200x9"}
      - {series: 'castle_network_is_bank{job="castle", instance="n1", asset="EUR", network="SEPA"}', values: "1x9"}
    alert_rule_test:
      - {eval_time: 4m, alertname: CastleHoldingsStale}
      - eval_time: 6m
        alertname: CastleHoldingsStale
        exp_alerts:
          - exp_labels: {severity: ticket, job: "castle", asset: "BTC", network: "BTC", wallet: "hot"}
            exp_annotations: {summary: "A wallet report for BTC is 2h 0m 0s old."}

  - name: CastleFeeArrears
    interval: 1m
    input_series:
      - {series: 'castle_fee_arrears{job="castle", instance="n1", asset="BTC"}', values: "0.5x20"}
      - {series: 'castle_fee_arrears{job="castle", instance="n1", asset="ETH"}', values: "0x20"}
    alert_rule_test:
      - {eval_time: 14m, alertname: CastleFeeArrears}
      - eval_time: 16m
        alertname: CastleFeeArrears
        exp_alerts:
          - exp_labels: {severity: ticket, job: "castle", asset: "BTC"}
            exp_annotations: {summary: "The fee account cannot pay 0.5 BTC of network fees."}

  - name: CastleDepositsHeld
    interval: 1m
    input_series:
      - {series: 'castle_deposits_held{job="castle", instance="n1"}', values: "2x70"}
    alert_rule_test:
      - {eval_time: 59m, alertname: CastleDepositsHeld}
      - eval_time: 61m
        alertname: CastleDepositsHeld
        exp_alerts:
          - exp_labels: {severity: ticket, job: "castle"}
            exp_annotations: {summary: "Held deposits awaiting review: 2."}

  - name: CastleAddressesOut
    interval: 1m
    input_series:
      - {series: 'castle_deposit_addresses_unused{job="castle", instance="n1", network="BTC"}', values: "0x20"}
      - {series: 'castle_deposit_addresses_unused{job="castle", instance="n1", network="ETH"}', values: "9x20"}
    alert_rule_test:
      - {eval_time: 14m, alertname: CastleAddressesOut}
      - eval_time: 16m
        alertname: CastleAddressesOut
        exp_alerts:
          - exp_labels: {severity: ticket, job: "castle", network: "BTC"}
            exp_annotations: {summary: "The network BTC has no unused deposit addresses."}

  - name: CastleDepositReversed
    interval: 1m
    input_series:
      - {series: 'castle_deposits_reversed{job="castle", instance="n1"}', values: "0x4 2x9 0x9"}
      - {series: 'castle_deposits_reversed{job="castle", instance="n2"}', values: "0x4 2x9 0x9"}
    alert_rule_test:
      - {eval_time: 4m, alertname: CastleDepositReversed}
      - eval_time: 6m
        alertname: CastleDepositReversed
        exp_alerts:
          - exp_labels: {severity: page, job: "castle"}
            exp_annotations: {summary: "Reversed deposits awaiting review: 2."}
      - {eval_time: 17m, alertname: CastleDepositReversed}

  - name: CastleBankDiffers
    interval: 1m
    input_series:
      - {series: 'castle_bank_reconciled{job="castle", instance="n1", asset="EUR", network="SEPA"}', values: "1x4 0x19 1x9"}
      - {series: 'castle_bank_statement_age_seconds{job="castle", instance="n1", asset="CHF", network="SIC"}', values: "86400x4 500000x19 0x9"}
    alert_rule_test:
      - {eval_time: 15m, alertname: CastleBankDiffers}
      - eval_time: 22m
        alertname: CastleBankDiffers
        exp_alerts:
          - exp_labels: {severity: ticket, job: "castle", asset: "EUR", network: "SEPA"}
            exp_annotations: {summary: "No recent statement confirms the books of EUR on SEPA."}
          - exp_labels: {severity: ticket, job: "castle", asset: "CHF", network: "SIC"}
            exp_annotations: {summary: "No recent statement confirms the books of CHF on SIC."}
      - {eval_time: 27m, alertname: CastleBankDiffers}

  - name: CastleMoneyUnassigned
    interval: 1m
    input_series:
      - {series: 'castle_unassigned_items{job="castle", instance="n1"}', values: "0x4 2x69 0x9"}
    alert_rule_test:
      - {eval_time: 1h, alertname: CastleMoneyUnassigned}
      - eval_time: 70m
        alertname: CastleMoneyUnassigned
        exp_alerts:
          - exp_labels: {severity: ticket, job: "castle"}
            exp_annotations: {summary: "Transfers without an owner: 2."}
      - {eval_time: 77m, alertname: CastleMoneyUnassigned}

  - name: CastleWithdrawalsWait
    interval: 15s
    input_series:
      - {series: 'castle_withdrawals_oldest_seconds{job="castle", instance="n1", state="requested"}', values: "1000x80"}
      - {series: 'castle_withdrawals_oldest_seconds{job="castle", instance="n1", state="approved"}', values: "800x20 1200x40"}
    alert_rule_test:
      - {eval_time: 4m, alertname: CastleWithdrawalsWait}
      - eval_time: 6m
        alertname: CastleWithdrawalsWait
        exp_alerts:
          - exp_labels: {severity: ticket, job: "castle", state: "approved"}
            exp_annotations: {summary: "A withdrawal has been in the state approved for 20m 0s."}

  - name: CastleMailsWait
    interval: 15s
    input_series:
      - {series: 'castle_mail_waiting{job="castle", instance="n1"}', values: "3x80"}
    alert_rule_test:
      - {eval_time: 14m, alertname: CastleMailsWait}
      - eval_time: 16m
        alertname: CastleMailsWait
        exp_alerts:
          - exp_labels: {severity: ticket, job: "castle"}
            exp_annotations: {summary: "Emails waiting to be sent: 3."}

  - name: CastleMailsWait with deferrals
    interval: 1m
    input_series:
      # One deferred recipient, then an outage at 120m, then a server that defers everything at 180m.
      - {series: 'castle_mail_waiting{job="castle", instance="n1"}', values: "1x119 4x29 1x29 6x30"}
      - {series: 'castle_mail_deferred{job="castle", instance="n1"}', values: "1x179 6x30"}
      - {series: 'castle_mails_sent_total{job="castle", instance="n1"}', values: "0x149 3x60"}
    alert_rule_test:
      - {eval_time: 110m, alertname: CastleMailsWait}
      - eval_time: 140m
        alertname: CastleMailsWait
        exp_alerts:
          - exp_labels: {severity: ticket, job: "castle"}
            exp_annotations: {summary: "Emails waiting to be sent: 3."}
      - {eval_time: 170m, alertname: CastleMailsWait}
      - eval_time: 200m
        alertname: CastleMailsWait
        exp_alerts:
          - exp_labels: {severity: ticket, job: "castle"}
            exp_annotations: {summary: "Emails waiting to be sent: 6."}

  - name: CastleMailsLost
    interval: 1m
    input_series:
      - {series: 'castle_mails_lost_total{job="castle", instance="n1"}', values: "0x100 1x199 2x200"}
      - {series: 'castle_start_time_seconds{job="castle", instance="n1"}', values: "0x500"}
      - {series: 'castle_mail_links_waiting{job="castle", instance="n2"}', values: "0x180 2x19 _x9 0x290"}
      - {series: 'castle_start_time_seconds{job="castle", instance="n2"}', values: "0x200 _x9 12540x290"}
      - {series: 'castle_mails_lost_total{job="castle", instance="n3"}', values: "_x400 4x99"}
      - {series: 'castle_start_time_seconds{job="castle", instance="n3"}', values: "_x400 24000x99"}
    alert_rule_test:
      - {eval_time: 100m, alertname: CastleMailsLost}
      - eval_time: 102m
        alertname: CastleMailsLost
        exp_alerts: &lost
          - exp_labels: {severity: ticket, job: "castle"}
            exp_annotations: {summary: "Emails were lost in the last hour."}
      - {eval_time: 195m, alertname: CastleMailsLost}
      - {eval_time: 215m, alertname: CastleMailsLost, exp_alerts: *lost}
      - {eval_time: 390m, alertname: CastleMailsLost}
      - {eval_time: 405m, alertname: CastleMailsLost, exp_alerts: *lost}
      - {eval_time: 470m, alertname: CastleMailsLost}

  - name: CastleMailQuota
    interval: 1m
    input_series:
      - {series: 'castle_mail_quota_exhausted{job="castle", instance="n1", share="signUps"}', values: "0x10 1x10 0x80"}
    alert_rule_test:
      - {eval_time: 10m, alertname: CastleMailQuota}
      - eval_time: 30m
        alertname: CastleMailQuota
        exp_alerts:
          - exp_labels: {severity: ticket, job: "castle", share: "signUps"}
            exp_annotations: {summary: "The share signUps of the email quota is used up."}
      - {eval_time: 90m, alertname: CastleMailQuota}

  - name: CastleHistoryArchive
    interval: 1m
    input_series:
      - {series: 'castle_history_failures_total{job="castle", instance="n2"}', values: "0x10 1x90"}
    alert_rule_test:
      - {eval_time: 9m, alertname: CastleHistoryArchive}
      - eval_time: 12m
        alertname: CastleHistoryArchive
        exp_alerts:
          - exp_labels: {severity: ticket, job: "castle", instance: "n2"}
            exp_annotations: {summary: "n2 cannot read from or write to the history archive."}
      - {eval_time: 80m, alertname: CastleHistoryArchive}

  - name: CastleNodeDown
    interval: 15s
    input_series:
      - {series: 'up{job="castle", instance="n2"}', values: "1x4 0x20"}
    alert_rule_test:
      - {eval_time: 1m, alertname: CastleNodeDown}
      - eval_time: 3m
        alertname: CastleNodeDown
        exp_alerts:
          - exp_labels: {severity: ticket, job: "castle", instance: "n2"}
            exp_annotations: {summary: "n2 is not responding."}

  - name: CastleNodeNotReady
    interval: 15s
    input_series:
      - {series: 'castle_ready{job="castle", instance="n1"}', values: "1+0x400"}
      - {series: 'castle_ready{job="castle", instance="n2"}', values: "0+0x400"}
    alert_rule_test:
      - {eval_time: 1m, alertname: CastleNodeNotReady}
      - eval_time: 3m
        alertname: CastleNodeNotReady
        exp_alerts:
          - exp_labels: {severity: ticket, job: "castle", instance: "n2"}
            exp_annotations: {summary: "n2 is running but not ready."}

  - name: CastleNextFailureStopsTrading with five voters, of which one is slow
    interval: 15s
    input_series:
      - {series: 'castle_voters{job="castle", instance="n1"}', values: "5x120"}
      - {series: 'castle_is_leader{job="castle", instance="n1"}', values: "1x120"}
      - {series: 'castle_ready{job="castle", instance="n1"}', values: "1x120"}
      - {series: 'castle_ready{job="castle", instance="n2"}', values: "1x120"}
      - {series: 'castle_ready{job="castle", instance="n3"}', values: "0x120"}
      - {series: 'castle_slow{job="castle", instance="n3", cause="loss"}', values: "1x120"}
      - {series: 'castle_ready{job="castle", instance="n4"}', values: "1x40 0x80"}
      - {series: 'castle_ready{job="castle", instance="n5"}', values: "0x120"}
      - {series: 'castle_slow{job="castle", instance="n1", cause="loss"}', values: "0x120"}
      - {series: 'castle_slow{job="castle", instance="n2", cause="loss"}', values: "0x120"}
      - {series: 'castle_slow{job="castle", instance="n4", cause="loss"}', values: "0x120"}
      - {series: 'castle_slow{job="castle", instance="n5", cause="loss"}', values: "0x120"}
    alert_rule_test:
      - {eval_time: 9m, alertname: CastleNextFailureStopsTrading}
      - eval_time: 17m
        alertname: CastleNextFailureStopsTrading
        exp_alerts:
          - exp_labels: {severity: page, job: "castle"}
            exp_annotations: {summary: "Ready voters: 3. Another failure will stop trading."}

  - name: CastleNodeStale, whose cause changes
    interval: 15s
    input_series:
      - {series: 'castle_ready{job="castle", instance="n2"}', values: "1x4 0x40"}
      - {series: 'castle_stale{job="castle", instance="n2", cause="delay"}', values: "0x4 1x9 0x30"}
      - {series: 'castle_stale{job="castle", instance="n2", cause="loss"}', values: "0x14 1x30"}
    alert_rule_test:
      - {eval_time: 1m, alertname: CastleNodeStale}
      - eval_time: 3m
        alertname: CastleNodeStale
        exp_alerts:
          - exp_labels: {severity: ticket, job: "castle", instance: "n2", cause: "delay"}
            exp_annotations: {summary: "n2 is behind the majority and not ready. Likely cause: delay."}
      - eval_time: 4m
        alertname: CastleNodeStale
        exp_alerts:
          - exp_labels: {severity: ticket, job: "castle", instance: "n2", cause: "loss"}
            exp_annotations: {summary: "n2 is behind the majority and not ready. Likely cause: loss."}
      - {eval_time: 6m, alertname: CastleNodeNotReady}

  - name: CastleNodeSlow, whose cause changes
    interval: 15s
    input_series:
      - {series: 'castle_ready{job="castle", instance="n2"}', values: "1x4 0x40"}
      - {series: 'castle_slow{job="castle", instance="n2", cause="delay"}', values: "0x4 1x9 0x30"}
      - {series: 'castle_slow{job="castle", instance="n2", cause="loss"}', values: "0x14 1x30"}
    alert_rule_test:
      - {eval_time: 1m, alertname: CastleNodeSlow}
      - eval_time: 3m
        alertname: CastleNodeSlow
        exp_alerts:
          - exp_labels: {severity: ticket, job: "castle", instance: "n2", cause: "delay"}
            exp_annotations: {summary: "n2 is much slower than the other voters and not ready. Likely cause: delay."}
      - eval_time: 4m
        alertname: CastleNodeSlow
        exp_alerts:
          - exp_labels: {severity: ticket, job: "castle", instance: "n2", cause: "loss"}
            exp_annotations: {summary: "n2 is much slower than the other voters and not ready. Likely cause: loss."}
      - {eval_time: 6m, alertname: CastleNodeNotReady}

  - name: CastleWrongState
    interval: 15s
    input_series:
      - {series: 'castle_fenced{job="castle", instance="n3"}', values: "0x4 1x20"}
    alert_rule_test:
      - {eval_time: 1m, alertname: CastleWrongState}
      - eval_time: 2m
        alertname: CastleWrongState
        exp_alerts:
          - exp_labels: {severity: page, job: "castle", instance: "n3"}
            exp_annotations: {summary: "n3 has detected a state hash mismatch, on itself or on a peer."}

  - name: CastleFault
    interval: 15s
    input_series:
      - {series: 'castle_faults{job="castle", instance="n3"}', values: "0x4 1x20"}
      - {series: 'castle_faults{job="castle", instance="slow write"}', values: "0x10 1 1 0x20"}
    alert_rule_test:
      - {eval_time: 1m, alertname: CastleFault}
      - eval_time: 3m
        alertname: CastleFault
        exp_alerts:
          - exp_labels: {severity: page, job: "castle", instance: "n3"}
            exp_annotations: {summary: "n3 reports a fault that needs an operator."}

  - name: CastleFundsAudit
    interval: 1m
    input_series:
      - {series: 'castle_funds_audit_problems{job="castle", instance="n1"}', values: "0x4 1x4 0x70"}
      - {series: 'castle_funds_audit_time_seconds{job="castle", instance="n1"}', values: "0+60x80"}
      - {series: 'castle_start_time_seconds{job="castle", instance="n1"}', values: "0x80"}
      - {series: 'castle_funds_audit_time_seconds{job="castle", instance="n2"}', values: "0x80"}
      - {series: 'castle_start_time_seconds{job="castle", instance="n2"}', values: "0x80"}
    alert_rule_test:
      - {eval_time: 3m, alertname: CastleFundsAudit}
      - eval_time: 6m
        alertname: CastleFundsAudit
        exp_alerts:
          - exp_labels: {severity: page, job: "castle", instance: "n1"}
            exp_annotations: {summary: "The funds audit on n1 has found a problem, or has not finished for an hour."}
      - {eval_time: 59m, alertname: CastleFundsAudit}
      - eval_time: 62m
        alertname: CastleFundsAudit
        exp_alerts:
          - exp_labels: {severity: page, job: "castle", instance: "n2"}
            exp_annotations: {summary: "The funds audit on n2 has found a problem, or has not finished for an hour."}

  - name: CastleStoreDamaged
    interval: 1m
    input_series:
      - {series: 'castle_store_damaged{job="castle", instance="n1"}', values: "0x4 1x4 0x80"}
      - {series: 'castle_store_repairs_total{job="castle", instance="n2"}', values: "0x19 1x70"}
    alert_rule_test:
      - {eval_time: 3m, alertname: CastleStoreDamaged}
      - eval_time: 6m
        alertname: CastleStoreDamaged
        exp_alerts:
          - exp_labels: {severity: ticket, job: "castle", instance: "n1"}
            exp_annotations: {summary: "The state store of n1 is damaged, or was repaired in the last hour."}
      - eval_time: 30m
        alertname: CastleStoreDamaged
        exp_alerts:
          - exp_labels: {severity: ticket, job: "castle", instance: "n2"}
            exp_annotations: {summary: "The state store of n2 is damaged, or was repaired in the last hour."}
      - {eval_time: 85m, alertname: CastleStoreDamaged}

  - name: CastleRestarts
    interval: 15s
    input_series:
      - {series: 'castle_start_time_seconds{job="castle", instance="n1"}', values: "10x4 70x4 130x4 190x40"}
    alert_rule_test:
      - {eval_time: 2m, alertname: CastleRestarts}
      - eval_time: 4m
        alertname: CastleRestarts
        exp_alerts:
          - exp_labels: {severity: ticket, job: "castle", instance: "n1"}
            exp_annotations: {summary: "n1 started 3 times in 30 minutes."}

  - name: CastleElections
    interval: 15s
    input_series:
      - {series: 'castle_term{job="castle", instance="n1"}', values: "4+1x60"}
    alert_rule_test:
      - {eval_time: 45s, alertname: CastleElections}
      - eval_time: 2m
        alertname: CastleElections
        exp_alerts:
          - exp_labels: {severity: ticket, job: "castle", instance: "n1"}
            exp_annotations: {summary: "The Raft term changed 8 times in 15 minutes."}

  - name: CastleCutOff
    interval: 15s
    input_series:
      - {series: 'castle_peers_connected{job="castle", instance="n1"}', values: "2+0x400"}
      - {series: 'castle_peers_connected{job="castle", instance="n2"}', values: "1+0x400"}
      - {series: 'castle_voters{job="castle", instance="n1"}', values: "3+0x400"}
      - {series: 'castle_is_learner{job="castle", instance="n1"}', values: "0+0x400"}
      - {series: 'castle_voters{job="castle", instance="n2"}', values: "3+0x400"}
      - {series: 'castle_is_learner{job="castle", instance="n2"}', values: "0+0x400"}
    alert_rule_test:
      - {eval_time: 1m, alertname: CastleCutOff}
      - eval_time: 3m
        alertname: CastleCutOff
        exp_alerts:
          - exp_labels: {severity: ticket, job: "castle", instance: "n2"}
            exp_annotations: {summary: "n2 is connected to only 1 of the voters."}

  - name: CastleCutOff with five voters and a learner
    interval: 15s
    input_series:
      - {series: 'castle_voters{job="castle", instance="n1"}', values: "5x40"}
      - {series: 'castle_is_learner{job="castle", instance="n1"}', values: "0x40"}
      - {series: 'castle_peers_connected{job="castle", instance="n1"}', values: "4x40"}
      - {series: 'castle_voters{job="castle", instance="n2"}', values: "5x40"}
      - {series: 'castle_is_learner{job="castle", instance="n2"}', values: "0x40"}
      - {series: 'castle_peers_connected{job="castle", instance="n2"}', values: "3x16 4x24"}
      - {series: 'castle_voters{job="castle", instance="n6"}', values: "5x40"}
      - {series: 'castle_is_learner{job="castle", instance="n6"}', values: "1x40"}
      - {series: 'castle_peers_connected{job="castle", instance="n6"}', values: "5x16 4x24"}
    alert_rule_test:
      - eval_time: 3m
        alertname: CastleCutOff
        exp_alerts:
          - exp_labels: {severity: ticket, job: "castle", instance: "n2"}
            exp_annotations: {summary: "n2 is connected to only 3 of the voters."}
      - eval_time: 8m
        alertname: CastleCutOff
        exp_alerts:
          - exp_labels: {severity: ticket, job: "castle", instance: "n6"}
            exp_annotations: {summary: "n6 is connected to only 4 of the voters."}

  - name: CastlePeerName
    interval: 15s
    input_series:
      - {series: 'castle_peer_name_unresolved{job="castle", instance="n1", peer="3"}', values: "1x60"}
    alert_rule_test:
      - {eval_time: 9m, alertname: CastlePeerName}
      - eval_time: 11m
        alertname: CastlePeerName
        exp_alerts:
          - exp_labels: {severity: ticket, job: "castle", instance: "n1", peer: "3"}
            exp_annotations: {summary: "n1 cannot resolve the name of node 3."}

  - name: CastleLagging
    interval: 15s
    input_series:
      - {series: 'castle_peer_match_lag{job="castle", instance="n1", peer="3"}', values: "200000x80"}
    alert_rule_test:
      - {eval_time: 9m, alertname: CastleLagging}
      - eval_time: 11m
        alertname: CastleLagging
        exp_alerts:
          - exp_labels: {severity: ticket, job: "castle", instance: "n1", peer: "3"}
            exp_annotations: {summary: "Node 3 is 200000 log entries behind the leader."}

  - name: CastleLogUnderRepair
    interval: 15s
    input_series:
      - {series: 'castle_suspect_log{job="castle", instance="n1"}', values: "1x80"}
    alert_rule_test:
      - {eval_time: 14m, alertname: CastleLogUnderRepair}
      - eval_time: 16m
        alertname: CastleLogUnderRepair
        exp_alerts:
          - exp_labels: {severity: ticket, job: "castle", instance: "n1"}
            exp_annotations: {summary: "n1 is waiting for a peer to repair its corrupt log."}

  - name: CastleDiskFull
    interval: 15s
    input_series:
      - {series: 'castle_low_space{job="castle", instance="n1"}', values: "0x4 1x20"}
    alert_rule_test:
      - {eval_time: 1m, alertname: CastleDiskFull}
      - eval_time: 2m
        alertname: CastleDiskFull
        exp_alerts:
          - exp_labels: {severity: page, job: "castle", instance: "n1"}
            exp_annotations: {summary: "n1 is low on disk space and is rejecting orders."}

  - name: CastleDiskFillsUp
    interval: 15s
    input_series:
      - {series: 'castle_free_bytes{job="castle", instance="n1"}', values: "10e9-1e6x400"}
    alert_rule_test:
      - {eval_time: 20m, alertname: CastleDiskFillsUp}
      - eval_time: 40m
        alertname: CastleDiskFillsUp
        exp_alerts:
          - exp_labels: {severity: ticket, job: "castle", instance: "n1"}
            exp_annotations: {summary: "The disk of n1 will be full within three days."}

  - name: CastleSlowDisk
    interval: 15s
    input_series:
      - {series: 'castle_log_sync_seconds_bucket{job="castle", instance="n1", le="0.05"}', values: "0+90x60"}
      - {series: 'castle_log_sync_seconds_bucket{job="castle", instance="n1", le="0.1"}', values: "0+100x60"}
      - {series: 'castle_log_sync_seconds_bucket{job="castle", instance="n1", le="+Inf"}', values: "0+100x60"}
    alert_rule_test:
      - {eval_time: 9m, alertname: CastleSlowDisk}
      - eval_time: 16m
        alertname: CastleSlowDisk
        exp_alerts:
          - exp_labels: {severity: ticket, job: "castle", instance: "n1"}
            exp_annotations: {summary: "The p99 log sync latency of n1 is 95ms."}

  - name: CastleManyFiles
    interval: 15s
    input_series:
      - {series: 'castle_open_files{job="castle", instance="n1"}', values: "900x80"}
      - {series: 'castle_open_files_max{job="castle", instance="n1"}', values: "1024x80"}
    alert_rule_test:
      - {eval_time: 4m, alertname: CastleManyFiles}
      - eval_time: 6m
        alertname: CastleManyFiles
        exp_alerts:
          - exp_labels: {severity: ticket, job: "castle", instance: "n1"}
            exp_annotations: {summary: "n1 has 900 open files and connections, over 80% of its limit."}

  - name: CastleManyMovements
    interval: 15s
    input_series:
      - {series: 'castle_movements{job="castle", instance="n1"}', values: "13000000x80"}
      - {series: 'castle_movements_max{job="castle", instance="n1"}', values: "16000000x80"}
    alert_rule_test:
      - {eval_time: 4m, alertname: CastleManyMovements}
      - eval_time: 6m
        alertname: CastleManyMovements
        exp_alerts:
          - exp_labels: {severity: ticket, job: "castle"}
            exp_annotations: {summary: "13M funds movements are recorded, over 80% of the movementsMax limit."}

  - name: CastleNearLimit
    interval: 15s
    input_series:
      - {series: 'castle_limit_used{job="castle", instance="n1", limit="networks"}', values: "800x12 900x20"}
      - {series: 'castle_limit_max{job="castle", instance="n1", limit="networks"}', values: "1000x40"}
    alert_rule_test:
      - {eval_time: 2m, alertname: CastleNearLimit}
      - eval_time: 6m
        alertname: CastleNearLimit
        exp_alerts:
          - exp_labels: {severity: ticket, job: "castle", limit: "networks"}
            exp_annotations: {summary: "90% of the limit of networks is in use."}

  - name: CastleAssetNearCapacity
    interval: 15s
    input_series:
      - {series: 'castle_asset_capacity_used_ratio{job="castle", instance="n1", asset="SHIB"}', values: "0.79x12 0.9x20"}
    alert_rule_test:
      - {eval_time: 2m, alertname: CastleAssetNearCapacity}
      - eval_time: 6m
        alertname: CastleAssetNearCapacity
        exp_alerts:
          - exp_labels: {severity: ticket, job: "castle", asset: "SHIB"}
            exp_annotations: {summary: "90% of the capacity of SHIB is in use."}

  - name: CastleClockOff
    interval: 15s
    input_series:
      - {series: 'castle_clock_offset_seconds{job="castle", instance="n1"}', values: "-2x80"}
    alert_rule_test:
      - {eval_time: 1m, alertname: CastleClockOff}
      - eval_time: 3m
        alertname: CastleClockOff
        exp_alerts:
          - exp_labels: {severity: ticket, job: "castle", instance: "n1"}
            exp_annotations: {summary: "The clock of n1 is offset by 2s from the other nodes."}

  - name: CastleTimeAhead
    interval: 15s
    input_series:
      - {series: 'castle_time_ahead_seconds{job="castle", instance="n1"}', values: "0x8 7200x80"}
    alert_rule_test:
      - {eval_time: 2m, alertname: CastleTimeAhead}
      - eval_time: 4m
        alertname: CastleTimeAhead
        exp_alerts:
          - exp_labels: {severity: ticket, job: "castle", instance: "n1"}
            exp_annotations: {summary: "Cluster time is 2h 0m 0s ahead of the system clocks."}

  - name: CastleRaiseOverdue
    interval: 15s
    input_series:
      - {series: 'castle_raise_pending_seconds{job="castle", instance="n1"}', values: "604680+15x20 0x20"}
    alert_rule_test:
      - {eval_time: 2m, alertname: CastleRaiseOverdue}
      - eval_time: 4m
        alertname: CastleRaiseOverdue
        exp_alerts:
          - exp_labels: {severity: ticket, job: "castle", instance: "n1"}
            exp_annotations: {summary: "n1 was upgraded a week ago, but the new behaviour version is not active."}
      - {eval_time: 6m, alertname: CastleRaiseOverdue}

  - name: CastleCertificate
    interval: 15s
    input_series:
      - {series: 'castle_tls_certificate_end_seconds{job="castle", instance="n1"}', values: "864000x80"}
    alert_rule_test:
      - {eval_time: 9m, alertname: CastleCertificate}
      - eval_time: 11m
        alertname: CastleCertificate
        exp_alerts:
          - exp_labels: {severity: ticket, job: "castle", instance: "n1"}
            exp_annotations: {summary: "The TLS certificate of n1 expires within 14 days, or its replacement was rejected."}

  # Test time starts in 1970, so these timestamps are negative. The latest backup is 26 hours old after ten minutes.
  - name: CastleNoBackup
    interval: 1m
    input_series:
      - {series: 'castle_start_time_seconds{job="castle", instance="n1"}', values: "-200000+0x30"}
      - {series: 'castle_backup_time_seconds{job="castle", instance="n1"}', values: "-93000+0x30"}
      - {series: 'castle_backup_due_time_seconds{job="castle", instance="n1"}', values: "-6600+0x30"}
      - {series: 'castle_start_time_seconds{job="weekly", instance="n1"}', values: "-600000+0x30"}
      - {series: 'castle_backup_time_seconds{job="weekly", instance="n1"}', values: "-500000+0x30"}
      - {series: 'castle_backup_due_time_seconds{job="weekly", instance="n1"}', values: "104800+0x30"}
    alert_rule_test:
      - {eval_time: 9m, alertname: CastleNoBackup}
      - eval_time: 20m
        alertname: CastleNoBackup
        exp_alerts:
          - exp_labels: {severity: ticket, job: "castle"}
            exp_annotations: {summary: "No backup has been saved outside the nodes for more than 26 hours."}

  # The cluster in the job "new" has never had a backup.
  - name: CastleBackupBehind
    interval: 1m
    input_series:
      - {series: 'castle_restorable_time_seconds{job="castle", instance="n1"}', values: "0+60x5 300x30"}
      - {series: 'castle_restorable_time_seconds{job="castle", instance="n2"}', values: "60x36"}
      - {series: 'castle_restorable_time_seconds{job="new", instance="n1"}', values: "0x36"}
    alert_rule_test:
      - {eval_time: 15m, alertname: CastleBackupBehind}
      - eval_time: 20m
        alertname: CastleBackupBehind
        exp_alerts:
          - exp_labels: {severity: ticket, job: "castle"}
            exp_annotations: {summary: "The last point that a backup can restore is more than ten minutes old."}

  - name: healthy connector
    interval: 1m
    input_series:
      - {series: 'up{job="castle-custody", instance="c1"}', values: "1+0x200"}
      - {series: 'excustody_round_time_seconds{job="castle-custody", instance="c1", network="BTC"}', values: "0+60x200"}
      - {series: 'excustody_paused{job="castle-custody", instance="c1", network="BTC", reason="chain_down"}', values: "0+0x200"}
      - {series: 'excustody_paused{job="castle-custody", instance="c2", network="BTC", reason="standby"}', values: "1+0x200"}
      - {series: 'excustody_findings{job="castle-custody", instance="c1", network="BTC"}', values: "0+0x200"}
      - {series: 'excustody_wallet_balance{job="castle-custody", instance="c1", network="BTC", wallet="hot"}', values: "5+0x200"}
      - {series: 'excustody_wallet_balance{job="castle-custody", instance="c1", network="BTC", wallet="cold"}', values: "0+0x200"}
      - {series: 'excustody_hot_minimum{job="castle-custody", instance="c1", network="BTC"}', values: "1+0x200"}
      - {series: 'excustody_withdrawals_unfunded{job="castle-custody", instance="c1", network="BTC"}', values: "0+0x200"}
      - {series: 'excustody_payment_overdue_blocks{job="castle-custody", instance="c1", network="BTC"}', values: "3+0x200"}
      - {series: 'excustody_chain_height{job="castle-custody", instance="c1", network="BTC"}', values: "100+1x200"}
    alert_rule_test:
      - {eval_time: 150m, alertname: CastleConnectorDown}
      - {eval_time: 150m, alertname: CastleConnectorPaused}
      - {eval_time: 150m, alertname: CastleConnectorFindings}
      - {eval_time: 150m, alertname: CastleHotWalletLow}
      - {eval_time: 150m, alertname: CastleWithdrawalsUnfunded}
      - {eval_time: 150m, alertname: CastlePaymentStuck}
      - {eval_time: 150m, alertname: CastleChainStalled}

  - name: CastleConnectorDown
    interval: 1m
    input_series:
      - {series: 'up{job="castle-custody", instance="c1"}', values: "1+0x9 0+0x50"}
    alert_rule_test:
      - {eval_time: 12m, alertname: CastleConnectorDown}
      - eval_time: 30m
        alertname: CastleConnectorDown
        exp_alerts:
          - exp_labels: {severity: page, job: "castle-custody", instance: "c1"}
            exp_annotations: {summary: "The connector c1 is not running, or is stuck."}

  - name: CastleConnectorPaused
    interval: 1m
    input_series:
      - {series: 'excustody_paused{job="castle-custody", instance="c1", network="BTC", reason="chain_down"}', values: "0+0x9 1+0x50"}
    alert_rule_test:
      - {eval_time: 12m, alertname: CastleConnectorPaused}
      - eval_time: 30m
        alertname: CastleConnectorPaused
        exp_alerts:
          - exp_labels: {severity: page, job: "castle-custody", instance: "c1", network: "BTC"}
            exp_annotations: {summary: "The connector for BTC is paused."}

  - name: CastleConnectorFindings
    interval: 1m
    input_series:
      - {series: 'excustody_findings{job="castle-custody", instance="c1", network="BTC"}', values: "0+0x9 1+0x50"}
    alert_rule_test:
      - {eval_time: 12m, alertname: CastleConnectorFindings}
      - eval_time: 30m
        alertname: CastleConnectorFindings
        exp_alerts:
          - exp_labels: {severity: page, job: "castle-custody", instance: "c1", network: "BTC"}
            exp_annotations: {summary: "Deposits or payments on BTC need an operator."}

  - name: CastleHotWalletLow
    interval: 1m
    input_series:
      - {series: 'excustody_wallet_balance{job="castle-custody", instance="c1", network="BTC", wallet="hot"}', values: "5+0x9 0.5+0x50"}
      - {series: 'excustody_hot_minimum{job="castle-custody", instance="c1", network="BTC"}', values: "1+0x60"}
    alert_rule_test:
      - {eval_time: 12m, alertname: CastleHotWalletLow}
      - eval_time: 30m
        alertname: CastleHotWalletLow
        exp_alerts:
          - exp_labels: {severity: ticket, job: "castle-custody", instance: "c1", network: "BTC"}
            exp_annotations: {summary: "The hot wallet for BTC is below hot-min."}

  - name: CastleHotWalletLow compares each asset with its own minimum
    interval: 1m
    input_series:
      - {series: 'excustody_wallet_balance{network="ETH", asset="ETH", wallet="hot"}', values: "5+0x60"}
      - {series: 'excustody_wallet_balance{network="ETH", asset="USDT", wallet="hot"}', values: "50+0x60"}
      - {series: 'excustody_hot_minimum{network="ETH", asset="ETH"}', values: "1+0x60"}
      - {series: 'excustody_hot_minimum{network="ETH", asset="USDT"}', values: "100+0x60"}
    alert_rule_test:
      - eval_time: 30m
        alertname: CastleHotWalletLow
        exp_alerts:
          - exp_labels: {severity: ticket, network: "ETH", asset: "USDT"}
            exp_annotations: {summary: "The hot wallet for ETH is below hot-min."}

  - name: CastleWithdrawalsUnfunded
    interval: 1m
    input_series:
      - {series: 'excustody_withdrawals_unfunded{job="castle-custody", instance="c1", network="BTC"}', values: "0+0x9 2+0x90"}
    alert_rule_test:
      - {eval_time: 12m, alertname: CastleWithdrawalsUnfunded}
      - eval_time: 80m
        alertname: CastleWithdrawalsUnfunded
        exp_alerts:
          - exp_labels: {severity: page, job: "castle-custody", instance: "c1", network: "BTC"}
            exp_annotations: {summary: "Approved withdrawals on BTC wait for coins."}

  - name: CastlePaymentStuck
    interval: 1m
    input_series:
      - {series: 'excustody_payment_overdue_blocks{job="castle-custody", instance="c1", network="BTC"}', values: "0+0x9 13+0x50"}
    alert_rule_test:
      - {eval_time: 12m, alertname: CastlePaymentStuck}
      - eval_time: 30m
        alertname: CastlePaymentStuck
        exp_alerts:
          - exp_labels: {severity: ticket, job: "castle-custody", instance: "c1", network: "BTC"}
            exp_annotations: {summary: "A payment on BTC is more than 12 blocks late."}

  - name: CastleChainStalled
    interval: 1m
    input_series:
      - {series: 'excustody_chain_height{job="castle-custody", instance="c1", network="BTC"}', values: "100+0x200"}
    alert_rule_test:
      - {eval_time: 12m, alertname: CastleChainStalled}
      - eval_time: 150m
        alertname: CastleChainStalled
        exp_alerts:
          - exp_labels: {severity: page, job: "castle-custody", instance: "c1", network: "BTC"}
            exp_annotations: {summary: "The chain node for BTC has had no new block for two hours."}

  - name: CastleUntrustedProxy
    interval: 1m
    input_series:
      - {series: 'castle_untrusted_proxy_requests_total{job="castle", instance="n1", address="public"}', values: "0+9x60"}
      - {series: 'castle_untrusted_proxy_requests_total{job="castle", instance="n1", address="private"}', values: "0x20 1+9x40"}
    alert_rule_test:
      - {eval_time: 20m, alertname: CastleUntrustedProxy}
      - eval_time: 40m
        alertname: CastleUntrustedProxy
        exp_alerts:
          - exp_labels: {severity: ticket, job: "castle"}
            exp_annotations: {summary: "A proxy is not in trusted-proxies, so its customers can be banned together."}

  - name: CastleMemory
    interval: 1m
    input_series:
      - {series: 'castle_resident_bytes{job="castle", instance="n1"}', values: "1e9x10 1879048192x20"}
      - {series: 'castle_resident_max_bytes{job="castle", instance="n1"}', values: "2147483648x30"}
    alert_rule_test:
      - {eval_time: 10m, alertname: CastleMemory}
      - eval_time: 20m
        alertname: CastleMemory
        exp_alerts:
          - exp_labels: {severity: ticket, job: "castle", instance: "n1"}
            exp_annotations: {summary: "n1 uses 1.75GiB of memory, over 85% of its limit."}

  - name: CastleArchiveLost
    interval: 1m
    input_series:
      - {series: 'castle_archive_lost_objects{job="castle", instance="n1"}', values: "0x5 3x10"}
    alert_rule_test:
      - {eval_time: 5m, alertname: CastleArchiveLost}
      - eval_time: 7m
        alertname: CastleArchiveLost
        exp_alerts:
          - exp_labels: {severity: page, job: "castle"}
            exp_annotations: {summary: "Missing or corrupt objects in the history archive: at least 3."}

  - name: CastleBackupDamaged
    interval: 1m
    input_series:
      - {series: 'castle_backup_damaged{job="castle", instance="n1"}', values: "0x5 1x10"}
    alert_rule_test:
      - {eval_time: 5m, alertname: CastleBackupDamaged}
      - eval_time: 7m
        alertname: CastleBackupDamaged
        exp_alerts:
          - exp_labels: {severity: ticket, job: "castle"}
            exp_annotations: {summary: "A file of the backup is missing or corrupt."}

  - name: CastleJournalBackup
    interval: 1m
    input_series:
      - {series: 'excustody_journal_backup_time_seconds{job="castle-custody", instance="c1", network="BTC"}', values: "0x200"}
    alert_rule_test:
      - {eval_time: 180m, alertname: CastleJournalBackup}
      - eval_time: 195m
        alertname: CastleJournalBackup
        exp_alerts:
          - exp_labels: {severity: ticket, job: "castle-custody", instance: "c1", network: "BTC"}
            exp_annotations: {summary: "The journal of the connector for BTC has not been backed up for three hours."}

  - name: CastleEmptyBook
    interval: 1m
    input_series:
      - {series: 'castle_market_side_empty{job="castle", instance="n1", symbol="BTCUSDT", side="ask"}', values: "1x3 stale"}
      - {series: 'castle_market_side_empty{job="castle", instance="n1", symbol="LTCUSDT", side="bid"}', values: "_x3 1x10"}
      - {series: 'castle_market_side_empty{job="castle", instance="n2", symbol="LTCUSDT", side="bid"}', values: "_x3 1x10"}
    alert_rule_test:
      - {eval_time: 6m, alertname: CastleEmptyBook}
      - eval_time: 9m
        alertname: CastleEmptyBook
        exp_alerts:
          - exp_labels: {severity: ticket, job: "castle", symbol: "LTCUSDT"}
            exp_annotations: {summary: "LTCUSDT is open, but has had no bids or no offers for five minutes."}
