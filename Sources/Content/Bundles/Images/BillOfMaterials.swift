import ContentStore
import CorbelAPI
import ImageFormat
public import OCI

/// The software bill of materials (SBOM) of an image file, in CycloneDX 1.6. It follows from the signed inventory of
/// the file alone, so every copy of an image has the same one.
struct BillOfMaterials {
    let header: ImageHeader
    let file: Digest
    let inventory: ImageInventory

    var json: JSONValue {
        let subject: JSONValue = [
            "type": "container", "name": .string(header.name), "version": .string(header.version),
            "hashes": [["alg": "SHA-256", "content": .string(file.hexadecimal)]],
        ]
        var components = (inventory.packages ?? []).compactMap(component(of:))
        components += programs.map { module, version -> JSONValue in
            [
                "type": "library", "name": .string(module), "version": .string("v\(version)"),
                "purl": .string("pkg:golang/\(module)@v\(version)"),
            ]
        }
        if let agent = inventory.agent {
            components.append(["type": "application", "name": "corbel-agent", "version": .string(agent.version)])
        }
        if let (name, version) = distribution {
            components.append(["type": "operating-system", "name": .string(name), "version": .string(version)])
        }
        return [
            "bomFormat": "CycloneDX", "specVersion": "1.6", "version": 1, "metadata": ["component": subject],
            "components": .array(components),
        ]
    }

    /// The Go modules, by which advisories name the programs and the control plane of a Kubernetes image.
    private var programs: [(module: String, version: String)] {
        guard header.kind == .kubernetes else { return [] }
        func tag(of name: String) -> String? {
            let tag = inventory.versions.first { $0.key.hasSuffix("/\(name)") }?.value
            return tag.flatMap { SemanticVersion(firstIn: $0) }?.description
        }
        let major = inventory.containerd.flatMap { SemanticVersion($0) }?.major ?? 1
        let all: [(String, String?)] = [
            ("k8s.io/kubernetes", header.version.withoutBuildNumber),
            ("github.com/containerd/containerd" + (major > 1 ? "/v\(major)" : ""), inventory.containerd),
            ("github.com/opencontainers/runc", inventory.runc), ("github.com/coredns/coredns", tag(of: "coredns")),
            ("go.etcd.io/etcd/v3", inventory.etcd), ("go.etcd.io/etcd/server/v3", inventory.etcd),
        ]
        return all.compactMap { module, version in version.map { (module, $0) } }
    }

    private var distribution: (name: String, version: String)? {
        guard let text = inventory.distribution else { return nil }
        guard let dash = text.lastIndex(of: "-") else { return (text, "") }
        return (String(text[..<dash]), String(text[dash...].dropFirst()))
    }

    /// - Parameter package: A name and a version, with a space between.
    private func component(of package: String) -> JSONValue? {
        let words = package.split(separator: " ").map(String.init)
        guard words.count == 2 else { return nil }
        let (name, version) = (words[0], words[1])
        // The inventory lists the container images of the control plane as packages.
        let isContainer = name.contains("/")
        var component: JSONValue = [
            "type": isContainer ? "container" : "library", "name": .string(name), "version": .string(version),
        ]
        if isContainer { component["purl"] = .string("pkg:docker/\(name)@\(PercentEncoding.encode(version))") }
        // ``programs`` has the runtime of a Kubernetes image.
        guard isContainer || header.kind != .kubernetes else { return nil }
        guard !isContainer, let type = inventory.packageType, let vendor = distribution?.name else { return component }
        // Scanners find advisories by the distribution and the source package.
        let upstream = inventory.sourcePackages[name].map {
            "&upstream=" + PercentEncoding.encode($0.replacing(" ", with: "@"))
        }
        component["purl"] = .string(
            "pkg:\(type)/\(vendor)/\(PercentEncoding.encode(name))@\(PercentEncoding.encode(version))"
                + "?distro=\(inventory.distribution ?? "")\(upstream ?? "")")
        return component
    }
}

extension ImageMirror {
    /// Attaches the SBOM to the manifest of an image file, as a referrer, unless the file lists no software.
    func attachBillOfMaterials(of image: ImageFile, to root: ImageManifest, in repository: Repository) async throws {
        let inventory = try await image.inventory()
        guard let file = root.layers.first, let empty = root.configuration,
            inventory.packages != nil || inventory.agent != nil
        else { return }
        let document = BillOfMaterials(header: image.header, file: file.digest, inventory: inventory).json.encoded
        let layer = try await store.writeBlob(document, as: .cycloneDX, in: repository)
        let manifest = try ImageManifest(
            artifactType: .cycloneDX, configuration: empty, layers: [layer],
            subject: Descriptor(mediaType: root.descriptor.mediaType, of: root.bytes))
        try await store.writeManifest(manifest, tag: nil, in: repository)
    }

    /// Returns the CycloneDX document that is attached to an image.
    ///
    /// - Throws: `notFound` if the project lacks the image, or the image has none.
    public func billOfMaterials(of name: ImageReference) async throws -> [UInt8] {
        let repository = try self.repository(of: name)
        // The digest of an image file is not that of its manifest.
        guard let root = try await store.manifest(name.tag.map { .tag($0) } ?? name.manifest, in: repository) else {
            throw StatusError(
                .notFound, "the project \(project) has no image \(name); `corbel image list` shows its images")
        }
        let attachments = try await store.attachments(of: [root.digest], in: repository).map(\.root)
        guard let layer = attachments.first(where: { $0.descriptor.artifactType == .cycloneDX })?.layers.first else {
            throw StatusError(.notFound, "\(name) has no SBOM; an image file gets one with `corbel image push`")
        }
        return try await store.bytes(ofBlob: layer.digest, in: repository, limit: 16 << 20)
    }
}
