import CorbelAPI
import HTML
import WebUI

/// Edits `spec.health` of a cluster. This changes no host, so there is no plan.
enum HealthPolicyForm {
    private static let percentages = [
        (HealthPolicy.fields.cpu, "CPU warning"), (HealthPolicy.fields.memory, "Memory warning"),
        (HealthPolicy.fields.disk, "Disk warning"), (HealthPolicy.fields.diskCritical, "Disk critical"),
    ]
    private static let delays = [
        (HealthPolicy.fields.alertAfter, "Fire after"), (HealthPolicy.fields.resolveAfter, "Resolve after"),
    ]

    static func page(_ context: PageContext) async throws -> any Page {
        let (cluster, form) = (try await context.read(EdgeCluster.self), context.form)
        let policy = cluster.healthPolicy
        let steps = stride(from: 10, through: 100, by: 10).map { Choice(String($0), "\($0) %") }
        let usage = percentages.map { field, label in
            let value = String(field.value(in: policy.json))
            return form.select(field.key, label, steps, value: value, path: "spec.health.\(field.key)")
        }
        let times = delays.map { field, label in
            let value = field.value(in: policy.json).goNotation
            return form.text(field.key, label, value: value, path: "spec.health.\(field.key)", isRequired: true)
        }
        let disabled = form.checkboxes(
            "disabled", "Disabled alerts", ClusterAlert.names.map { Choice($0) },
            values: policy.overrides.filter { $0.isDisabled }.map { $0.name })
        let exceptions = ClusterAlert.names.map { name -> HTML in
            let delay: Duration? = policy.overrides.first(where: { $0.name == name })?.alertAfter
            return form.text("after-\(name)", name, value: delay?.goNotation ?? "")
        }
        return BasicPage("Edit thresholds", section: .fleet, breadcrumbs: [PageLink(to: cluster)]) {
            form.render(submit: "Save", cancel: ConsolePath.cluster(cluster, page: "alerts"), editing: cluster) {
                HTML.card("Usage of each host") { HTML(usage) }
                HTML.card("Alerts", subtitle: "Durations such as 90s, 5m or 2h.") { HTML(times + [disabled]) }
                HTML.card("Delays of single alerts", subtitle: "If empty, the one above applies.") { HTML(exceptions) }
            }
        }
    }

    static func submit(_ context: PageContext) async throws -> Submission {
        let (cluster, form) = (try await context.read(EdgeCluster.self), context.form)
        var policy = cluster.healthPolicy
        for (field, _) in percentages {
            let value = try form.integer(field.key) ?? field.absentValue
            if value != field.value(in: policy.json) { field.set(value, in: &policy.json) }
        }
        for (field, _) in delays {
            let value = try duration(field.key, in: form)
            if value != field.value(in: policy.json) { field.set(value, in: &policy.json) }
        }
        policy.overrides = try overrides(policy.overrides, from: form)
        let write = try form.edit(cluster) { $0.healthPolicy = policy }
        let tab = ConsolePath.cluster(cluster, page: "alerts")
        return Submission([write], then: .redirect(tab, notice: "The thresholds are saved."))
    }

    private static func duration(_ field: String, in form: FormState) throws -> Duration {
        guard let value = Duration(goNotation: form[field]) else {
            throw FormError("Enter a duration such as `90s` or `5m`.", field: field)
        }
        return value
    }

    private static func overrides(
        _ old: [HealthPolicy.Override], from form: FormState
    ) throws -> [HealthPolicy.Override] {
        try ClusterAlert.names.compactMap { name -> HealthPolicy.Override? in
            var settings = old.first { $0.name == name } ?? HealthPolicy.Override { $0.name = name }
            settings.isDisabled = form.all("disabled").contains(name)
            let field = "after-\(name)"
            let delay: Duration? = try form[field].isEmpty ? nil : duration(field, in: form)
            if delay != settings.alertAfter { settings.alertAfter = delay }
            return settings.isDisabled || settings.alertAfter != nil ? settings : nil
        }
    }
}
