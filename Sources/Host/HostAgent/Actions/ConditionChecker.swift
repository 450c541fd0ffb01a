import CorbelAPI
import Distributions
import Effects
import HostStateMachine
import ResourceClient

/// Checks whether a condition holds now. A condition that cannot be checked does not hold.
struct ConditionChecker: Sendable {
    let effects: HostEffects
    let site: SiteAccess
    let etcd: EtcdClient
    private let address: String
    private let mirrorPods: MirrorPods

    init(effects: HostEffects, site: SiteAccess, address: String) {
        self.effects = effects
        self.site = site
        self.address = address
        mirrorPods = MirrorPods(effects: effects)
        etcd = EtcdClient(effects: effects, address: address)
    }

    func holds(_ condition: HostCondition) async throws -> Bool {
        do {
            return try await check(condition)
        } catch is StatusError {
            return false
        } catch is EffectError {
            return false
        } catch is HostFailure {
            return false
        }
    }

    /// Whether the condition waits for a node that lacks only a pod network to be ready.
    func lacksOnlyNetwork(_ condition: HostCondition) async -> Bool {
        guard case .nodeReady(let name) = condition, let node = try? await node(name) else { return false }
        return node.awaitsNetwork
    }

    private func check(_ condition: HostCondition) async throws -> Bool {
        switch condition {
        case .fileExists(let path): try await effects.files.exists(path)
        case .fileHasContent(let path): try await effects.files.entry(at: path).map { $0.size > 0 } ?? false
        case .fileContains(let path, let text):
            String(decoding: try await effects.files.read(path, limit: 1 << 20), as: UTF8.self).contains(text)
        case .fileIs(let file):
            try await effects.files.read(file.path, limit: file.content.count) == file.content
        case .serviceRuns(let name): try await staysActive(name)
        case .apiServerReady: try await site.isReady()
        case .localAPIServerReady:
            try await site.isReady(at: SocketEndpoint(host: address, port: NodeSpecification.apiServerPort).description)
        case .mirrorPodsCurrent(let pods, let node): try await mirrorPods.areCurrent(pods, on: node)
        case .nodeRegistered(let name): try await node(name) != nil
        case .nodeReady(let name): try await node(name)?.isReady ?? false
        case .etcdMemberVotes(let name): try await etcd.members().contains { $0.name == name && !$0.isLearner }
        case .etcdSpares(let name): try await etcd.downtimeCheck(of: name).refusal == nil
        case .hasVersion(let component, let version): try await has(component, version)
        case .certificateLasts(let paths, let time):
            await CertificateReader(files: effects.files).end(ofFirstIn: paths)
                .map { $0 > effects.realTime.now + time } ?? false
        case .shell(let script):
            try await effects.commands.run(Command("sh", ["-c", script])).isSuccess
        case .osName(let pattern): try await osName(matches: pattern)
        }
    }

    /// kubelet's unit waits for ten seconds before each restart, so both checks see the same process.
    private func staysActive(_ service: String) async throws -> Bool {
        guard try await effects.services.state(of: service) == .active else { return false }
        try await effects.time.sleep(for: .seconds(5))
        return try await effects.services.state(of: service) == .active
    }

    private func node(_ name: String) async throws -> Node? { try await site.node()?.find(Node.self, name: name) }

    private func has(_ component: String, _ version: String) async throws -> Bool {
        if component == "kubelet" { return try await kubeletVersion() == version }
        let manifest = "/etc/kubernetes/manifests/\(component).yaml"
        guard try await effects.files.exists(manifest) else { return false }
        let text = String(decoding: try await effects.files.read(manifest, limit: 1 << 20), as: UTF8.self)
        return text.contains("\(component):v\(version)")
    }

    /// Returns the version of the program `kubelet`, without the leading `v`.
    func kubeletVersion() async throws -> String {
        let result = try await effects.commands.run(Command("kubelet", ["--version"]))
        let word = String(decoding: result.output, as: UTF8.self).split(whereSeparator: \.isWhitespace).last
        guard result.isSuccess, let word, word.first == "v" else {
            throw HostFailure(.commandFailed, "kubelet does not report its version: \(result.failureReason)")
        }
        return String(word.dropFirst())
    }

    private func osName(matches pattern: String) async throws -> Bool {
        let text = String(decoding: try await effects.files.read("/etc/os-release", limit: 64 << 10), as: UTF8.self)
        guard let line = text.split(separator: "\n").first(where: { $0.hasPrefix("NAME=") }) else { return false }
        let name = line.dropFirst("NAME=".count).filter { $0 != "\"" }
        // Only the host reads the pattern, so it may be no regular expression.
        guard let expression = try? Regex(pattern) else { return false }
        return name.firstMatch(of: expression) != nil
    }
}
