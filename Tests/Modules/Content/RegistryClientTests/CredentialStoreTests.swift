import CorbelAPI
import Effects
import RegistryClient
import TestSupport
import Testing

@Suite struct CredentialStoreTests {
    private static let file: JSONValue = [
        "credsStore": "pass", "credHelpers": ["a.example": "ecr-login", "b.example": ""],
    ]

    @Test(
        "A registry's own helper comes before the store",
        arguments: [("a.example", "ecr-login"), ("b.example", nil), ("quay.io", "pass")] as [(String, String?)])
    func selects(registry: String, name: String?) {
        let helper = CredentialStore(authFile: Self.file, registry: registry)
        #expect(helper?.program == name.map { "docker-credential-\($0)" })
    }

    @Test(
        "Only a user with a password counts",
        arguments: [
            (0, #"{"Username":"ada","Secret":"s"}"#, "ada"), (0, #"{"Username":"<token>","Secret":"s"}"#, nil),
            (0, #"{"Username":"","Secret":""}"#, nil), (1, "credentials not found in native keychain\n", nil),
        ] as [(Int32, String, String?)])
    func reads(status: Int32, output: String, user: String?) async throws {
        let helper = try #require(CredentialStore(authFile: Self.file, registry: "quay.io"))
        let found = try await helper.credentials(
            with: RecordedCommands(.exited(status), output: output), environment: [:])
        #expect(found?.username == user)
    }
}
