# Prometheus alert rules for Kith. They expect the scrape job to be named "kith".
# The guide is docs/guides/metrics.md
groups:
  - name: kith-nodes
    rules:
      - alert: KithNodeDown
        expr: up{job="kith"} == 0
        for: 30s
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} cannot be scraped."
          description: Run `kith members` on another node to see why it is absent.
      - alert: KithNoNodeReady
        expr: absent(kith_ready{job="kith"} == 1)
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: No node is ready to serve.
          description: Run `kith status` on a node, and read its log.
      - alert: KithNodeNotReady
        # The standby nodes of an active_passive cluster are never ready: drop this rule there.
        expr: kith_ready == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} runs but is not ready."
          description: "`kith health` on the node names the reason."
      - alert: KithNodeRestarting
        expr: changes(process_start_time_seconds{job="kith"}[15m]) > 2
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has restarted {{ $value }} times in 15 minutes."
          description: Read its log, and check its memory limit.
      - alert: KithDescriptorsLow
        expr: process_open_fds{job="kith"} / process_max_fds > 0.9
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} uses over 90% of its file descriptors."
          description: Raise LimitNOFILE, or add nodes.
      - alert: KithReloadFailed
        expr: kith_config_last_reload_successful == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has refused its new configuration."
          description: It serves with the previous one, and may not start again. Run `kith validate`.
      - alert: KithRestartNeeded
        expr: kith_config_restart_needed > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has settings that wait for a restart."
          description: "`kith status` names them, and `kith restart` applies them."
      - alert: KithNeedsAttention
        # Whatever `kith status` warns of, also where no other rule does.
        expr: kith_warnings > 0
        for: 15m
        labels: { severity: info }
        annotations:
          summary: "{{ $labels.instance }} needs attention."
          description: "`kith status` says why."
      - alert: KithSecretProviderDown
        expr: kith_secret_provider_up == 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} cannot read its secret provider."
          description: It serves with the last values, and cannot start again until the provider is back.
      - alert: KithTelemetryFailing
        expr: kith_telemetry_collectors_failing > 0
        for: 15m
        labels: { severity: info }
        annotations:
          summary: "{{ $labels.instance }} cannot export to an OTLP collector."
          description: The node's log names the collector and the error.
      - alert: KithCertificateExpiring
        expr: kith_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The certificate of the TLS profile {{ $labels.profile }} expires within 14 days."
          description: Replace the files. The node takes them without a reload.
      - alert: KithCertificateNotRenewed
        expr: kith_acme_certificate_healthy == 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "ACME issues no certificate for the TLS profile {{ $labels.profile }}."
          description: "`kith status` has the authority's reason, and when the certificate ends."

  - name: kith-cluster
    rules:
      - alert: KithClusterSplit
        # Some node sees fewer members than there are nodes that report.
        expr: |
          min by (job, namespace, cluster) (kith_cluster_members{state="alive"})
            < count by (job, namespace, cluster) (kith_cluster_members{state="alive"})
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "Not all nodes of the cluster {{ $labels.cluster }} see each other."
          description: Logouts do not cross the split. Check the mesh ports and the pre-shared key with `kith members`.
      - alert: KithClusterDegraded
        expr: kith_cluster_degraded == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} serves although it may lack data."
          description: Start the former members that `kith members` lists, or give them up with `kith forget`.
      - alert: KithConfigurationsDiffer
        expr: kith_cluster_members_with_other_config > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Members of the cluster {{ $labels.cluster }} run another configuration than {{ $labels.instance }}."
          description: "A policy may hold on some nodes only. `kith status` names them."
      - alert: KithJournalFailing
        expr: kith_cluster_journal_failing == 1
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} cannot write its journal."
          description: Repair the disk before the node restarts. Its latest logouts are not on it.
      - alert: KithStateNotDurable
        expr: kith_state_durable == 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} cannot write its state folder."
          description: A stop would lose revocations and grants. `kith status` gives the cause.
      - alert: KithBackupFailing
        expr: kith_backup_schedule_failing == 1
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "A scheduled backup failed on {{ $labels.instance }}, or is overdue."
          description: "`kith status` gives the cause."
      - alert: KithDatabaseFailing
        expr: kith_rows_database_failing == 1
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} cannot write its database."
          description: Check the disk. Administrative changes on this node fail.
      - alert: KithCredentialsUnreadable
        expr: kith_credentials_unreadable > 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} cannot unseal a stored credential."
          description: Its provider is not in use. `kith status` names it.
      - alert: KithRootSecretsFailing
        expr: kith_root_secrets_failing == 1
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} cannot read or save its root secrets."
          description: See `kith status` before the node restarts or a key changes.
      - alert: KithStorageShut
        expr: kith_storage_shut == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} refuses requests, since a damaged file has lost {{ $labels.what }}."
          description: "`kith status` says what is shut and how to open it."
      - alert: KithOtherDatabase
        expr: kith_storage_other_database == 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has an empty database beside one with rows."
          description: "If its node_id has changed, set storage.sqlite.path to the former file."
      - alert: KithNodeCloned
        expr: kith_cluster_cloned == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} is not ready, since another node has its node key."
          description: "`kith status` says which files to delete on the copies."
      - alert: KithRowsLagging
        expr: kith_rows_lag_seconds > 60
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "The rows of {{ $labels.instance }} have differed from another node's for over a minute."
          description: "`kith admin nodes` shows which node lags."
      - alert: KithStoreCrowded
        expr: kith_store_fill_ratio >= 0.8
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The {{ $labels.store }} of {{ $labels.instance }} are at {{ $value | humanizePercentage }} of their limit."
          description: "`kith status` names the largest holders."
      - alert: KithStoreHeldByOne
        expr: kith_store_holder_ratio >= 0.25
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The {{ $labels.holder }} holds {{ $value | humanizePercentage }} of the {{ $labels.store }} of {{ $labels.instance }}."
          description: Revoke that holder, or raise the store's limits.
      - alert: KithSessionStoreFull
        expr: kith_store_bytes{store="sessions"} / kith_store_limit_bytes > 0.9
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The sessions of {{ $labels.instance }} take over 90% of their memory limit."
          description: Logins are refused at the limit. Raise session.store.cluster.maxMemoryMiB.

  - name: kith-traffic
    rules:
      - alert: KithHighErrorRate
        expr: |
          sum by (job, namespace, route) (rate(kith_http_requests_total{code="5xx"}[5m]))
            / sum by (job, namespace, route) (rate(kith_http_requests_total{route!=""}[5m])) > 0.05
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "Over 5% of the requests for {{ $labels.route }} get a server error."
          description: The access log says whether Kith or the upstream responded.
      - alert: KithUpstreamUnhealthy
        expr: kith_upstream_healthy == 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.upstream }} of {{ $labels.route }} is unhealthy."
          description: It is ejected, or fails its requests or its health check.
      - alert: KithLoginsFailing
        # At least about five failures in five minutes, so that one abandoned login does not count.
        expr: |
          sum by (job, namespace) (rate(kith_auth_logins_total{result="failed"}[5m])) > 0.015
            and sum by (job, namespace) (rate(kith_auth_logins_total{result="failed"}[5m]))
              > sum by (job, namespace) (rate(kith_auth_logins_total{result="succeeded"}[5m]))
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: More logins fail than succeed.
          description: Check the identity provider. The log gives the reason for each failure.
      - alert: KithPasswordsGuessed
        # About thirty refusals in five minutes, which mistyping does not explain.
        expr: |
          sum by (job, namespace) (rate(kith_auth_attempts_refused_total[5m])) > 0.1
            and sum by (job, namespace) (rate(kith_auth_attempts_refused_total[5m]))
              > sum by (job, namespace) (rate(kith_auth_logins_total{result="succeeded"}[5m]))
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: More passwords and second factors are refused than logins succeed.
          description: The dashboard's Activity page names the people, the addresses and the causes.
      - alert: KithConnectorUnhealthy
        expr: kith_connector_healthy == 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} finds the connector {{ $labels.connector }} unhealthy."
          description: Its identity provider fails the health check, so new logins there may fail.
      - alert: KithLimitsWithoutQuorum
        expr: kith_llm_limits_quorum == 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} reaches no majority for the strict limits of the LLM gateway."
          description: It cannot get more of a budget or a limit. Bring the other nodes back.
      - alert: KithProviderFailing
        expr: kith_llm_provider_healthy == 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} finds the model provider {{ $labels.provider }} failing."
          description: "`kith admin providers get status` has its last error."
      - alert: KithBudgetNearlySpent
        expr: kith_llm_budget_used_ratio > 0.9
        for: 2m
        labels: { severity: info }
        annotations:
          summary: "Over 90% of the budget {{ $labels.budget }} is spent."
          description: "Its calls will soon be refused until the period ends."
      - alert: KithUsageNotRecorded
        expr: kith_llm_usage_database_failing == 1
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} cannot record the usage of models."
          description: Check the disk. Records are lost when its buffer is full.
