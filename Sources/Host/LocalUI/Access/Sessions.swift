import CorbelAPI
import Digests
import Effects

/// Who is signed in. Times are the host's uptime, since users can set its clock.
actor Sessions {
    /// Sessions outlast a restart of the agent, which pairing causes, but not a reboot.
    private static let path = "/run/corbel-sessions.json"
    private static let (idleSeconds, lifetimeSeconds, limitPerUser) = (15 * 60, 8 * 3600, 8)

    private let host: any LocalHost
    private let files: any FileStore
    private let time: any TimeSource
    private let random: any RandomSource
    /// Hashing a password takes many megabytes.
    private let hashing = AsyncSemaphore(width: 1)
    private let saving = AsyncSemaphore(width: 1)
    private var lockout = Lockout()
    /// Oldest first.
    private var sessions: [BrowserSession] = []

    init(host: any LocalHost, files: any FileStore, time: any TimeSource, random: any RandomSource) {
        self.host = host
        self.files = files
        self.time = time
        self.random = random
    }

    private var now: Int { Int(time.uptime.components.seconds) }

    func load() async {
        let json = try? JSONValue(parsing: try await files.read(Self.path, limit: 1 << 20))
        sessions = (json?.arrayValue ?? []).map { BrowserSession(json: $0) }
    }

    /// Returns the token of a new session; `nil` if the user or the password is wrong.
    ///
    /// - Throws: `tooManyRequests` during a lockout.
    func signIn(_ user: String, password: String, from source: String) async throws -> String? {
        guard lockout.admit(user, from: source, now: time.uptime) else {
            let minutes = Lockout.period.components.seconds / 60
            throw StatusError(.tooManyRequests, "Too many attempts have failed. Try again in \(minutes) minutes.")
        }
        await hashing.enter()
        defer { hashing.leave() }
        guard let account = try await host.account(named: user), try await host.verify(password: password, of: account)
        else { return nil }
        lockout.recordSuccess(of: user, from: source)
        let token = random.bytes(32).hexadecimal
        var session = BrowserSession()
        session.id = Self.id(of: token)
        session.user = user
        session.passwordID = account.passwordID
        session.started = now
        session.used = now
        let own = sessions.filter { $0.user == user } + [session]
        sessions = sessions.filter { $0.user != user } + Array(own.suffix(Self.limitPerUser))
        await save()
        return token
    }

    /// Returns the user of a session, as the system has that user now; `nil` if the session has ended.
    func account(of token: String) async throws -> LocalAccount? {
        let (id, now) = (Self.id(of: token), self.now)
        sessions.removeAll { $0.hasEnded(at: now, idle: Self.idleSeconds, lifetime: Self.lifetimeSeconds) }
        guard let index = sessions.firstIndex(where: { $0.id == id }) else { return nil }
        sessions[index].used = now
        let session = sessions[index]
        guard let account = try await host.account(named: session.user), account.passwordID == session.passwordID else {
            await signOut(token)
            return nil
        }
        await save()
        return account
    }

    func signOut(_ token: String) async {
        let id = Self.id(of: token)
        sessions.removeAll { $0.id == id }
        await save()
    }

    private func save() async {
        await saving.enter()
        defer { saving.leave() }
        do {
            try await files.writeDurably(Self.path, JSONValue.array(sessions.map(\.json)).encoded, mode: 0o600)
        } catch {
            // An outdated file could bring back a session that has ended.
            try? await files.remove(Self.path)
        }
    }

    private static func id(of token: String) -> String { SHA256Digest.hexadecimal(of: Array(token.utf8)) }
}

private struct BrowserSession: NestedObject {
    final class Fields: Sendable {
        let id = Field<String>("id", "The digest of the token.")
        let user = Field<String>("user", "The name of the user.")
        let passwordID = Field<String>("passwordID", "Identifies the password that the user signed in with.")
        let started = Field<Int>("started", "The uptime of the sign-in, in seconds.")
        let used = Field<Int>("used", "The uptime of the last request, in seconds.")
    }

    static let fields = Fields()
    var json: JSONValue

    func hasEnded(at now: Int, idle: Int, lifetime: Int) -> Bool {
        let (used, started): (Int, Int) = (self.used, self.started)
        return now - used >= idle || now - started >= lifetime
    }
}
