# promtool test rules alerts_test.yaml
# Each alert stays quiet while all is well and for its waiting time, and then fires for the faulty node alone.
rule_files: [alerts.yaml]
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      - { series: 'up{job="kith", instance="a"}', values: 1+0x19 0+0x30 }
      - { series: 'up{job="kith", instance="b"}', values: 1+0x50 }
    alert_rule_test:
      - { alertname: KithNodeDown, eval_time: 20m, exp_alerts: [] }
      - alertname: KithNodeDown
        eval_time: 40m
        exp_alerts:
          - exp_labels: { job: kith, instance: a, severity: warning }
            exp_annotations:
              summary: "a cannot be scraped."
              description: "Run `kith members` on another node to see why it is absent."
  - interval: 1m
    input_series:
      - { series: 'kith_ready{job="kith", instance="a"}', values: 0+0x50 }
      - { series: 'kith_ready{job="kith", instance="b"}', values: 1+0x19 stale }
    alert_rule_test:
      - { alertname: KithNoNodeReady, eval_time: 20m, exp_alerts: [] }
      - alertname: KithNoNodeReady
        eval_time: 40m
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations:
              summary: "No node is ready to serve."
              description: "Run `kith status` on a node, and read its log."
  - interval: 1m
    input_series:
      - { series: 'kith_ready{job="kith", instance="a"}', values: 1+0x19 0+0x30 }
      - { series: 'kith_ready{job="kith", instance="b"}', values: 1+0x50 }
    alert_rule_test:
      - { alertname: KithNodeNotReady, eval_time: 24m, exp_alerts: [] }
      - alertname: KithNodeNotReady
        eval_time: 40m
        exp_alerts:
          - exp_labels: { job: kith, instance: a, severity: warning }
            exp_annotations:
              summary: "a runs but is not ready."
              description: "`kith health` on the node names the reason."
  - interval: 1m
    input_series:
      - { series: 'process_start_time_seconds{job="kith", instance="a"}', values: 0+0x17 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 2 3 4 4 4 4 4 4 }
    alert_rule_test:
      - { alertname: KithNodeRestarting, eval_time: 34m, exp_alerts: [] }
      - alertname: KithNodeRestarting
        eval_time: 40m
        exp_alerts:
          - exp_labels: { job: kith, instance: a, severity: warning }
            exp_annotations:
              summary: "a has restarted 3 times in 15 minutes."
              description: "Read its log, and check its memory limit."
  - interval: 1m
    input_series:
      - { series: 'process_open_fds{job="kith", instance="a"}', values: 100+0x19 950+0x30 }
      - { series: 'process_open_fds{job="kith", instance="b"}', values: 100+0x50 }
      - { series: 'process_max_fds{job="kith", instance="a"}', values: 1000+0x50 }
      - { series: 'process_max_fds{job="kith", instance="b"}', values: 1000+0x50 }
    alert_rule_test:
      - { alertname: KithDescriptorsLow, eval_time: 24m, exp_alerts: [] }
      - alertname: KithDescriptorsLow
        eval_time: 40m
        exp_alerts:
          - exp_labels: { job: kith, instance: a, severity: warning }
            exp_annotations:
              summary: "a uses over 90% of its file descriptors."
              description: "Raise LimitNOFILE, or add nodes."
  - interval: 1m
    input_series:
      - { series: 'kith_config_last_reload_successful{job="kith", instance="a"}', values: 1+0x19 0+0x30 }
      - { series: 'kith_config_last_reload_successful{job="kith", instance="b"}', values: 1+0x50 }
    alert_rule_test:
      - { alertname: KithReloadFailed, eval_time: 24m, exp_alerts: [] }
      - alertname: KithReloadFailed
        eval_time: 40m
        exp_alerts:
          - exp_labels: { job: kith, instance: a, severity: warning }
            exp_annotations:
              summary: "a has refused its new configuration."
              description: "It serves with the previous one, and may not start again. Run `kith validate`."
  - interval: 1m
    input_series:
      - { series: 'kith_secret_provider_up{job="kith", instance="a"}', values: 1+0x19 0+0x30 }
      - { series: 'kith_secret_provider_up{job="kith", instance="b"}', values: 1+0x50 }
    alert_rule_test:
      - { alertname: KithSecretProviderDown, eval_time: 29m, exp_alerts: [] }
      - alertname: KithSecretProviderDown
        eval_time: 40m
        exp_alerts:
          - exp_labels: { job: kith, instance: a, severity: warning }
            exp_annotations:
              summary: "a cannot read its secret provider."
              description: "It serves with the last values, and cannot start again until the provider is back."
  - interval: 1m
    input_series:
      - { series: 'kith_telemetry_collectors_failing{job="kith", instance="a"}', values: 0+0x19 1+0x30 }
      - { series: 'kith_telemetry_collectors_failing{job="kith", instance="b"}', values: 0+0x50 }
    alert_rule_test:
      - { alertname: KithTelemetryFailing, eval_time: 34m, exp_alerts: [] }
      - alertname: KithTelemetryFailing
        eval_time: 40m
        exp_alerts:
          - exp_labels: { job: kith, instance: a, severity: info }
            exp_annotations:
              summary: "a cannot export to an OTLP collector."
              description: "The node's log names the collector and the error."
  - interval: 1m
    input_series:
      - { series: 'kith_certificate_expiry_timestamp_seconds{job="kith", instance="a", profile="front"}', values: 9000000+0x19 1000000+0x30 }
      - { series: 'kith_certificate_expiry_timestamp_seconds{job="kith", instance="b", profile="front"}', values: 9000000+0x50 }
    alert_rule_test:
      - { alertname: KithCertificateExpiring, eval_time: 24m, exp_alerts: [] }
      - alertname: KithCertificateExpiring
        eval_time: 40m
        exp_alerts:
          - exp_labels: { job: kith, instance: a, profile: front, severity: warning }
            exp_annotations:
              summary: "The certificate of the TLS profile front expires within 14 days."
              description: "Replace the files. The node takes them without a reload."
  - interval: 1m
    input_series:
      - { series: 'kith_acme_certificate_healthy{job="kith", instance="a", profile="front"}', values: 1+0x19 0+0x30 }
      - { series: 'kith_acme_certificate_healthy{job="kith", instance="b", profile="front"}', values: 1+0x50 }
    alert_rule_test:
      - { alertname: KithCertificateNotRenewed, eval_time: 34m, exp_alerts: [] }
      - alertname: KithCertificateNotRenewed
        eval_time: 40m
        exp_alerts:
          - exp_labels: { job: kith, instance: a, profile: front, severity: warning }
            exp_annotations:
              summary: "ACME issues no certificate for the TLS profile front."
              description: "`kith status` has the authority's reason, and when the certificate ends."
  - interval: 1m
    input_series:
      - { series: 'kith_cluster_members{job="kith", instance="a", cluster="main", state="alive"}', values: 2+0x19 1+0x30 }
      - { series: 'kith_cluster_members{job="kith", instance="b", cluster="main", state="alive"}', values: 2+0x50 }
    alert_rule_test:
      - { alertname: KithClusterSplit, eval_time: 21m, exp_alerts: [] }
      - alertname: KithClusterSplit
        eval_time: 40m
        exp_alerts:
          - exp_labels: { job: kith, cluster: main, severity: critical }
            exp_annotations:
              summary: "Not all nodes of the cluster main see each other."
              description: "Logouts do not cross the split. Check the mesh ports and the pre-shared key with `kith members`."
  - interval: 1m
    input_series:
      - { series: 'kith_cluster_degraded{job="kith", instance="a", cluster="main"}', values: 0+0x19 1+0x30 }
      - { series: 'kith_cluster_degraded{job="kith", instance="b", cluster="main"}', values: 0+0x50 }
    alert_rule_test:
      - { alertname: KithClusterDegraded, eval_time: 24m, exp_alerts: [] }
      - alertname: KithClusterDegraded
        eval_time: 40m
        exp_alerts:
          - exp_labels: { job: kith, instance: a, cluster: main, severity: warning }
            exp_annotations:
              summary: "a serves although it may lack data."
              description: "Start the former members that `kith members` lists, or give them up with `kith forget`."
  - interval: 1m
    input_series:
      - { series: 'kith_backup_schedule_failing{job="kith", instance="a"}', values: 0+0x19 1+0x30 }
      - { series: 'kith_backup_schedule_failing{job="kith", instance="b"}', values: 0+0x50 }
    alert_rule_test:
      - { alertname: KithBackupFailing, eval_time: 30m, exp_alerts: [] }
      - alertname: KithBackupFailing
        eval_time: 40m
        exp_alerts:
          - exp_labels: { job: kith, instance: a, severity: warning }
            exp_annotations:
              summary: "A scheduled backup failed on a, or is overdue."
              description: "`kith status` gives the cause."
  - interval: 1m
    input_series:
      - { series: 'kith_state_durable{job="kith", instance="a"}', values: 1+0x19 0+0x30 }
      - { series: 'kith_state_durable{job="kith", instance="b"}', values: 1+0x50 }
    alert_rule_test:
      - { alertname: KithStateNotDurable, eval_time: 21m, exp_alerts: [] }
      - alertname: KithStateNotDurable
        eval_time: 40m
        exp_alerts:
          - exp_labels: { job: kith, instance: a, severity: warning }
            exp_annotations:
              summary: "a cannot write its state folder."
              description: "A stop would lose revocations and grants. `kith status` gives the cause."
  - interval: 1m
    input_series:
      - { series: 'kith_cluster_journal_failing{job="kith", instance="a", cluster="main"}', values: 0+0x19 1+0x30 }
      - { series: 'kith_cluster_journal_failing{job="kith", instance="b", cluster="main"}', values: 0+0x50 }
    alert_rule_test:
      - { alertname: KithJournalFailing, eval_time: 21m, exp_alerts: [] }
      - alertname: KithJournalFailing
        eval_time: 40m
        exp_alerts:
          - exp_labels: { job: kith, instance: a, cluster: main, severity: critical }
            exp_annotations:
              summary: "a cannot write its journal."
              description: "Repair the disk before the node restarts. Its latest logouts are not on it."
  - interval: 1m
    input_series:
      - { series: 'kith_credentials_unreadable{job="kith", instance="a"}', values: 0+0x19 2+0x30 }
      - { series: 'kith_root_secrets_failing{job="kith", instance="a"}', values: 0+0x19 1+0x30 }
    alert_rule_test:
      - { alertname: KithCredentialsUnreadable, eval_time: 21m, exp_alerts: [] }
      - alertname: KithCredentialsUnreadable
        eval_time: 40m
        exp_alerts:
          - exp_labels: { job: kith, instance: a, severity: critical }
            exp_annotations:
              summary: "a cannot unseal a stored credential."
              description: Its provider is not in use. `kith status` names it.
      - { alertname: KithRootSecretsFailing, eval_time: 21m, exp_alerts: [] }
      - alertname: KithRootSecretsFailing
        eval_time: 40m
        exp_alerts:
          - exp_labels: { job: kith, instance: a, severity: critical }
            exp_annotations:
              summary: "a cannot read or save its root secrets."
              description: See `kith status` before the node restarts or a key changes.
  - interval: 1m
    input_series:
      - { series: 'kith_rows_database_failing{job="kith", instance="a"}', values: 0+0x19 1+0x30 }
      - { series: 'kith_rows_database_failing{job="kith", instance="b"}', values: 0+0x50 }
    alert_rule_test:
      - { alertname: KithDatabaseFailing, eval_time: 21m, exp_alerts: [] }
      - alertname: KithDatabaseFailing
        eval_time: 40m
        exp_alerts:
          - exp_labels: { job: kith, instance: a, severity: critical }
            exp_annotations:
              summary: "a cannot write its database."
              description: "Check the disk. Administrative changes on this node fail."
  - interval: 1m
    input_series:
      - { series: 'kith_storage_shut{job="kith", instance="a", what="rows"}', values: 0+0x19 1+0x30 }
      - { series: 'kith_storage_shut{job="kith", instance="b", what="rows"}', values: 0+0x50 }
    alert_rule_test:
      - { alertname: KithStorageShut, eval_time: 20m, exp_alerts: [] }
      - alertname: KithStorageShut
        eval_time: 40m
        exp_alerts:
          - exp_labels: { job: kith, instance: a, what: rows, severity: critical }
            exp_annotations:
              summary: "a refuses requests, since a damaged file has lost rows."
              description: "`kith status` says what is shut and how to open it."
  - interval: 1m
    input_series:
      - { series: 'kith_storage_other_database{job="kith", instance="a"}', values: 0+0x19 1+0x30 }
      - { series: 'kith_storage_other_database{job="kith", instance="b"}', values: 0+0x50 }
    alert_rule_test:
      - { alertname: KithOtherDatabase, eval_time: 20m, exp_alerts: [] }
      - alertname: KithOtherDatabase
        eval_time: 40m
        exp_alerts:
          - exp_labels: { job: kith, instance: a, severity: warning }
            exp_annotations:
              summary: "a has an empty database beside one with rows."
              description: "If its node_id has changed, set storage.sqlite.path to the former file."
  - interval: 1m
    input_series:
      - { series: 'kith_cluster_cloned{job="kith", instance="a", cluster="c"}', values: 0+0x19 1+0x30 }
      - { series: 'kith_cluster_cloned{job="kith", instance="b", cluster="c"}', values: 0+0x50 }
    alert_rule_test:
      - { alertname: KithNodeCloned, eval_time: 20m, exp_alerts: [] }
      - alertname: KithNodeCloned
        eval_time: 40m
        exp_alerts:
          - exp_labels: { job: kith, instance: a, cluster: c, severity: critical }
            exp_annotations:
              summary: "a is not ready, since another node has its node key."
              description: "`kith status` says which files to delete on the copies."
  - interval: 1m
    input_series:
      - { series: 'kith_rows_lag_seconds{job="kith", instance="a"}', values: 2+0x19 90+0x30 }
      - { series: 'kith_rows_lag_seconds{job="kith", instance="b"}', values: 2+0x50 }
    alert_rule_test:
      - { alertname: KithRowsLagging, eval_time: 21m, exp_alerts: [] }
      - alertname: KithRowsLagging
        eval_time: 40m
        exp_alerts:
          - exp_labels: { job: kith, instance: a, severity: warning }
            exp_annotations:
              summary: "The rows of a have differed from another node's for over a minute."
              description: "`kith admin nodes` shows which node lags."
  - interval: 1m
    input_series:
      - { series: 'kith_store_fill_ratio{job="kith", instance="a", store="sessions"}', values: 0.5+0x19 0.9+0x30 }
      - { series: 'kith_store_holder_ratio{job="kith", instance="a", store="sessions", holder="user ann"}', values: 0.1+0x19 0.7+0x30 }
    alert_rule_test:
      - { alertname: KithStoreCrowded, eval_time: 24m, exp_alerts: [] }
      - alertname: KithStoreCrowded
        eval_time: 40m
        exp_alerts:
          - exp_labels: { job: kith, instance: a, store: sessions, severity: warning }
            exp_annotations:
              summary: "The sessions of a are at 90% of their limit."
              description: "`kith status` names the largest holders."
      - { alertname: KithStoreHeldByOne, eval_time: 24m, exp_alerts: [] }
      - alertname: KithStoreHeldByOne
        eval_time: 40m
        exp_alerts:
          - exp_labels: { job: kith, instance: a, store: sessions, holder: user ann, severity: warning }
            exp_annotations:
              summary: "The user ann holds 70% of the sessions of a."
              description: "Revoke that holder, or raise the store's limits."
  - interval: 1m
    input_series:
      - { series: 'kith_store_bytes{job="kith", instance="a", store="sessions"}', values: 10+0x19 95+0x30 }
      - { series: 'kith_store_bytes{job="kith", instance="b", store="sessions"}', values: 10+0x50 }
      - { series: 'kith_store_limit_bytes{job="kith", instance="a", store="sessions"}', values: 100+0x50 }
      - { series: 'kith_store_limit_bytes{job="kith", instance="b", store="sessions"}', values: 100+0x50 }
    alert_rule_test:
      - { alertname: KithSessionStoreFull, eval_time: 24m, exp_alerts: [] }
      - alertname: KithSessionStoreFull
        eval_time: 40m
        exp_alerts:
          - exp_labels: { job: kith, instance: a, store: sessions, severity: warning }
            exp_annotations:
              summary: "The sessions of a take over 90% of their memory limit."
              description: "Logins are refused at the limit. Raise session.store.cluster.maxMemoryMiB."
  - interval: 1m
    input_series:
      - { series: 'kith_http_requests_total{job="kith", instance="a", route="wiki", code="2xx"}', values: 0+600x50 }
      - { series: 'kith_http_requests_total{job="kith", instance="a", route="wiki", code="5xx"}', values: 0+6x19 120+120x30 }
    alert_rule_test:
      - { alertname: KithHighErrorRate, eval_time: 24m, exp_alerts: [] }
      - alertname: KithHighErrorRate
        eval_time: 40m
        exp_alerts:
          - exp_labels: { job: kith, route: wiki, severity: critical }
            exp_annotations:
              summary: "Over 5% of the requests for wiki get a server error."
              description: "The access log says whether Kith or the upstream responded."
  - interval: 1m
    input_series:
      - { series: 'kith_upstream_healthy{job="kith", instance="a", route="wiki", upstream="one"}', values: 1+0x19 0+0x30 }
      - { series: 'kith_upstream_healthy{job="kith", instance="b", route="wiki", upstream="one"}', values: 1+0x50 }
    alert_rule_test:
      - { alertname: KithUpstreamUnhealthy, eval_time: 21m, exp_alerts: [] }
      - alertname: KithUpstreamUnhealthy
        eval_time: 40m
        exp_alerts:
          - exp_labels: { job: kith, instance: a, route: wiki, upstream: one, severity: warning }
            exp_annotations:
              summary: "one of wiki is unhealthy."
              description: "It is ejected, or fails its requests or its health check."
  - interval: 1m
    input_series:
      - { series: 'kith_auth_logins_total{job="kith", instance="a", result="succeeded"}', values: 0+10x19 190+0x30 }
      - { series: 'kith_auth_logins_total{job="kith", instance="a", result="failed"}', values: 0+2x19 40+10x30 }
    alert_rule_test:
      - { alertname: KithLoginsFailing, eval_time: 29m, exp_alerts: [] }
      - alertname: KithLoginsFailing
        eval_time: 40m
        exp_alerts:
          - exp_labels: { job: kith, severity: warning }
            exp_annotations:
              summary: "More logins fail than succeed."
              description: "Check the identity provider. The log gives the reason for each failure."
  - interval: 1m
    input_series:
      - { series: 'kith_auth_logins_total{job="kith", instance="a", result="succeeded"}', values: 0+1x50 }
      - { series: 'kith_auth_attempts_refused_total{job="kith", instance="a", step="password"}', values: 0+2x19 40+20x30 }
    alert_rule_test:
      - { alertname: KithPasswordsGuessed, eval_time: 19m, exp_alerts: [] }
      - alertname: KithPasswordsGuessed
        eval_time: 40m
        exp_alerts:
          - exp_labels: { job: kith, severity: warning }
            exp_annotations:
              summary: "More passwords and second factors are refused than logins succeed."
              description: "The dashboard's Activity page names the people, the addresses and the causes."
  - interval: 1m
    input_series:
      - { series: 'kith_connector_healthy{job="kith", instance="a", connector="corp"}', values: 1+0x19 0+0x30 }
      - { series: 'kith_connector_healthy{job="kith", instance="b", connector="corp"}', values: 1+0x50 }
    alert_rule_test:
      - { alertname: KithConnectorUnhealthy, eval_time: 21m, exp_alerts: [] }
      - alertname: KithConnectorUnhealthy
        eval_time: 40m
        exp_alerts:
          - exp_labels: { job: kith, instance: a, connector: corp, severity: warning }
            exp_annotations:
              summary: "a finds the connector corp unhealthy."
              description: "Its identity provider fails the health check, so new logins there may fail."
  - interval: 1m
    input_series:
      - { series: 'kith_llm_limits_quorum{job="kith", instance="a"}', values: 1+0x19 0+0x30 }
      - { series: 'kith_llm_limits_quorum{job="kith", instance="b"}', values: 1+0x50 }
    alert_rule_test:
      - { alertname: KithLimitsWithoutQuorum, eval_time: 21m, exp_alerts: [] }
      - alertname: KithLimitsWithoutQuorum
        eval_time: 40m
        exp_alerts:
          - exp_labels: { job: kith, instance: a, severity: critical }
            exp_annotations:
              summary: "a reaches no majority for the strict limits of the LLM gateway."
              description: "It cannot get more of a budget or a limit. Bring the other nodes back."
  - interval: 1m
    input_series:
      - { series: 'kith_llm_usage_database_failing{job="kith", instance="a"}', values: 0+0x19 1+0x30 }
      - { series: 'kith_llm_usage_database_failing{job="kith", instance="b"}', values: 0+0x50 }
    alert_rule_test:
      - { alertname: KithUsageNotRecorded, eval_time: 21m, exp_alerts: [] }
      - alertname: KithUsageNotRecorded
        eval_time: 40m
        exp_alerts:
          - exp_labels: { job: kith, instance: a, severity: warning }
            exp_annotations:
              summary: "a cannot record the usage of models."
              description: "Check the disk. Records are lost when its buffer is full."
  - interval: 1m
    input_series:
      - { series: 'kith_config_restart_needed{job="kith", instance="a"}', values: 0+0x19 1+0x30 }
      - { series: 'kith_config_restart_needed{job="kith", instance="b"}', values: 0+0x50 }
    alert_rule_test:
      - { alertname: KithRestartNeeded, eval_time: 34m, exp_alerts: [] }
      - alertname: KithRestartNeeded
        eval_time: 40m
        exp_alerts:
          - exp_labels: { job: kith, instance: a, severity: warning }
            exp_annotations:
              summary: "a has settings that wait for a restart."
              description: "`kith status` names them, and `kith restart` applies them."
  - interval: 1m
    input_series:
      - { series: 'kith_warnings{job="kith", instance="a"}', values: 0+0x19 1+0x30 }
      - { series: 'kith_warnings{job="kith", instance="b"}', values: 0+0x50 }
    alert_rule_test:
      - { alertname: KithNeedsAttention, eval_time: 34m, exp_alerts: [] }
      - alertname: KithNeedsAttention
        eval_time: 40m
        exp_alerts:
          - exp_labels: { job: kith, instance: a, severity: info }
            exp_annotations:
              summary: "a needs attention."
              description: "`kith status` says why."
  - interval: 1m
    input_series:
      - { series: 'kith_cluster_members_with_other_config{job="kith", instance="a", cluster="main"}', values: 0+0x19 1+0x30 }
      - { series: 'kith_cluster_members_with_other_config{job="kith", instance="b", cluster="main"}', values: 0+0x50 }
    alert_rule_test:
      - { alertname: KithConfigurationsDiffer, eval_time: 24m, exp_alerts: [] }
      - alertname: KithConfigurationsDiffer
        eval_time: 40m
        exp_alerts:
          - exp_labels: { job: kith, instance: a, cluster: main, severity: warning }
            exp_annotations:
              summary: "Members of the cluster main run another configuration than a."
              description: "A policy may hold on some nodes only. `kith status` names them."
  - interval: 1m
    input_series:
      - { series: 'kith_llm_provider_healthy{job="kith", instance="a", provider="openai"}', values: 1+0x19 0+0x30 }
      - { series: 'kith_llm_provider_healthy{job="kith", instance="b", provider="openai"}', values: 1+0x50 }
    alert_rule_test:
      - { alertname: KithProviderFailing, eval_time: 21m, exp_alerts: [] }
      - alertname: KithProviderFailing
        eval_time: 40m
        exp_alerts:
          - exp_labels: { job: kith, instance: a, provider: openai, severity: warning }
            exp_annotations:
              summary: "a finds the model provider openai failing."
              description: "`kith admin providers get status` has its last error."
  - interval: 1m
    input_series:
      - { series: 'kith_llm_budget_used_ratio{job="kith", instance="a", budget="/team/monthly"}', values: 0+0x19 1+0x30 }
      - { series: 'kith_llm_budget_used_ratio{job="kith", instance="b", budget="/team/monthly"}', values: 0+0x50 }
    alert_rule_test:
      - { alertname: KithBudgetNearlySpent, eval_time: 21m, exp_alerts: [] }
      - alertname: KithBudgetNearlySpent
        eval_time: 40m
        exp_alerts:
          - exp_labels: { job: kith, instance: a, budget: /team/monthly, severity: info }
            exp_annotations:
              summary: "Over 90% of the budget /team/monthly is spent."
              description: "Its calls will soon be refused until the period ends."
