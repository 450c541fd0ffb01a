import APIMachinery
import CloudConfig
import CorbelAPI
import Effects
import OCI
import PKI
import YAML

@testable import Profiles

/// A parser of untrusted bytes, with what its callers do next. It may throw, but it must neither trap nor hang.
public struct FuzzTarget: Sendable, CustomStringConvertible {
    public let name: String
    /// Returns valid inputs, from which mutation starts.
    public let samples: @Sendable () throws -> [[UInt8]]
    public let parse: @Sendable ([UInt8]) async throws -> Void

    public var description: String { name }

    public static let all = [json, yaml, protobuf, patches, values, macros, oci, userData, credentials] + clients

    private static func text(
        _ name: String, _ samples: String..., parse: @escaping @Sendable (String) throws -> Void
    ) -> FuzzTarget {
        FuzzTarget(name: name, samples: { samples.map { Array($0.utf8) } }, parse: { try parse(String(repairing: $0)) })
    }

    private static let object: JSONValue = [
        "apiVersion": "v1", "kind": "ConfigMap", "data": ["a": "b"],
        "metadata": ["name": "a", "finalizers": ["a/b"], "creationTimestamp": "2026-01-01T00:00:00Z"],
    ]

    private static let json = text("json", #"{"a":[1,-2.5e3,true,null,"\ud83d\ude00\n"],"b":{}}"#) {
        let written = try JSONValue(parsing: $0).encoded
        precondition((try? JSONValue(parsing: written)) != nil, "what was written can be read")
    }

    private static let yaml = text("yaml", "a: &x {b: [0x1F, 0o7, 1_0.5e1, !!binary YQ==]}\nc: {<<: *x}\nd: |\n  e\n") {
        _ = YAMLOutline(of: $0)
        _ = try JSONValue(yaml: $0).yamlText
    }

    private static let protobuf = FuzzTarget(
        name: "protobuf", samples: { [try ProtobufBody.encode(object)] },
        parse: { _ = try ProtobufBody.encode(ProtobufBody.decode($0)) })

    private static let patches = text(
        "patches", #"[{"op":"copy","from":"/data/a","path":"/metadata/finalizers/1"},{"op":"remove","path":"/data"}]"#,
        #"{"metadata":{"$setElementOrder/finalizers":["a/b"],"ownerReferences":[{"uid":"1","$patch":"delete"}]}}"#
    ) {
        let body = try JSONValue(parsing: $0)
        for type in PatchType.allCases where type != .apply {
            let patched = try? type.patch(Unstructured(json: object), with: body, definition: ConfigMap.definition)
            _ = patched.map { ConfigMap.definition.validate($0) }
        }
    }

    private static let values = text(
        "values", "https://a:b%20@[::1]:443/c?d=e&f", "2026-01-31T23:59:60.5+01:00", "1h30.5m", "v1.2.3-rc.1+a",
        "CET-1CEST,M3.5.0,M10.5.0/3", "::ffff:10.0.0.0/120", "a in (b,c),!d,e>1", "metadata.name!=a"
    ) { text in
        _ = (ServerURL(text, allowsCredentials: true)?.resolving(text), SocketEndpoint(proxy: text))
        _ = (try? FormEncoding.decode(text), try? SocketEndpoint(text), IPAddressRange(text), Base64.decode(text))
        _ = (Timestamp(rfc3339: text)?.rfc3339, Duration(goNotation: text)?.goNotation, CredentialMask.mask(text))
        _ = (SemanticVersion(text, allowingV: true), SemanticVersion(firstIn: text), TimeZoneRule(text)?.offset(at: 0))
        _ = (try? LabelSelector(parsing: text), try? FieldSelector(parsing: text, for: ConfigMap.definition))
    }

    private static let macros = text(
        "macros", "a: {{ .spectro.var.b | default \"c\" | indent 2 }}\n", #"^(a|[^b-d]\d{1,3})+?\.$"#, ".a | quote"
    ) { text in
        var steps = 100_000
        _ = (try? MacroTemplate(parsing: text), try? MacroPipeline(text), MacroReference(text))
        _ = try? Pattern(text).matches(text, steps: &steps)
    }

    private static let oci = FuzzTarget(name: "oci") {
        let blob = Descriptor(mediaType: .bytes, of: [])
        let manifest: JSONValue = ["schemaVersion": 2, "config": blob.json, "layers": [blob.json]]
        return [manifest.encoded, TarHeader(name: "a/b", size: 9).block, Array("a.b:1/c/d:e@\(blob.digest)".utf8)]
    } parse: {
        _ = ((try? ImageManifest(bytes: $0))?.blobs, TarHeader($0)?.padding, ImageReference(String(repairing: $0)))
    }

    private static let userData = text(
        "user-data",
        """
        corbel: {name: a, site: {interfaces: [{name: e, mtu: 1500, addresses: [10.0.0.2/24]}]}}
        users: [{name: a, groups: [sudo], uid: 1000}]
        stages: {boot: [{name: a, files: [{path: /a, permissions: 0644, content: a}], sysctl: {a.b: "1"}}]}
        """
    ) { _ = HostUserData.check(try JSONValue(yaml: $0)) }

    private struct Zeros: RandomSource {
        func bytes(_ count: Int) -> [UInt8] { [UInt8](repeating: 0, count: count) }
    }

    private static let identity = AgeIdentity()

    private static let credentials = FuzzTarget(name: "credentials") {
        let ca = try CertificateAuthority.selfSigned(
            commonName: "a", now: Timestamp(seconds: 0), validity: .seconds(60), random: Zeros())
        let der = Base64.decode(ca.certificate.text.split(separator: "\n").filter { $0.first != "-" }.joined()) ?? []
        var encryptor = try AgeEncryptor(to: identity.recipient)
        return [der, encryptor.header + (try encryptor.finish()), Array("eyJhbGciOiJub25lIn0.e30.YQ".utf8)]
    } parse: { bytes in
        func pem(_ label: String) -> PEM {
            let lines = stride(from: 0, to: bytes.count, by: 48).map { Base64.encode(Array(bytes[$0...].prefix(48))) }
            return PEM(text: "-----BEGIN \(label)-----\n\(lines.joined(separator: "\n"))\n-----END \(label)-----\n")
        }
        _ = (try? CertificateInfo(pem: pem("CERTIFICATE")), try? SigningRequest(pem: pem("CERTIFICATE REQUEST")))
        _ = (CertificateSubject(ofCertificate: bytes), JSONWebToken(String(repairing: bytes)))
        var decryptor = AgeDecryptor(.identity(identity))
        _ = try? (decryptor.update(bytes), decryptor.finish())
    }
}
