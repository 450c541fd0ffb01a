import ArgumentParser
import CorbelAPI
import Distributions
import Effects
import EffectsLinux
import Glibc
import ImageBuilder
import ImageFormat
import Reports

extension ImageCommand {
    /// `corbel image build`.
    struct Build: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract:
                "Make an OS image of a Containerfile, a container image or a root tree, and push it with its pack.",
            discussion: """
                The source needs systemd and a kernel. Corbel's recipes debian-12, debian-13, ubuntu-24.04, \
                opensuse-leap and kairos have them. Your own Containerfile can start from a recipe, with a line such \
                as `FROM localhost/corbel/debian-12`. The command adds the agent, and makes a new initrd. It needs \
                root, and runs programs of the source.
                  corbel image build --from debian-12 --name debian --version 1.0.1
                  corbel image build --from shop/Containerfile --name shop --version 1.0.0
                  corbel image build --from example.com/os:1 --name debian --version 1.0.0
                  corbel image build --from os.tar --name debian --version 1.0.0 --no-push
                """)

        @OptionGroup var options: GlobalOptions

        @Option(
            help: ArgumentHelp(
                "A recipe, a Containerfile, an image in a registry, an OCI layout, an image's archive or a root tree.",
                valueName: "source"),
            completion: .file())
        var from: String

        @Option(
            name: .customLong("build-arg"),
            help: ArgumentHelp(
                "An argument of the Containerfile, such as BASE or DEBIAN_MIRROR of a recipe. May be repeated.",
                valueName: "name=value"), transform: KeyValueArgument.init)
        var buildArguments: [KeyValueArgument] = []

        @Option(help: "The name of the OS image and of its pack.")
        var name: String

        @Option(help: "The version of the OS image and of its pack, such as 1.0.0.")
        var version: String

        @Option(
            help: ArgumentHelp(
                "The agent for the hosts. (default: corbel-agent beside this program)", valueName: "file"),
            completion: .file())
        var agent: String?

        @Option(
            help: ArgumentHelp(
                "A directory with corbel, helm and etcd, which hosts with local management need.",
                valueName: "directory"),
            completion: .directory)
        var hub: String?

        @Option(help: ArgumentHelp("What to add to the kernel's command line.", valueName: "text"))
        var kernelArguments: String?

        @Option(
            help: ArgumentHelp(
                "A directory with system.asc, which signs the OS image for Secure Boot.", valueName: "directory"),
            completion: .directory)
        var secureBootKeys: String?

        @OptionGroup var build: ImageBuildOptions

        func validate() throws {
            guard secureBootKeys == nil || !build.forContainers else {
                throw ValidationError("--secure-boot-keys: containers have no kernel")
            }
            guard let kernelArguments else { return }
            // Linux reads 2048 bytes, of which GRUB's script takes some.
            guard kernelArguments.utf8.count <= 1500, !kernelArguments.contains(where: \.isNewline) else {
                throw ValidationError("--kernel-arguments: must be one line of at most 1500 bytes")
            }
            guard !build.forContainers else { throw ValidationError("--kernel-arguments: containers have no kernel") }
        }

        func run(in context: CommandContext) async throws -> Int32 {
            guard geteuid() == 0 else {
                throw UserFacingError("the files of an OS image must belong to root", hint: "run this command as root")
            }
            let agent = try self.agent.map { context.absolute($0) } ?? Self.neighbouringAgent()
            guard try await context.files.exists(agent) else {
                throw UserFacingError("there is no agent at \(agent)", hint: "name the program with --agent")
            }
            let header = ImageHeader(kind: .system, name: name, version: version)
            return try await context.buildImage(header, as: build, for: options) { writer in
                var builder = SystemBuilder(
                    writer: writer, agent: agent, hub: hub.map { context.absolute($0) },
                    kernelArguments: kernelArguments ?? "",
                    environment: context.environment, secureBootKeys: secureBootKeys.map { context.absolute($0) })
                builder.containerfiles = ContainerfileBuilder(
                    recipes: (try? await context.packagingDirectory()).map { $0 + "/recipes" },
                    arguments: buildArguments.map { "\($0.key)=\($0.value)" }, environment: context.environment,
                    files: context.files, commands: SubprocessRunner.interactive)
                builder.recipe = try await recipe(in: context)
                if hub != nil { builder.hubAssets = try await context.hubAssets() }
                return try await builder.build(from: from, at: context.absolute(from))
            }
        }

        /// Everybody who can pull the image can read this, so an argument that may be a secret is only named.
        private func recipe(in context: CommandContext) async throws -> [String] {
            let source = try await context.files.exists(context.absolute(from)) ? context.absolute(from) : from
            let paths = [("agent", agent), ("hub", hub), ("secure-boot-keys", secureBootKeys)]
            var recipe = ["--from=\(source)"]
            for argument in buildArguments.dictionary.sorted(by: <) {
                let text = "\(argument.key)=\(argument.value)"
                let isSecret = text.contains(#/(?i)^[^=]*(auth|cred|key|pass|secret|token)|://[^/]*@/#)
                recipe.append("--build-arg=\(isSecret ? argument.key : text)")
            }
            for case (let option, let path?) in paths { recipe.append("--\(option)=\(context.absolute(path))") }
            if let kernelArguments { recipe.append("--kernel-arguments=\(kernelArguments)") }
            return recipe + (build.fips ? ["--fips"] : []) + (build.forContainers ? ["--for-containers"] : [])
        }

        static func neighbouringAgent() throws -> String {
            let directories = try CurrentExecutable.path().split(separator: "/").dropLast()
            return directories.map { "/\($0)" }.joined() + "/corbel-agent"
        }
    }

    /// `corbel image kubernetes`.
    struct Kubernetes: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "Make a Kubernetes image of a distribution's programs, push it, and create its pack.",
            discussion: """
                The pack is edge-k8s for kubeadm, and otherwise edge-DISTRIBUTION, in the version of Kubernetes.

                  corbel image kubernetes --from bin/ --version 1.33.6 --key bundle.key
                """)

        @OptionGroup var options: GlobalOptions

        @Option(
            help: ArgumentHelp(
                "The directory with the programs. For kubeadm: kubeadm, kubelet, kubectl, etcd, etcdctl, etcdutl, "
                    + "and before 1.31 crictl. Add containerd, containerd-shim-runc-v2 and runc, or hosts use those of "
                    + "their OS.",
                valueName: "directory"), completion: .directory)
        var from: String

        private static let distributions = Distributions.all.map { $0.name }.joined(separator: ", ")

        @Option(help: "One of \(Kubernetes.distributions).")
        var distribution = Distributions.default.name

        @Option(help: "The version of Kubernetes, such as 1.33.6. For another build of it, add a number: 1.33.6+2.")
        var version: String

        @Option(
            help: ArgumentHelp(
                "A directory with archives of container images (*.tar), which hosts then need not pull.",
                valueName: "directory"), completion: .directory)
        var images: String?

        @OptionGroup var build: ImageBuildOptions

        func run(in context: CommandContext) async throws -> Int32 {
            guard let chosen = Distributions.named(distribution) else {
                throw UserFacingError(
                    "there is no distribution \(distribution)", hint: "use one of \(Self.distributions)")
            }
            let version = String(version.trimmingPrefix("v"))
            let header = ImageHeader(kind: .kubernetes, name: chosen.packName, version: version)
            return try await context.buildImage(header, as: build, for: options) { writer in
                try await KubernetesImageBuilder(writer: writer, recipe: chosen.image)
                    .build(from: context.absolute(from), images: images.map { context.absolute($0) })
            }
        }
    }
}
