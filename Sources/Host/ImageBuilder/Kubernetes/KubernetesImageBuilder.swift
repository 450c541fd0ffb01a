import Effects
import ImageFormat
import OCI

/// Builds a Kubernetes image of the upstream programs (`docs/decisions/kubernetes-images.md`).
public struct KubernetesImageBuilder: Sendable {
    /// The name of the image and of its pack, which selects the distribution.
    public static let packName = "edge-k8s"

    static let programs = ["etcd", "etcdctl", "etcdutl", "kubeadm", "kubectl", "kubelet"]
    static let optionalPrograms = ["crictl"]
    private static let units = [
        SystemFile("/usr/lib/systemd/system/kubelet.service", PackageResources.kubelet_service),
        SystemFile("/usr/lib/systemd/system/kubelet.service.d/10-kubeadm.conf", PackageResources.kubelet_kubeadm_conf),
    ]

    private let writer: ImageWriter

    public init(writer: ImageWriter) { self.writer = writer }

    /// Writes the image. It needs no root, and runs the given `kubeadm`.
    ///
    /// - Parameters:
    ///   - source: The absolute path of the directory with the programs.
    ///   - images: The absolute path of a directory with archives of container images (`*.tar`).
    /// - Throws: `invalid` if a program is missing, or is of another version than the header's.
    public func build(from source: String, images: String?) async throws -> BuiltImage {
        try await writer.tools.check(["mksquashfs", "tar"])
        let programs = try await programs(in: source)
        let archives = if let images { try await archives(in: images) } else { [ContainerArchive]() }
        return try await writer.withTree { tree, _ in
            writer.progress("copying \(programs.joined(separator: ", "))")
            for name in programs { try await tree.install("\(source)/\(name)", as: "/usr/bin/\(name)", mode: "755") }
            let kubeadm = try await checkedRelease(in: tree)
            for unit in Self.units { try await tree.write(unit) }
            try await tree.write("ID=_any\n", to: "/usr/lib/extension-release.d/extension-release.kubernetes")
            try await tree.write("\(kubeadm.pauseImage)\n", to: "/usr/share/corbel/pause-image")
            for archive in archives { try await add(archive, to: tree) }
            let absent = kubeadm.images.filter { name in archives.allSatisfy { $0.images[name] == nil } }
            if !absent.isEmpty { writer.progress("hosts will have to pull \(absent.joined(separator: ", "))") }
            // Without the time of the build, the same programs yield the same image.
            return try await writer.write(tree, options: ["-all-root", "-all-time", "0"])
        }
    }

    private func programs(in source: String) async throws -> [String] {
        let present = try await writer.files.list(source).map(\.name)
        let missing = Self.programs.filter { !present.contains($0) }
        guard missing.isEmpty else {
            throw EffectError(
                .invalid,
                "--from \(source) lacks \(missing.joined(separator: ", ")): add them from the releases of Kubernetes "
                    + "and etcd")
        }
        return Self.programs + Self.optionalPrograms.filter { present.contains($0) }
    }

    private func checkedRelease(in tree: RootTree) async throws -> KubeadmRelease {
        let (tools, version) = (writer.tools, writer.header.version)
        let kubeadm = try await KubeadmRelease { try await tools.run(tree.resolve("/usr/bin/kubeadm"), $0) }
        let output = try await tools.run(tree.resolve("/usr/bin/kubelet"), ["--version"])
        let kubelet = output.split(whereSeparator: \.isWhitespace).last?.dropFirst() ?? ""
        guard kubeadm.version == version, kubelet == version else {
            throw EffectError(
                .invalid, "--version is \(version), but kubeadm is \(kubeadm.version) and kubelet is \(kubelet)")
        }
        return kubeadm
    }

    private func archives(in directory: String) async throws -> [ContainerArchive] {
        var archives: [ContainerArchive] = []
        for entry in try await writer.files.list(directory) where entry.name.hasSuffix(".tar") {
            let path = "\(directory)/\(entry.name)"
            let archive = try await ContainerArchive(path: path, files: writer.files, tools: writer.tools)
            for name in archive.images.keys.sorted()
            where archives.contains(where: { $0.images[name] != nil && $0.images[name] != archive.images[name] }) {
                throw EffectError(.invalid, "\(path): an earlier archive has another image named \(name); keep one")
            }
            archives.append(archive)
        }
        guard !archives.isEmpty else {
            throw EffectError(.invalid, "--images \(directory): the directory contains no archives (*.tar)")
        }
        return archives
    }

    private func add(_ archive: ContainerArchive, to tree: RootTree) async throws {
        writer.progress("copying \(archive.path)")
        // With this option, the line starts with the digest whatever the file's name is.
        let digest = try await writer.tools.run("sha256sum", ["--zero", archive.path]).prefix(64)
        try await tree.install(archive.path, as: "/usr/share/corbel/images/\(digest).tar", mode: "644")
        try await tree.write(archive.list, to: "/usr/share/corbel/images/\(digest).images")
    }
}
