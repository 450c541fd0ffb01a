import APIMachinery
import CorbelAPI

/// The arguments of kubelet, which override the fields of its configuration.
///
/// Source: https://kubernetes.io/docs/reference/command-line-tools-reference/kubelet/
struct KubeletFlags {
    /// The flags whose fields have rules in ``SettingsReview``, by the notation of their values.
    private static let scalars = [
        "image-gc-high-threshold": "imageGCHighThresholdPercent",
        "image-gc-low-threshold": "imageGCLowThresholdPercent", "port": "port", "read-only-port": "readOnlyPort",
        "healthz-port": "healthzPort", "oom-score-adj": "oomScoreAdj", "max-pods": "maxPods",
        "container-log-max-files": "containerLogMaxFiles", "pods-per-core": "podsPerCore",
        "max-open-files": "maxOpenFiles", "event-burst": "eventBurst", "event-qps": "eventRecordQPS",
        "kube-api-burst": "kubeAPIBurst", "kube-api-qps": "kubeAPIQPS", "registry-burst": "registryBurst",
        "registry-qps": "registryPullQPS", "serialize-image-pulls": "serializeImagePulls",
        "system-reserved-cgroup": "systemReservedCgroup", "kube-reserved-cgroup": "kubeReservedCgroup",
        "cpu-manager-policy": "cpuManagerPolicy", "memory-manager-policy": "memoryManagerPolicy",
        "reserved-cpus": "reservedSystemCPUs", "container-log-max-size": "containerLogMaxSize",
    ]
    private static let maps: [String: (field: String, separator: Character)] = [
        "eviction-hard": ("evictionHard", "<"), "eviction-soft": ("evictionSoft", "<"),
        "eviction-soft-grace-period": ("evictionSoftGracePeriod", "="), "kube-reserved": ("kubeReserved", "="),
        "system-reserved": ("systemReserved", "="),
    ]
    private static let enforcement = (flag: "enforce-node-allocatable", field: "enforceNodeAllocatable")

    /// The names have no leading dashes.
    let arguments: [(name: String, value: String)]

    init(_ arguments: [(name: String, value: String)]) {
        self.arguments = arguments.map { ($0.name.replacing("_", with: "-"), $0.value) }
    }

    /// Finds the flags that files or commands assign to `KUBELET_EXTRA_ARGS`, apart from those that a host computes.
    init(inStages stages: JSONValue) {
        let children = stages.arrayValue ?? stages.objectValue?.map(\.value) ?? []
        let lines = (stages.stringValue ?? "").split(separator: "\n").filter { !$0.contains(/^\s*#/) }
        let assigned = lines.compactMap { $0.firstMatch(of: /KUBELET_EXTRA_ARGS=\\?["']?([^"'\\;|&>]*)/)?.output.1 }
        let variable = stages["KUBELET_EXTRA_ARGS"]?.stringValue ?? ""
        let words = (assigned + [variable[...]]).flatMap { $0.matches(of: /--([\w-]+)(?:=| +(?!-))(\S+)/) }
            .map(\.output).filter { !$0.2.contains(/[$`{]/) }
        self.init(words.map { (String($0.1), String($0.2)) } + children.flatMap { Self(inStages: $0).arguments })
    }

    /// Returns the entries of a flag that takes a list.
    func items(of flag: String) -> [String] {
        arguments.filter { $0.name == flag }.flatMap { $0.value.split(separator: ",") }
            .map { $0.replacing(/^\s+|\s+$/, with: "") }.map(String.init)
    }

    /// Returns the given flag that sets a field of the configuration.
    func flag(for field: some StringProtocol) -> String? {
        arguments.map(\.name).first { name in
            let list = name == Self.enforcement.flag ? Self.enforcement.field : nil
            return (Self.scalars[name] ?? Self.maps[name]?.field ?? list) == String(field)
        }
    }

    /// Returns the KubeletConfiguration that is in effect with these flags.
    func applied(to configuration: JSONValue) -> JSONValue {
        var result = configuration
        for (name, value) in arguments {
            if let field = Self.scalars[name] {
                result[field] = (try? JSONValue(parsing: value)) ?? .string(value)
            } else if let (field, separator) = Self.maps[name] {
                let pairs = items(of: name).map { Self.split($0, at: separator) }
                result[field] = JSONValue(Dictionary(pairs) { $1 })
            } else if name == Self.enforcement.flag {
                result[Self.enforcement.field] = JSONValue(items(of: name))
            }
        }
        return result
    }

    /// Checks an entry of `--node-labels`, which may lack a value.
    static func problems(ofLabel text: String, at path: String) -> [FieldError] {
        let (key, value) = split(text, at: "=")
        return LabelSyntax.problems(of: JSONValue([key: value]), at: path)
            + NodeLabels.problems(of: [key: value], at: path)
    }

    /// Whether the text is a valid entry of `--register-with-taints`. kubelet starts without an effect, but the API
    /// server then refuses its Node.
    static func isTaint(_ text: String) -> Bool {
        let (label, effect) = split(text, at: ":")
        let (key, value) = split(label, at: "=")
        return Taint.Effect(rawValue: effect) != nil
            && LabelSyntax.problems(of: JSONValue([key: value]), at: "").isEmpty
    }

    private static func split(_ text: String, at separator: Character) -> (String, String) {
        let key = text.prefix { $0 != separator }
        return (String(key), String(text[key.endIndex...].dropFirst()))
    }
}
