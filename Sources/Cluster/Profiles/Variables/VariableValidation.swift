import CorbelAPI
import Revisions

/// Validates the declaration of a variable.
struct VariableValidation {
    private let variable: ProfileVariable
    private let profile: String
    private let field: String
    private var problems: [ProfileProblem] = []

    static func problems(
        of variable: ProfileVariable, profile: String, field: String, patternSteps: inout Int
    ) -> [ProfileProblem] {
        var validation = VariableValidation(variable: variable, profile: profile, field: field)
        validation.checkPresentation()
        validation.checkRegex()
        validation.checkDefault(patternSteps: &patternSteps)
        return validation.problems
    }

    private init(variable: ProfileVariable, profile: String, field: String) {
        self.variable = variable
        self.profile = profile
        self.field = field
    }

    private mutating func checkPresentation() {
        if variable.inputType == .dropdown, variable.options.isEmpty {
            report("options", "a dropdown requires options")
        }
        if variable.inputType != .dropdown, !variable.options.isEmpty {
            report("options", "options are allowed only with the inputType dropdown")
        }
        if variable.inputType == .multiline, variable.format != .string, variable.format != .base64 {
            report("inputType", "multiline is allowed only with the formats string and base64")
        }
        if variable.isHidden, variable.isRequired, variable.defaultValue == nil, !variable.isSensitive {
            report("default", "a hidden and required variable must have a default")
        }
        for option in variable.options where variable.format.normalized(.string(option)) == nil {
            report("options", value: .string(option), "every option must be \(variable.format.requirement)")
        }
    }

    private mutating func checkRegex() {
        guard let regex = variable.regex, !regex.isEmpty else { return }
        do throws(PatternError) {
            _ = try Pattern(regex)
        } catch {
            report("regex", value: .string(regex), "unsupported pattern: \(error.message)")
        }
    }

    private mutating func checkDefault(patternSteps: inout Int) {
        guard let value = variable.defaultValue else { return }
        if variable.isSensitive {
            report(
                "default",
                "a sensitive variable must not have a default: everyone who can read the profile would see it"
            )
        } else if case .failure(let error) = variable.checked(value, patternSteps: &patternSteps), !hasInvalidRegex {
            report("default", value: value, error.message)
        }
    }

    /// Whether the regex is invalid. It is reported once, not again for the default that it cannot match.
    private var hasInvalidRegex: Bool { variable.regex.map { !$0.isEmpty && (try? Pattern($0)) == nil } ?? false }

    private mutating func report(_ property: String, value: JSONValue? = nil, _ message: String) {
        problems.append(
            ProfileProblem(
                .invalidVariable, profile: profile, path: "variable \(variable.name)", value: value,
                field: "\(field).\(property)", message))
    }
}
