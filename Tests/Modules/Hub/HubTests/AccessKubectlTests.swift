import Audit
import CorbelAPI
import Effects
import EffectsLinux
import Hub
import PKI
import Testing

/// Access control as stock kubectl sees it.
@Suite("kubectl and access control", .timeLimit(.minutes(5)))
struct AccessKubectlTests {
    private static let ada = "--as=ada"

    /// Repeats kubectl until it exits with 0, since roles take effect shortly after they are written.
    private func eventually(_ hub: RunningHub, _ line: String) async throws -> String {
        for _ in 0..<100 {
            let result = try await hub.run(kubectl: line)
            if result.status == 0 { return result.output }
        }
        Issue.record("kubectl \(line) is not allowed")
        return ""
    }

    @Test("kubectl creates roles and bindings, checks permissions, and is refused everything else")
    func rolesGrantOnlyTheirRules() async throws {
        try await RunningHub.with { hub in
            try await hub.kubectl("create role reader --verb=get,list --resource=configmaps --resource-name=one")
            try await hub.kubectl("create rolebinding ada --role=reader --user=ada")
            #expect(try await hub.kubectl("get rolebinding ada -o wide").contains("Role/reader"))
            #expect(try await eventually(hub, "auth can-i get configmaps/one \(Self.ada)").contains("yes"))
            #expect(try await hub.kubectl("auth can-i get configmaps/two \(Self.ada)", expecting: 1).contains("no"))
            #expect(try await hub.kubectl("auth can-i get configmaps/one --as=eve", expecting: 1).contains("no"))
            #expect(try await hub.kubectl("auth can-i get /version \(Self.ada)").contains("yes"))
            #expect(try await hub.kubectl("auth can-i get /metrics \(Self.ada)", expecting: 1).contains("no"))
            let list = try await hub.kubectl("auth can-i --list \(Self.ada)")
            #expect(list.contains("configmaps") && list.contains("[one]") && list.contains("selfsubjectreviews"))
            #expect(try await hub.kubectl("auth can-i --list").contains("*.*"))
            let refused = try await hub.kubectl("get secrets \(Self.ada)", expecting: 1)
            #expect(
                refused.contains(
                    "secrets is forbidden: User \"ada\" cannot list resource \"secrets\" in API group \"\" in the "
                        + "namespace \"default\""), "\(refused)")
            let whoami = try await hub.kubectl("auth whoami \(Self.ada) --as-group=devs --as-uid=u1 -o json")
            #expect(whoami.contains("\"ada\"") && whoami.contains("devs") && whoami.contains("u1"))
            #expect(try await hub.kubectl("auth whoami").contains("corbel:admin"))
        }
    }

    @Test("kubectl aggregates roles, and grants admin, edit and view")
    func aggregatesClusterRoles() async throws {
        try await RunningHub.with { hub in
            try await hub.kubectl("create rolebinding viewers --clusterrole=view --group=viewers")
            let viewer = "\(Self.ada) --as-group=viewers"
            #expect(try await eventually(hub, "get edgeclusters \(viewer)").isEmpty)
            #expect(try await hub.kubectl("get secrets \(viewer)", expecting: 1).contains("forbidden"))
            #expect(try await hub.kubectl("get namespaces -o name \(viewer)") == "namespace/default\n")
            #expect(try await hub.kubectl("get secrets -A \(viewer)", expecting: 1).contains("at the cluster scope"))
            try await hub.kubectl(
                "create clusterrole more --verb=get --resource=leases.coordination.k8s.io")
            try await hub.kubectl(
                "create clusterrole gather --aggregation-rule=gathered=yes")
            try await hub.kubectl("label clusterrole more gathered=yes")
            for _ in 0..<100 {
                if try await hub.kubectl("get clusterrole gather -o yaml").contains("leases") { break }
            }
            #expect(try await hub.kubectl("get clusterrole gather -o yaml").contains("leases"))
            let defaults = try await hub.kubectl("get clusterroles -o name")
            for name in ["cluster-admin", "admin", "edit", "view", "system:discovery", "system:basic-user"] {
                #expect(defaults.contains("clusterrole.rbac.authorization.k8s.io/\(name)\n"), "\(name)")
            }
            #expect(try await hub.kubectl("describe clusterrole view").contains("edgeclusters.corbel.dev"))
            #expect(try await hub.kubectl("get clusterrolebindings").contains("ClusterRole/cluster-admin"))
        }
    }

    @Test("The role view lets a user pull in its project, but not push")
    func viewRoleGrantsPulls() async throws {
        try await RunningHub.with { hub in
            let path = "/v2/default/content/blobs/sha256:" + String(repeating: "0", count: 64)
            let header = ["-H", "Impersonate-User: ada"]
            #expect(try await hub.curl(path, header).head.hasPrefix("403"))
            try await hub.kubectl("create rolebinding ada --clusterrole=view --user=ada")
            _ = try await eventually(hub, "auth can-i get packs \(Self.ada)")
            #expect(try await hub.curl(path, header + ["-X", "DELETE"]).head.hasPrefix("403"))
            #expect(try await hub.curl(path.replacing("default", with: "kube-system"), header).head.hasPrefix("403"))
            // There is no such image.
            #expect(try await hub.curl(path, header).head.hasPrefix("404"))
        }
    }

    private static let manifest = """
        apiVersion: rbac.authorization.k8s.io/v1
        kind: Role
        metadata: {name: reader, namespace: default}
        rules:
        - {verbs: [get], apiGroups: [""], resources: [configmaps]}
        ---
        apiVersion: rbac.authorization.k8s.io/v1
        kind: RoleBinding
        metadata: {name: reader, namespace: default}
        roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: reader}
        subjects:
        - {apiGroup: rbac.authorization.k8s.io, kind: User, name: ada}
        """

    @Test("kubectl reconciles roles, and users cannot grant more than they have")
    func preventsPrivilegeEscalation() async throws {
        try await RunningHub.with { hub in
            try await hub.write("roles.yaml", Self.manifest)
            #expect(try await hub.kubectl("auth reconcile -f roles.yaml").contains("reconciled"))
            try await hub.write("roles.yaml", Self.manifest.replacing("[get]", with: "[get, list]"))
            #expect(try await hub.kubectl("auth reconcile -f roles.yaml").contains("reconciled"))
            #expect(try await hub.kubectl("get role reader -o jsonpath={.rules[*].verbs}").contains("list"))
            try await hub.kubectl("create rolebinding admins --clusterrole=admin --user=ada")
            _ = try await eventually(hub, "auth can-i create roles \(Self.ada)")
            try await hub.kubectl("create role mine --verb=get --resource=configmaps \(Self.ada)")
            try await hub.kubectl("create rolebinding mine --clusterrole=edit --user=bob \(Self.ada)")
            let escalation = try await hub.kubectl(
                "create role theirs --verb=update --resource=clusterrevisions \(Self.ada)", expecting: 1)
            #expect(escalation.contains("attempting to grant RBAC permissions not currently held"))
            let binding = try await hub.kubectl(
                "create rolebinding theirs --clusterrole=cluster-admin --user=bob \(Self.ada)", expecting: 1)
            #expect(binding.contains("attempting to grant RBAC permissions not currently held"))
            let impersonation = try await hub.kubectl("get configmaps --as=ada --as-group=g --v=0")
            #expect(!impersonation.contains("forbidden"))
        }
    }

    @Test("A token from the data directory authenticates the administrator, and the audit log names its ID")
    func adminTokenIsAudited() async throws {
        try await RunningHub.with { hub in
            let data = hub.directory + "/data"
            let issuer = UserTokenIssuer(
                dataDirectory: data, files: LinuxFiles(), time: SystemClock(), random: SystemRandom())
            let token = try await issuer.issue(for: .administrator, validity: .seconds(60)).text
            let header = ["-H", "Authorization: Bearer \(token)"]
            let path = "/api/v1/namespaces/default/configmaps"
            #expect(try await hub.curl(path, header, isAnonymous: true).head.hasPrefix("200"))
            let body = #"{"apiVersion":"v1","kind":"ConfigMap","metadata":{"generateName":"by-token-"}}"#
            let created = try await hub.curl(
                path, header + ["-H", "Content-Type: application/json", "-d", body], isAnonymous: true)
            #expect(created.head.hasPrefix("201"))
            let forged = ["-H", "Authorization: Bearer \(token.dropLast(4))AAAA"]
            #expect(try await hub.curl(path, forged, isAnonymous: true).head.hasPrefix("401"))
            let both = header + ["-H", "Impersonate-User: ada", "-X", "DELETE"]
            #expect(try await hub.curl(path + "/x", both, isAnonymous: true).head.hasPrefix("403"))
            try await hub.kubectl("create secret generic s --from-literal=password=hidden-word")
            let audit = try await hub.audit()
            #expect(!audit.contains(token) && !audit.contains("hidden-word") && !audit.contains("aGlkZGVuLXdvcmQ"))
            let lines = try audit.split(separator: "\n").map { try JSONValue(parsing: Array($0.utf8)) }
            let creation = lines.first { $0["object", "name"]?.stringValue?.hasPrefix("by-token-") ?? false }
            #expect(creation?["user", "name"] == "corbel:admin" && creation?["code"] == 201)
            #expect(creation?["user", "credential"]?.stringValue?.hasPrefix("JTI=") == true)
            #expect(creation?["source"] == "127.0.0.1")
            #expect(lines.contains { $0["code"] == 401 && $0["user", "name"] == "system:anonymous" })
            #expect(lines.contains { $0["impersonated", "name"] == "ada" && $0["code"] == 403 })
            #expect(lines.contains { $0["object", "resource"] == "secrets" && $0["object", "name"] == "s" })
            let report = try await AuditVerifier.verify(AuditDirectory(path: data + "/audit"), files: LinuxFiles())
            #expect(report.findings.allSatisfy { $0.message.contains("head.json is missing") }, "\(report.findings)")
        }
    }

    @Test("A token for another user has the permissions that roles grant to the user and its groups")
    func userTokenFollowsRBAC() async throws {
        try await RunningHub.with { hub in
            let issuer = UserTokenIssuer(
                dataDirectory: hub.directory + "/data", files: LinuxFiles(), time: SystemClock(),
                random: SystemRandom())
            let token = try await issuer.issue(
                for: .init(user: "eve", groups: ["team"]), validity: .seconds(60)
            ).text
            let header = ["-H", "Authorization: Bearer \(token)"]
            let path = "/api/v1/namespaces/default/configmaps"
            #expect(try await hub.curl(path, header, isAnonymous: true).head.hasPrefix("403"))
            try await hub.kubectl("create rolebinding team --clusterrole=view --group=team")
            _ = try await eventually(hub, "auth can-i list configmaps --as=eve --as-group=team")
            #expect(try await hub.curl(path, header, isAnonymous: true).head.hasPrefix("200"))
            #expect(try await hub.curl("/api/v1/secrets", header, isAnonymous: true).head.hasPrefix("403"))
        }
    }

    @Test(
        "No token is issued for names that the hub reserves",
        arguments: [
            ("", []), ("system:admin", []), ("corbel:admin", []), ("corbel:host:default:a", []),
            ("eve", ["system:masters"]), ("eve", ["team", "corbel:hosts"]), ("eve", [""]),
        ] as [(String, [String])])
    func issuesNoTokenForReservedNames(user: String, groups: [String]) {
        let error = #expect(throws: StatusError.self) { try UserTokenIssuer.Bearer(user: user, groups: groups) }
        #expect(error?.reason == .invalid && error?.message.contains("system: or corbel:") == true)
    }

    @Test("kubectl approves a client certificate, which grants access only while its user has a binding")
    func clientCertificateNeedsBinding() async throws {
        try await RunningHub.with { hub in
            let key = PrivateKey()
            let request = try SigningRequest(CertificateSubject(commonName: "argocd"), key: key).pem
            let csr: JSONValue = [
                "apiVersion": "certificates.k8s.io/v1", "kind": "CertificateSigningRequest",
                "metadata": ["name": "argocd"],
                "spec": [
                    "request": .string(Base64.encode(request.bytes)), "usages": ["client auth"],
                    "signerName": "kubernetes.io/kube-apiserver-client",
                ],
            ]
            try await hub.kubectl("create -f -", input: csr.encodedText)
            #expect(try await hub.kubectl("describe csr argocd").contains("Common Name:    argocd"))
            try await hub.kubectl("certificate approve argocd")
            try await hub.kubectl("wait csr/argocd --for=jsonpath={.status.certificate} --timeout=60s")
            let issued = try await hub.kubectl("get csr argocd -o jsonpath={.status.certificate}")
            try await hub.write("argocd.crt", String(decoding: try #require(Base64.decode(issued)), as: UTF8.self))
            try await hub.write("argocd.key", try key.pem.text)
            let identity = ["--cert", "\(hub.directory)/argocd.crt", "--key", "\(hub.directory)/argocd.key"]
            func eventuallyResponds(_ status: String) async throws -> Bool {
                for _ in 0..<100 {
                    let response = try await hub.curl("/api/v1/namespaces", identity, isAnonymous: true)
                    if response.head.hasPrefix(status) { return true }
                }
                return false
            }
            #expect(try await eventuallyResponds("403"))
            try await hub.kubectl("create clusterrolebinding argocd --clusterrole=edit --user=argocd")
            #expect(try await eventuallyResponds("200"))
            try await hub.kubectl("delete clusterrolebinding argocd")
            #expect(try await eventuallyResponds("403"))
        }
    }

    @Test("Health checks show details on request, and metrics require permission")
    func servesHealthAndProtectsMetrics() async throws {
        try await RunningHub.with { hub in
            let ready = try await hub.curl("/readyz?verbose", isAnonymous: true)
            #expect(ready.body == "[+]ping ok\n[+]store ok\n[+]audit ok\nreadyz check passed\n")
            #expect(try await hub.curl("/livez", isAnonymous: true).body == "ok")
            #expect(try await hub.kubectl("get --raw /livez?verbose").contains("[+]ping ok"))
            #expect(try await hub.curl("/metrics", isAnonymous: true).head.hasPrefix("403"))
            try await hub.kubectl("get configmaps")
            let metrics = try await hub.curl("/metrics").body
            let counted =
                #"apiserver_request_total{verb="LIST",group="",version="v1",resource="configmaps",subresource="","#
                + #"scope="namespace",code="200"} 1"#
            #expect(metrics.contains(counted), "\(metrics)")
            #expect(metrics.contains("corbel_store_revision "))
            #expect(metrics.contains(#"le="+Inf"} 1"#))
            let certificate =
                #"corbel_certificate_expiry_timestamp_seconds{namespace="",cluster="",certificate="server"} "#
            #expect(metrics.contains(certificate), "\(metrics)")
        }
    }
}
