import CorbelAPI
import HTML
import Planning
import WebUI

/// Chooses the infrastructure profile, a version of each add-on profile or none, and who approves updates.
struct ProfileStep: EditStep {
    /// A version of a profile, or `latest` with the version that it stands for now.
    private struct Option {
        let profile: ClusterProfile
        let version: String

        var value: String { version == profile.version ? profile.name : "\(profile.profileName):\(version)" }
    }

    private static let baseField = "profiles.base"
    private static let approvalField = "profiles.approval"

    let title = "Profiles"
    let prefix = "profiles."
    let paths = ["spec.profiles"]

    func fields(for edit: ClusterEdit, _ context: PageContext) async throws -> HTML {
        let all = try await available(to: edit, context)
        let (form, options) = (context.form, Self.options(among: all))
        let used: [Option] = edit.cluster.profiles.compactMap { reference in
            all.profile(for: reference).map { Option(profile: $0, version: reference.version) }
        }
        let bases = options.filter { $0.profile.type != .addOn }
            .map { Choice($0.value, "\($0.profile.profileName) \($0.version)") }
        let base = used.first { $0.profile.type != .addOn }?.value ?? ""
        let addOns = Self.addOns(among: all).map { name -> HTML in
            let versions = options.filter { $0.profile.type == .addOn && $0.profile.profileName == name }
            let choices = [Choice("", "Not used")] + versions.map { Choice($0.value, $0.version) }
            let value = used.first { $0.profile.profileName == name }?.value ?? ""
            return form.select(
                Self.field(ofAddOn: name), name, choices, value: value, hint: versions.first?.profile.summary ?? "")
        }
        let infrastructure = HTML.card("Infrastructure", subtitle: "The operating system, Kubernetes and the network.")
        {
            form.select(Self.baseField, "Profile", [Choice("", "Choose a profile")] + bases, value: base)
        }
        let updates = HTML.card("Updates") { Self.approval(of: edit.cluster, form) }
        return HTML([infrastructure, addOns.isEmpty ? HTML() : HTML.card("Add-ons") { HTML(addOns) }, updates])
    }

    private static func approval(of cluster: EdgeCluster, _ form: FormState) -> HTML {
        form.select(
            approvalField, "Approval", UpdatePolicy.ApprovalMode.allCases.map { Choice($0.rawValue, $0.rawValue) },
            value: cluster.updatePolicy.approval.rawValue,
            hint: "With Automatic, the hub approves every update that is not unsafe and causes no downtime.")
    }

    func apply(to edit: inout ClusterEdit, _ context: PageContext) async throws {
        let all = try await available(to: edit, context)
        guard !context.form[Self.baseField].isEmpty else { throw FormError("Choose a profile.", field: Self.baseField) }
        let fields = [Self.baseField] + Self.addOns(among: all).map(Self.field)
        let options = Self.options(among: all)
        let chosen = try fields.filter { !context.form[$0].isEmpty }.map { field -> Option in
            if let option = options.first(where: { $0.value == context.form[field] }) { return option }
            throw FormError("This version has been deleted. Choose another.", field: field)
        }
        edit.cluster.profiles = Self.references(to: chosen, replacing: edit.cluster.profiles, among: all)
        let mode = UpdatePolicy.ApprovalMode(rawValue: context.form[Self.approvalField])
        if let mode, mode != edit.cluster.updatePolicy.approval { edit.cluster.updatePolicy.approval = mode }
        // A value that no profile declares any more would be refused.
        let declared = Set(chosen.map { $0.profile }.declaredVariables.map { $0.name })
        let kept = edit.cluster.variables.filter { declared.contains($0.key) }
        if kept.count < edit.cluster.variables.count { edit.cluster.variables = kept }
    }

    private static func options(among profiles: [ClusterProfile]) -> [Option] {
        Dictionary(grouping: profiles) { $0.profileName }.sorted { $0.key < $1.key }.flatMap { group -> [Option] in
            var latest = ProfileReference()
            latest.name = group.key
            latest.version = ProfileReference.latest
            let fixed = group.value.map { Option(profile: $0, version: $0.version) }
            guard let newest = latest.profile(among: group.value) else { return fixed }
            return fixed + [Option(profile: newest, version: ProfileReference.latest)]
        }
    }

    /// Profiles that stay keep their position, and the values that the cluster overrides in them.
    private static func references(
        to chosen: [Option], replacing old: [ProfileReference], among all: [ClusterProfile]
    ) -> [ProfileReference] {
        var (added, kept) = (chosen, [ProfileReference]())
        for var reference in old {
            let name = all.first { $0.isNamed(by: reference) }?.profileName
            guard let index = added.firstIndex(where: { $0.profile.profileName == name }) else { continue }
            let option = added.remove(at: index)
            // The name of an object stands for only one version.
            if option.version == ProfileReference.latest || !option.profile.isNamed(by: reference) {
                reference.name = option.profile.profileName
            }
            reference.version = option.version
            kept.append(reference)
        }
        let new = added.map { option in
            ProfileReference {
                $0.name = option.profile.profileName
                $0.version = option.version
            }
        }
        return kept + new
    }

    /// Returns the profiles by name, and newest first. One that is being deleted is offered only to its users.
    private func available(to edit: ClusterEdit, _ context: PageContext) async throws -> [ClusterProfile] {
        let all = try await context.profiles(availableTo: edit.cluster)
        let used = Set(all.used(by: edit.cluster).map(\.name))
        let offered = all.filter { !$0.isDeleting || used.contains($0.name) }
        return offered.newestFirst { $0.version }.sorted { $0.profileName < $1.profileName }
    }

    private static func addOns(among profiles: [ClusterProfile]) -> [String] {
        Set(profiles.filter { $0.type == .addOn }.map(\.profileName)).sorted()
    }

    private static func field(ofAddOn name: String) -> String { "profiles.add-on.\(name)" }
}
