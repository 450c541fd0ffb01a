public import CorbelAPI

/// The steps that user data defines for a host, by stage.
///
/// Two forms are supported, and one document may mix them. cloud-init's form has `hostname` (runs in `initramfs`),
/// `users`, `ssh_authorized_keys` (for root), `write_files` and `runcmd` (run in `boot`). yip's form has
/// `stages.<name>[]`, whose steps have `name`, `if`, `only_os`, `files`, `directories`, `commands`, `hostname`,
/// `users`, `authorized_keys` and `timesyncd`. The parts of a step run in yip's order: directories, files, commands,
/// hostname, users, keys, time servers. A step that fails does not stop the following ones. The document is parsed
/// YAML.
public struct StagePlan: Sendable, Hashable {
    private var stages: [StageName: [HostStep]] = [:]

    public init() {}

    /// Reads user data.
    ///
    /// - Parameter path: The path of the document, for error messages. `stages` is one of the document's keys.
    /// - Throws: ``StatusError`` (`Invalid`) that names each invalid field by its path.
    public static func parse(_ document: JSONValue, at path: String = "") throws -> StagePlan {
        var errors: [FieldError] = []
        let plan = parse(FieldReader(json: document, path: path), &errors)
        if !errors.isEmpty { throw StatusError.invalid(GroupKind("", "UserData"), "", errors) }
        return plan
    }

    /// Returns the errors in user data, each with its path; empty if ``parse(_:at:)`` accepts the document.
    public static func problems(in document: JSONValue, at path: String = "") -> [FieldError] {
        var errors: [FieldError] = []
        _ = parse(FieldReader(json: document, path: path), &errors)
        return errors
    }

    /// Returns user data without unknown stages. Validation rejects them, but an earlier release may have accepted
    /// them, and the host must still run the other stages.
    public static func withoutUnknownStages(_ document: JSONValue) -> JSONValue {
        guard let stages = document["stages"]?.objectValue else { return document }
        var known = document
        known["stages"] = .object(stages.compactMapValues { stageKeys.contains($0) ? $1 : nil })
        return known
    }

    /// Returns the steps of a stage: those under `.before`, under its name, and under `.after`, in this order.
    public func steps(for stage: StageName) -> [HostStep] { stages[stage] ?? [] }

    static let cloudInitKeys: Set<String> = [
        "hostname", "users", "ssh_authorized_keys", "write_files", "runcmd", "stages", "name",
    ]

    private static let stageKeys = Set(StageName.allCases.flatMap(\.keys))

    private static func parse(_ document: FieldReader, _ errors: inout [FieldError]) -> StagePlan {
        var plan = StagePlan()
        document.rejectUnknownKeys(cloudInitKeys, &errors)
        plan.stages[.initramfs] = StageStep.hostname(document, &errors).map {
            StageStep.allowingFailure($0, onlyIf: [])
        }
        plan.stages[.boot] = StageStep.cloudInitBoot(document, &errors).map {
            StageStep.allowingFailure($0, onlyIf: [])
        }
        guard let stages = document.child("stages") else { return plan }
        stages.rejectUnknownKeys(stageKeys, &errors)
        for stage in StageName.allCases {
            for key in stage.keys {
                for item in stages.items(key, &errors) {
                    plan.stages[stage, default: []] += StageStep.steps(item, &errors)
                }
            }
        }
        return plan
    }
}
