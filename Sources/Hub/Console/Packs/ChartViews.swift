import ContentStore
import CorbelAPI
import HTML
import OCI
import Packs
import RegistryClient
import WebUI
import Workers

/// The own values and the README of each chart of a pack.
struct ChartViews: Sendable {
    /// Each chart takes a job of the hub's workers.
    private static let chartLimit = 4

    let html: HTML

    /// Says so if a chart cannot be read, and does not fail, so that the editor keeps its draft.
    init(of pack: Pack?, _ context: PageContext) async {
        var views: [HTML] = []
        for chart in (pack?.charts ?? []).filter({ $0.section == .charts }).prefix(Self.chartLimit) {
            do {
                views.append(try await Self.view(of: chart, in: pack?.namespace ?? "", context))
            } catch {
                let reason = (error as? StatusError)?.message ?? "try again"
                views.append(HTML.detail("The chart \(chart.name) cannot be shown: \(reason)."))
            }
        }
        html = HTML(views)
    }

    private static func view(of chart: PackChart, in project: String, _ context: PageContext) async throws -> HTML {
        guard let digest = Digest(chart.archive.digest) else { return HTML() }
        let bytes = try await context.registry.bytes(ofBlob: digest, in: .content(of: project), limit: Chart.sizeLimit)
        let workers = context.services.uploads?.workers ?? .inProcess
        let documents = try await ChartDocuments(package: bytes, workers: workers.serving(project))
        let values = HTML.disclosure("The default values of the chart \(chart.name)") {
            HTML.paragraph("In a layer, these values belong below `charts.\(chart.name)`.")
            HTML.yamlBlock(documents.values)
        }
        // The script renders the Markdown, without its HTML and its images.
        let readme = HTML.disclosure("The README of the chart \(chart.name)") {
            HTML("div", .class("readme")) { HTML.codeBlock(documents.readme) }
        }
        return HTML([documents.values.isEmpty ? HTML() : values, documents.readme.isEmpty ? HTML() : readme])
    }
}

extension HTML {
    /// Creates a block of YAML, which the script highlights.
    static func yamlBlock(_ text: String) -> HTML { HTML("div", .class("yaml")) { HTML.codeBlock(text) } }
}
