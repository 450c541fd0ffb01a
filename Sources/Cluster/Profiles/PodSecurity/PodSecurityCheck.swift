import CorbelAPI
import Distributions

/// Finds the fields of a pod that a Pod Security level forbids.
///
/// Source: "Pod Security Standards" in Kubernetes' documentation. A test compares the results with kube-apiserver's.
struct PodSecurityCheck {
    private static let capabilities: [JSONValue] = [
        "AUDIT_WRITE", "CHOWN", "DAC_OVERRIDE", "FOWNER", "FSETID", "KILL", "MKNOD", "NET_BIND_SERVICE", "SETFCAP",
        "SETGID", "SETPCAP", "SETUID", "SYS_CHROOT",
    ]
    private static let sysctls: [JSONValue] = [
        "kernel.shm_rmid_forced", "net.ipv4.ip_local_port_range", "net.ipv4.ip_local_reserved_ports",
        "net.ipv4.ip_unprivileged_port_start", "net.ipv4.ping_group_range", "net.ipv4.tcp_fin_timeout",
        "net.ipv4.tcp_keepalive_intvl", "net.ipv4.tcp_keepalive_probes", "net.ipv4.tcp_keepalive_time",
        "net.ipv4.tcp_rmem", "net.ipv4.tcp_syncookies", "net.ipv4.tcp_wmem",
    ]
    private static let seLinuxTypes: [JSONValue] = [
        "", "container_t", "container_init_t", "container_kvm_t", "container_engine_t",
    ]
    /// The fields that a volume may have at the level `restricted`.
    private static let volumeFields: Set = [
        "name", "configMap", "csi", "downwardAPI", "emptyDir", "ephemeral", "image", "persistentVolumeClaim",
        "projected", "secret",
    ]

    /// Each as a field, with its value where that matters.
    private(set) var violations: Set<String> = []
    private let spec: JSONValue
    private let containers: [JSONValue]
    /// Whether root in the pod is an ordinary user of the host, for which Kubernetes allows more from 1.35 on.
    private let hasUserNamespace: Bool

    /// - Parameter minor: The minor version of Kubernetes.
    init(_ pod: JSONValue, at level: PodSecurityLevel, minor: Int) {
        spec = pod["spec"] ?? [:]
        containers = ["initContainers", "containers"].flatMap { pod["spec", $0]?.arrayValue ?? [] }
        hasUserNamespace = minor >= 35 && pod["spec", "hostUsers"] == false
        guard level != .privileged else { return }
        checkBaseline(annotations: pod["metadata", "annotations"]?.stringMap ?? [:])
        if minor >= 34 { checkProbes() }
        if level == .restricted { checkRestricted() }
    }

    private var podContext: JSONValue { spec["securityContext"] ?? [:] }
    private var containerContexts: [JSONValue] { containers.map { $0["securityContext"] ?? [:] } }

    private mutating func checkBaseline(annotations: [String: String]) {
        for field in ["hostNetwork", "hostPID", "hostIPC"] { allow([false], at: field, in: [spec]) }
        allow([], at: "volumes.hostPath.path", in: [spec])
        allow([0], at: "ports.hostPort", in: containers)
        let contexts = [podContext] + containerContexts
        for field in ["privileged", "windowsOptions.hostProcess"] { allow([false], at: field, in: contexts) }
        allow(Self.capabilities, at: "capabilities.add", in: contexts)
        allow(Self.sysctls, at: "sysctls.name", in: contexts)
        allow(Self.seLinuxTypes, at: "seLinuxOptions.type", in: contexts)
        for field in ["user", "role"] { allow([""], at: "seLinuxOptions.\(field)", in: contexts) }
        for field in ["appArmorProfile", "seccompProfile"] {
            allow(["RuntimeDefault", "Localhost"], at: "\(field).type", in: contexts)
        }
        if !hasUserNamespace { allow(["Default"], at: "procMount", in: contexts) }
        for (name, value) in annotations where name.hasPrefix("container.apparmor.security.beta.kubernetes.io/") {
            if !["", "runtime/default"].contains(value), !value.hasPrefix("localhost/") { violations.insert(name) }
        }
    }

    private mutating func checkProbes() {
        for probe in ["livenessProbe", "readinessProbe", "startupProbe", "lifecycle.postStart", "lifecycle.preStop"] {
            for action in ["httpGet", "tcpSocket"] { allow([""], at: "\(probe).\(action).host", in: containers) }
        }
    }

    private mutating func checkRestricted() {
        let fields = (spec["volumes"]?.arrayValue ?? []).flatMap { $0.objectValue?.keys ?? [] }
        violations.formUnion(Set(fields).subtracting(Self.volumeFields).map { "volumes.\($0)" })
        allow(["NET_BIND_SERVICE"], at: "capabilities.add", in: containerContexts)
        allow(["Default"], at: "procMount", in: containerContexts)
        for context in containerContexts {
            require(context["allowPrivilegeEscalation"] == false, "allowPrivilegeEscalation=false")
            require(context["capabilities", "drop"]?.stringList?.contains("ALL") == true, "capabilities.drop=ALL")
            require(context["seccompProfile"] != nil || podContext["seccompProfile"] != nil, "seccompProfile")
            if hasUserNamespace { continue }
            require(context["runAsNonRoot"] != nil || podContext["runAsNonRoot"] != nil, "runAsNonRoot=true")
            allow([true], at: "runAsNonRoot", in: [podContext, context])
            if context["runAsUser"] == 0 || podContext["runAsUser"] == 0 { violations.insert("runAsUser=0") }
        }
    }

    private mutating func require(_ holds: Bool, _ setting: String) {
        if !holds { violations.insert("no \(setting)") }
    }

    /// Records the other values at a dotted path, which leads through all elements of lists.
    private mutating func allow(_ allowed: [JSONValue], at path: String, in roots: [JSONValue]) {
        var values = roots
        for name in path.split(separator: ".").map(String.init) {
            values = values.compactMap { $0[name] }.flatMap { $0.arrayValue ?? [$0] }
        }
        for value in values where !allowed.contains(value) {
            violations.insert("\(path)=\(value.stringValue ?? value.encodedText)")
        }
    }
}
