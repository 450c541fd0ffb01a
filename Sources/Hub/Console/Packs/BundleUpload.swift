import Administration
import Bundles
import CorbelAPI
import Effects
import HTML
import OCI
import Operations
import PKI
import Planning
import Reports
import Revisions
import WebUI

/// The form that verifies a bundle and adds its content to a project, as `corbel bundle push` does.
enum BundleUpload {
    static func page(_ context: PageContext) async throws -> any Page {
        let form = context.form
        let projects = Choice.projects(await context.projects(allowing: "create", Pack.self))
        let fields = HTML([
            form.select("project", "Project", projects, value: context.project ?? ""),
            form.textArea(
                "key", "Public key", rows: 4,
                hint: "The signer's Ed25519 key, as PEM. Optional if the project has trusted keys.",
                placeholder: "-----BEGIN PUBLIC KEY-----"),
            form.checkbox(
                "replace", "Replace versions of packs that exist with other content",
                hint: "All clusters that use them get an update."),
            form.checkbox("take-over", "Take over fields that other managers own", hint: "Such as those edited here."),
            form.file("file", "Bundle", accept: ".tar", hint: "A file that `corbel bundle create` wrote."),
        ])
        let subtitle = "A bundle that is damaged or has another signature changes nothing."
        return BasicPage("Upload a bundle", section: .packs, subtitle: subtitle) {
            form.render(submit: "Upload", cancel: ConsolePath.packs, showsYAML: false, isUpload: true) {
                HTML.card { fields }
            }
        }
    }

    static func submit(_ context: PageContext) async throws -> Submission {
        let verifier = try? SignatureVerifier(pem: PEM(text: context.form["key"]))
        guard verifier != nil || context.form["key"].isEmpty else {
            let problem = "This is not an Ed25519 public key. `openssl pkey -in bundle.key -pubout` prints one."
            throw FormError(problem, field: "key")
        }
        let (project, upload, area) = try await context.acceptUpload()
        return Submission([]) { _ in
            try await area.withFile(of: upload, random: context.services.random) { path in
                let bundle = try await AirGapBundle(path: path, files: area.files, verifier: verifier)
                let report = try await push(bundle, named: upload.fileName, to: project, context)
                return Outcome.page(resultPage(of: bundle, report), status: report.hasFailed ? 422 : 200)
            }
        }
    }

    private static func push(
        _ bundle: AirGapBundle, named file: String, to project: String, _ context: PageContext
    ) async throws -> ApplyReport {
        let applier = ObjectApplier(
            client: context.client, kinds: KindResolver(.hub), namespace: project,
            force: context.form.isChecked("take-over"))
        let manifests = try await FormError.offeringOverride {
            try await bundle.upload(
                file: file, to: ImageMirror(store: context.registry, project: project), applier: applier,
                replacesPacks: context.form.isChecked("replace")
            ) { try await context.administration.verifyBundle($0, for: project) }
        }
        var report = ApplyReport()
        try await applier.apply(manifests, of: nil, into: &report) { _ in }
        return report
    }

    private static func resultPage(of bundle: AirGapBundle, _ report: ApplyReport) -> BasicPage {
        let objects = report.applied.map { applied -> [HTML] in
            let (object, tone) = (applied.object, applied.action == .unchanged ? Tone.neutral : Tone.success)
            let link = HTML.link(ConsolePath.packOrProfile(object), object.name)
            return [HTML(text: object.kind), link, HTML.badge(applied.action.rawValue, tone)]
        }
        let images = bundle.items.filter { !["profile", "pack"].contains($0.kind) }.map { item in
            [HTML(text: item.kind), HTML.code(item.name), HTML(text: ByteCount.text(item.size))]
        }
        let failures = report.failed.map(\.failure.message)
        let subtitle = "The bundle `\(bundle.digest)` has a valid signature."
        return BasicPage(
            failures.isEmpty ? "Bundle imported" : "Bundle partly imported", section: .packs, subtitle: subtitle
        ) {
            if !failures.isEmpty { HTML.notice("", .danger, title: "Not applied") { HTML.bullets(failures) } }
            HTML.card("Packs and profiles") { HTML.table(["Kind", "Name", "Result"], objects) }
            if !images.isEmpty { HTML.card("Images") { HTML.table(["Kind", "Name", "Size"], images) } }
            HTML.row { HTML.button("Create a cluster", link: ConsolePath.newCluster, style: .primary) }
        }
    }
}
