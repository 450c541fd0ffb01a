import APIServer
import Accounts
import CorbelAPI
import Effects
import WebUI

/// Signing in and out, and the setup of the first administrator. The hub decides, and records each attempt in the
/// audit log; these routes only move its tokens into cookies.
enum SignInRoutes {
    static let all: [Route] = [
        Route.get(ConsolePath.signIn) { try await Attempt($0, $0.query.pairs).page() },
        Route.action(ConsolePath.signIn, signIn),
        Route.action(ConsolePath.signOut, signOut),
        Route.get(ConsolePath.provider, startAtProvider),
        Route.get(ConsolePath.callback, returnFromProvider),
        Route.get(ConsolePath.callback + "/:tenant", returnFromProvider),
        Route.form(ConsolePath.setup, page: { SetupPage(form: $0.form) }, submit: setUp),
    ].map(\.withoutUser)

    /// The tenant and the destination of a sign-in, from a query, a form or the sign-in cookie.
    private struct Attempt {
        let context: PageContext
        let tenant: TenantName
        let destination: String

        init(_ context: PageContext, _ pairs: [(name: String, value: String)]) {
            let fields = FormFields(pairs: pairs)
            let name = (fields["tenant"] ?? "").lowercased().filter { $0.isASCII && !$0.isWhitespace && $0 != "/" }
            self.context = context
            tenant = name.isEmpty ? .default : TenantName(String(name.prefix(63)))
            destination = ConsolePath.destination(fields["to"])
        }

        var accounts: AccountClient { context.accounts(of: tenant) }

        func page(error: String? = nil, newKey: String? = nil, status: Int = 200) async throws -> Outcome {
            let options = try await context.accounts(of: .default).signInOptions()
            let user = context.user.isAnonymous ? nil : context.ownName
            let page = SignInPage(
                form: context.form, tenant: tenant, destination: destination, user: user,
                needsSetup: options.needsSetup && tenant == .default, provider: options.provider, error: error,
                newKey: newKey ?? context.form["key"])
            return .page(page, status: status)
        }

        /// Returns the outcome of `step`, or the sign-in page with the reason why it failed.
        func perform(_ step: () async throws -> Outcome) async throws -> Outcome {
            do {
                return try await step()
            } catch let error as StatusError {
                if let key = error.proposedSecondFactor { return try await page(newKey: key, status: 403) }
                // Browsers expect a challenge with 401.
                let status = error.reason == .unauthorized || error.needsOneTimeCode ? 403 : error.code
                return try await page(error: "Signing in failed: \(error.message).", status: status)
            }
        }

        func success(_ token: String) -> Outcome {
            Outcome.redirect(destination).setting(cookie: SessionCookie.field(holding: token))
        }
    }

    private static func signIn(_ context: PageContext) async throws -> Outcome {
        let form = context.form
        let attempt = Attempt(context, form.fields?.pairs ?? [])
        return try await attempt.perform {
            guard form["token"].isEmpty else { return try await signIn(with: form["token"], attempt) }
            let session = try await attempt.accounts.signIn(
                form["user"].lowercased(), password: form.verbatim("password"), code: form["code"], newKey: form["key"])
            return attempt.success(session.token)
        }
    }

    private static func signIn(with token: String, _ attempt: Attempt) async throws -> Outcome {
        guard token.utf8.count <= SessionCookie.longestToken else {
            throw StatusError(.unauthorized, "the token is too long for browsers to store; it needs fewer groups")
        }
        try await attempt.accounts.signIn(token: token)
        return attempt.success(token)
    }

    private static func signOut(_ context: PageContext) async throws -> Outcome {
        var notice = ""
        if let credential = CredentialID(extra: context.user.extra), credential.kind == .session {
            do {
                try await context.accounts(of: context.tenant).endSession(credential.name)
            } catch let error as StatusError {
                notice = "This browser is signed out, but the session could not be ended: \(error.message)."
            }
        }
        let query = context.tenant == .default ? "" : "?tenant=\(context.tenant)"
        return Outcome.redirect(ConsolePath.signIn + query, notice: notice)
            .setting(cookie: SessionCookie.field(holding: ""))
    }

    private static func startAtProvider(_ context: PageContext) async throws -> Outcome {
        let attempt = Attempt(context, context.query.pairs)
        // A link from elsewhere must neither replace the user's session, nor lead to an address that a tenant chooses.
        let isForeignLink = context.request.isOpenedDirectly && attempt.tenant != .default
        guard !context.request.isCrossOrigin, !isForeignLink else { return try await attempt.page() }
        return try await attempt.perform {
            let (address, secret) = try await attempt.accounts.startProviderSignIn()
            let cookie = FormEncoding.encode([
                ("secret", secret), ("tenant", attempt.tenant.rawValue), ("to", attempt.destination),
            ])
            return Outcome.redirect(address).setting(cookie: SignInCookie.field(holding: cookie))
        }
    }

    private static func returnFromProvider(_ context: PageContext) async throws -> Outcome {
        let cookie = try FormFields(Array(context.request.signInCookie.utf8))
        let attempt = Attempt(context, cookie.pairs)
        return try await attempt.perform {
            // Otherwise, the code of one tenant's provider would be sent to the provider of another.
            guard context.request.path == IdentityProvider.callbackPath(of: attempt.tenant) else {
                throw StatusError(.badRequest, "it has expired, or was started for another tenant; sign in again")
            }
            let secret = cookie["secret"] ?? ""
            let session = try await attempt.accounts.completeProviderSignIn(context.query.pairs, secret: secret)
            return attempt.success(session.token).setting(cookie: SignInCookie.field(holding: ""))
        }
    }

    private static func setUp(_ context: PageContext) async throws -> Submission {
        let (attempt, password) = (
            Attempt(context, [("to", BackupSettingsPages.keyPath)]), try context.form.newPassword()
        )
        return Submission([]) { _ in
            do {
                let session = try await attempt.accounts.setUp(code: context.form["code"], password: password)
                return attempt.success(session.token)
            } catch let error as StatusError where error.reason == .unauthorized {
                throw FormError(error.message, field: "code")
            }
        }
    }
}
