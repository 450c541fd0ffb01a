public import CorbelAPI

/// What is due in a project. The hub computes it for `corbel profile outdated` and the console.
public struct PatchStatus: NestedObject {
    public final class Fields: Sendable {
        public let releasesTime = Field<Timestamp?>("releasesTime", "When the releases were read from upstream.")
        public let databaseTime = Field<Timestamp?>("databaseTime", "When the scanner's database was built.")
        public let components = Field<[Component]>("components", "Each version of each component that is in use.")
        public let vulnerabilities = Field<[Vulnerability]>("vulnerabilities", "The most urgent that match the search.")
        public let vulnerabilityCount = Field<Int>("vulnerabilityCount", "How many match the search.")
        public let fixableCount = Field<Int>("fixableCount", "How many of these have a fix.")
        public let images = Field<[String]>("images", "The images of clusters, pending updates and profiles.")
        public let unscanned = Field<[String]>("unscanned", "The images of clusters about which nothing is known.")
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    /// One version of a layer's pack, or of a program in its image.
    public struct Component: NestedObject {
        public final class Fields: Sendable {
            public let name = Field<String>("name", "What it is.")
            public let version = Field<String>("version", "The version in use.")
            public let patch = Field<String?>("patch", "What is available within its series.")
            public let newest = Field<String?>("newest", "The newest release of a later series.")
            public let isKnown = Field<Bool>("known", "Whether its releases, or the fixes of its packages, are known.")
            public let endOfLife = Field<String?>("endOfLife", "The last day of its support.")
            public let profiles = Field<[String]>("profiles", "The profiles that have it, as NAME:VERSION.")
            public let clusters = Field<[String]>("clusters", "The clusters that run it.")
        }

        public static let fields = Fields()
        public var json: JSONValue
        public init(json: JSONValue) { self.json = json }

        /// ``Fields/patch`` for a table.
        public var patchText: String { self.patch ?? (self.isKnown ? "up to date" : "unknown") }

        /// Whether its end of life is over.
        public func isUnsupported(at now: Timestamp) -> Bool {
            self.endOfLife.map { String(now.rfc3339.prefix($0.count)) > $0 } ?? false
        }
    }

    /// What the hub knows about a project.
    public struct Input: Sendable {
        /// The clusters that run each set; none for that of a profile.
        public var sets: [SoftwareSet: [String]] = [:]
        public var packs: [Pack] = []
        public var releases = ReleaseIndex([])
        public var inventories: [String: ImageInventory] = [:]
        /// By the name of the image. One that is not scanned has no entry.
        public var findings: [String: ScanFindings] = [:]

        public init() {}
    }

    /// - Parameters:
    ///   - search: Selects vulnerabilities by a part of their IDs or packages; empty for all.
    ///   - limit: The most vulnerabilities to list.
    public init(_ input: Input, search: String, limit: Int) {
        json = [:]
        var rows: [[String]: Component] = [:]
        var running: [String: [String]] = [:]
        for (set, clusters) in input.sets {
            for image in clusters.isEmpty ? [] : set.images { running[image, default: []] += clusters }
            for row in input.components(of: set) {
                let key = [row.name, row.version, row.patchText]
                var merged = rows[key] ?? row
                merged.profiles = Set(merged.profiles + row.profiles).subtracting([""]).sorted()
                merged.clusters = Set(merged.clusters + clusters).sorted()
                rows[key] = merged
            }
        }
        var all = ScanFindings()
        for (image, clusters) in running { all.add(input.findings[image] ?? ScanFindings(), of: clusters) }
        let selected = all.matching(search)
        self.components = rows.sorted { $0.key.lexicographicallyPrecedes($1.key) }.map(\.value)
        self.vulnerabilities = selected.first(limit)
        self.vulnerabilityCount = selected.count
        self.fixableCount = selected.fixable.count
        self.images = Set(input.sets.keys.flatMap(\.images)).sorted()
        self.unscanned = running.keys.filter {
            input.findings[$0] == nil || input.inventories[$0]?.hasUnknownRunc == true
        }.sorted()
    }

    /// How many vulnerabilities the clusters have, in a sentence. It never says "none" of images that are not scanned.
    public var summary: String {
        let count = self.vulnerabilityCount
        let unscanned = self.unscanned.count
        guard self.databaseTime != nil else { return "The vulnerabilities are unknown until `corbel scan` has run." }
        let gap = "\(unscanned) \(unscanned == 1 ? "image is" : "images are") not scanned"
        guard count > 0 else {
            return unscanned == 0 ? "No known vulnerability." : "Unknown: none in the scanned images, but \(gap)."
        }
        return "\(count) known \(count == 1 ? "vulnerability" : "vulnerabilities"), \(self.fixableCount) with a fix"
            + (unscanned == 0 ? "." : "; \(gap).")
    }
}

extension PatchStatus.Input {
    fileprivate func components(of set: SoftwareSet) -> [PatchStatus.Component] {
        // That an OS image has no newer build says nothing about its packages.
        var rows = set.layers.map { (isSystem: $0.type == .os, row: component(of: $0)) }
            .filter { !$0.isSystem || $0.row.patch != nil || $0.row.newest != nil }.map(\.row)
        for image in set.imageFiles {
            guard let inventory = inventories[image] else { continue }
            let isSystem = inventory.packageType != nil
            var own = isSystem ? [packages(of: image, inventory)] : []
            // The OS image's own runtime is one of its packages.
            for case (let name, let version?) in [("containerd", inventory.containerd), ("runc", inventory.runc)] {
                if !isSystem { own.append(component(name, version, among: releases)) }
            }
            if inventory.hasUnknownRunc { own.append(component("runc", "unknown", among: releases)) }
            if let agent = inventory.agent, !isSystem || !set.hasAgentImage {
                var hub = ReleaseIndex([])
                hub.add(["\(CorbelVersion.current)"], of: "corbel-agent")
                var row = component("corbel-agent", agent.version, among: hub)
                row.isKnown = true
                own.append(row)
            }
            for var row in own {
                row.profiles = set.layers.filter { $0.type == .os }.map(\.profile)
                rows.append(row)
            }
        }
        return rows
    }

    private func component(of layer: SoftwareSet.Layer) -> PatchStatus.Component {
        let name = layer.type == .k8s ? ReleaseIndex.kubernetes : layer.pack
        // The versions of an OS pack count builds, and say nothing about the distribution of the same name.
        var index = layer.type == .os ? ReleaseIndex([]) : releases
        let isKnown = layer.type == .os || index.knows(name)
        index.add(packs.filter { $0.packName == layer.pack }.map { $0.version }, of: name)
        var row = component(name, layer.version, among: index)
        if layer.type == .os { row.name = "OS image \(name)" }
        row.isKnown = isKnown && row.isKnown
        row.profiles = [layer.profile]
        return row
    }

    private func component(_ name: String, _ version: String, among index: ReleaseIndex) -> PatchStatus.Component {
        let series = SemanticVersion(version, allowingV: true)?.series
        let newest = index.newest(name, after: version, isPatch: false)
        var row = PatchStatus.Component()
        row.name = name
        row.version = version
        row.patch = index.newest(name, after: version, isPatch: true)
        row.newest = newest == row.patch ? nil : newest
        row.isKnown = index.knows(name) && series != nil
        row.endOfLife = series.flatMap { index.endOfLife(name, series: $0) }
        return row
    }

    private func packages(of image: String, _ inventory: ImageInventory) -> PatchStatus.Component {
        let count = findings[image]?.fixable.packageCount ?? 0
        var row = PatchStatus.Component()
        row.name = "OS packages"
        row.version = inventory.distribution ?? "unknown"
        row.patch = count == 0 ? nil : "\(count) security \(count == 1 ? "update" : "updates")"
        row.isKnown = findings[image] != nil
        guard let (name, version) = inventory.release else { return row }
        row.newest = releases.newestSeries(name, after: version).map { "\(name)-\($0)" }
        row.endOfLife = releases.endOfLife(name, series: version)
        return row
    }
}
