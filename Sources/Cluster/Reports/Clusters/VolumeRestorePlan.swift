import APIMachinery
public import CorbelAPI

/// What the restore of a volume or of a virtual machine will do, for the user to confirm.
public struct VolumeRestorePlan: Sendable {
    /// What a user chooses.
    public struct Options: Sendable {
        /// The claim or the VirtualMachine, as `NAMESPACE/NAME`.
        public var subject: String
        public var isVirtualMachine = false
        /// The ID of a backup; `nil` for the newest. The other disks of a machine get the backups closest to it.
        public var backup: String?
        /// Another claim of the same namespace that gets the data.
        public var target: String?
        /// The host for a local volume that has to be created.
        public var host: String?

        public init(subject: String) { self.subject = subject }
    }

    /// The object that carries out the plan.
    public private(set) var restore = VolumeRestore(namespace: VolumeBackup.namespace, name: "")
    /// What the restore will do, as sentences.
    public private(set) var consequences: [String] = []
    /// The name with which the user has to confirm the loss of data; `nil` if nothing is overwritten.
    public private(set) var confirmation: String?

    /// - Parameters:
    ///   - backups: The site's VolumeBackups.
    ///   - claims: The names of the claims that exist in the subject's namespace.
    /// - Throws: `UserFacingError` if there is no such backup.
    public init(_ options: Options, backups: [VolumeBackup], claims: Set<String>, now: Timestamp) throws {
        let own = try Self.backups(for: options, among: backups)
        let named = own.flatMap { $0.points }.first { $0.id == options.backup }
        if let id = options.backup, named == nil {
            let ids = own.flatMap { $0.points }.map { $0.id }.joined(separator: ", ")
            throw UserFacingError("\(options.subject) has no backup \(id)", hint: "its backups are \(ids)")
        }
        let name = String(options.subject.drop { $0 != "/" }.dropFirst())
        restore.json["metadata", "name"] = nil
        restore.json["metadata", "generateName"] = .string("\(own[0].claimNamespace)-")
        restore.claimNamespace = own[0].claimNamespace
        restore.host = options.host
        restore.virtualMachine = options.isVirtualMachine ? name : nil
        for backup in own {
            let goal = (named?.time ?? now).microseconds
            let distance = { (point: VolumeBackup.Point) in abs((point.time?.microseconds ?? 0) - goal) }
            let closest = named == nil ? nil : backup.points.min { distance($0) < distance($1) }
            let point = backup.points.first { $0 == named } ?? closest ?? backup.points[0]
            add(point, of: backup, to: options.target ?? backup.claimName, among: claims, now: now)
        }
        guard restore.volumes.contains(where: { $0.overwrite }) else { return }
        confirmation = options.target ?? name
        consequences.append(
            options.isVirtualMachine
                ? "The virtual machine is switched off until its data is back."
                : "The pods that use the data are deleted. Their controllers replace them once it is back.")
    }

    private static func backups(for options: Options, among backups: [VolumeBackup]) throws -> [VolumeBackup] {
        guard options.target == nil || !options.isVirtualMachine else {
            throw UserFacingError(
                "a virtual machine cannot be restored to another claim", hint: "name one of its disks")
        }
        func subject(of backup: VolumeBackup) -> String? {
            options.isVirtualMachine ? backup.virtualMachine.map { "\(backup.claimNamespace)/\($0)" } : backup.claim
        }
        let usable = backups.filter { !$0.points.isEmpty }.sorted { $0.name < $1.name }
        let own = usable.filter { subject(of: $0) == options.subject }
        guard own.isEmpty else { return own }
        let others = Set(usable.compactMap(subject(of:))).sorted().prefix(10).joined(separator: ", ")
        throw UserFacingError(
            "the \(options.isVirtualMachine ? "virtual machine" : "claim") \(options.subject) has no backup",
            hint: others.isEmpty ? "set spec.backup.volumes of the cluster to get backups" : "these have: \(others)")
    }

    private mutating func add(
        _ point: VolumeBackup.Point, of backup: VolumeBackup, to target: String, among claims: Set<String>,
        now: Timestamp
    ) {
        var volume = VolumeRestore.Volume()
        volume.claimName = target
        volume.from = target == backup.claimName ? nil : backup.claimName
        volume.backup = point.id
        volume.overwrite = claims.contains(target)
        restore.volumes.append(volume)
        let age = HumanDuration.text(max(now - (point.time ?? now), .zero))
        let effect = volume.overwrite ? "loses its current data, and gets that" : "is created, with the data"
        consequences.append(
            "The claim \(backup.claimNamespace)/\(target) \(effect) of the backup \(point.id), from \(age) ago.")
        let earlier = backup.points.first { $0.claimUID != point.claimUID }
        if point == backup.points.first, let earlier {
            consequences.append(
                "The claim has been created again. The last backup of the former claim is \(earlier.id)."
            )
        }
        if point.consistency == .inconsistent {
            consequences.append("That backup is inconsistent: its files were copied while they could change.")
        }
    }

    /// The plan as human-readable text.
    public var text: String { consequences.map { "  - \($0)\n" }.joined() }
}
