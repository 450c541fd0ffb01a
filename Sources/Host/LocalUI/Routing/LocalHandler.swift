import APIServer
import CorbelAPI
import HTML
import HTTPServer
import WebUI

/// Signs users in and out, and passes their other requests to the routes.
struct LocalHandler: RequestHandler, Authenticator {
    static let signInPath = "/host/sign-in"
    static let signOutPath = "/host/sign-out"
    /// It differs from the console's, which may run on another port of the same host.
    private static let cookie = HostCookie(name: "__Host-corbel-local")

    let server: LocalUIServer
    let sections: [LocalSection]

    func authenticate(certificate: [UInt8]?, bearerToken: String?) async throws -> UserInfo { .anonymous }

    func handle(_ request: APIRequest) async -> APIResponse {
        if let asset = LocalLayout.assets.first(where: { $0.path == request.path }) {
            return asset.response(version: request.parameter("v"))
        }
        var layout = LocalLayout(request: request, sections: sections)
        do {
            guard ["GET", "HEAD"].contains(request.method) || request.method == "POST" && !request.isCrossOrigin else {
                throw StatusError(.forbidden, "Only the pages of the local UI can make changes.")
            }
            if request.path == "/" { return layout.render(.redirect(LocalRoute.root)) }
            if request.path == Self.signInPath { return layout.render(await signIn(request)) }
            guard let token = Self.cookie.value(in: request.cookies),
                let account = try await server.sessions.account(of: token)
            else { return layout.render(.redirect(Self.signInPath)) }
            layout.account = account
            let context = LocalContext(server: server, request: request, account: account)
            if request.path == Self.signOutPath, request.method == "POST" {
                return layout.render(await signOut(token, context))
            }
            return layout.render(try await route(context))
        } catch {
            var response = LocalResponse.page("That did not work") { HTML.notice("\(error)", .danger) }
            response.status = (error as? StatusError)?.code ?? 500
            return layout.render(response)
        }
    }

    private func route(_ context: LocalContext) async throws -> LocalResponse {
        let isPost = context.request.method == "POST"
        guard let route = sections.flatMap(\.routes).first(where: { $0.path == context.request.path }),
            !isPost || route.submit != nil
        else { throw StatusError(.notFound, "There is no such page.") }
        guard context.account.isAdministrator || !route.needsAdministrator else {
            if isPost { await record(route.action, context, result: "Refused: not an administrator") }
            let groups = SystemAccounts.administratorGroups.sorted().joined(separator: ", ")
            throw StatusError(.forbidden, "Sign in as root, or as a member of one of the groups \(groups).")
        }
        guard isPost, let submit = route.submit else { return try await route.page(context) }
        return try await post(context, to: route, submit)
    }

    private func post(
        _ context: LocalContext, to route: LocalRoute, _ submit: LocalRoute.Respond
    ) async throws -> LocalResponse {
        var context = context
        if context.request.contentType.hasPrefix("application/x-www-form-urlencoded") {
            context.form.fields = try FormFields(context.request.body)
        }
        do {
            let response = try await submit(context)
            if response.isAudited { await record(route.action, context, result: response.notice) }
            return response
        } catch {
            context.form.problems = (error as? FormError ?? FormError("\(error)")).problems
            await record(route.action, context, result: "Failed: \(context.form.problems.first?.message ?? "")")
            var response = try await route.page(context)
            response.status = 422
            return response
        }
    }

    private func record(_ action: String, _ context: LocalContext, result: String) async {
        await server.audit.record(
            action, by: context.account.name, from: context.request.source, result: CredentialMask.mask(result))
    }

    private func signIn(_ request: APIRequest) async -> LocalResponse {
        var form = FormState()
        guard request.method == "POST" else { return signInPage(form) }
        do {
            form.fields = try FormFields(request.body)
            return try await startSession(of: form["user"], password: form.verbatim("password"), from: request.source)
        } catch {
            form.problems = FormError("\(error)").problems
            var response = signInPage(form)
            response.status = (error as? StatusError)?.code ?? 500
            return response
        }
    }

    private func startSession(of user: String, password: String, from source: String) async throws -> LocalResponse {
        guard let token = try await server.sessions.signIn(user, password: password, from: source) else {
            // An unknown name may be a password.
            let known = try await server.host.account(named: user)?.name
            let result = known == nil ? "Unknown, locked or expired user" : "Wrong password"
            await server.failedSignIns.record("Sign in", by: known ?? "", from: source, result: result)
            throw StatusError(.forbidden, "The user or the password is wrong, or the account is locked or expired.")
        }
        await server.audit.record("Sign in", by: user, from: source, result: "Signed in.")
        var response = LocalResponse.redirect(LocalRoute.root)
        response.fields = [("set-cookie", Self.cookie.field(holding: token))]
        return response
    }

    private func signOut(_ token: String, _ context: LocalContext) async -> LocalResponse {
        await server.sessions.signOut(token)
        await record("Sign out", context, result: "Signed out.")
        var response = LocalResponse.redirect(Self.signInPath)
        response.fields = [("set-cookie", Self.cookie.field(holding: ""))]
        return response
    }

    private func signInPage(_ form: FormState) -> LocalResponse {
        .page("Sign in to this host", subtitle: "Use an account from its user data. There is no default password.") {
            form.html(submit: "Sign in") {
                form.text("user", "User", isRequired: true, autocomplete: "username")
                form.text("password", "Password", kind: .password, isRequired: true, autocomplete: "current-password")
            }
        }
    }
}
