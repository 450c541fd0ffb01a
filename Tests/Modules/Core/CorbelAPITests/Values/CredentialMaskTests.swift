import CorbelAPI
import Testing

@Suite("Credentials in logs")
struct CredentialMaskTests {
    @Test(
        "Credentials are masked, and nothing else",
        arguments: [
            (#"Get \"https://registry/v2/?token=abcdefgh&n=1\""#, #"Get \"https://registry/v2/?token=***&n=1\""#),
            (#"{"password": "hunter22", "user": "ada"}"#, #"{"password": "***", "user": "ada"}"#),
            (#"{\"clientSecret\":\"hunter22\"}"#, #"{\"clientSecret\":\"***\"}"#),
            ("Authorization: Bearer abc.def.ghi next", "Authorization: Bearer *** next"),
            ("http://ada:hunter2@proxy:3128/ failed", "http://ada:***@proxy:3128/ failed"),
            (
                "EnvVar{Name:A,Value:x, y,ValueFrom:nil,},EnvVar{Name:B,Value:z,ValueFrom:nil,}",
                "EnvVar{Name:A,Value:***,ValueFrom:nil,},EnvVar{Name:B,Value:***,ValueFrom:nil,}"
            ),
            ("join --token abcdef.0123456789abcdef now", "join --token *** now"),
            ("a eyJhbGciOi.eyJzdWIi.c2ln-F0_dXJl b", "a *** b"),
            ("AWS_SECRET_ACCESS_KEY=hunter22", "AWS_SECRET_ACCESS_KEY=***"),
            (
                "-----BEGIN EC PRIVATE KEY-----\n2026-12-21 a: MHcC\n2026-12-21 a: -----END EC PRIVATE KEY-----",
                "-----BEGIN EC PRIVATE KEY-----***-----END EC PRIVATE KEY-----"
            ),
            ("EnvVar{Name:A,Value:x\n2026-12-21 a: y,ValueFrom:nil,}", "EnvVar{Name:A,Value:***,ValueFrom:nil,}"),
        ])
    func masksCredentials(line: String, masked: String) { #expect(CredentialMask.mask(line) == masked) }

    @Test(
        "Ordinary lines stay as they are",
        arguments: [
            #"MountVolume.SetUp failed for volume "x" : secret "db" not found"#,
            "http://proxy:3128/ refused ada@example.com", "image registry.example/web@sha256:0123456789abcdef",
            "registration: token: is unknown; ask for a new one",
        ])
    func keepsOrdinaryLines(line: String) { #expect(CredentialMask.mask(line) == line) }
}
