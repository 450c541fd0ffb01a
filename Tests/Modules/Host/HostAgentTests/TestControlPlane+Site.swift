import APIMachinery
import CorbelAPI
import Effects
import EffectsLinux
import KubeClient
import Logging
import ResourceClient
import TestKubernetes
import TestSupport

@testable import SiteServices

extension TestControlPlane {
    /// The shared control plane, once it serves Corbel's kinds.
    static var site: TestControlPlane {
        get async throws { try await defining.value }
    }

    private static let defining = Task<TestControlPlane, any Error> {
        try await TestControlPlane.shared.definingKinds()
    }

    /// The site that moves to the reserved namespace. From then on, it refuses snapshots in all others.
    static var migratingSite: TestControlPlane {
        get async throws { try await startingSecond.value }
    }

    private static let startingSecond = Task<TestControlPlane, any Error> {
        try await TestControlPlane.start().definingKinds()
    }

    private func definingKinds() async throws -> TestControlPlane {
        let client = try client()
        try await SiteKinds(site: client, logger: Logger(label: "test")).define()
        for definition in ResourceRegistry.site.definitions {
            try await until { try await Self.isServed(definition.groupKind, by: client) }
        }
        return self
    }

    /// A new kind is unknown until its definition is established. The first list then starts its watch cache, and
    /// lists are refused until that is filled.
    private static func isServed(_ kind: GroupKind, by client: KubeClient) async throws -> Bool {
        do {
            _ = try await client.list(kind, ListOptions())
            return true
        } catch let error as StatusError where [.notFound, .tooManyRequests].contains(error.reason) {
            return false
        }
    }

    /// Creates a namespace for one test, and returns its name.
    func createNamespace() async throws -> String {
        try await client().create(Namespace(name: "test-\(SystemRandom().uuid())"), by: "test").name
    }
}
