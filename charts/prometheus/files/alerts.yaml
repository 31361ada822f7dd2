groups:
  - name: tessera
    rules:
      - alert: NodeSilent
        expr: sum by (node) (max_over_time(up{job="tesserad"}[1h])) unless sum by (node) (up{job="tesserad"})
        for: 2m
        annotations:
          summary: "There are no metrics from node {{ $labels.node }}."
      - alert: NodeUnhealthy
        expr: sum by (node) (tessera_host_problems) > 0
        for: 5m
        annotations:
          summary: "Node {{ $labels.node }} has a problem: see 'tsctl info' there."
      - alert: NodeCutOff
        expr: tessera_agent_session_up == 0
        for: 2m
        annotations:
          summary: "Node {{ $labels.node }} has no contact with the leader: see 'tsctl info' there."
      - alert: NoLeader
        expr: max(tessera_raft_has_leader) == 0
        for: 1m
        annotations:
          summary: "The managers have no leader: see 'tsctl cluster status'."
      - alert: ManagerDiskFull
        expr: tessera_raft_disk_free_bytes < 268435456
        for: 5m
        annotations:
          summary: "Manager {{ $labels.node }} has {{ $value | humanize1024 }}B left for its log, and stops without space."
      # Healthy nodes renew after half of the validity.
      - alert: CertificateNotRenewed
        expr: tessera_certificate_expiry_seconds - time() < 0.25 * max_over_time((tessera_certificate_expiry_seconds - time())[15d:1h])
        for: 5m
        annotations:
          summary: "The certificate of node {{ $labels.node }} ends in {{ $value | humanizeDuration }}: see 'tsctl info' there."
      - alert: RootCertificateEnds
        expr: min(tessera_root_certificate_expiry_seconds) - time() < 180 * 86400
        for: 1h
        annotations:
          summary: "The root certificate ends in {{ $value | humanizeDuration }}: run 'tsctl swarm ca --rotate'."
      - alert: TaskNotRunning
        expr: tessera_agent_task_running == 0
        for: 10m
        annotations:
          summary: "Task {{ $labels.service }}.{{ $labels.slot }} on {{ $labels.node }} does not run."
      - alert: VolumeNearlyFull
        expr: tessera_volume_used_bytes / tessera_volume_size_bytes > 0.9
        for: 5m
        annotations:
          summary: "Volume {{ $labels.volume }} is nearly full: grow it, or delete files and snapshots."
      - alert: VolumeReadOnly
        expr: tessera_volume_read_only == 1
        for: 1m
        annotations:
          summary: "The file system of volume {{ $labels.volume }} has turned read-only."
      - alert: VolumeOneCopy
        expr: tessera_volume_current_copies < 2
        for: 10m
        annotations:
          summary: "Volume {{ $labels.volume }} should have two current copies, and has {{ $value }}."
      - alert: VolumeCopiesDiffer
        expr: tessera_volume_copies_different_bytes > 0
        annotations:
          summary: "The two copies of volume {{ $labels.volume }} differ."
      # The age of an unchanged volume's copy is renewed once a minute.
      - alert: StandbyBehind
        expr: tessera_volume_standby_age_seconds > 2 * tessera_volume_standby_period_seconds + 90
        for: 10m
        annotations:
          summary: "Volume {{ $labels.volume }} has no standby copy of the last {{ $value | humanizeDuration }}."
