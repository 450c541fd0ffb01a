import APIServer
import CorbelAPI
import WebUI

// What ``ConsoleHandler`` fills in before a route runs.
extension PageContext {
    private static let maxProjects = 5000

    /// Lists the user's projects, and selects the one in the address or else the remembered one.
    ///
    /// - Throws: `notFound` if the address names a project that the user cannot see.
    mutating func loadProjects() async throws {
        let tenant = tenant
        projects = try await list(Namespace.self, limit: Self.maxProjects).map { $0.name }
            .filter { TenantName.isProject($0) && TenantName(ofProject: $0) == tenant }.sorted()
        let choice = request.chosenProject ?? HostCookie.project.value(in: request.cookies)
        project = projects.first { $0 == choice }
        if project == nil, let name = query["project"] {
            throw StatusError(.notFound, "there is no project \"\(name)\" that you can see")
        }
    }

    /// Reads the posted fields. The file of an upload is left to the route.
    mutating func readForm() async throws {
        guard let body = request.streamedBody else {
            form.fields = try FormFields(request.body)
            return
        }
        // A streamed body is outside the server's memory budget.
        guard !user.isAnonymous else { throw StatusError(.unsupportedMediaType, "this page takes no uploads") }
        let (fields, file) = try await MultipartReader(contentType: request.contentType, body).readUpToFile()
        form.fields = fields
        upload = file
    }
}

extension APIRequest {
    /// The value of `?project=`, which is empty for all projects; `nil` if the address makes no choice.
    var chosenProject: String? { query.first { $0.name == "project" }?.value }
}
