# Prometheus rules for conditions that need an operator; see docs/how-to/get-alerts.md#set-up-prometheus.
# The annotation `command` is the next command to run on the hub's machine. Hubs that share a store report the
# same values, so the rules ignore `instance`.
groups:
  - name: corbel
    rules:
      - alert: CorbelHubDown
        expr: up{job="corbel"} == 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: The hub {{ $labels.instance }} is down, or Prometheus' certificate expired. Sites keep running.
          command: systemctl status corbel

      - alert: CorbelSiteUnreachable
        expr: max without (instance) (corbel_cluster_unhealthy{reason="SiteUnreachable"}) > 0
        for: 15m
        labels: {severity: critical}
        annotations:
          summary: The site of {{ $labels.namespace }}/{{ $labels.cluster }} is unreachable.
          command: corbel explain edgecluster {{ $labels.cluster }} -n {{ $labels.namespace }}

      - alert: CorbelClusterRed
        expr: max without (instance) (corbel_cluster_unhealthy{reason="Red"}) > 0
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: The health of {{ $labels.namespace }}/{{ $labels.cluster }} is Red.
          command: corbel explain edgecluster {{ $labels.cluster }} -n {{ $labels.namespace }}

      # One alert for each of the health checks. It does not know the thresholds of time in `spec.health`.
      - alert: CorbelHealthCheckFailing
        expr: max without (instance, level) (corbel_cluster_check_failing) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: The check {{ $labels.check }} of {{ $labels.namespace }}/{{ $labels.cluster }} fails.
          command: corbel alert list {{ $labels.cluster }} -n {{ $labels.namespace }}

      # A site that has lost most of its control plane cannot report it.
      - alert: CorbelHostsUnreachable
        expr: |
          count by (namespace, cluster) (
            max without (instance) (corbel_host_unreachable_since_timestamp_seconds{cluster!=""})
          ) > 1 unless on (namespace, cluster) corbel_cluster_unhealthy{reason="SiteUnreachable"}
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: >-
            {{ $value }} hosts of {{ $labels.namespace }}/{{ $labels.cluster }} are unreachable, and its API may be down.
          command: corbel explain edgecluster {{ $labels.cluster }} -n {{ $labels.namespace }}

      # If the whole site is unreachable, there is one alert instead of one for each host.
      - alert: CorbelHostUnreachable
        expr: |
          time() - max without (instance) (corbel_host_unreachable_since_timestamp_seconds) > 3600
            unless on (namespace, cluster) corbel_cluster_unhealthy{reason="SiteUnreachable"}
        labels: {severity: warning}
        annotations:
          summary: >-
            Host {{ $labels.namespace }}/{{ $labels.host }} has been unreachable for {{ $value | humanizeDuration }}.
          command: >-
            {{ with $labels.cluster }}corbel explain edgecluster {{ . }}{{ else }}corbel get edgehost
            {{ $labels.host }}{{ end }} -n {{ $labels.namespace }}

      - alert: CorbelUpdateHalted
        expr: max without (instance) (corbel_update_created_timestamp_seconds{phase="Halted"}) > 0
        labels: {severity: warning}
        annotations:
          summary: An update of {{ $labels.namespace }}/{{ $labels.cluster }} has halted.
          command: corbel explain clusterupdate {{ $labels.update }} -n {{ $labels.namespace }}

      - alert: CorbelFleetRolloutHalted
        expr: max without (instance) (corbel_fleet_rollout_info{phase="Halted"}) > 0
        labels: {severity: warning}
        annotations:
          summary: The rollout {{ $labels.namespace }}/{{ $labels.rollout }} has halted.
          command: corbel fleet watch {{ $labels.rollout }} -n {{ $labels.namespace }}

      - alert: CorbelImageQuarantined
        # A bad image may stay quarantined for good, so only the first day is reported.
        expr: >-
          max without (instance) (corbel_image_quarantined)
          unless max without (instance) (max_over_time(corbel_image_quarantined[1d] offset 1d))
        labels: {severity: warning}
        annotations:
          summary: An OS image is quarantined in {{ $labels.namespace }}.
          command: corbel get quarantine {{ $labels.quarantine }} -n {{ $labels.namespace }}

      - alert: CorbelAlertReceiverFailing
        expr: max without (instance) (corbel_alert_receiver_failing)
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: Notifications do not reach the receiver {{ $labels.namespace }}/{{ $labels.receiver }}.
          command: corbel get alertreceiver {{ $labels.receiver }} -n {{ $labels.namespace }}

      - alert: CorbelUpdatePendingApproval
        expr: time() - max without (instance) (corbel_update_created_timestamp_seconds{phase="PendingApproval"}) > 7 * 86400
        labels: {severity: info}
        annotations:
          summary: >-
            An update of {{ $labels.namespace }}/{{ $labels.cluster }} has waited for approval for
            {{ $value | humanizeDuration }}.
          command: corbel approve {{ $labels.cluster }} -n {{ $labels.namespace }}

      # Certificates are renewed well before this threshold, so a renewal has failed.
      - alert: CorbelCertificateExpiring
        expr: min without (instance) (corbel_certificate_expiry_timestamp_seconds) - time() < 14 * 86400
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: >-
            A certificate of {{ with $labels.cluster }}{{ $labels.namespace }}/{{ . }}{{ else }}the hub{{ end }}
            ({{ $labels.certificate }}) expires in {{ $value | humanizeDuration }}.
          command: >-
            {{ with $labels.cluster }}corbel explain edgecluster {{ . }} -n {{ $labels.namespace }}{{ else -}}
            journalctl --unit corbel --grep certificate{{ end }}

      # On a full disk, the hub refuses all changes, including what sites report.
      - alert: CorbelDiskSpaceLow
        expr: corbel_disk_free_bytes < 2 * 1024 ^ 3
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The disk of the hub {{ $labels.instance }} has only {{ $value | humanize1024 }}B left.
          command: du --human-readable --max-depth 1 /var/lib/corbel

      - alert: CorbelBackupMissing
        expr: time() - corbel_backup_last_success_timestamp_seconds > 2 * 86400
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: The hub {{ $labels.instance }} has not been backed up for two days.
          command: corbel hub backups
