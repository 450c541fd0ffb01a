import CorbelAPI
import Revisions

/// Resolves the variables of a cluster's profiles.
struct VariableResolution {
    private let cluster: EdgeCluster
    private let secrets: [Secret]
    private let running: ClusterRevision?
    private(set) var problems = ProblemList()
    /// The variables that the revision records.
    private(set) var recorded: [RevisionVariable] = []
    private var patternSteps: Int

    /// - Parameter patternSteps: The budget of steps for matching regexes.
    init(_ input: ResolutionInput, patternSteps: Int) {
        cluster = input.cluster
        secrets = input.secrets
        running = input.running
        self.patternSteps = patternSteps
    }

    /// Returns the values of the profile's variables by name.
    mutating func values(for profile: ClusterProfile) -> [String: VariableValue] {
        var values: [String: VariableValue] = [:]
        let source = ProfileSource(profile)
        for variable in profile.variables {
            let value = variable.isSensitive ? secret(for: variable, source) : plainValue(of: variable, source)
            values[variable.name] = value
            record(value, of: variable, source)
        }
        return values
    }

    /// Reports variables that no profile declares, since a misspelled variable would keep its default unnoticed.
    mutating func checkNames(against profiles: [ClusterProfile]) {
        let declared = Set(profiles.flatMap { $0.variables.map(\.name) })
        let known = declared.sorted().joined(separator: ", ")
        for name in cluster.variables.keys.sorted() where !declared.contains(name) && !problems.isFull {
            problems.append(
                ProfileProblem(
                    .undeclaredVariable, path: name, field: "spec.variables.\(name)",
                    "no profile of the cluster declares the variable; they declare \(known.isEmpty ? "none" : known)"))
        }
    }

    private mutating func plainValue(of variable: ProfileVariable, _ source: ProfileSource) -> VariableValue {
        guard
            let value = cluster.variables[variable.name].flatMap({ $0.isNull ? Optional.none : $0 })
                ?? variable.defaultValue
        else {
            guard variable.isRequired else { return .absent }
            return missing(variable, source, "the variable is required and has no default")
        }
        switch variable.checked(value, patternSteps: &patternSteps) {
        case .success(let checked): return .value(checked)
        case .failure(let error):
            report(.invalidVariable, variable, source, value: value, error.message)
            return .invalid
        }
    }

    private mutating func secret(for variable: ProfileVariable, _ source: ProfileSource) -> VariableValue {
        if cluster.variables[variable.name] != nil {
            report(
                .sensitiveValue, variable, source,
                "the variable is sensitive: set its value in an entry \(variable.name) of a Secret in "
                    + "spec.variablesFrom"
            )
            return .invalid
        }
        for name in cluster.variableSecretNames {
            guard let entry = secrets.first(where: { $0.name == name })?.text(variable.name) else { continue }
            if case .failure(let error) = variable.checked(.string(entry), patternSteps: &patternSteps) {
                report(.invalidVariable, variable, source, "the entry of Secret \(name) \(error.message)")
                return .invalid
            }
            return .secret(RevisionVariable.SecretReference(name: name, key: variable.name), text: entry)
        }
        guard variable.isRequired else { return .absent }
        if let name = cluster.variableSecretNames.first(where: { name in !secrets.contains { $0.name == name } }) {
            let message = "the variable is required, and the Secret \(name) of spec.variablesFrom does not exist"
            return missing(variable, source, message)
        }
        let names = cluster.variableSecretNames.joined(separator: ", ")
        return missing(
            variable, source,
            "the variable is required, and no Secret of spec.variablesFrom "
                + "(\(names.isEmpty ? "none" : names)) has an entry for it"
        )
    }

    private mutating func missing(
        _ variable: ProfileVariable, _ source: ProfileSource, _ message: String
    ) -> VariableValue {
        report(.missingVariable, variable, source, message)
        return .invalid
    }

    private mutating func record(_ value: VariableValue, of variable: ProfileVariable, _ source: ProfileSource) {
        var record = RevisionVariable(profile: source.name, name: variable.name)
        switch value {
        case .value(let value): record.value = value
        case .secret(let secret, _): record.secret = secret
        case .absent, .invalid: return
        }
        recorded.append(record)
        guard variable.isImmutable,
            let old = running?.variables.first(where: { $0.profile == source.name && $0.name == variable.name }),
            // A revision contains 1.0 as 1.
            old.value?.withWholeNumbersAsIntegers != record.value?.withWholeNumbersAsIntegers
                || old.secret != record.secret
        else { return }
        let previous = old.secret == nil ? old.value?.encodedText ?? "unset" : "in Secret \(old.secret?.name ?? "")"
        report(
            .immutableVariable, variable, source, value: record.value,
            "the variable is immutable: the cluster's value is \(previous) and cannot be changed")
    }

    private mutating func report(
        _ reason: ProfileProblem.Reason, _ variable: ProfileVariable, _ source: ProfileSource, value: JSONValue? = nil,
        _ message: String
    ) {
        problems.append(
            ProfileProblem(
                reason, profile: source.title, path: "variable \(variable.name)", value: value,
                field: "spec.variables.\(variable.name)", message))
    }
}

extension Secret {
    /// Returns an entry as text, or `nil` if it is missing or is not text.
    func text(_ key: String) -> String? {
        if let plain = json["stringData", key]?.stringValue { return plain }
        guard let bytes = encodedData[key].flatMap(Base64.decode) else { return nil }
        return String(checking: bytes)
    }
}
