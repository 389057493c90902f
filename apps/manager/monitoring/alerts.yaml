# Prometheus alert rules. Every manager exports the same cluster-wide metrics, so the rules aggregate them with max or min.
groups:
  - name: skep
    rules:
      - alert: SkepManagerDown
        expr: up{job="skep"} == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Manager {{ $labels.instance }} cannot be scraped
          description: The host or its manager is down, or the API token that Prometheus uses has expired.

      - alert: SkepNoLeader
        expr: (max(skep_raft_has_leader) or vector(0)) == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: The cluster has no leader, or no manager is reachable
          description: >-
            Tasks keep running, but the cluster accepts no changes and does not replace failed tasks. Run "swarm doctor" on a manager.

      - alert: SkepManagerUnreachable
        expr: max(skep_managers) - max(skep_managers_reachable) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The leader cannot reach {{ $value }} of the managers
          description: The cluster may lose quorum if another manager fails. Repair or replace the unreachable managers.

      - alert: SkepManagerNotReady
        expr: skep_manager_ready == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Manager {{ $labels.instance }} is not ready
          description: The manager does not accept changes. GET /readyz on it returns the reason.

      - alert: SkepLeaderChanges
        expr: max(increase(skep_raft_leader_changes_total[30m])) > 3
        labels: { severity: warning }
        annotations:
          summary: The leader changes frequently
          description: Check the managers for slow disks, high CPU usage and network latency.

      - alert: SkepLogDiskSlow
        expr: skep_raft_disk{state!="ok"} == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The Raft log disk of manager {{ $labels.instance }} is {{ $labels.state }}
          description: Another manager takes over as leader if possible. Free disk space, or move the data to a faster disk.

      - alert: SkepDiskFillsUp
        expr: skep_data_filesystem_avail_bytes / skep_data_filesystem_size_bytes < 0.1
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: Manager {{ $labels.instance }} has {{ $value | humanizePercentage }} disk space left
          description: A manager with a full disk stops accepting changes.

      - alert: SkepNodeDiskFillsUp
        expr: max by (node, node_id) (skep_node_filesystem_avail_bytes / skep_node_filesystem_size_bytes) < 0.1
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: Node {{ $labels.node }} has {{ $value | humanizePercentage }} disk space left
          description: This disk stores images, containers and volumes. Run "docker system df" on the node to see their disk usage.

      - alert: SkepNodeFilesRunOut
        expr: max by (node, node_id) (skep_node_filesystem_files_free / skep_node_filesystem_files) < 0.1
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: Node {{ $labels.node }} has {{ $value | humanizePercentage }} of its inodes left
          description: Without free inodes no file can be created, even if there is free space. Remove unused images or small files.

      - alert: SkepTaskMemoryNearLimit
        expr: max by (service, task, task_id, node) (skep_task_memory_bytes / skep_task_memory_limit_bytes) > 0.9
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: Task {{ $labels.task }} uses {{ $value | humanizePercentage }} of its memory limit
          description: The task is killed if it exceeds the limit. Raise the memory limit of service {{ $labels.service }}, or check for a memory leak.

      - alert: SkepTaskThrottled
        expr: max by (service, task, task_id, node) (rate(skep_task_cpu_throttled_seconds_total[5m])) > 0.25
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: Task {{ $labels.task }} is throttled by its CPU limit
          description: The task is throttled more than 25% of the time. Raise the CPU limit of service {{ $labels.service }}.

      - alert: SkepTaskProcessesKilled
        expr: max by (service, task, task_id, node) (increase(skep_task_oom_kills_total[15m])) > 0
        labels: { severity: warning }
        annotations:
          summary: Processes of task {{ $labels.task }} were OOM-killed
          description: The task is still running, but may be degraded. Raise the memory limit of service {{ $labels.service }}.

      - alert: SkepTasksOutOfMemory
        expr: max(increase(skep_task_failures_total{reason="run.oom"}[15m])) > 0
        labels: { severity: warning }
        annotations:
          summary: Tasks were OOM-killed
          description: Run "swarm events" to list them. Raise the memory limit of their services, or check for a memory leak.

      - alert: SkepNodeDown
        expr: max by (node, node_id) (skep_node_up) == 0 unless on (node_id) (skep_node_disconnected or skep_node_failover_held)
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Node {{ $labels.node }} is down
          description: Its tasks are rescheduled on other nodes where possible. Remove the node if it will not come back.

      - alert: SkepNodeDisconnected
        expr: max by (node, node_id) (skep_node_disconnected) == 1
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: Node {{ $labels.node }} is disconnected from the leader
          description: Other nodes reach it, and its tasks keep running until the disconnect timeout. Check its connection to the managers.

      - alert: SkepFailoverHeld
        expr: count(max by (node_id) (skep_node_failover_held)) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: Failover is on hold for {{ $value }} nodes
          description: Most nodes became unreachable together. Check the network of the leader. If the nodes have really failed, run "swarm node failover --all".

      - alert: SkepNodeDiskPressure
        expr: max by (node, node_id) (skep_node_condition{condition="diskPressure"}) == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Node {{ $labels.node }} accepts no new tasks because its disk is almost full
          description: Run "swarm why {{ $labels.node }}" to identify the disk. Remove unused containers, images and volumes, or enlarge the disk.

      - alert: SkepNodeCloned
        expr: max by (node, node_id) (skep_node_condition{condition="cloned"}) == 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: Two hosts use the identity of node {{ $labels.node }}
          description: Run "swarm why {{ $labels.node }}" to see both addresses. Run "swarm leave --force" on the clone, and join it again.

      - alert: SkepServiceShort
        expr: max by (service) (skep_service_replicas_running) < max by (service) (skep_service_replicas_wanted)
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: Service {{ $labels.service }} has fewer running tasks than desired ({{ $value }} running)
          description: Run "swarm service ps {{ $labels.service }}" to see the cause.

      - alert: SkepTasksFail
        expr: max by (reason) (increase(skep_task_failures_total[15m])) > 10
        labels: { severity: warning }
        annotations:
          summary: Tasks are failing repeatedly ({{ $labels.reason }})
          description: More than 10 tasks failed in 15 minutes. Run "swarm service ls" to find the services with missing replicas.

      - alert: SkepUpdatePaused
        expr: max by (state) (skep_service_updates{state=~"paused|rollback_paused"}) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Service updates are paused ({{ $value }})
          description: New tasks failed, or a user paused the update. Deploy a fix, resume the update, or roll back.

      - alert: SkepCertificateEnds
        # Nodes renew automatically, weeks before expiry. Lower the threshold if certificates are valid for less than a month.
        expr: min by (node, node_id) (skep_node_certificate_expiry_timestamp_seconds) - time() < 7 * 86400
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: The certificate of node {{ $labels.node }} expires in {{ $value | humanizeDuration }}
          description: The node was offline for weeks, or cannot reach the managers. It renews the certificate automatically when it reconnects.

      - alert: SkepDomainCertificateMissing
        expr: max by (certificate) (skep_certificate_state{state=~"failed|expired"})
        for: 15m
        labels: { severity: critical }
        annotations:
          summary: Certificate {{ $labels.certificate }} is missing or has expired
          description: Run "swarm certificate ls" to see the cause.

      - alert: SkepDomainCertificateExpiring
        # An automatic renewal has failed, or an uploaded certificate must be replaced.
        expr: max by (certificate) (skep_certificate_state{state="expiring"})
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: Certificate {{ $labels.certificate }} has not been renewed
          description: Run "swarm certificate ls" to see its expiry and the cause.

      - alert: SkepBackupsFail
        # A failed backup is retried every 10 minutes.
        expr: max(skep_backup_failures) > 0
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: Scheduled backups are failing
          description: '{{ $value }} attempts have failed. Run "swarm backup ls" to see the cause.'

      - alert: SkepBackupProblem
        expr: max by (kind) (skep_backup_problems) > 0
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: Backups need attention ({{ $labels.kind }})
          description: Run "swarm doctor" to see the schedule, the destination and the cause.

      - alert: SkepHistoryDown
        expr: skep_history_database_up == 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: Manager {{ $labels.instance }} cannot reach its history database
          description: The cluster keeps working. The managers buffer a limited number of history records and write them when the database is back.

      # The other rules cover the excluded checks.
      - alert: SkepFinding
        expr: >-
          max by (code, kind, name) (skep_finding{severity=~"warning|error",
          check!~"managers|nodes|data path|usage|certificates|CA|backups|history database",
          code!~"service[.](down|degraded|looping|unplaced|pullFailed|startFailed|paused|rollbackPaused)"})
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.name }} has the finding {{ $labels.code }}'
          description: Run "swarm why {{ $labels.name }}" to see the cause and the remedy.

      - alert: SkepInternalErrors
        expr: increase(skep_http_refusals_total{code="internal"}[15m]) > 0
        labels: { severity: warning }
        annotations:
          summary: Manager {{ $labels.instance }} returns internal errors
          description: Search the manager's log for the request ID to find the cause.
