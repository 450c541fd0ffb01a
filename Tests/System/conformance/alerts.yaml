# Tests for `promtool test rules`: when each alert of packaging/alerts.yaml fires, and which command it suggests. Time
# starts at 0.
rule_files: [../../../packaging/alerts.yaml]
evaluation_interval: 5m
tests:
  - interval: 5m
    input_series:
      - {series: 'up{job="corbel", instance="a"}', values: 0x2100}
      - {series: 'corbel_cluster_unhealthy{namespace="n", cluster="red", reason="Red"}', values: 1x2100}
      # Two hubs that share a store.
      - {series: 'corbel_cluster_unhealthy{instance="a", namespace="n", cluster="off", reason="SiteUnreachable"}', values: 1x2100}
      - {series: 'corbel_cluster_unhealthy{instance="b", namespace="n", cluster="off", reason="SiteUnreachable"}', values: 1x2100}
      - {series: 'corbel_host_unreachable_since_timestamp_seconds{namespace="n", cluster="on", host="h1"}', values: 0x2100}
      - {series: 'corbel_host_unreachable_since_timestamp_seconds{namespace="n", cluster="", host="free"}', values: 1200x2100}
      - {series: 'corbel_host_unreachable_since_timestamp_seconds{namespace="n", cluster="off", host="h2"}', values: 0x2100}
      - {series: 'corbel_host_unreachable_since_timestamp_seconds{namespace="n", cluster="off", host="h3"}', values: 0x2100}
      # Two hubs that share a store.
      - {series: 'corbel_host_unreachable_since_timestamp_seconds{instance="a", namespace="n", cluster="half", host="h4"}', values: 1200x2100}
      - {series: 'corbel_host_unreachable_since_timestamp_seconds{instance="b", namespace="n", cluster="half", host="h4"}', values: 1200x2100}
      - {series: 'corbel_host_unreachable_since_timestamp_seconds{instance="a", namespace="n", cluster="half", host="h5"}', values: 1200x2100}
      - {series: 'corbel_update_created_timestamp_seconds{namespace="n", cluster="c", update="u1", phase="Halted"}', values: 1x2100}
      - {series: 'corbel_update_created_timestamp_seconds{namespace="n", cluster="c", update="u2", phase="PendingApproval"}', values: 0x2100}
      - {series: 'corbel_certificate_expiry_timestamp_seconds{namespace="n", cluster="c", certificate="kubernetes"}', values: 1296000x2100}
      - {series: 'corbel_certificate_expiry_timestamp_seconds{namespace="", cluster="", certificate="server"}', values: 1296000x2100}
      - {series: 'corbel_fleet_rollout_info{namespace="n", rollout="r", phase="Halted"}', values: 1x2100}
      - {series: 'corbel_alert_receiver_failing{namespace="n", receiver="r"}', values: 1x2100}
      - {series: 'corbel_image_quarantined{namespace="n", quarantine="q"}', values: 1x2100}
      - {series: 'corbel_cluster_check_failing{namespace="n", cluster="c", check="PodStatus", level="Yellow"}', values: 1x2100}
      - {series: 'corbel_backup_last_success_timestamp_seconds{instance="a"}', values: 0x2100}
      - {series: 'corbel_disk_free_bytes{instance="a"}', values: 1073741824x2100}
      - {series: 'corbel_disk_free_bytes{instance="b"}', values: 4294967296x2100}
    alert_rule_test:
      - alertname: CorbelHubDown
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: critical, job: corbel, instance: a}
            exp_annotations:
              summary: The hub a is down, or Prometheus' certificate expired. Sites keep running.
              command: systemctl status corbel
      - alertname: CorbelSiteUnreachable
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: critical, namespace: n, cluster: "off", reason: SiteUnreachable}
            exp_annotations:
              summary: The site of n/off is unreachable.
              command: corbel explain edgecluster off -n n
      - alertname: CorbelHealthCheckFailing
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: warning, namespace: n, cluster: c, check: PodStatus}
            exp_annotations:
              summary: The check PodStatus of n/c fails.
              command: corbel alert list c -n n
      - alertname: CorbelClusterRed
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: critical, namespace: n, cluster: red, reason: Red}
            exp_annotations:
              summary: The health of n/red is Red.
              command: corbel explain edgecluster red -n n
      - alertname: CorbelHostsUnreachable
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: critical, namespace: n, cluster: half}
            exp_annotations:
              summary: 2 hosts of n/half are unreachable, and its API may be down.
              command: corbel explain edgecluster half -n n
      - {alertname: CorbelHostUnreachable, eval_time: 1h}
      - alertname: CorbelHostUnreachable
        eval_time: 65m
        exp_alerts:
          - exp_labels: {severity: warning, namespace: n, cluster: "on", host: h1}
            exp_annotations:
              summary: Host n/h1 has been unreachable for 1h 5m 0s.
              command: corbel explain edgecluster on -n n
      - alertname: CorbelUpdateHalted
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: warning, namespace: n, cluster: c, update: u1, phase: Halted}
            exp_annotations:
              summary: An update of n/c has halted.
              command: corbel explain clusterupdate u1 -n n
      - alertname: CorbelFleetRolloutHalted
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: warning, namespace: n, rollout: r, phase: Halted}
            exp_annotations:
              summary: The rollout n/r has halted.
              command: corbel fleet watch r -n n
      - alertname: CorbelImageQuarantined
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: warning, namespace: n, quarantine: q}
            exp_annotations:
              summary: An OS image is quarantined in n.
              command: corbel get quarantine q -n n
      - {alertname: CorbelImageQuarantined, eval_time: 25h}
      - {alertname: CorbelAlertReceiverFailing, eval_time: 10m}
      - alertname: CorbelAlertReceiverFailing
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, namespace: n, receiver: r}
            exp_annotations:
              summary: Notifications do not reach the receiver n/r.
              command: corbel get alertreceiver r -n n
      - {alertname: CorbelUpdatePendingApproval, eval_time: 7d}
      - alertname: CorbelUpdatePendingApproval
        eval_time: 7d5m
        exp_alerts:
          - exp_labels: {severity: info, namespace: n, cluster: c, update: u2, phase: PendingApproval}
            exp_annotations:
              summary: An update of n/c has waited for approval for 7d 0h 5m 0s.
              command: corbel approve c -n n
      - {alertname: CorbelCertificateExpiring, eval_time: 1d}
      - alertname: CorbelCertificateExpiring
        eval_time: 2d
        exp_alerts:
          - exp_labels: {severity: warning, namespace: n, cluster: c, certificate: kubernetes}
            exp_annotations:
              summary: A certificate of n/c (kubernetes) expires in 13d 0h 0m 0s.
              command: corbel explain edgecluster c -n n
          - exp_labels: {severity: warning, certificate: server}
            exp_annotations:
              summary: A certificate of the hub (server) expires in 13d 0h 0m 0s.
              command: journalctl --unit corbel --grep certificate
      - alertname: CorbelDiskSpaceLow
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations:
              summary: The disk of the hub a has only 1GiB left.
              command: du --human-readable --max-depth 1 /var/lib/corbel
      - {alertname: CorbelBackupMissing, eval_time: 2d}
      - alertname: CorbelBackupMissing
        eval_time: 50h
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations:
              summary: The hub a has not been backed up for two days.
              command: corbel hub backups
