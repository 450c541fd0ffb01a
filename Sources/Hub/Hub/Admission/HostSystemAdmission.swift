import APIMachinery
import APIServer
import ClusterControllers
import ContentStore
import CorbelAPI
import FleetRollouts
import Forecasts
import HubRegistry
import OCI
import Profiles
import ResourceClient

/// Resolves `spec.os` of an EdgeHost to an image with its digest, or rejects it.
///
/// The host may pull that image, so users cannot set it themselves. It stays the same until the system is changed
/// again, even if the pack or a tag is replaced.
struct HostSystemAdmission: AdmissionPlugin {
    let kinds: Set<GroupKind>? = [EdgeHost.groupKind]
    let client: any ResourceClient
    let registry: any ContentSource

    func admit(_ request: AdmissionRequest) async throws -> Unstructured {
        var host = EdgeHost(request.object)
        guard request.subresource.isEmpty, var system = host.system else { return request.object }
        let old = request.old.flatMap { EdgeHost($0).system }
        system.image = old?.image
        if system != old {
            try request.definition.requireValid(request.object, old: request.old)
            if let problem = try await problem(of: system, on: host) { throw request.invalid([problem]) }
            system.image = try await image(of: system, for: host.inventory.architecture, request)
            if let quarantine = try await client.quarantine(of: [system.image ?? ""], in: host.namespace) {
                let detail = "\(quarantine.message); \(quarantine.remedy)"
                throw request.invalid([.invalid("spec.os", .string(system.title), detail)])
            }
        }
        host.system = system
        return Unstructured(host)
    }

    private func problem(of system: HostSystem, on host: EdgeHost) async throws -> FieldError? {
        guard HostSystem.validateTimeouts.contains(system.validateTimeout) else {
            return .invalid(
                "spec.os.validateTimeout", .string(system.validateTimeout.goNotation), "must be from 1m to 24h")
        }
        guard host.inventory.installationPath == nil else {
            return .forbidden(
                "spec.os", "the host is in agent mode: update its operating system with that system's own tools")
        }
        guard let name = host.consumerCluster else { return nil }
        let cluster = try await client.find(EdgeCluster.self, namespace: host.namespace, name: name)
        if cluster?.holdsInReserve(host.name) == true { return nil }
        return .forbidden(
            "spec.os", "the host belongs to the EdgeCluster \(name), whose profile sets its OS image; change that")
    }

    private func image(
        of system: HostSystem, for architecture: Architecture?, _ request: AdmissionRequest
    ) async throws -> String {
        func invalid(_ detail: String) -> StatusError {
            request.invalid([.invalid("spec.os", .string(system.title), detail)])
        }
        let project = request.object.namespace
        var options = ListOptions(namespace: project)
        options.fieldSelector = "spec.name=\(system.pack)"
        let packs = try await client.list(Pack.groupKind, options).items.map { Pack($0) }.filter { $0.layer == .os }
        guard let pack = packs.first(where: { $0.version == system.version }) else {
            let versions = packs.map(\.version).sorted().joined(separator: ", ")
            throw invalid(
                packs.isEmpty
                    ? "the project has no OS pack of that name; see `corbel pack list`"
                    : "the pack has no such version, only \(versions)")
        }
        let key = architecture == .arm64 ? "arm64Uri" : "uri"
        guard let uri = ProfileResolver.systemImage(of: pack, key: key), let reference = ImageReference(uri) else {
            throw invalid("options.system.\(key) in the pack's own values must name an image, without macros")
        }
        guard let digest = try await digest(of: reference, in: project) else {
            throw invalid("the project has no OS image \(uri); add it with `corbel image push`")
        }
        return reference.digest == nil ? "\(uri)@\(digest)" : uri
    }

    /// Returns the digest of the image's file; `nil` if the project does not have it.
    private func digest(of reference: ImageReference, in project: String) async throws -> Digest? {
        if let digest = reference.digest {
            return try await registry.size(ofBlob: digest, in: .content(of: project)) == nil ? nil : digest
        }
        return try await registry.imageFile(reference, of: .systemImage, in: project)
    }
}
