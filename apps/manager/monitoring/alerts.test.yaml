# promtool test rules alerts.test.yaml
rule_files: [alerts.yaml]
evaluation_interval: 1m

tests:
  - name: a healthy cluster with one leader change
    interval: 1m
    input_series:
      - { series: 'up{job="skep", instance="a"}', values: '1x60' }
      - { series: 'up{job="skep", instance="b"}', values: '1x60' }
      - { series: 'skep_raft_has_leader{instance="a"}', values: '1x60' }
      - { series: 'skep_raft_has_leader{instance="b"}', values: '1x20 0 1x40' }
      - { series: 'skep_manager_ready{instance="a"}', values: '1x60' }
      - { series: 'skep_manager_ready{instance="b"}', values: '1x20 0 1x40' }
      - { series: 'skep_managers{instance="a"}', values: '3x60' }
      - { series: 'skep_managers_reachable{instance="a"}', values: '3x60' }
      - { series: 'skep_raft_leader_changes_total{instance="a"}', values: '0x20 1x40' }
      - { series: 'skep_raft_disk{instance="a", state="ok"}', values: '1x60' }
      - { series: 'skep_raft_disk{instance="a", state="full"}', values: '0x60' }
      - { series: 'skep_data_filesystem_avail_bytes{instance="a"}', values: '50x60' }
      - { series: 'skep_data_filesystem_size_bytes{instance="a"}', values: '100x60' }
      - { series: 'skep_node_up{instance="a", node="host-1", node_id="n1"}', values: '1x60' }
      # A manager that lags briefly is ignored while another one is up to date.
      - { series: 'skep_node_up{instance="b", node="host-1", node_id="n1"}', values: '0x60' }
      - { series: 'skep_service_replicas_wanted{instance="a", service="web"}', values: '3x30 6x30' }
      - { series: 'skep_service_replicas_running{instance="a", service="web"}', values: '3x32 6x28' }
      - { series: 'skep_task_failures_total{instance="a", reason="run.exit"}', values: '0+0.1x60' }
      - { series: 'skep_service_updates{instance="a", state="paused"}', values: '0x60' }
      - {
          series: 'skep_node_certificate_expiry_timestamp_seconds{node="host-1", node_id="n1"}',
          values: '4e6x60',
        }
      - { series: 'skep_certificate_state{certificate="a", state="valid"}', values: '1x60' }
      # One failure, followed by a success ten minutes later.
      - { series: 'skep_backup_failures{instance="a"}', values: '0x20 1x10 0x30' }
      - { series: 'skep_history_database_up{instance="a"}', values: '1x60' }
      - { series: 'skep_http_refusals_total{instance="a", code="internal"}', values: '0x60' }
      # Old OOM kills and brief throttling raise no alert.
      - {
          series: 'skep_node_filesystem_avail_bytes{instance="a", node="host-1", node_id="n1"}',
          values: '50x60',
        }
      - {
          series: 'skep_node_filesystem_size_bytes{instance="a", node="host-1", node_id="n1"}',
          values: '100x60',
        }
      - {
          series: 'skep_node_filesystem_files_free{instance="a", node="host-1", node_id="n1"}',
          values: '50x60',
        }
      - { series: 'skep_node_filesystem_files{instance="a", node="host-1", node_id="n1"}', values: '100x60' }
      - {
          series: 'skep_task_memory_bytes{instance="a", service="web", task="web.1", task_id="t1", node="host-1"}',
          values: '50x60',
        }
      - {
          series: 'skep_task_memory_limit_bytes{instance="a", service="web", task="web.1", task_id="t1", node="host-1"}',
          values: '100x60',
        }
      - {
          series: 'skep_task_cpu_throttled_seconds_total{instance="a", service="web", task="web.1", task_id="t1", node="host-1"}',
          values: '0+1x60',
        }
      - {
          series: 'skep_task_oom_kills_total{instance="a", service="web", task="web.1", task_id="t1", node="host-1"}',
          values: '1x60',
        }
    promql_expr_test:
      - { expr: 'max_over_time(ALERTS{alertstate="firing"}[1h])', eval_time: 1h, exp_samples: [] }

  - name: everything fails
    interval: 1m
    input_series:
      - { series: 'up{job="skep", instance="a"}', values: '0x90' }
      - { series: 'skep_raft_has_leader{instance="a"}', values: '0x90' }
      - { series: 'skep_manager_ready{instance="a"}', values: '0x90' }
      - { series: 'skep_managers{instance="a"}', values: '3x90' }
      - { series: 'skep_managers_reachable{instance="a"}', values: '2x90' }
      - { series: 'skep_raft_leader_changes_total{instance="a"}', values: '0+1x90' }
      - { series: 'skep_raft_disk{instance="a", state="full"}', values: '1x90' }
      - { series: 'skep_data_filesystem_avail_bytes{instance="a"}', values: '4x90' }
      - { series: 'skep_data_filesystem_size_bytes{instance="a"}', values: '100x90' }
      - { series: 'skep_node_up{instance="a", node="host-1", node_id="n1"}', values: '0x90' }
      - { series: 'skep_node_up{node_id="n3"}', values: '0x90' }
      - { series: 'skep_node_disconnected{node_id="n3"}', values: '1x90' }
      - { series: 'skep_node_up{node_id="n4"}', values: '0x90' }
      - { series: 'skep_node_failover_held{node_id="n4"}', values: '1x90' }
      - { series: 'skep_node_up{node_id="n5"}', values: '0x90' }
      - { series: 'skep_node_failover_held{node_id="n5"}', values: '1x90' }
      - {
          series: 'skep_node_condition{node="host-2", node_id="n2", condition="diskPressure"}',
          values: '1x90',
        }
      - { series: 'skep_node_condition{node="host-2", node_id="n2", condition="cloned"}', values: '1x90' }
      - { series: 'skep_service_replicas_wanted{instance="a", service="web"}', values: '3x90' }
      - { series: 'skep_service_replicas_running{instance="a", service="web"}', values: '1x90' }
      - { series: 'skep_task_failures_total{instance="a", reason="run.oom"}', values: '0+2x90' }
      - { series: 'skep_service_updates{instance="a", state="paused"}', values: '1x90' }
      - {
          series: 'skep_node_certificate_expiry_timestamp_seconds{node="host-1", node_id="n1"}',
          values: '93600x90',
        }
      - { series: 'skep_certificate_state{certificate="a", state="failed"}', values: '1x90' }
      - { series: 'skep_certificate_state{certificate="b", state="expiring"}', values: '1x90' }
      - { series: 'skep_backup_failures{instance="a"}', values: '1x90' }
      - { series: 'skep_backup_problems{instance="a", kind="overdue"}', values: '1x90' }
      - { series: 'skep_history_database_up{instance="a"}', values: '0x90' }
      - { series: 'skep_http_refusals_total{instance="a", code="internal"}', values: '0+1x90' }
      - {
          series: 'skep_node_filesystem_avail_bytes{instance="a", node="host-1", node_id="n1"}',
          values: '9x90',
        }
      - {
          series: 'skep_node_filesystem_size_bytes{instance="a", node="host-1", node_id="n1"}',
          values: '100x90',
        }
      - {
          series: 'skep_node_filesystem_files_free{instance="a", node="host-1", node_id="n1"}',
          values: '9x90',
        }
      - { series: 'skep_node_filesystem_files{instance="a", node="host-1", node_id="n1"}', values: '100x90' }
      - {
          series: 'skep_task_memory_bytes{instance="a", service="web", task="web.1", task_id="t1", node="host-1"}',
          values: '95x90',
        }
      - {
          series: 'skep_task_memory_limit_bytes{instance="a", service="web", task="web.1", task_id="t1", node="host-1"}',
          values: '100x90',
        }
      - {
          series: 'skep_task_cpu_throttled_seconds_total{instance="a", service="web", task="web.1", task_id="t1", node="host-1"}',
          values: '0+30x90',
        }
      - {
          series: 'skep_task_oom_kills_total{instance="a", service="web", task="web.1", task_id="t1", node="host-1"}',
          values: '0+1x90',
        }
      - { series: 'skep_finding{check="images", severity="warning", name="web"}', values: '1x90' }
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 80m
        exp_samples:
          - { labels: '{alertname="SkepManagerDown"}', value: 1 }
          - { labels: '{alertname="SkepNoLeader"}', value: 1 }
          - { labels: '{alertname="SkepManagerUnreachable"}', value: 1 }
          - { labels: '{alertname="SkepManagerNotReady"}', value: 1 }
          - { labels: '{alertname="SkepLeaderChanges"}', value: 1 }
          - { labels: '{alertname="SkepLogDiskSlow"}', value: 1 }
          - { labels: '{alertname="SkepDiskFillsUp"}', value: 1 }
          - { labels: '{alertname="SkepNodeDiskFillsUp"}', value: 1 }
          - { labels: '{alertname="SkepNodeFilesRunOut"}', value: 1 }
          - { labels: '{alertname="SkepTaskMemoryNearLimit"}', value: 1 }
          - { labels: '{alertname="SkepTaskThrottled"}', value: 1 }
          - { labels: '{alertname="SkepTaskProcessesKilled"}', value: 1 }
          - { labels: '{alertname="SkepTasksOutOfMemory"}', value: 1 }
          - { labels: '{alertname="SkepNodeDown"}', value: 1 }
          - { labels: '{alertname="SkepNodeDisconnected"}', value: 1 }
          - { labels: '{alertname="SkepFailoverHeld"}', value: 1 }
          - { labels: '{alertname="SkepNodeDiskPressure"}', value: 1 }
          - { labels: '{alertname="SkepNodeCloned"}', value: 1 }
          - { labels: '{alertname="SkepServiceShort"}', value: 1 }
          - { labels: '{alertname="SkepTasksFail"}', value: 1 }
          - { labels: '{alertname="SkepUpdatePaused"}', value: 1 }
          - { labels: '{alertname="SkepCertificateEnds"}', value: 1 }
          - { labels: '{alertname="SkepDomainCertificateMissing"}', value: 1 }
          - { labels: '{alertname="SkepDomainCertificateExpiring"}', value: 1 }
          - { labels: '{alertname="SkepBackupsFail"}', value: 1 }
          - { labels: '{alertname="SkepBackupProblem"}', value: 1 }
          - { labels: '{alertname="SkepHistoryDown"}', value: 1 }
          - { labels: '{alertname="SkepFinding"}', value: 1 }
          - { labels: '{alertname="SkepInternalErrors"}', value: 1 }
    alert_rule_test:
      - alertname: SkepServiceShort
        eval_time: 80m
        exp_alerts:
          - exp_labels: { severity: warning, service: web }
            exp_annotations:
              summary: Service web has fewer running tasks than desired (1 running)
              description: Run "swarm service ps web" to see the cause.
      - alertname: SkepTaskMemoryNearLimit
        eval_time: 80m
        exp_alerts:
          - exp_labels: { severity: warning, service: web, task: web.1, task_id: t1, node: host-1 }
            exp_annotations:
              summary: Task web.1 uses 95% of its memory limit
              description: The task is killed if it exceeds the limit. Raise the memory limit of service web, or check for a memory leak.
      - alertname: SkepCertificateEnds
        eval_time: 80m
        exp_alerts:
          - exp_labels: { severity: warning, node: host-1, node_id: n1 }
            exp_annotations:
              summary: The certificate of node host-1 expires in 1d 0h 40m 0s
              description: The node was offline for weeks, or cannot reach the managers. It renews the certificate automatically when it reconnects.

  - name: a finding that no other rule covers
    interval: 1m
    input_series:
      - series: 'skep_finding{check="stacks", code="stack.syncFailed", severity="error", kind="stack", name="shop"}'
        values: '1x10'
      - series: 'skep_finding{check="services", code="service.down", severity="error", kind="service", name="web"}'
        values: '1x10'
    alert_rule_test:
      - alertname: SkepFinding
        eval_time: 6m
        exp_alerts:
          - exp_labels: { severity: warning, code: stack.syncFailed, kind: stack, name: shop }
            exp_annotations:
              summary: shop has the finding stack.syncFailed
              description: Run "swarm why shop" to see the cause and the remedy.

  - name: no manager is reachable
    interval: 1m
    input_series:
      - { series: 'up{job="skep", instance="a"}', values: '0x10' }
    alert_rule_test:
      - alertname: SkepNoLeader
        eval_time: 5m
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations:
              summary: The cluster has no leader, or no manager is reachable
              description: >-
                Tasks keep running, but the cluster accepts no changes and does not replace failed tasks. Run "swarm doctor" on a manager.
