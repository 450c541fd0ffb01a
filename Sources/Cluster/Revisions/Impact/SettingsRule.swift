import CorbelAPI

/// The rules for the settings of a revision: what hosts do when one changes.
enum SettingsRule {
    static let proxy = ImpactRule(
        "site:proxy", .serviceRestart,
        "a proxy or a CA: containerd and kubelet restart host by host, and pods keep running")
    static let keyAdded = ImpactRule("ssh-key-added", .configReload, "a new SSH key: it can log in as root")
    static let keyRemoved = ImpactRule(
        "ssh-key-removed", .configReload, "a removed SSH key: it loses its access without waiting for this update")
    static let backup = ImpactRule("backup", .noOp, "the backup policy: it applies once the update has completed")
    static let formerHost = ImpactRule("former-host", .noOp, "a host that is no longer a member: nothing happens")

    private static let servers = ImpactRule(
        "site:servers", .configReload, "DNS or time servers: hosts use them, and only new pods get new DNS servers")
    private static let interfaces = ImpactRule(
        "site:interfaces", .reboot, "network interfaces: the host is drained, tries them, and reboots")
    private static let access = ImpactRule(
        "user-data:access", .configReload,
        "users or keys: hosts add the new ones; removed ones lose their access without waiting for this update")
    private static let reconcile = ImpactRule(
        "user-data:reconcile", .configReload,
        "a stage that runs regularly: hosts run it, nothing restarts; commands are never undone")
    private static let boot = ImpactRule(
        "user-data:boot", .reboot,
        "user data that runs during a boot: hosts are drained and reboot one by one; commands are never undone")

    static let endpointAdded = ImpactRule(
        "endpoint-added", .serviceRestart,
        "a new endpoint: the API servers' certificates get it, and kubelet restarts host by host; the old endpoint "
            + "works until the next update")
    static let endpointRemoved = ImpactRule(
        "endpoint-removed", .serviceRestart,
        "an endpoint ends: kubeconfigs and other clients that still use it stop working, and kubelet restarts host by "
            + "host")

    static let rotationUndone = ImpactRule(
        "ca-rotation:undo", .serviceRestart,
        "hosts return to the previous step of a rotation: the control plane and kubelet restart host by host")

    static func rule(forRotation step: CARotation.Step) -> ImpactRule {
        switch step {
        case .trust:
            ImpactRule(
                "ca-rotation:trust", .serviceRestart,
                "hosts also accept the new CAs and keys: the control plane and kubelet restart host by host")
        case .use:
            ImpactRule(
                "ca-rotation:use", .reboot,
                "hosts use the new CAs and keys: they are drained and reboot one by one, so that every pod gets the "
                    + "new CA bundle and a new token")
        case .complete:
            ImpactRule(
                "ca-rotation:complete", .serviceRestart,
                "hosts refuse the old CAs and keys: Secrets are encrypted again, the control plane and kubelet restart "
                    + "host by host, and earlier kubeconfigs and service account tokens stop working")
        }
    }

    static func rule(forSiteProperty key: Substring) -> ImpactRule {
        let fields = SiteProperties.fields
        if SiteProperties.machineKeys.contains(String(key)) { return interfaces }
        return [fields.nameservers.key, fields.searchDomains.key, fields.ntpServers.key].contains(String(key))
            ? servers : proxy
    }

    /// - Parameter part: A key of `ClusterSettings.UserData.parts`.
    static func rule(forUserData part: String) -> ImpactRule {
        if part == "users" || part == "ssh_authorized_keys" { return access }
        return part.hasPrefix("stages.reconcile") ? reconcile : boot
    }
}
