# Alert rules for Prometheus. Every manager tells the same of the cluster, hence max and min over them.
groups:
  - name: skep
    rules:
      - alert: SkepManagerDown
        expr: up{job="skep"} == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Manager {{ $labels.instance }} gives no metrics
          description: The host or its manager is down, or the API token of Prometheus has ended.

      - alert: SkepNoLeader
        expr: (max(skep_raft_has_leader) or vector(0)) == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: The managers have no leader, or none of them answers
          description: >-
            Tasks go on running, but nothing can be changed and lost ones are not replaced. Run "swarm doctor" on a manager.

      - alert: SkepManagerUnreachable
        expr: max(skep_managers) - max(skep_managers_reachable) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $value }} of the managers cannot be reached by the leader'
          description: The cluster may not bear the loss of another one. Repair or replace it.

      - alert: SkepManagerNotReady
        expr: skep_manager_ready == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Manager {{ $labels.instance }} cannot take changes
          description: GET /readyz of this manager says why.

      - alert: SkepLeaderChanges
        expr: max(increase(skep_raft_leader_changes_total[30m])) > 3
        labels: { severity: warning }
        annotations:
          summary: The managers change their leader again and again
          description: A disk, a network or a processor between the managers is too slow.

      - alert: SkepLogDiskSlow
        expr: skep_raft_disk{state!="ok"} == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The disk of manager {{ $labels.instance }} is {{ $labels.state }}
          description: Another manager leads while one can. Make room, or move the data to a faster disk.

      - alert: SkepDiskFillsUp
        expr: skep_data_filesystem_avail_bytes / skep_data_filesystem_size_bytes < 0.1
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: The disk of manager {{ $labels.instance }} has {{ $value | humanizePercentage }} left
          description: A manager whose disk is full stops taking changes.

      - alert: SkepNodeDiskFillsUp
        expr: max by (node, node_id) (skep_node_filesystem_avail_bytes / skep_node_filesystem_size_bytes) < 0.1
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: The disk of node {{ $labels.node }} has {{ $value | humanizePercentage }} left
          description: Images, containers and volumes are on it. "docker system df" on this host says what takes the room.

      - alert: SkepNodeFilesRunOut
        expr: max by (node, node_id) (skep_node_filesystem_files_free / skep_node_filesystem_files) < 0.1
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: The disk of node {{ $labels.node }} can take few more files, {{ $value | humanizePercentage }} of all
          description: There may be room left, but no new file can be made without inodes. Remove images or small files.

      - alert: SkepTaskMemoryNearLimit
        expr: max by (service, task, task_id, node) (skep_task_memory_bytes / skep_task_memory_limit_bytes) > 0.9
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: Task {{ $labels.task }} uses {{ $value | humanizePercentage }} of the memory that it may have
          description: Over its limit it is killed. Raise the limit of service {{ $labels.service }}, or find what grows.

      - alert: SkepTaskThrottled
        expr: max by (service, task, task_id, node) (rate(skep_task_cpu_throttled_seconds_total[5m])) > 0.25
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: Task {{ $labels.task }} is held back by its limit of CPU again and again
          description: It has waited for a quarter of the time or more. Raise the limit of service {{ $labels.service }}.

      - alert: SkepTaskProcessesKilled
        expr: max by (service, task, task_id, node) (increase(skep_task_oom_kills_total[15m])) > 0
        labels: { severity: warning }
        annotations:
          summary: Processes of task {{ $labels.task }} were killed for want of memory
          description: The task itself runs on, perhaps without a part of it. Raise the limit of service {{ $labels.service }}.

      - alert: SkepTasksOutOfMemory
        expr: max(increase(skep_task_failures_total{reason="run.oom"}[15m])) > 0
        labels: { severity: warning }
        annotations:
          summary: Tasks have ended because they were out of memory
          description: '"swarm events" names them. Raise the limit of their services, or find what grows.'

      - alert: SkepNodeDown
        expr: max by (node, node_id) (skep_node_up) == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Node {{ $labels.node }} is down
          description: Its tasks run elsewhere as far as there is room. A host that does not come back can be removed.

      - alert: SkepNodeDiskPressure
        expr: max by (node, node_id) (skep_node_condition{condition="diskPressure"}) == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Node {{ $labels.node }} gets no new tasks because its disk is almost full
          description: '"swarm why {{ $labels.node }}" names the disk. Remove unused containers, images and volumes, or enlarge it.'

      - alert: SkepNodeCloned
        expr: max by (node, node_id) (skep_node_condition{condition="cloned"}) == 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: Two hosts use the identity of node {{ $labels.node }}
          description: '"swarm why {{ $labels.node }}" names both addresses. Run "swarm leave --force" on the copy, and join it again.'

      - alert: SkepServiceShort
        expr: max by (service) (skep_service_replicas_running) < max by (service) (skep_service_replicas_wanted)
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: Service {{ $labels.service }} runs {{ $value }} tasks, fewer than it should
          description: '"swarm service ps {{ $labels.service }}" says why.'

      - alert: SkepTasksFail
        expr: max by (reason) (increase(skep_task_failures_total[15m])) > 10
        labels: { severity: warning }
        annotations:
          summary: Tasks fail again and again ({{ $labels.reason }})
          description: More than ten did in 15 minutes. "swarm service ls" shows the services that are short of tasks.

      - alert: SkepUpdatePaused
        expr: max by (state) (skep_service_updates{state=~"paused|rollback_paused"}) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The update of {{ $value }} services has stopped half-way
          description: Its new tasks failed. Deploy a better version, or go back to the one before.

      - alert: SkepCertificateEnds
        # Nodes renew by themselves, weeks before. Choose less than a week where certificates last for less than a month.
        expr: min by (node, node_id) (skep_node_certificate_expiry_timestamp_seconds) - time() < 7 * 86400
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: The certificate of node {{ $labels.node }} ends in {{ $value | humanizeDuration }}
          description: The node was off for weeks, or cannot reach the managers. It renews by itself as soon as it does.

      - alert: SkepBackupsFail
        # Attempts are ten minutes apart.
        expr: max(skep_backup_failures) > 0
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: The cluster cannot back itself up
          description: '{{ $value }} attempts have failed. "swarm backup ls" says why.'

      - alert: SkepHistoryDown
        expr: skep_history_database_up == 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: Manager {{ $labels.instance }} has no history database
          description: All else works. What happens meanwhile is written later, as far as the managers can keep it.

      - alert: SkepInternalErrors
        expr: increase(skep_http_refusals_total{code="internal"}[15m]) > 0
        labels: { severity: warning }
        annotations:
          summary: Manager {{ $labels.instance }} failed on requests
          description: The causes are in its log, by the id of each request.
