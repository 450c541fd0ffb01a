import APIServer
import CorbelAPI
import Testing

@testable import Identity

@Suite("Names of an OpenID Connect provider's users")
struct OIDCConfigurationTests {
    private static let issuer = "https://id.example.com"
    private static let claims: JSONValue = [
        "sub": "u1", "email": "ada@example.com", "email_verified": true, "jti": "t1", "role": "lead",
        "groups": ["team", "system:masters", "corbel:hosts", "system:authenticated", ""],
    ]

    private func user(
        claim: String = "sub", prefix: String = "", changing field: String = "", to value: JSONValue? = nil
    ) throws -> UserInfo {
        var claims = Self.claims
        claims[field] = value
        return try OIDCConfiguration(
            issuerURL: Self.issuer, clientID: "corbel", usernameClaim: claim, usernamePrefix: prefix
        ).user(claims)
    }

    @Test(
        "Users are named as by kube-apiserver",
        arguments: [
            ("sub", "", "https://id.example.com#u1"), ("sub", "-", "u1"), ("sub", "oidc:", "oidc:u1"),
            ("email", "", "ada@example.com"), ("email", "oidc:", "oidc:ada@example.com"),
        ])
    func mapsUserNames(claim: String, prefix: String, name: String) throws {
        let found = try user(claim: claim, prefix: prefix)
        #expect(found.name == name && found.groups == [UserInfo.authenticatedGroup])
        #expect(found.extra == ["authentication.kubernetes.io/credential-id": ["JTI=t1"]])
    }

    @Test(
        "Groups are a string or a list, and never one that the hub reserves",
        arguments: [
            ("groups", "", ["team"]), ("role", "", ["lead"]), ("role", "oidc:", ["oidc:lead"]), ("none", "", []),
            (
                "groups", "oidc:",
                ["oidc:team", "oidc:system:masters", "oidc:corbel:hosts", "oidc:system:authenticated"]
            ),
        ] as [(String, String, [String])])
    func mapsGroups(claim: String, prefix: String, groups: [String]) throws {
        let configuration = try OIDCConfiguration(
            issuerURL: Self.issuer, clientID: "corbel", groupsClaim: claim, groupsPrefix: prefix)
        #expect(try configuration.user(Self.claims).groups == groups + [UserInfo.authenticatedGroup])
    }

    @Test(
        "Reserved names, missing names and email addresses that are not verified are refused",
        arguments: [
            ("sub", "-", "sub", "system:admin"), ("sub", "-", "sub", "corbel:admin"),
            ("sub", "sys", "sub", "tem:admin"), ("sub", "", "sub", nil), ("sub", "", "sub", ""), ("sub", "", "sub", 7),
            ("email", "", "email_verified", false), ("email", "", "email_verified", "true"),
        ] as [(String, String, String, JSONValue?)])
    func rejectsInvalidUsers(claim: String, prefix: String, field: String, value: JSONValue?) {
        let error = #expect(throws: StatusError.self) {
            try user(claim: claim, prefix: prefix, changing: field, to: value)
        }
        #expect(error?.reason == .unauthorized)
    }

    @Test("Tokens need all required claims, with their values")
    func enforcesRequiredClaims() throws {
        for (required, isAccepted) in [
            (["role=lead"], true), (["role=lead", "jti=t1"], true), (["role=lead", "jti=t2"], false),
            (["role=lea"], false), (["groups=team"], false), (["hd=example.com"], false),
        ] {
            let configuration = try OIDCConfiguration(
                issuerURL: Self.issuer, clientID: "corbel", requiredClaims: required)
            let user = try? configuration.user(Self.claims)
            #expect((user != nil) == isAccepted, "\(required)")
        }
    }

    @Test(
        "The redirect URL is the complete address of the console's callback",
        arguments: [
            ("https://hub:7443/session/oidc/callback", true), ("", true),
            ("http://hub/session/oidc/callback", false), ("https://hub/hosts", false),
            ("https:///session/oidc/callback", false), ("https://a@b/session/oidc/callback", false),
            ("https://hub/session/oidc/callback?", false),
        ])
    func validatesRedirectURL(_ url: String, isValid: Bool) {
        let configuration = try? OIDCConfiguration(issuerURL: Self.issuer, clientID: "corbel", redirectURL: url)
        #expect((configuration != nil) == isValid)
    }

    @Test("An email address counts as verified if the provider does not say otherwise")
    func acceptsEmailWithoutVerifiedClaim() throws {
        #expect(try user(claim: "email", changing: "email_verified").name == "ada@example.com")
        #expect(try user(changing: "email_verified", to: false).name == "https://id.example.com#u1")
    }
}
