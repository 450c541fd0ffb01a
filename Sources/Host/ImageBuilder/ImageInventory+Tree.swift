import CorbelAPI

extension ImageInventory {
    /// Lists the software of a tree.
    ///
    /// - Parameter run: Runs one of the tree's programs with arguments, and returns its output.
    init(of tree: RootTree, kernel: Kernel?, run: (String, [String]) async throws -> String) async throws {
        self.init()
        let programs = try await tree.programs()
        self.programs = programs
        if programs.contains("containerd") {
            self.containerd = SemanticVersion(firstIn: try await run("containerd", ["--version"]))?.description
        }
        if programs.contains("etcd") {
            self.etcdTools = SemanticVersion(firstIn: try await run("etcd", ["--version"]))?.description
        }
        if programs.contains("kubeadm") {
            self.etcd = try await KubeadmRelease { try await run("kubeadm", $0) }.etcdVersion?.description
        }
        guard let kernel else { return }
        let directory = "/lib/modules/\(kernel.release)"
        self.hasKernelHeaders = try await tree.has("\(directory)/build/Makefile")
        var modules: Set<String> = []
        for list in ["modules.builtin", "modules.dep"] {
            // A line starts with a path such as `kernel/drivers/md/dm-crypt.ko.xz`, and may continue after a colon.
            for line in try await tree.text(of: "\(directory)/\(list)").split(separator: "\n") {
                guard let file = line.prefix(while: { $0 != ":" }).split(separator: "/").last else { continue }
                modules.insert(Self.moduleName(file.prefix { $0 != "." }))
            }
        }
        self.kernelModules = modules.sorted()
    }
}
