import CorbelAPI
import HTML
import WebUI

/// The settings of a provider, and the machines that it creates for a new cluster. The API server validates them.
struct MachinesForm {
    private typealias Input = (key: String, label: String, hint: String)

    private static let settings: [Input] = [
        ("endpoint", "Endpoint", "`https://HOST`, or `qemu+tls://HOST/system` for libvirt. Clouds have a default."),
        ("region", "Region", "Such as `eu-west-1`."), ("project", "Project ID", ""),
        ("zone", "Zone", "Such as `europe-west1-b`."), ("folder", "Folder", "Such as `/dc/vm/corbel`."),
        ("resourcePool", "Resource pool", "Such as `/dc/host/cluster/Resources`."),
        ("storage", "Storage", "The name of libvirt's storage pool, or the path of a vSphere datastore."),
        ("securityGroups", "Security groups", "Their IDs, separated by commas."),
    ]
    private static let template: [Input] = [
        ("image", "Image", "The provider's name for a disk from `corbel image disk`."),
        ("network", "Network", "The provider's name for the network or subnet."), ("instanceType", "Instance type", ""),
        ("cpus", "Processors", ""), ("memoryMiB", "Memory in MiB", ""),
        ("diskGiB", "Disk in GiB", "By default, the size of the image."),
    ]
    private static let numbers = ["cpus", "memoryMiB", "diskGiB"]
    private static let credentialsField = "hosts.credentials"

    let provider: ProviderType
    let form: FormState

    private var requiredKeys: [String] { provider.requiredKeys + ["image", "network"] }

    var html: HTML {
        let entries = provider.credentialKeys.map { "`\($0)`" }.joined(separator: ", ")
        let settings = HTML.card("Provider") {
            fields(Self.settings, at: "spec.infrastructure")
            form.text(
                Self.credentialsField, "Credentials", hint: "The name of a Secret in this project, with \(entries).",
                path: "spec.infrastructure.credentialsFrom", isRequired: true)
        }
        let machines = HTML.card("Machines") { fields(Self.template, at: "spec.pools[0].machineTemplate") }
        let pools = HTML.card("Pools") {
            form.select("hosts.control-plane-count", "Control plane", ["1", "3", "5"].map { Choice($0) }, value: "3")
            form.text(
                "hosts.worker-count", "Workers", value: "0", kind: .number,
                hint: "Without workers, the control plane runs the workloads.", path: "spec.pools[1].minReplicas")
            form.text(
                "hosts.worker-limit", "Autoscale workers up to", kind: .number,
                hint: "If set, the site adds workers while pods cannot be scheduled.", path: "spec.pools[1].maxReplicas"
            )
            form.checkbox(
                "hosts.replace", "Replace failed machines",
                hint: "The site deletes a machine that stays powered off or unhealthy, with its disk.")
        }
        return HTML([settings, machines, pools])
    }

    func apply(to cluster: inout EdgeCluster) throws {
        var infrastructure = InfrastructureSpec(json: try values(of: Self.settings))
        let secret = try form.required(Self.credentialsField)
        infrastructure.provider = provider
        infrastructure.credentialsFrom = SecretName { $0.name = secret }
        cluster.infrastructure = infrastructure
        cluster.pools = [try pool("control-plane", .controlPlane, replicas: form.integer("hosts.control-plane-count"))]
        let count = try form.integer("hosts.worker-count") ?? 0
        if let limit = try form.integer("hosts.worker-limit") {
            var workers = try pool("workers", .worker, replicas: nil)
            workers.minimum = count
            workers.maximum = limit
            workers.autoscaling = HostPool.Autoscaling()
            cluster.pools.append(workers)
        } else if count != 0 {
            cluster.pools.append(try pool("workers", .worker, replicas: count))
        }
    }

    private func pool(_ name: String, _ role: HostPool.Role, replicas: Int?) throws -> HostPool {
        let template = InstanceTemplate(json: try values(of: Self.template))
        return HostPool {
            $0.name = name
            $0.role = role
            $0.requestedReplicas = replicas
            $0.machineTemplate = template
            if form.isChecked("hosts.replace") { $0.replacesFailedHosts = true }
        }
    }

    private func used(_ inputs: [Input]) -> [Input] {
        let keys = provider.usedKeys + requiredKeys + ["diskGiB"]
        return inputs.filter { keys.contains($0.key) }
    }

    private func fields(_ inputs: [Input], at path: String) -> HTML {
        HTML(
            used(inputs).map { input in
                form.text(
                    "hosts.\(input.key)", input.label, kind: Self.numbers.contains(input.key) ? .number : .text,
                    hint: input.hint, path: "\(path).\(input.key)", isRequired: requiredKeys.contains(input.key))
            })
    }

    private func values(of inputs: [Input]) throws -> JSONValue {
        var json: JSONValue = [:]
        for (key, _, _) in used(inputs) {
            let name = "hosts.\(key)"
            if form[name].isEmpty, !requiredKeys.contains(key) { continue }
            json[key] = .string(try form.required(name))
            if Self.numbers.contains(key) { json[key] = try form.integer(name).map { JSONValue($0) } }
            if key == "securityGroups" { json[key] = JSONValue(form.words(name)) }
        }
        return json
    }
}
