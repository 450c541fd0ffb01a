import CorbelAPI
import Distributions
import Effects

/// Asks the programs of a release of Kubernetes what they accept (`docs/decisions/verdict.md`).
struct ProgramSurvey {
    static let controlPlane = ["kube-apiserver", "kube-controller-manager", "kube-scheduler"]

    /// The flags whose help lists all their values. That of other flags has only examples.
    private static let flagsWithChoices: Set = [
        "audit-log-format", "audit-log-mode", "audit-webhook-mode", "authorization-mode", "cgroup-driver",
        "cpu-manager-policy", "disable-admission-plugins", "enable-admission-plugins", "hairpin-mode", "logging-format",
        "memory-manager-policy", "tls-cipher-suites", "tls-min-version", "topology-manager-policy",
        "topology-manager-scope",
    ]
    /// By program, the documents of `cluster.config` that it has types for, each with keys that identify the type.
    private static let documents: [String: [String: Set<String>]] = [
        "kubeadm": [
            "clusterConfiguration": ["controlPlaneEndpoint", "certificateValidityPeriod"],
            "initConfiguration": ["bootstrapTokens", "timeouts"], "joinConfiguration": ["caCertPath", "timeouts"],
            "kubeProxyConfiguration": ["bindAddressHardFail"],
        ],
        "kubelet": ["kubeletConfiguration": ["maxPods", "staticPodPath"]],
    ]
    /// Prints the metrics of a scheduler that has no API server, which include every feature gate.
    private static let metricsScript = """
        port=$((20000 + $$ % 10000))
        "$0" --master=http://127.0.0.1:0 --leader-elect=false --bind-address=127.0.0.1 --secure-port=$port \\
            --authorization-always-allow-paths=/metrics > /dev/null 2>&1 &
        curl -s --insecure --retry 30 --retry-delay 1 --retry-connrefused https://127.0.0.1:$port/metrics
        kill -9 $!
        """

    let commands: any CommandRunner
    let files: any FileReader
    /// The paths of the programs that are at hand, by their names.
    let programs: [String: String]

    func schema() async throws -> ProgramSchema {
        var schema = ProgramSchema()
        for (name, path) in programs.sorted(by: { $0.key < $1.key }) {
            if let wanted = Self.documents[name] {
                let types = GoTypes(program: try await files.read(path, limit: 512 << 20))
                for (key, type) in types.structures(with: wanted) { schema.documents[key] = type }
            }
            let help = try await output(of: path, name == "kubeadm" ? ["init", "--help"] : ["--help"])
            let gates = help.matches(of: /\b([A-Z]\w+)=true\|false/).map { String($0.output.1) }
            guard name != "kubeadm" else {
                if !gates.isEmpty { schema.choices[name] = ["feature-gates": gates] }
                continue
            }
            for gate in gates { schema.featureGates[gate] = .null }
            try await addFlags(of: name, at: path, help: help, to: &schema)
        }
        if let scheduler = programs["kube-scheduler"] { try await addHiddenGates(of: scheduler, to: &schema) }
        return schema
    }

    private func addFlags(
        of program: String, at path: String, help: String, to schema: inout ProgramSchema
    ) async throws {
        var flags: [String: String] = [:]
        // A program logs its hidden flags too, before it refuses this value.
        let log = try await output(of: path, ["-v=1", program == "kubelet" ? "--max-pods=-1" : "--secure-port=-1"])
        for match in log.matches(of: /FLAG: --([\w-]+)=/) { flags[String(match.output.1)] = "string" }
        guard !flags.isEmpty else { return }
        for entry in Self.entries(of: help) {
            flags[entry.name] = entry.type
            guard Self.flagsWithChoices.contains(entry.name) else { continue }
            let choices = Self.choices(in: entry.text)
            if choices.count > 1 { schema.choices[program, default: [:]][entry.name] = choices }
        }
        schema.flags[program] = flags
    }

    /// Splits a help into its flags. The type of a switch is `bool`.
    private static func entries(of help: String) -> [(name: String, type: String, text: String)] {
        var entries: [(name: String, type: String, text: String)] = []
        for line in help.split(separator: "\n") {
            if let match = line.prefixMatch(of: /\s{2}(?:-\w, |    )--([\w-]+)(?: (\S+))?/) {
                let type = match.output.2.map(String.init) ?? "bool"
                entries.append((String(match.output.1), type, String(line[match.range.upperBound...])))
            } else if !entries.isEmpty, line.hasPrefix("        ") {
                entries[entries.count - 1].text += " \(line)"
            }
        }
        return entries
    }

    /// Returns the words that follow phrases such as `Possible values:`, up to the end of their sentences.
    private static func choices(in text: String) -> [String] {
        let phrase = /(?:values(?::| are)|list of(?: admission plugins)?:|Known \w+ are|formats:) +([^.]+)/
        return text.replacing(/\([^)]*\)/, with: ".").replacing(/" *\. *,/, with: "\",").matches(of: phrase).flatMap {
            match in
            match.output.1.matches(of: /[\w-]+/).map { String($0.output) }.filter { $0 != "and" }
        }
    }

    /// Adds the stable and the deprecated feature gates, and tries which of them are locked.
    private func addHiddenGates(of scheduler: String, to schema: inout ProgramSchema) async throws {
        let metrics = try await output(of: "sh", ["-c", Self.metricsScript, scheduler])
        for line in metrics.split(separator: "\n") where line.hasPrefix("kubernetes_feature_enabled{") {
            guard let name = line.firstMatch(of: /name="(\w+)"/).map({ String($0.output.1) }) else { continue }
            schema.hasAllFeatureGates = true
            guard schema.featureGates[name] == nil else { continue }
            let isOn = line.hasSuffix("1")
            let refusal = try await output(of: scheduler, ["--feature-gates=\(name)=\(!isOn)", "--secure-port=-1"])
            schema.featureGates[name] = refusal.contains("is locked") ? .bool(isOn) : .null
        }
    }

    /// Returns both outputs of a program, whether it succeeds or not.
    private func output(of program: String, _ arguments: [String]) async throws -> String {
        let result = try await commands.run(Command(program, arguments, timeout: .seconds(120)))
        return String(repairing: result.output + result.errorOutput)
    }
}
