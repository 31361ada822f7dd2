# For 'promtool test rules'. Time begins at 0.
rule_files: [../../charts/prometheus/files/alerts.yaml]
evaluation_interval: 5m
tests:
  - name: a lost quorum, and a node that only sees followers
    interval: 1m
    input_series:
      - {series: 'tessera_raft_has_leader{node="a"}', values: 1x10 0x30}
      - {series: 'tessera_raft_has_leader{node="b"}', values: 0x40}
      - {series: 'tessera_agent_session_up{node="c"}', values: 1x10 0x30}
      - {series: 'tessera_raft_disk_free_bytes{node="a"}', values: 9000000000x10 100000000x30}
    alert_rule_test:
      - {alertname: NoLeader, eval_time: 10m, exp_alerts: []}
      - alertname: NoLeader
        eval_time: 20m
        exp_alerts:
          - exp_annotations: {summary: "The managers have no leader: see 'tsctl cluster status'."}
      - {alertname: NodeCutOff, eval_time: 10m, exp_alerts: []}
      - alertname: NodeCutOff
        eval_time: 20m
        exp_alerts:
          - exp_labels: {node: c}
            exp_annotations: {summary: "Node c has no contact with the leader: see 'tsctl info' there."}
      - alertname: ManagerDiskFull
        eval_time: 25m
        exp_alerts:
          - exp_labels: {node: a}
            exp_annotations: {summary: "Manager a has 95.37MiB left for its log, and stops without space."}
  - name: a certificate for ten days that is not renewed
    interval: 5m
    input_series:
      - {series: 'tessera_certificate_expiry_seconds{node="a"}', values: 864000x2640}
    alert_rule_test:
      - {alertname: CertificateNotRenewed, eval_time: 5d, exp_alerts: []}
      - alertname: CertificateNotRenewed
        eval_time: 9d
        exp_alerts:
          - exp_labels: {node: a}
            exp_annotations: {summary: "The certificate of node a ends in 1d 0h 0m 0s: see 'tsctl info' there."}
  - name: certificates for an hour, each renewed after 30 minutes
    interval: 30m
    input_series:
      - {series: 'tessera_certificate_expiry_seconds{node="a"}', values: 3600+1800x200}
    alert_rule_test:
      - {alertname: CertificateNotRenewed, eval_time: 3d, exp_alerts: []}
  - name: a volume that loses its second copy, and one whose copies differ
    interval: 1m
    input_series:
      - {series: 'tessera_volume_current_copies{volume="db"}', values: 2x15 1x25}
      - {series: 'tessera_volume_copies_different_bytes{volume="db"}', values: 0x15 4096x25}
    alert_rule_test:
      - {alertname: VolumeOneCopy, eval_time: 20m, exp_alerts: []}
      - {alertname: VolumeCopiesDiffer, eval_time: 15m, exp_alerts: []}
      - alertname: VolumeOneCopy
        eval_time: 30m
        exp_alerts:
          - exp_labels: {volume: db}
            exp_annotations: {summary: "Volume db should have two current copies, and has 1."}
      - alertname: VolumeCopiesDiffer
        eval_time: 30m
        exp_alerts:
          - exp_labels: {volume: db}
            exp_annotations: {summary: "The two copies of volume db differ."}
  - name: a volume that fills and turns read-only, and a standby copy that is idle and then stops
    interval: 1m
    input_series:
      - {series: 'tessera_volume_size_bytes{volume="db"}', values: 100x40}
      - {series: 'tessera_volume_used_bytes{volume="db"}', values: 85x15 95x25}
      - {series: 'tessera_volume_read_only{volume="db"}', values: 0x15 1x25}
      - {series: 'tessera_volume_standby_period_seconds{volume="db"}', values: 10x40}
      - {series: 'tessera_volume_standby_age_seconds{volume="db"}', values: 70x15 120+60x25}
    alert_rule_test:
      - {alertname: VolumeNearlyFull, eval_time: 15m, exp_alerts: []}
      - {alertname: VolumeReadOnly, eval_time: 15m, exp_alerts: []}
      - {alertname: StandbyBehind, eval_time: 15m, exp_alerts: []}
      - alertname: VolumeNearlyFull
        eval_time: 30m
        exp_alerts:
          - exp_labels: {volume: db}
            exp_annotations: {summary: "Volume db is nearly full: grow it, or delete files and snapshots."}
      - alertname: VolumeReadOnly
        eval_time: 30m
        exp_alerts:
          - exp_labels: {volume: db}
            exp_annotations: {summary: "The file system of volume db has turned read-only."}
      - alertname: StandbyBehind
        eval_time: 30m
        exp_alerts:
          - exp_labels: {volume: db}
            exp_annotations: {summary: "Volume db has no standby copy of the last 16m 0s."}
