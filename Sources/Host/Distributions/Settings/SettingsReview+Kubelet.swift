import CorbelAPI

// The rules for a KubeletConfiguration that kubelet cannot report. Source: its `ValidateKubeletConfiguration`.
extension SettingsReview {
    private static let kubeletRanges: [(fields: [String], allowed: ClosedRange<Int>)] = [
        (["imageGCHighThresholdPercent", "imageGCLowThresholdPercent"], 0...100),
        (["port", "readOnlyPort", "healthzPort"], 0...65_535), (["oomScoreAdj"], -1000...1000),
        (["containerLogMaxFiles"], 2...Int(Int32.max)), (["maxParallelImagePulls"], 1...Int(Int32.max)),
        (
            [
                "maxPods", "podsPerCore", "maxOpenFiles", "eventBurst", "eventRecordQPS", "kubeAPIBurst", "kubeAPIQPS",
                "registryBurst", "registryPullQPS", "nodeLeaseDurationSeconds",
            ], 0...Int(Int32.max)
        ),
    ]
    /// The fields whose values are those of a flag.
    private static let kubeletChoices = [
        "cgroupDriver": "cgroup-driver", "cpuManagerPolicy": "cpu-manager-policy", "hairpinMode": "hairpin-mode",
        "memoryManagerPolicy": "memory-manager-policy", "tlsCipherSuites": "tls-cipher-suites",
        "tlsMinVersion": "tls-min-version", "topologyManagerPolicy": "topology-manager-policy",
        "topologyManagerScope": "topology-manager-scope",
    ]
    private static let evictionSignals = [
        "allocatableMemory.available", "containerfs.available", "containerfs.inodesFree", "imagefs.available",
        "imagefs.inodesFree", "memory.available", "nodefs.available", "nodefs.inodesFree", "pid.available",
    ]

    /// Checks the settings that are in effect. An error names the flag, if that is where the value comes from.
    mutating func check(kubelet flags: KubeletFlags, at flagsPath: String, over config: JSONValue, at path: String) {
        var own = SettingsReview(against: schema, ofKubernetes: version)
        own.checkFields(of: flags.applied(to: config), at: path)
        // Another file may have the rest.
        if !flags.arguments.contains(where: { $0.name.hasPrefix("config") }) {
            own.checkCombinations(in: flags.applied(to: config), at: path)
        }
        for index in own.errors.indices {
            let field = own.errors[index].field.dropFirst(path.count + 1).prefix { $0 != "." }
            if let flag = flags.flag(for: field) { own.errors[index].field = "\(flagsPath).\(flag)" }
        }
        own.check(labels: flags.items(of: "node-labels"), at: "\(flagsPath).node-labels")
        own.check(taints: flags.items(of: "register-with-taints"), at: "\(flagsPath).register-with-taints")
        errors += own.errors.filter { !errors.contains($0) }
        warnings += own.warnings.filter { !warnings.contains($0) }
    }

    mutating func check(labels: [String], at path: String) {
        errors += labels.flatMap { KubeletFlags.problems(ofLabel: $0, at: path) }
    }

    mutating func check(taints: [String], at path: String) {
        for taint in taints where !KubeletFlags.isTaint(taint) {
            reject(.string(taint), at: path, "a valid label with the effect NoSchedule, PreferNoSchedule or NoExecute")
        }
    }

    private mutating func checkFields(of config: JSONValue, at path: String) {
        for (fields, allowed) in Self.kubeletRanges {
            for field in fields {
                guard let number = config[field]?.intValue, !allowed.contains(number) else { continue }
                let limit = allowed.upperBound == Int32.max ? "" : " to \(allowed.upperBound)"
                reject(JSONValue(number), at: "\(path).\(field)", "from \(allowed.lowerBound)\(limit)")
            }
        }
        for (field, flag) in Self.kubeletChoices.sorted(by: { $0.key < $1.key }) {
            for choice in config[field]?.stringList ?? [config[field]?.stringValue ?? ""] {
                check(choice: choice, ofFlag: flag, of: "kubelet", at: "\(path).\(field)")
            }
        }
        check(config, ["authorization", "mode"], isOneOf: ["AlwaysAllow", "Webhook"], at: path)
        check(config, ["logging", "format"], isOneOf: ["json", "text"], at: path)
        check(config, ["memorySwap", "swapBehavior"], isOneOf: ["LimitedSwap", "NoSwap", "UnlimitedSwap"], at: path)
        checkResources(of: config, at: path)
        if let factor = config["memoryThrottlingFactor"], factor.doubleValue.map({ $0 <= 0 || $0 > 1 }) == true {
            reject(factor, at: "\(path).memoryThrottlingFactor", "more than 0 and at most 1")
        }
        if config["serverTLSBootstrap"] == true {
            warnings.append(
                "\(path).serverTLSBootstrap is set: `kubectl logs` and `exec` fail until the kubelets' certificate "
                    + "requests are approved, so add a layer that does that, such as kubelet-csr-approver")
        }
        let taints = config["registerWithTaints"]?.arrayValue?.filter { $0.objectValue != nil } ?? []
        check(taints: taints.map(KubeadmConfiguration.text(ofTaint:)), at: "\(path).registerWithTaints")
        if let size = config["containerLogMaxSize"]?.stringValue, !size.isEmpty, !Self.isQuantity(size) {
            reject(.string(size), at: "\(path).containerLogMaxSize", "a quantity such as 10Mi")
        }
        if let cpus = config["reservedSystemCPUs"]?.stringValue, cpus.wholeMatch(of: /(?:\d+(?:-\d+)?(?:,|$))*/) == nil
        {
            reject(.string(cpus), at: "\(path).reservedSystemCPUs", "a list of CPUs, such as 0-1,4")
        }
    }

    mutating func check(_ document: JSONValue, _ field: [String], isOneOf allowed: [String], at path: String) {
        guard let text = document[path: field]?.stringValue, !text.isEmpty, !allowed.contains(text) else { return }
        errors.append(.notSupported(([path] + field).joined(separator: "."), .string(text), supported: allowed))
    }

    private mutating func checkResources(of config: JSONValue, at path: String) {
        let maps = ["evictionHard", "evictionSoft", "kubeReserved", "systemReserved"]
        for field in maps {
            let isEviction = field.hasPrefix("eviction")
            let names = isEviction ? Self.evictionSignals : ["cpu", "ephemeral-storage", "memory", "pid"]
            for (name, value) in config[field]?.objectValue ?? [:] {
                guard names.contains(name) else {
                    errors.append(.notSupported("\(path).\(field)", .string(name), supported: names))
                    continue
                }
                guard let text = value.stringValue else { continue }
                let percent = isEviction && text.hasSuffix("%") ? Double(text.dropLast()) : nil
                if percent.map({ !(0...100).contains($0) }) ?? !Self.isQuantity(text) {
                    let expected = "a quantity such as 500Mi" + (isEviction ? ", or from 0% to 100%" : "")
                    reject(value, at: "\(path).\(field).\(name)", expected)
                }
                if field == "evictionSoft", config["evictionSoftGracePeriod", name] == nil {
                    errors.append(.required("\(path).evictionSoftGracePeriod.\(name)", "a soft threshold needs one"))
                }
            }
        }
    }

    private static func isQuantity(_ text: String) -> Bool {
        text.wholeMatch(of: /(?:\d+\.?\d*|\.\d+)(?:[eE][-+]?\d+|[numkMGTPE]|[KMGTPE]i)?/) != nil
    }

    private mutating func checkCombinations(in config: JSONValue, at path: String) {
        let high = config["imageGCHighThresholdPercent"]?.intValue ?? 85
        let low = config["imageGCLowThresholdPercent"]?.intValue ?? 80
        if low >= high {
            let detail = "must be less than imageGCHighThresholdPercent, \(high); its default is 80"
            errors.append(.invalid("\(path).imageGCLowThresholdPercent", JSONValue(low), detail))
        }
        if config["serializeImagePulls"] == true, config["maxParallelImagePulls"]?.intValue ?? 1 > 1 {
            errors.append(.forbidden("\(path).maxParallelImagePulls", "needs serializeImagePulls: false"))
        }
        let periods = ["shutdownGracePeriod", "shutdownGracePeriodCriticalPods"].compactMap {
            config[$0]?.stringValue.flatMap(Duration.init(goNotation:))
        }
        if periods.count == 2, periods[1] > periods[0] {
            errors.append(.forbidden("\(path).shutdownGracePeriodCriticalPods", "must not exceed shutdownGracePeriod"))
        }
        for (entry, field) in [("system-reserved", "systemReservedCgroup"), ("kube-reserved", "kubeReservedCgroup")]
        where config["enforceNodeAllocatable"]?.stringList?.contains(entry) == true && config[field] == nil {
            errors.append(.required("\(path).\(field)", "enforceNodeAllocatable has \(entry)"))
        }
    }
}
