import CorbelAPI

extension ImageInventory {
    /// Lists the software of a tree.
    ///
    /// - Parameter run: Runs one of the tree's programs with arguments, and returns its output.
    init(of tree: RootTree, kernel: Kernel?, run: (String, [String]) async throws -> String) async throws {
        self.init()
        let programs = try await tree.programs()
        self.programs = programs
        if programs.contains("corbel-agent") {
            self.agent = (try? await run("corbel-agent", AgentRelease.arguments)).flatMap(AgentRelease.init(output:))
        }
        if programs.contains("containerd") {
            self.containerd = SemanticVersion(firstIn: try await run("containerd", ["--version"]))?.description
        }
        if programs.contains("runc") {
            self.runc = SemanticVersion(firstIn: try await run("runc", ["--version"]))?.description
        }
        if programs.contains("etcd") {
            self.etcdTools = SemanticVersion(firstIn: try await run("etcd", ["--version"]))?.description
        }
        if programs.contains("kubeadm") {
            self.etcd = try await KubeadmRelease { try await run("kubeadm", $0) }.etcdVersion?.description
        }
        if programs.contains("dpkg-query") {
            let format = "${db:Status-Status} ${Package} ${Version} ${source:Package} ${source:Version}\\n"
            let lines = try await run("dpkg-query", ["--show", "--showformat", format]).split(separator: "\n")
            let rows = lines.map { $0.split(separator: " ") }.filter { $0.count == 5 && $0[0] == "installed" }
            self.packageType = "deb"
            self.packages = rows.map { "\($0[1]) \($0[2])" }
            let sources = rows.filter { $0[1...2] != $0[3...4] }.map { (String($0[1]), "\($0[3]) \($0[4])") }
            self.sourcePackages = Dictionary(sources) { first, _ in first }
        } else if programs.contains("rpm") {
            let lines = try await run("rpm", ["--query", "--all", "--queryformat", "%{NAME} %{VERSION}-%{RELEASE}\\n"])
            self.packages = lines.split(separator: "\n").map(String.init).sorted()
            self.packageType = "rpm"
        }
        self.distribution = OSRelease.name(in: try await tree.text(of: "/etc/os-release"))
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

    /// Lists the images of the control plane as packages, with their tags as versions.
    mutating func add(containerImages names: [String]) {
        self.packages = (self.packages ?? []) + names.map { $0.replacing(/:([^:\/]+)$/) { " \($0.output.1)" } }
    }
}
