import ContentStore
import CorbelAPI
import CryptoExtras
import Effects
import Etcd
import HubSync
import KubeClient
import Logging
import OCI
import PKI
import RegistryClient
import Reports
import ResourceClient
import Workers

@testable import Identity
@testable import Packs
@testable import Providers
@testable import Storage

/// The clients of other servers. A sample is one response with everything that a client reads from any.
extension FuzzTarget {
    static let clients = [
        kubernetes, registry, charts, bucket, etcd, redfish, providers, gcp, identityProvider, session, workloads,
    ]

    private static let url = "https://a.example"
    private static let keys = ["AWS_ACCESS_KEY_ID": "a", "AWS_SECRET_ACCESS_KEY": "b"]

    private static func client(
        _ name: String, _ samples: String..., run: @escaping @Sendable (HostileServer) async throws -> Void
    ) -> FuzzTarget {
        FuzzTarget(
            name: "\(name)-client", samples: { samples.map { Array($0.utf8) } },
            parse: { try await run(HostileServer($0)) })
    }

    private static let kubernetes = client(
        "kubernetes",
        "200\n\n" + #"{"metadata":{"continue":"a"},"items":[{}],"type":"ADDED","object":{"kind":"Pod"},"#
            + #""preferredVersion":{"groupVersion":"a.io/v1"},"resources":[{"name":"bs","kind":"B"}]}"# + "\n",
        "429\n\n" + #"{"kind":"Status","code":429,"details":{"retryAfterSeconds":1,"causes":[{"field":"a"}]}}"#
    ) { server in
        let client = KubeClient(server: url, httpClient: server, registry: .site, discoversKinds: true)
        _ = try? await client.forEachObject(of: Pod.groupKind) { _ = $0.key }
        _ = try? await client.amend(ObjectKey(GroupKind("a.io", "B"), name: "c"), by: "fuzz") { _ in [:] }
        var options = ListOptions()
        options.resourceVersion = "1"
        do {
            for try await _ in try await client.watch(Pod.groupKind, options) {}
        } catch let error as StatusError {
            _ = server.now + (error.retryAfter ?? .zero)
        }
    }

    private static let blob = Descriptor(mediaType: .bytes, of: [1])

    private static let registry = client(
        "registry",
        "200\ncontent-length: 1\nlink: </v2/a/b?n=1>\n\n"
            + #"{"schemaVersion":2,"tags":["a"],"manifests":[\#(blob.json.encodedText)]}"#,
        "206\ncontent-range: bytes 1-1/2\n\na", "307\nlocation: /a\n\n", "202\nlocation: /a\nrange: 0-0\n\n",
        "401\nwww-authenticate: Bearer realm=\"https://a.example\",scope=a\n\n" + #"{"errors":[{"message":"a"}]}"#
    ) { server in
        let client = RegistryClient(url: url, http: server)
        let repository = Repository.content(of: "a")
        _ = try? await client.size(ofBlob: blob.digest, in: repository)
        _ = try? await client.readBlob(blob.digest, in: repository, from: 1).nextChunk()
        _ = try? await client.tags(in: repository)
        _ = try? await client.referrers(of: blob.digest, in: repository)
        _ = try? await client.writeBlob([1], as: .bytes, in: repository)
        guard let root = try? await client.manifest(.tag("a"), in: repository) else { return }
        _ = try? await client.manifests(from: root, in: repository)
    }

    private static let charts = client(
        "helm", "200\n\nentries:\n  a:\n  - {version: 1.0.0, urls: [a.tgz, 'oci://a.example/a:1'], digest: b}",
        "302\nlocation: ../a\n\n"
    ) { server in
        let spec = PackRegistry(json: ["spec": ["url": .string(url)]])
        let registry = ExternalRegistry(spec, credentials: nil, http: server, workers: .inProcess)
        let chart = PackReference(json: ["name": "a", "version": "1.0.0"])
        _ = try? await registry.draft(of: chart, known: registry.catalog())
    }

    private static let bucket = client(
        "bucket",
        """
        200

        <ListBucketResult>
        <Contents><Key>a</Key><Size>1</Size><LastModified>2026-01-01T00:00:00Z</LastModified></Contents>
        <IsTruncated>false</IsTruncated><NextContinuationToken>a</NextContinuationToken><UploadId>a</UploadId>
        </ListBucketResult>
        """, "403\n\n<Error><Code>a</Code><Message>b</Message></Error>"
    ) { server in
        guard let location = S3Location("\(url)/bucket") else { preconditionFailure("the URL is valid") }
        let bucket = S3Bucket(
            location: location, credentials: try AWSCredentials(environment: keys), http: server, time: server)
        _ = try? await bucket.list("").reduce(1) { $0 + $1.size }
        _ = try? await bucket.read("a", from: 1).nextChunk()
        try? await bucket.concatenate(["a"], as: "b")
    }

    private static let etcd = client(
        "etcd", "200\n\n" + #"{"header":{"revision":"1"},"members":[{"ID":"1","name":"a","peerURLs":["https://a"]}]}"#,
        "503\n\n" + #"{"code":14,"message":"etcdserver: no leader"}"#
    ) { server in
        let client = EtcdClient(server, endpoints: [url, url])
        _ = try? await client.members()
        try? await client.readWithQuorum()
    }

    private static let identityProvider = client(
        "oidc",
        "200\n\n" + #"{"issuer":"https://a.example","jwks_uri":"https://a.example/k","keys":[{"kty":"RSA","e":"AQAB","#
            + #""n":"\#(String(repeating: "_", count: 344))"},{"kty":"EC","crv":"P-256","x":"AQ","y":"AQ"}]}"#
    ) { server in
        let configuration = try OIDCConfiguration(issuerURL: url, clientID: "a")
        let provider = OIDCProvider(configuration, httpClient: server, time: server, logger: Logger(label: "fuzz"))
        guard let token = JSONWebToken("eyJhbGciOiJSUzI1NiJ9.e30.YQ") else { preconditionFailure("the token is valid") }
        _ = try? await provider.fetchKeys().1.verify(token)
    }

    private static let session = FuzzTarget(name: "session-client") {
        let host = HostInstructions(EdgeHost(namespace: "a", name: "b"))
        let hello = HubMessage.hello(heartbeatInterval: .seconds(50), reconnectWindow: .seconds(1))
        return [hello, .host(host), .serve(.diagnosis, id: "a")].map(\.line)
    } parse: {
        _ = HubMessage(json: try JSONValue(parsing: $0))?.line
    }

    /// What the console derives from a site's objects.
    private static let workloads = FuzzTarget(name: "workloads-client") {
        let sample = """
            [{"apiVersion":"apps/v1","kind":"Deployment","metadata":{"uid":"1","generation":1},"spec":{"replicas":1},
            "status":{"replicas":2,"readyReplicas":1,"updatedReplicas":1,"observedGeneration":1}},
            {"apiVersion":"v1","kind":"Pod","metadata":{"uid":"2","ownerReferences":[{"uid":"1","controller":true}]},
            "status":{"containerStatuses":[{"restartCount":9223372036854775807},{"restartCount":1,"ready":true}]}}]
            """
        return [Array(sample.utf8)]
    } parse: {
        let objects = (try JSONValue(parsing: $0).arrayValue ?? []).map { Unstructured(json: $0) }
        for row in WorkloadTree(objects).rows(from: objects) {
            _ = WorkloadState(of: row.object)
            _ = Pod(json: row.object.json).restarts
        }
    }

    private static let redfish = client(
        "redfish",
        "200\n\n" + #"{"Members":[{"@odata.id":"/a"}],"PowerState":"Off","VirtualMedia":{"@odata.id":"/b"},"#
            + #""MediaTypes":["CD"],"Inserted":true,"error":{"message":"a"}}"#
    ) { server in
        let bmc = BMC(json: ["address": .string(url)])
        let login = Secret(json: ["data": ["username": "YQ==", "password": "Yg=="]])
        let client = try Redfish(bmc, credentials: login, time: server) { _ in server }
        try? await client.ejectImage()
        try? await client.setPower(on: false)
    }

    private static let accountKey = try? _RSA.Signing.PrivateKey(keySize: .bits2048).pemRepresentation

    private static let gcp = client(
        "gcp", "200\n\n" + #"{"access_token":"a","items":[{"name":"b","status":"RUNNING"}],"nextPageToken":"$"}"#
    ) { server in
        let provider = GCPProvider(
            settings: InfrastructureSpec(json: [:]),
            key: ["token_uri": .string(url), "private_key": .string(accountKey ?? "")],
            client: ProviderClient(identity: ClientIdentity()) { _, _ in server }, time: server)
        if let found = try? await provider.find(owner: "a").first { try? await provider.delete(found) }
    }

    private static let providers = client(
        "provider", "200\n\n" + #"{"instances":[{"name":"a-b","power":"On"}],"reason":"QuotaExceeded"}"#,
        """
        200

        <DescribeInstancesResponse><reservationSet><item><instancesSet><item><instanceId>a&amp;&#98;</instanceId>
        <tagSet><item><key>corbel.dev/instance</key></item></tagSet></item></instancesSet></item></reservationSet>
        </DescribeInstancesResponse>
        """,
        """
        200
        set-cookie: a=b

        <Envelope><Body><RetrieveServiceContentResponse/><LoginResponse/>
        <FindByInventoryPathResponse><returnval type="Folder">a</returnval></FindByInventoryPathResponse>
        <RetrievePropertiesResponse><returnval><propSet><name>name</name><val>a-b</val></propSet></returnval>
        </RetrievePropertiesResponse></Body></Envelope>
        """
    ) { server in
        let settings = InfrastructureSpec(json: ["endpoint": .string(url)])
        let client = ProviderClient(identity: ClientIdentity()) { _, _ in server }
        let all: [any MachineProvider] = [
            WebhookProvider(endpoint: url, token: "a", client: client),
            AWSProvider(
                settings: settings, credentials: try AWSCredentials(environment: keys), client: client, time: server),
            VSphereProvider(settings: settings, credentials: [:], client: client, time: server),
        ]
        for provider in all {
            if let found = try? await provider.find(owner: "a").first { try? await provider.delete(found) }
        }
    }
}
