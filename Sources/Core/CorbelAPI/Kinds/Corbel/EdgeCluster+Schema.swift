extension EdgeCluster {
    static let specSchema = Schema.object(
        "The desired state of the cluster.", required: ["profiles", "pools"],
        [
            "profiles": .array(
                "One infra or full profile, and any number of add-on profiles.",
                of: .object(
                    "A profile and its version.", required: ["name", "version"],
                    [
                        "name": .name("The ClusterProfile's name."),
                        "version": .string("The ClusterProfile's semantic version."),
                    ]),
                .map(keys: ["name"])
            ).items(1...64),
            "variables": .map("The values of the profiles' variables.", of: .any("A value.")),
            "variablesFrom": .array(
                "The Secrets that contain the values of sensitive variables.",
                of: .object("A Secret.", required: ["name"], ["name": .name("The Secret's name.")]),
                .map(keys: ["name"])),
            "pools": poolsSchema,
            "paused": .boolean("Whether reconciliation is paused.").defaulting(to: false),
            "network": networkSchema,
            "update": .object(
                "How updates are rolled out.",
                [
                    "drainTimeout": .duration(
                        "How long draining a host may take before the rollout halts; 0s means no limit, as in "
                            + "Cluster API."
                    )
                    .defaulting(to: "15m"),
                    "validateTimeout": .duration(
                        "How long a host may take to become healthy in its new slot: 1s to 24h."
                    )
                    .defaulting(to: "10m"),
                    "validateLimit": .duration(
                        "The hard limit up to which causes outside the host may extend that time: 1s to 168h."
                    )
                    .defaulting(to: "1h"),
                    "windows": MaintenanceWindows.schema,
                    "timeZone": .string(
                        "The time zone of the windows, by its name in the IANA database, such as Europe/Berlin. If "
                            + "unset, UTC."
                    ).length(1...64),
                    "timeZoneRule": .string(
                        "The rule of the time zone, in the notation of the environment variable TZ. Set by the hub."
                    ),
                    "approvedRevision": .contentDigest(
                        "The change that this intent approves, by its `digest` in `corbel plan -o json`. Any other "
                            + "change requires approval."),
                    "approvedDowntime": .contentDigest(
                        "The same digest again, to approve the downtime that the plan announces, too."),
                ]),
            "certificates": .object(
                "How the Kubernetes certificates on control-plane hosts are renewed.",
                [
                    "renewal": .string(
                        "Whether certificates are renewed 30 days before they expire, or only on request.",
                        oneOf: CertificateRenewalPolicy.allCases.map(\.rawValue)
                    ).defaulting(to: .string(CertificateRenewalPolicy.automatic.rawValue)),
                    "renewAfter": .time(
                        "Requests a renewal: from this time on, every host renews the certificates that it has not "
                            + "yet renewed for this request."),
                ]),
            "sshAuthorizedKeys": .array(
                "The SSH keys of the hosts' administrator, in the format of cloud-init.", of: Schema(.string), .set),
            "userDataFrom": .object(
                "A Secret whose key `userData` contains cloud-init user data for every host.", required: ["name"],
                ["name": .name("The Secret's name.")]),
        ])

    private static let poolsSchema = Schema.array(
        "The groups of hosts: one for the control plane and any number for workers.",
        of: .object(
            "A group of hosts.", required: ["name", "role"],
            [
                "name": .name("The pool's name."),
                "role": .string("The role of the hosts.", oneOf: ["control-plane", "worker"]),
                "replicas": .integer(
                    "The number of hosts that serve. If unset, all named hosts serve until the pool is scaled.",
                    0...1000),
                "minReplicas": .integer("The minimum number of hosts. Scaling below it is refused.", 0...1000),
                "maxReplicas": .integer("The maximum number of hosts. Scaling above it is refused.", 0...1000),
                "hosts": .array("The EdgeHosts that may serve.", of: .name("An EdgeHost's name."), .set),
                "spares": .array("The EdgeHosts that replace a failed one.", of: .name("An EdgeHost's name."), .set),
                "replaceFailedHosts": .boolean("Whether a spare replaces a failed host automatically.").defaulting(
                    to: false),
                "maxUnavailable": .integer(
                    "The maximum number of hosts that an update may disrupt at the same time.", 1...100
                )
                .defaulting(to: 1),
                "labels": .strings("The labels of the nodes."),
                "taints": .array(
                    "The taints of the nodes. If unset, control-plane hosts that join a cluster with workers run no "
                        + "workloads.",
                    of: .taint, .atomic),
            ]), .map(keys: ["name"])
    ).items(1...64)

    private static let networkSchema = Schema.object(
        "The address ranges and the API endpoint of the cluster.",
        [
            "podCIDR": .string(
                "The address range of pods, such as 10.244.0.0/16, or an IPv4 and an IPv6 range separated by a comma."
            ).defaulting(to: "100.64.0.0/18"),
            "serviceCIDR": .string("The address range of services. Must not overlap with that of the pods.")
                .defaulting(to: "100.64.64.0/18"),
            "controlPlaneEndpoint": .object(
                "The endpoint at which clients reach the API server, whichever hosts are up. Cannot be updated once "
                    + "provisioning has begun.",
                [
                    "host": .string(
                        "A free address in the site's network, which the leading host of the site takes over, or a "
                            + "name that is managed elsewhere."),
                    "port": .integer("The port.", 1...65535).defaulting(to: 6443),
                ]),
        ])

    /// Limited so that the next epoch always fits into an `Int`.
    private static let epochSchema = Schema.integer("The epoch of the intent authority.", 0...Int(Int32.max))

    private static let pivotSchema = Schema.anyObject(
        "The progress of the pivot: step, epoch, digest.",
        [
            "epoch": epochSchema,
            "site": .anyObject(
                "What the site reports to a restored hub.",
                [
                    "cluster": .anyObject(
                        "The site's copy of the EdgeCluster.",
                        [
                            "status": .anyObject(
                                "Its status.",
                                [
                                    "epoch": epochSchema,
                                    "pivot": .anyObject("Its pivot.", ["epoch": epochSchema]),
                                ])
                        ])
                ]),
        ])

    static let statusSchema = Schema.object(
        "The observed state of the cluster.",
        [
            "phase": .string(
                "The phase of the cluster's life cycle: \(Phase.allCases.map(\.rawValue).joined(separator: ", "))."),
            "conditions": .conditions,
            "observedGeneration": .integer("The latest generation that the controller has observed."),
            "authority": .string("Who may change the intent.", oneOf: ["Hub", "Site"]),
            "epoch": epochSchema,
            "plane": .string("Whose API server holds the cluster's objects.", oneOf: ["Hub", "Site"]),
            "currentRevision": .string("The revision that every host runs."),
            "latestRevision": .string("The latest revision that was created from the intent."),
            "usedApprovals": .strings(
                "The approvals in `spec.update` that have been used, by field. A digest approves only once."),
            "openUpdates": .array("The unfinished ClusterUpdates.", of: Schema(.string)),
            "hostsInMaintenance": .map(
                "The hosts in maintenance, by name.", of: .time("When the maintenance was first seen.")),
            "revokedHosts": .hostNames("The hosts that the pools name although they are revoked."),
            "kubernetesVersion": .string("The running Kubernetes version."),
            "pools": .array("The accepted pools, all of whose hosts are claimed.", of: .anyObject("A pool."))
                .items(0...64),
            "etcdLeader": .string("The host that runs the etcd leader. Updates disrupt it last."),
            "certificates": .object(
                "The Kubernetes certificate that expires first on any host.",
                [
                    "host": .string("The host of the certificate."), "name": .string("The name of the certificate."),
                    "expires": .time("When the certificate expires."),
                ]),
            "scaledPools": .map(
                "The number of serving hosts, for pools that were scaled, by pool name.",
                of: .integer("The number of hosts.", 0...1000)),
            "members": .hostNames("The hosts that have a Machine."),
            "controlPlaneMembers": .hostNames("The members that serve the control plane, until they have left it."),
            "membersGeneration": .integer("The generation of the spec whose pools determined the members."),
            "handedBack": .hostNames(
                "The hosts that were released before they were reset. The hub resets them once they are reachable."),
            "takenBack": .hostNames("The hosts in `handedBack` that have been reset since."),
            "layers": .array(
                "The layers: their names, whether they are ready, and what is missing.", of: .anyObject("A layer.")
            )
            .items(0...4096),
            "hosts": .integer("The number of hosts in the cluster."),
            "readyHosts": .integer("The number of ready hosts."),
            "health": .anyObject(
                "The health of the cluster and the reasons for it.",
                [
                    "level": .string("The health of the cluster: Green, Yellow, Red or Unknown."),
                    "reasons": healthReasons,
                    "reported": .anyObject(
                        "The last report, while the site is unreachable.", ["reasons": healthReasons]),
                ]),
            "pivot": pivotSchema,
            "site": .anyObject(
                "How to reach the site's API server: endpoints and certificate authority.",
                [
                    "endpoints": .array(
                        "The endpoints of all control-plane hosts.", of: .serverEndpoint("The endpoint of a host.")
                    )
                    .items(0...100)
                ]),
            "waits": .waits("What the cluster is waiting for."),
        ])

    private static let healthReasons = Schema.array("The findings, worst first.", of: .anyObject("A finding.")).items(
        0...1000)
}

extension Schema {
    fileprivate static func contentDigest(_ description: String) -> Schema {
        Schema(.string, description).matching(
            "^sha256:[0-9a-f]{64}$", "a digest from `corbel plan -o json`: sha256: followed by 64 hexadecimal digits")
    }

    /// What an object waits for: `status.waits`. Corbel writes at most a tenth of what the limits allow.
    static func waits(_ description: String) -> Schema {
        .array(
            description,
            of: .anyObject(
                "A wait.",
                [
                    "reason": .string("The reason for the wait in CamelCase.").length(0...253),
                    "message": .string("A human-readable message with details.").length(0...65_536),
                    "unblockedBy": .string("What would end the wait.").length(0...65_536),
                ])
        ).items(0...5000)
    }

    /// Names of hosts in a status. There may be more than in the cluster's pools, since some hosts are still leaving.
    static func hostNames(_ description: String) -> Schema {
        .array(description, of: Schema(.string).length(0...253)).items(0...2 * EdgeCluster.hostLimit)
    }

    static let taint = Schema.object(
        "A taint (core/v1 Taint).", required: ["key", "effect"],
        [
            "key": .string("The taint's key."),
            "value": .string("The taint's value."),
            "effect": .string(
                "The effect on pods that do not tolerate the taint.",
                oneOf: ["NoSchedule", "PreferNoSchedule", "NoExecute"]),
        ])
}
