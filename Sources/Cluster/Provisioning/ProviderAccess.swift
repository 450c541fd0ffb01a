public import CorbelAPI
public import Effects
public import Providers

/// Calls the provider of a cluster within a time limit, and returns any failure as a `ProviderError`.
public struct ProviderAccess: Sendable {
    let time: any TimeSource
    private let make: MakeProvider

    public init(time: any TimeSource, make: @escaping MakeProvider) {
        self.time = time
        self.make = make
    }

    /// Returns what would keep the provider from creating the machines of a cluster's pools.
    public func findings(of cluster: EdgeCluster, credentials: Secret?) async -> [Finding] {
        var findings: [Finding] = []
        for pool in cluster.pools {
            guard let template = pool.machineTemplate else { continue }
            let result = await call(cluster, credentials, within: .seconds(60)) { try await $0.check(template) }
            guard case .failure(let error) = result else { continue }
            findings.append(
                Finding(
                    error.reason == .unavailable ? .risks : .blocks, .providerFailed,
                    message: "cannot create the machines of the pool \(pool.name): \(error.description)",
                    remedy: "see that \(error.remedy)"))
            // These are the same for all pools.
            if error.reason == .unauthorized || error.reason == .unavailable { break }
        }
        return findings
    }

    func call<Value: Sendable>(
        _ cluster: EdgeCluster, _ credentials: Secret?, within timeout: Duration,
        _ body: @escaping @Sendable (any MachineProvider) async throws -> Value
    ) async -> Result<Value, ProviderError> {
        let settings = cluster.infrastructure ?? InfrastructureSpec()
        if let name = settings.credentialsFrom?.name, credentials == nil {
            return .failure(ProviderError(.unauthorized, "the Secret \(name) does not exist"))
        }
        let encoded: [String: String] = credentials?.encodedData ?? [:]
        let entries = encoded.mapValues { String(repairing: Base64.decode($0) ?? []) }
        let work: @Sendable () async throws -> Value = { try await body(make(settings, entries)) }
        let limit: @Sendable () async throws -> Value = {
            try await time.sleep(for: timeout)
            throw ProviderError(.unavailable, "the provider has not responded within \(timeout.goNotation)")
        }
        do {
            return .success(try await firstResult(of: [work, limit]))
        } catch let error as ProviderError {
            return .failure(error)
        } catch {
            return .failure(ProviderError(.unavailable, (error as? StatusError)?.message ?? "\(error)"))
        }
    }
}
