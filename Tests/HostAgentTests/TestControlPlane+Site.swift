import CorbelAPI
import Effects
import EffectsLinux
import KubeClient
import Logging
import ResourceClient
import ScriptedEffects
import TestKubernetes

@testable import HostAgent

extension TestControlPlane {
    /// The shared control plane, once it serves Corbel's kinds.
    static var site: TestControlPlane {
        get async throws { try await defining.value }
    }

    private static let defining = Task<TestControlPlane, any Error> {
        let controlPlane = try await TestControlPlane.shared
        let client = try controlPlane.client()
        try await SiteKinds(site: client, logger: Logger(label: "test")).define()
        try await until {
            try await client.list(CustomResourceDefinition.self).allSatisfy { $0.isTrue("Established") }
        }
        return controlPlane
    }

    /// Creates a namespace for one test, and returns its name.
    func createNamespace() async throws -> String {
        try await client().create(Namespace(name: "test-\(SystemRandom().uuid())"), by: "test").name
    }
}
