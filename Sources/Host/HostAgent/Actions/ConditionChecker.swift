import CorbelAPI
import Datastores
import Distributions
import Effects
import HostStateMachine
import HostStorage
import ResourceClient
import SiteServices

/// Checks whether a condition holds now. A condition that cannot be checked does not hold.
struct ConditionChecker: Sendable {
    let effects: HostEffects
    let site: SiteAccess
    private let address: String
    private let mirrorPods: MirrorPods

    init(effects: HostEffects, site: SiteAccess, address: String) {
        self.effects = effects
        self.site = site
        self.address = address
        mirrorPods = MirrorPods(effects: effects)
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

    /// Whether `condition` is `nodeReady`, and the Node lacks only a pod network.
    func lacksOnlyNetwork(_ condition: HostCondition) async -> Bool {
        guard case .nodeReady(let name) = condition, let node = try? await node(name) else { return false }
        return node.awaitsNetwork
    }

    private func check(_ condition: HostCondition) async throws -> Bool {
        switch condition {
        case .fileExists(let path): try await effects.files.exists(path)
        case .fileHasContent(let path): try await effects.files.entry(at: path).map { $0.size > 0 } ?? false
        case .fileContains(let path, let text):
            String(repairing: try await effects.files.read(path, limit: 1 << 20)).contains(text)
        case .fileIs(let file):
            try await effects.files.read(file.path, limit: file.content.count) == file.content
        case .serviceRuns(let name): try await staysActive(name)
        case .apiServerReady: try await site.isReady()
        case .localAPIServerReady:
            try await site.isReady(at: SocketEndpoint(host: address, port: NodeSpecification.apiServerPort).description)
        case .mirrorPodsCurrent(let pods, let node): try await mirrorPods.areCurrent(pods, on: node)
        case .nodeRegistered(let name): try await node(name) != nil
        case .nodeReady(let name): try await node(name)?.isReady ?? false
        case .datastoreMemberVotes(let name):
            try await effects.datastore(at: address).members().contains { $0.name == name && $0.isVoter }
        case .datastoreKeepsQuorum(let name):
            try await effects.datastore(at: address).downtimeCheck(of: name).blocker == nil
        case .hasVersion(let program, let expected): Self.isBuild(try await version(of: program), of: expected)
        case .certificateIsValid(let paths, let time):
            await CertificateReader(files: effects.files).expiry(ofFirstIn: paths)
                .map { $0 > effects.time.now + time } ?? false
        case .certificateIsIssued(let paths, let ca):
            await CertificateReader(files: effects.files).isIssued(firstIn: paths, by: ca)
        case .shell(let script):
            try await effects.commands.run(Command("sh", ["-c", script])).isSuccess
        }
    }

    /// The unit of a node service waits for ten seconds before each restart, so both checks see the same process.
    private func staysActive(_ service: String) async throws -> Bool {
        guard try await effects.services.state(of: service) == .active else { return false }
        try await effects.time.sleep(for: .seconds(5))
        return try await effects.services.state(of: service) == .active
    }

    private func node(_ name: String) async throws -> Node? { try await site.node()?.find(Node.self, name: name) }

    /// Whether a program's version is the expected one. A distribution may add its own release, as in `1.33.6+k3s1`.
    static func isBuild(_ found: String, of expected: String) -> Bool {
        found == expected || found.hasPrefix(expected + "+")
    }

    /// Returns the version that a program prints, as in `Kubernetes v1.33.6`, without the leading `v`.
    func version(of program: String) async throws -> String {
        let result = try await effects.commands.run(Command(program, ["--version"]))
        let words = String(repairing: result.output).split(whereSeparator: \.isWhitespace)
        let word = words.first { $0.first == "v" && $0.dropFirst().first?.isNumber == true }
        guard result.isSuccess, let word else {
            throw HostFailure(.commandFailed, "\(program) did not print its version: \(result.failureReason)")
        }
        return String(word.dropFirst())
    }
}
