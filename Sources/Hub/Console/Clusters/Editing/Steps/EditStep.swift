import HTML
import Planning
import WebUI

/// One page of an ``EditFlow``: some fields, and what they do to the cluster.
protocol EditStep: Sendable {
    var title: String { get }
    /// The start of the names of all its fields. While another step is shown, the form carries them as hidden fields.
    var prefix: String { get }
    /// The fields of the EdgeCluster that the step sets. An error of the API about one of them leads back to the step.
    var paths: [String] { get }

    /// - Parameter edit: The result of the steps before this one.
    func fields(for edit: ClusterEdit, _ context: PageContext) async throws -> HTML

    /// - Throws: ``FormError`` if what was typed is not valid.
    func apply(to edit: inout ClusterEdit, _ context: PageContext) async throws
}
