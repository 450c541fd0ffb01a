import CorbelAPI
import HTML
import WebUI

/// The variables of a cluster's profiles and their values. It reads no Secret.
struct VariablesTab {
    let cluster: ClusterDetails
    let variables: [ProfileVariable]
    /// The latest revision, which records where the sensitive values come from.
    let revision: ClusterRevision?

    static func page(_ context: PageContext) async throws -> any Page {
        let cluster = try await ClusterDetails(context)
        let object = cluster.object
        let declared = try await context.profiles(availableTo: object).used(by: object).declaredVariables
        let name = object.latestRevision ?? ""
        let tab = VariablesTab(
            cluster: cluster, variables: declared.filter { !$0.isHidden },
            revision: try await context.find(ClusterRevision.self, in: object.namespace, name: name))
        return cluster.page { tab.card }
    }

    private var card: HTML {
        guard !variables.isEmpty else {
            let text = "Declare a variable in a profile to give each cluster a value of its own, such as an address."
            return HTML.card { HTML.emptyState("No variables", text, icon: .settings) }
        }
        let link = ConsolePath.cluster(cluster.object, page: "variables", "edit")
        let edit = cluster.mayEdit ? HTML.button("Edit variables", link: link, style: .small, icon: .edit) : HTML()
        return HTML.card("Variables", actions: edit) { HTML.table(["Variable", "Value", "From"], variables.map(row)) }
    }

    private func row(_ variable: ProfileVariable) -> [HTML] {
        let name = HTML([.code(variable.name), .detail(variable.summary ?? variable.displayName ?? "")])
        let (value, source) = shownValue(of: variable) ?? (HTML.muted("Not set"), "")
        return [name, value, HTML(text: source)]
    }

    private func shownValue(of variable: ProfileVariable) -> (HTML, String)? {
        if variable.isSensitive {
            guard let secret = revision?.variables.first(where: { $0.name == variable.name })?.secret else {
                return nil
            }
            return (HTML.caption(" Hidden", .lock), "Secret \(secret.name)")
        }
        if let value = cluster.object.variables[variable.name], !value.isNull {
            return (.code(value.variableText), "This cluster")
        }
        return variable.defaultValue.map { (HTML.code($0.variableText), "The profile's default") }
    }
}
