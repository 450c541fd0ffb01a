import CorbelAPI
public import Distributions
import Effects
import HostStateMachine
import ImageFormat
import OCI

/// Builds a Kubernetes image of a distribution's programs (`docs/decisions/kubernetes-images.md`).
public struct KubernetesImageBuilder: Sendable {
    /// The programs that a system links to its active image, and those that it links unless it has its own.
    static let programs = Distributions.default.image.programs
    static let optionalPrograms = Set(Distributions.all.flatMap { $0.image.programs } + [crictl]).subtracting(programs)
        .sorted()

    private static let crictl = "crictl"
    /// The container runtime. An image has all of these programs, or none.
    private static let runtime = ["containerd", "containerd-shim-runc-v2", "runc"]
    /// The image with which pods start, unless kubeadm names another.
    private static let pauseImage = "registry.k8s.io/pause:3.10"
    private static let units = [
        SystemFile("/usr/lib/systemd/system/kubelet.service", PackageResources.kubelet_service, mode: 0o600),
        SystemFile(
            "/usr/lib/systemd/system/kubelet.service.d/10-kubeadm.conf", PackageResources.kubelet_kubeadm_conf,
            mode: 0o600),
    ]

    private let writer: ImageWriter
    private let recipe: ImageRecipe

    public init(writer: ImageWriter, recipe: ImageRecipe) {
        self.writer = writer
        self.recipe = recipe
    }

    /// Writes the image. It needs no root, and runs the given programs.
    ///
    /// - Parameters:
    ///   - source: The absolute path of the directory with the programs.
    ///   - images: The absolute path of a directory with archives of container images (`*.tar`).
    /// - Throws: `invalid` if a program is missing, or is of another version than the header's.
    public func build(from source: String, images: String?) async throws -> BuiltImage {
        try await writer.tools.check(["mksquashfs", "tar"])
        let programs = try await programs(in: source)
        let archives = if let images { try await archives(in: images) } else { [ContainerArchive]() }
        return try await writer.withTree { tree, scratch in
            writer.progress("copying \(programs.joined(separator: ", "))")
            for name in programs { try await tree.install("\(source)/\(name)", as: "/usr/bin/\(name)", mode: "755") }
            try await completeRuntime(in: tree, from: archives, scratch: scratch)
            let named = try await complete(tree, from: source)
            try await tree.write("ID=_any\n", to: "/usr/lib/extension-release.d/extension-release.kubernetes")
            try await tree.write("\(named.pause)\n", to: "/usr/share/corbel/pause-image")
            for archive in archives { try await add(archive, to: tree) }
            let absent = named.needed.filter { name in archives.allSatisfy { $0.images[name] == nil } }
            if !absent.isEmpty { writer.progress("hosts will have to pull \(absent.joined(separator: ", "))") }
            var inventory = try await ImageInventory(of: tree, kernel: nil) {
                try await writer.tools.run(tree.resolve("/usr/bin/\($0)"), $1)
            }
            inventory.add(containerImages: named.needed)
            if let version = inventory.containerd { inventory.packages?.append("containerd \(version)") }
            if let version = inventory.runc { inventory.packages?.append("runc \(version)") }
            if inventory.containerd == nil { writer.progress("hosts will use the containerd and runc of their OS") }
            // Without the time of the build, the same programs yield the same image.
            var image = try await writer.write(tree, inventory: inventory, options: ["-all-root", "-all-time", "0"])
            image.containerImages = (named.needed, archives.flatMap { $0.images.keys })
            image.programSchema = try await survey(source, archives, scratch: scratch)?.text
            return image
        }
    }

    /// Checks the runtime of a distribution that needs its own, and takes it from the distribution's image by default.
    private func completeRuntime(in tree: RootTree, from archives: [ContainerArchive], scratch: String) async throws {
        if let image = recipe.runtimeImage {
            guard let archive = archives.first(where: { $0.has(image) }) else {
                throw EffectError(
                    .invalid,
                    "--images lacks the container image \(image), which hosts cannot get from the hub: add the "
                        + "release's archive of core images, uncompressed")
            }
            for name in Self.runtime where try await !tree.hasProgram(name) {
                guard
                    let path = try await archive.extract(
                        name, from: image, in: "bin", into: scratch, tools: writer.tools)
                else { throw EffectError(.invalid, "\(archive.path): \(image) lacks bin/\(name): add it to --from") }
                try await tree.install(path, as: "/usr/bin/\(name)", mode: "755")
            }
        }
        guard recipe.needsRuntime, try await !tree.hasProgram("containerd") else { return }
        throw EffectError(
            .invalid,
            "--from lacks \(Self.runtime.joined(separator: ", ")): add the versions that the release notes of "
                + "\(recipe.versionProgram) name, since that of an OS is usually too old for it")
    }

    /// Returns what kubeadm, kubelet and the control plane accept; `nil` for other distributions.
    private func survey(
        _ source: String, _ archives: [ContainerArchive], scratch: String
    ) async throws -> ProgramSchema? {
        guard recipe.programs.contains("kubeadm") else { return nil }
        writer.progress("recording the flags, feature gates and fields that Kubernetes accepts")
        var paths: [String: String] = [:]
        for name in ["kubeadm", "kubelet"] + ProgramSurvey.controlPlane {
            if try await writer.files.exists("\(source)/\(name)") {
                paths[name] = "\(scratch)/\(name)"
                // A download is not executable yet.
                try await writer.tools.run("install", ["--mode=700", "--", "\(source)/\(name)", "\(scratch)/\(name)"])
            }
            for archive in archives where paths[name] == nil {
                paths[name] = try await archive.extract(name, into: scratch, tools: writer.tools)
            }
        }
        let missing = ProgramSurvey.controlPlane.filter { paths[$0] == nil }.joined(separator: ", ")
        let schema = try await ProgramSurvey(commands: writer.tools.commands, files: writer.files, programs: paths)
            .schema()
        if !missing.isEmpty {
            writer.progress("plans will not check the flags of \(missing): add those programs to --from or --images")
        } else if !schema.hasAllFeatureGates {
            writer.progress("plans will only warn about unknown feature gates: recording them all needs curl")
        }
        return schema
    }

    private func programs(in source: String) async throws -> [String] {
        let present = try await writer.files.list(source).map(\.name)
        let programs = recipe.programs + (Self.runtime.contains(where: present.contains) ? Self.runtime : [])
        let missing = (programs + [recipe.snap?.file].compactMap { $0 }).filter { !present.contains($0) }
        guard missing.isEmpty else {
            throw EffectError(
                .invalid,
                "--from \(source) lacks \(missing.joined(separator: ", ")): add them from their projects' releases")
        }
        return programs + [Self.crictl].filter { present.contains($0) }
    }

    /// Adds the units and scripts, checks the version, and returns the container images that hosts are known to need.
    private func complete(_ tree: RootTree, from source: String) async throws -> (pause: String, needed: [String]) {
        guard recipe.programs.contains("kubeadm") else {
            try await addRecipe(to: tree, from: source)
            try await checkVersion(in: tree)
            return (Self.pauseImage, [Self.pauseImage] + (try await listedImages(in: source)))
        }
        let kubeadm = try await checkedRelease(in: tree)
        for unit in Self.units { try await tree.write(unit) }
        if let version = SemanticVersion(kubeadm.version), version.minor < 31, try await !tree.hasProgram(Self.crictl) {
            writer.progress("kubeadm \(version) needs crictl: add it to \(source), unless the OS image has it")
        }
        return (kubeadm.pauseImage, kubeadm.images)
    }

    /// Reads the lists that the releases of other distributions than kubeadm have, such as `k3s-images.txt`.
    private func listedImages(in source: String) async throws -> [String] {
        var images: [String] = []
        for file in try await writer.files.list(source)
        where file.name.contains("images") && file.name.hasSuffix(".txt") {
            let path = "\(source)/\(file.name)"
            let text = String(repairing: try await writer.files.read(path, limit: 64 << 10))
            for line in text.split(whereSeparator: \.isNewline) {
                guard let image = ImageReference(String(line)) else {
                    throw EffectError(.invalid, "\(path): \"\(line)\" is not an image: expected one name on each line")
                }
                images.append(image.description)
            }
        }
        if images.isEmpty {
            writer.progress(
                "warning: bundles will lack the distribution's container images, unless --images has them: add the "
                    + "release's list of images (*images*.txt) to \(source)")
        }
        return images
    }

    private func addRecipe(to tree: RootTree, from source: String) async throws {
        if let snap = recipe.snap {
            let options = ["-no-xattrs", "-dest", try await tree.vacate(snap.directory), "\(source)/\(snap.file)"]
            _ = try await writer.tools.run("unsquashfs", options + snap.members)
        }
        for file in recipe.files { try await tree.write(SystemFile(file.path, file.content, mode: UInt16(file.mode))) }
        for (path, target) in recipe.links { try await tree.link(path, to: target) }
    }

    private func checkVersion(in tree: RootTree) async throws {
        let (name, version) = (recipe.versionProgram, writer.header.version.withoutBuildNumber)
        // A link is not resolved, since a program may act on the name by which it is called.
        let output = try await writer.tools.run(tree.resolve("/usr/bin") + "/\(name)", ["--version"])
        guard output.split(whereSeparator: { $0.isWhitespace || $0 == "+" }).contains(where: { $0 == "v\(version)" })
        else {
            let line = output.prefix { !$0.isNewline }
            throw EffectError(.invalid, "--version is \(version), but \(name) prints \"\(line)\"")
        }
    }

    private func checkedRelease(in tree: RootTree) async throws -> KubeadmRelease {
        let (tools, version) = (writer.tools, writer.header.version.withoutBuildNumber)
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
