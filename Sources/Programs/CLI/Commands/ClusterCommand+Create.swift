import ArgumentParser
import CorbelAPI
import KubeClient
import Operations
import Planning
import Reports
import ResourceClient

extension ClusterCommand {
    /// `corbel cluster create`.
    struct Create: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "Show the plan of a new cluster, create it, and wait until it is healthy.",
            discussion: """
                The first three hosts form the control plane, or the first one if there are fewer. The other hosts \
                become workers. All hosts run workloads. You cannot change the address ranges later.
                  corbel cluster create shop-1 --hosts a,b,c --endpoint 192.0.2.10 \\
                    --set loadBalancerAddresses=192.0.2.20-192.0.2.29
                  corbel cluster create kiosk --hosts d --profile tills --set lanes=2
                  corbel cluster create shop-2 --template shop --hosts e,f,g \\
                    --endpoint 192.0.2.30
                  corbel cluster create shop-3 --hosts h --print > shop-3.yaml
                """)

        @OptionGroup var edit: ClusterEditOptions

        @Argument(help: "The name of the new cluster.")
        var name: String

        @Option(help: ArgumentHelp("The hosts, separated by commas.", valueName: "hosts"), completion: .freeHosts)
        var hosts = ""

        @Option(
            help: ArgumentHelp("A template with the profiles, pools and policies.", valueName: "name"),
            completion: .templates)
        var template: String?

        @Option(
            help: ArgumentHelp(
                "The address of the API server: a free IP address in the hosts' network, or a DNS name. Required for "
                    + "more than one control-plane host.", valueName: "address"))
        var endpoint: String?

        @Option(
            name: .customLong("profile"),
            help: ArgumentHelp(
                "A profile. May be repeated. (default: the project's only profile with an OS layer)",
                valueName: "name[:version]"), completion: .profiles)
        var profiles: [String] = []

        @Option(help: ArgumentHelp("How many of the hosts form the control plane: 1, 3 or 5.", valueName: "number"))
        var controlPlane: Int?

        @Option(help: ArgumentHelp("A control-plane host that only votes in etcd.", valueName: "host"))
        var witness: String?

        @OptionGroup var variables: VariableOptions

        @Option(
            name: .customLong("label"), help: ArgumentHelp("A label. May be repeated.", valueName: "key=value"),
            transform: KeyValueArgument.init)
        var labels: [KeyValueArgument] = []

        @Option(name: .customLong("pod-cidr"), help: ArgumentHelp("(default: \(Defaults.podCIDR))", valueName: "range"))
        var podCIDR: String?

        @Option(
            name: .customLong("service-cidr"),
            help: ArgumentHelp("(default: \(Defaults.serviceCIDR))", valueName: "range"))
        var serviceCIDR: String?

        @Flag(help: "The site reaches no registry but the hub's, so an image that the hub lacks blocks a plan.")
        var airGapped = false

        @OptionGroup var newHosts: NewHostOptions

        private var hostNames: [String] { hosts.split { $0 == "," || $0.isWhitespace }.map(String.init) }

        func validate() throws {
            let count = hostNames.count
            guard template == nil || controlPlane == nil else {
                throw ValidationError("--control-plane: cannot be combined with --template, which has the pools")
            }
            guard count > 0 || template != nil else {
                throw ValidationError("--hosts: must name a host; see `corbel host list`")
            }
            if let controlPlane, ![1, 3, 5].contains(controlPlane) || controlPlane > count {
                throw ValidationError(
                    "--control-plane: \(controlPlane) must be 1, 3 or 5, and at most the \(count) of --hosts")
            }
        }

        func run(in context: CommandContext) async throws -> Int32 {
            var new = NewCluster(name: name, hosts: hostNames)
            (new.controlPlaneSize, new.endpoint, new.profiles) = (controlPlane, endpoint, profiles)
            (new.variables, new.secrets, new.labels) = (
                variables.values.dictionary, variables.secrets, labels.dictionary
            )
            (new.template, new.witness, new.isAirGapped) = (template, witness, airGapped)
            (new.podCIDR, new.serviceCIDR) = (podCIDR, serviceCIDR)
            return try await edit.run("Create \(name)?", awaitsHosts: newHosts.allowUnregistered, in: context) {
                connection in
                let (client, project) = (connection.client, connection.namespace)
                if !edit.prints, try await client.find(EdgeCluster.self, namespace: project, name: name) != nil {
                    throw UserFacingError(
                        "the project \(project) has a cluster \(name) already",
                        hint: "`corbel explain \(name) -n \(project)` shows its progress")
                }
                return ClusterEdit(creating: try await new.cluster(in: project, client))
            }
        }
    }
}
