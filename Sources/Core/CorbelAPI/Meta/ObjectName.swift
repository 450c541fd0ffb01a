/// The names of a cluster's objects, derived from the names of their owners and never random.
public enum ObjectName {
    /// Returns the problem with the name of a cluster or of a host; `nil` if the name is valid. Like the name of
    /// every object, it is a DNS subdomain, but revisions, machines and pools refer to it in fields and labels that
    /// allow only a DNS label.
    public static func problem(ofOwner name: String) -> FieldError? {
        guard name.contains(".") || name.utf8.count > 63 else { return nil }
        return .invalid(
            "metadata.name", .string(name),
            "must be a DNS label, since other names and labels are derived from it: at most 63 lower-case letters, "
                + "digits and '-', without dots")
    }

    /// The namespace of Corbel's objects at a site, which layers cannot use.
    public static let reservedNamespace = "corbel-system"

    /// The hub's Secret with the keys that open a host's encrypted data without its TPM.
    public static func recoveryKey(ofHost host: String) -> String { "\(host).recovery-key" }

    public static func controlPlane(_ cluster: String) -> String { "\(cluster)-control-plane" }
    /// The MachineDeployment, MachineSet and MachineHealthCheck of a pool.
    public static func pool(_ pool: String, of cluster: String) -> String { "\(cluster)-\(pool)" }
    /// The Machine, HostMachine and HostConfig of a host.
    public static func machine(_ host: String, of cluster: String) -> String { "\(cluster)-\(host)" }
    /// Returns the possible owners of a Machine's name: `shop-1-a` may belong to the host `a` of `shop-1` or to the
    /// host `1-a` of `shop`.
    public static func owners(ofMachine name: String) -> [(cluster: String, host: String)] {
        name.indices.filter { name[$0] == "-" }.map { dash in
            (String(name[..<dash]), String(name[name.index(after: dash)...]))
        }
    }
    /// The HostMachine with which the hub resets a host that was released.
    public static func reset(_ host: String, of cluster: String) -> String { "\(cluster)-\(host)-reset" }
    /// The Secret with the data that a Machine's host needs to initialise its cluster or to join it.
    public static func bootstrapSecret(_ machine: String) -> String { "\(machine)-bootstrap" }
    /// The Secret with the data that a host needs to join, published in the site's API by the agent of the first
    /// control-plane host.
    public static func joinSecret(_ cluster: String) -> String { "\(cluster)-join" }

    /// The Secret with the keys of the cluster's latest ``CARotation``. It exists only at the site.
    public static func rotationSecret(_ cluster: String) -> String { "\(cluster).ca-rotation" }
    /// Returns the cluster of a revision: its name ends with an epoch, a number and a digest.
    public static func cluster(ofRevision name: String) -> String {
        name.split(separator: "-", omittingEmptySubsequences: false).dropLast(3).joined(separator: "-")
    }
    /// Returns the epoch and the sequence in the name of a revision; zeros if it has none.
    public static func order(ofRevision name: String) -> (epoch: Int, sequence: Int) {
        let numbers = name.split(separator: "-").suffix(3).prefix(2).map { Int($0) ?? 0 }
        return numbers.count == 2 ? (numbers[0], numbers[1]) : (0, 0)
    }
    /// Returns the start of the digest in the name of a revision, without `sha256:`. Revisions with the same content
    /// share it.
    public static func digest(ofRevision name: String) -> Substring { name.split(separator: "-").last ?? "" }
    /// The Secret with the secret values of a layer's objects, for which revisions have placeholders.
    public static func layerSecret(_ layer: String, of cluster: String) -> String { "\(cluster).layer.\(layer)" }
    /// The Secret with what a cluster that has moved keeps of its first hub.
    public static func origin(_ cluster: String) -> String { "\(cluster).origin" }
    /// The Secret from which the user data of a cluster's new machines is made.
    public static func provisioning(_ cluster: String) -> String { "\(cluster).provisioning" }

    /// An EtcdSnapshot.
    public static func snapshot(_ suffix: String, of cluster: String) -> String { "\(cluster).\(suffix)" }
    /// The Secret with the hub's key pair for a cluster's snapshots; see ``SnapshotKeyEntry``.
    public static func snapshotKey(_ cluster: String) -> String { "\(cluster).snapshot-key" }

    /// Returns the name of the Secret with the password of a cluster's volume backups.
    public static func volumeKey(_ cluster: String) -> String { "\(cluster).volume-key" }
    public static func inventory(_ layer: String, of cluster: String) -> String { "\(cluster)-layer-\(layer)" }
}
