import CorbelAPI
import HTML
import Planning
import Profiles
import WebUI

/// A form made from the variables that the cluster's profiles declare.
///
/// A stored sensitive value is never read. One that the user has just typed is carried along, but not displayed again.
struct VariableStep: EditStep {
    let title = "Variables"
    let prefix = "variables."
    let paths = ["spec.variables", "spec.variablesFrom"]

    func fields(for edit: ClusterEdit, _ context: PageContext) async throws -> HTML {
        let fields = try await variables(of: edit, context).map { variable in
            variable.isSensitive ? sensitiveField(variable, edit, context.form) : field(variable, edit, context.form)
        }
        return HTML.card("Variables") {
            if fields.isEmpty { HTML.paragraph("These profiles have no variables that you can set.") }
            HTML(fields)
        }
    }

    func apply(to edit: inout ClusterEdit, _ context: PageContext) async throws {
        var problems: [FormError.Problem] = []
        for variable in try await variables(of: edit, context) {
            guard let message = set(variable, in: &edit, from: context.form) else { continue }
            problems.append(FormError.Problem(field: prefix + variable.name, message: message))
        }
        guard problems.isEmpty else { throw FormError(problems) }
    }

    /// Returns the variables without hidden ones that need no value, and without immutable ones that are in effect.
    private func variables(of edit: ClusterEdit, _ context: PageContext) async throws -> [ProfileVariable] {
        let profiles = try await context.profiles(availableTo: edit.cluster)
        let running = edit.original.flatMap { $0.latestRevision == nil ? nil : $0 }
        let inEffect = Set(running.map { profiles.used(by: $0).declaredVariables.map { $0.name } } ?? [])
        return profiles.used(by: edit.cluster).declaredVariables.filter { variable in
            (!variable.isHidden || variable.needsValue) && !(variable.isImmutable && inEffect.contains(variable.name))
        }
    }

    /// Sets a variable to what was typed, and returns the problem if that is not possible.
    private func set(_ variable: ProfileVariable, in edit: inout ClusterEdit, from form: FormState) -> String? {
        let text = typed(for: variable, form)
        let current = edit.cluster.variables[variable.name]?.variableText ?? ""
        if text.isEmpty {
            // The plan finds out whether one of the cluster's Secrets has the value.
            let mayBeStored = variable.isSensitive && edit.original?.variablesFrom.isEmpty == false
            if variable.needsValue, !mayBeStored { return "A value is required." }
            if !current.isEmpty { edit.cluster.variables[variable.name] = nil }
            return nil
        }
        switch variable.value(of: text) {
        case .failure(let error): return "The value \(error.message)."
        case .success where variable.isSensitive: edit.setSensitiveValue(text, of: variable.name)
        case .success(let value): if text != current { edit.cluster.variables[variable.name] = value }
        }
        return nil
    }

    private func typed(for variable: ProfileVariable, _ form: FormState) -> String {
        let text = form.typed(prefix + variable.name, for: variable)
        return variable.isSensitive && text.isEmpty ? form.verbatim(keptField(variable)) : text
    }

    /// The names of variables have no dots, so this is not the field of another variable.
    private func keptField(_ variable: ProfileVariable) -> String { "\(prefix)kept.\(variable.name)" }

    private func field(_ variable: ProfileVariable, _ edit: ClusterEdit, _ form: FormState) -> HTML {
        form.variable(prefix + variable.name, variable, of: edit.cluster, hint: variable.hint)
    }

    private func sensitiveField(_ variable: ProfileVariable, _ edit: ClusterEdit, _ form: FormState) -> HTML {
        let text = typed(for: variable, form)
        var hint = variable.hint + " It is stored in a Secret, and never shown."
        if !text.isEmpty {
            hint += " Leave it empty to keep what you have typed."
        } else if edit.original != nil {
            hint += " Leave it empty to keep the stored value."
        }
        let input = form.sensitiveVariable(prefix + variable.name, variable, hint: hint)
        return HTML([input, text.isEmpty ? HTML() : HTML.hidden(keptField(variable), text)])
    }
}

extension ProfileVariable {
    fileprivate var hint: String {
        let isTyped = FormState.choices(of: self).isEmpty && self.format != .string
        let parts = [
            self.summary, isTyped ? "Must be \(self.format.requirement)." : nil,
            self.regex.map { "Must match `\($0)`." }, self.isImmutable ? "Cannot be changed later." : nil,
        ]
        return parts.compactMap(\.self).joined(separator: " ")
    }
}
